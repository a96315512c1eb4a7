use std::sync::Arc;

use proptest::prelude::*;

use crate::Action::*;
use crate::Resource::{self, Installation, Object, Prefix, Ref, Repository};
use crate::{Action, Grant, Rights};

fn rights(role: &str, repository: &str, reference: &str, path: &str) -> Rights {
    Rights::new([Arc::new(Grant::new(role, repository, reference, path).unwrap().rules("ada"))])
}

#[track_caller]
fn check(rights: &Rights, expected: &[(Action, Resource<'_>, bool)]) {
    for (action, resource, is_allowed) in expected {
        assert_eq!(rights.allows(&action.on(*resource)), *is_allowed, "{}", action.on(*resource));
    }
}

#[test]
fn a_writer_changes_its_refs_and_paths_and_reads_its_paths_on_every_ref() {
    check(
        &rights("writer", "lake", "dev-*", "images/"),
        &[
            (WriteObject, Object("lake", "dev-1", "images/a"), true),
            (WriteObject, Object("lake", "main", "images/a"), false),
            (WriteObject, Object("lake", "dev-1", "images2/a"), false),
            (WriteObject, Object("lake2", "dev-1", "images/a"), false),
            (ReadObject, Object("lake", "main", "images/a"), true),
            (ListObjects, Prefix("lake", "main", ""), false),
            (ListObjects, Resource::Within("lake", "main", ""), true),
            (MergeBranch, Ref("lake", "dev-1"), true),
            (MergeBranch, Ref("lake", "main"), false),
            (DumpRefs, Repository("lake"), false),
            (CreateCredentials, Resource::User("ada"), true),
            (CreateCredentials, Resource::User("bob"), false),
        ],
    );
    check(&rights("writer", "lake", "", "images/"), &[(DeleteBranch, Ref("lake", "side"), false)]);
}

#[test]
fn a_name_reaches_that_object_and_that_directory_and_no_neighbour() {
    let expected = [
        (ReadObject, Object("lake", "main", "team1"), true),
        (ReadObject, Prefix("lake", "main", "team1/"), true),
        (ReadObject, Object("lake", "main", "team1.csv"), false),
        (ListObjects, Resource::Within("lake", "main", "team10/"), false),
        (ListObjects, Resource::Within("lake", "main", "team1-private/"), false),
    ];
    let grant = Grant::new("reader", "lake", "", "team1").unwrap();
    let own = rights("reader", "lake", "", "team1");
    check(&own, &expected);
    check(&Rights::full().narrowed(grant.scope()), &expected);
    let directory = rights("reader", "lake", "", "team1/");
    let can_give = |giver: &Rights| grant.permissions().iter().all(|permission| giver.allows(permission));
    assert!(can_give(&own) && !can_give(&directory));
}

#[test]
fn a_reader_reads_only_its_refs() {
    let expected = [
        (ReadObject, Object("lake", "main", "a"), true),
        (ReadObject, Object("lake", "dev", "a"), false),
        (ListBranches, Resource::SomeRef("lake"), true),
        (ListBranches, Ref("lake", "dev"), false),
    ];
    check(&rights("reader", "lake", "main", ""), &expected);
}

#[test]
fn only_the_admin_of_the_installation_manages_users() {
    let expected = [(DeleteRepository, Repository("lake"), true), (ListUsers, Installation, false)];
    check(&rights("admin", "*", "", ""), &expected);
    check(&rights("maintainer", "lake", "", ""), &[(DeleteRepository, Repository("lake"), false)]);
    assert!(rights("admin", "", "", "").is_full());
}

#[test]
fn the_admin_of_a_repository_grants_and_audits_only_there() {
    let admin = rights("admin", "lake", "", "");
    for action in [ListGrants, GrantRole, RevokeRole, ReadAudit] {
        let elsewhere = [(action, Repository("lake2"), false), (action, Installation, false)];
        check(&admin, &[(action, Repository("lake"), true)]);
        check(&admin, &elsewhere);
        check(&rights("maintainer", "lake", "", ""), &[(action, Repository("lake"), false)]);
        assert_eq!(action.resource("lake"), Ok(Repository("lake")));
    }
    check(&admin, &[(AttachPolicy, Resource::User("bo"), false), (SuspendUser, Resource::User("bo"), false)]);
}

#[test]
fn a_grant_tells_what_its_giver_must_have() {
    let can_give = |giver: &Rights, role, path| {
        let grant = Grant::new(role, "lake", "", path).unwrap();
        grant.permissions().iter().all(|permission| giver.allows(permission))
    };
    let (admin, reader) = (rights("admin", "lake", "", ""), rights("reader", "lake", "", "a/"));
    for role in ["reader", "writer", "maintainer", "admin"] {
        assert!(can_give(&admin, role, "") && !can_give(&reader, role, ""), "{role}");
    }
    assert!(can_give(&reader, "reader", "a/b/") && !can_give(&reader, "writer", "a/b/"));
}

#[test]
fn a_limit_that_would_mislead_is_refused_only_when_it_is_given() {
    for (reference, path, is_refused) in [
        ("", "ml/*", true),
        ("", "/ml/", true),
        ("main..", "", true),
        ("dev-*", "ml/", false),
        ("v1.?", "what?/", false),
    ] {
        let grant = Grant::new("reader", "lake", reference, path).unwrap();
        assert_eq!(grant.check_limits().is_err(), is_refused, "{grant}");
    }
}

#[test]
fn no_wildcard_reaches_from_a_repository_into_paths_and_a_path_has_none() {
    check(
        &rights("reader", "ml-*", "", "images/"),
        &[(ReadObject, Object("ml-1", "main", "x/object/images/a"), false)],
    );
    let expected = [
        (ReadObject, Object("lake", "main", "*?$\"/a"), true),
        (ReadObject, Object("lake", "main", "ab$\"/a"), false),
    ];
    check(&rights("reader", "lake", "", "*?$\"/"), &expected);
}

#[test]
fn limits_that_would_be_ignored_are_refused() {
    let wrong = [
        ["owner", "lake", "", ""],
        ["reader", "", "", ""],
        ["admin", "lake", "main", ""],
        ["maintainer", "lake", "", "a/"],
        ["reader", "Lake", "", ""],
        ["reader", "lake/main", "", ""],
        ["reader", "lake", "main/a", ""],
    ];
    for [role, repository, reference, path] in wrong {
        assert!(
            Grant::new(role, repository, reference, path).is_err(),
            "{role} {repository} {reference} {path}"
        );
    }
}

fn grant() -> impl Strategy<Value = Grant> {
    ("reader|writer", "lake|\\*|other", "|main|m\\*|dev", "|a/|a/b/|c/").prop_map(
        |(role, repository, reference, path)| Grant::new(&role, &repository, &reference, &path).unwrap(),
    )
}

proptest! {
    #[test]
    fn a_scope_only_narrows(own in grant(), scope in grant()) {
        let maker = Rights::new([Arc::new(own.rules("ada"))]);
        let token = maker.narrowed(scope.scope());
        let resources = [Installation, Resource::User("ada"), Repository("lake"), Ref("lake", "main"), Ref("lake", "dev")];
        let objects = ["a/b/x", "c/x"].map(|path| ["main", "dev"].map(|reference| Object("lake", reference, path)));
        for permission in resources.iter().chain(objects.as_flattened()).flat_map(|on| Action::ALL.iter().map(|action| action.on(*on))) {
            if token.allows(&permission) && ![ReadConfig, CreateToken].contains(&permission.action) {
                prop_assert!(maker.allows(&permission) && !permission.action.manages_access(), "{}", permission);
                prop_assert!(permission.resource.path().is_none_or(|(path, _)| path.starts_with(&scope.path)));
                prop_assert!(scope.reference != "main" || !matches!(permission.resource, Object(_, "dev", _)));
            }
        }
    }
}
