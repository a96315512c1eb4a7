use std::sync::Arc;

use proptest::prelude::*;

use super::{rights_of, statement};
use crate::Action::*;
use crate::Resource::{Object, Ref, Within};
use crate::{Grant, OwnedPermission, RefFact, Relation, Rights};

fn writer(reference: &str, path: &str) -> Rights {
    Rights::new([Arc::new(Grant::new("writer", "lake", reference, path).unwrap().rules("ada"))])
}

fn fact(name: &str, relation: Relation) -> RefFact {
    RefFact { repository: "lake".to_owned(), name: name.to_owned(), relation }
}

#[test]
fn a_commit_in_the_history_of_a_ref_is_only_read_and_annotated_like_it() {
    let token = Rights::full().narrowed(Grant::new("writer", "lake", "job", "").unwrap().scope());
    let knowing = token.assuming(fact("c1", Relation::InHistoryOf("job".to_owned())));
    for (permission, is_allowed) in [
        (ReadObject.on(Object("lake", "c1", "a")), true),
        (WriteRefAttributes.on(Ref("lake", "c1")), true),
        (WriteObject.on(Object("lake", "c1", "a")), false),
        (ReadObject.on(Object("lake", "c2", "a")), false),
    ] {
        assert_eq!(
            (token.allows(&permission), knowing.allows(&permission)),
            (false, is_allowed),
            "{permission}"
        );
    }
}

#[test]
fn what_one_request_learns_does_not_reach_another() {
    let (shared, deletion) = (writer("", "ml/"), DeleteBranch.on(Ref("lake", "side")));
    let [one, other] = [(); 2].map(|()| shared.clone().for_request());
    for rights in [&shared, &one.clone()] {
        rights.learn(fact("side", Relation::CreatedByCaller));
    }
    assert_eq!([&shared, &one, &other].map(|rights| rights.allows(&deletion)), [false, true, false]);
}

#[test]
fn a_permission_that_owns_its_names_is_the_same() {
    for permission in [ListObjects.on(Within("lake", "main", "a/")), DeleteBranch.on(Ref("lake", "side"))] {
        assert_eq!(OwnedPermission::from(&permission).get(), permission);
    }
}

proptest! {
    #[test]
    fn a_filter_is_within_another_only_if_all_its_paths_are(
        statements in prop::array::uniform2(prop::collection::vec((any::<bool>(), "[ab]{1,2}[*?]?[ab]?|\\*"), 1..4)),
        paths in prop::collection::vec("[ab]{1,4}", 30),
    ) {
        let [inner, outer] = statements.map(|statements| {
            let all = statements.iter().map(|(allows, pattern)| {
                let effect = if *allows { "allow" } else { "deny" };
                statement(effect, "fs:ReadObject", &format!("fs:::repository/lake/object/{pattern}"))
            });
            rights_of("ada", &all.collect::<Vec<_>>()).paths(ReadObject, "lake", "main", "")
        });
        prop_assert!(inner.is_within(&inner));
        if inner.is_within(&outer) {
            prop_assert!(paths.iter().all(|path| !inner.contains(path) || outer.contains(path)));
        }
    }
}

#[test]
fn two_names_read_alike_only_with_the_same_paths_on_both() {
    let reads_alike = |grants: &[(&str, &str)]| {
        let rules = grants.iter().map(|(refs, path)| Grant::new("reader", "lake", refs, path).unwrap());
        Rights::new(rules.map(|grant| Arc::new(grant.rules("ada")))).reads_alike("lake", ["main", "c0ffee"])
    };
    assert!(reads_alike(&[("", "")]));
    assert!(reads_alike(&[("", "open/")]));
    assert!(!reads_alike(&[("main", "")]));
    assert!(!reads_alike(&[("main", ""), ("", "open/")]));
    assert!(!reads_alike(&[("c0*", ""), ("", "open/")]));
}
