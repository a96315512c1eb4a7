//! The evaluator beside one that follows the rules word for word.

use proptest::collection::vec;
use proptest::prelude::*;
use serde_json::json;

use super::{rights_of, statement};
use crate::{Action, Coverage, EVERY_REF, Resource, Rights};

#[derive(Debug, Clone)]
struct Naive {
    is_deny: bool,
    action: &'static str,
    resource: String,
    /// A pattern, and whether it is negated.
    reference: Option<(String, bool)>,
}

fn like(pattern: &str, text: &str) -> bool {
    let (mut pattern_rest, mut text_rest) = (pattern.chars(), text.chars());
    match (pattern_rest.next(), text_rest.next()) {
        (None, first) => first.is_none(),
        (Some('*'), first) => {
            like(pattern_rest.as_str(), text) || (first.is_some() && like(pattern, text_rest.as_str()))
        }
        (Some(wanted), first) => {
            first.is_some_and(|c| wanted == '?' || wanted == c)
                && like(pattern_rest.as_str(), text_rest.as_str())
        }
    }
}

fn allows(statements: &[Naive], action: Action, reference: &str, path: &str) -> bool {
    let applies = |statement: &&Naive| {
        like(statement.action, action.name())
            && (like(&statement.resource, &format!("repository/lake/object/{path}"))
                || (action == Action::ListObjects && like(&statement.resource, "repository/lake")))
            && statement
                .reference
                .as_ref()
                .is_none_or(|(pattern, is_negated)| like(pattern, reference) != *is_negated)
    };
    let effects: Vec<bool> = statements.iter().filter(applies).map(|statement| statement.is_deny).collect();
    effects.contains(&false) && !effects.contains(&true)
}

fn compiled(statements: &[Naive]) -> Rights {
    let json = |naive: &Naive| {
        let effect = if naive.is_deny { "deny" } else { "allow" };
        let mut json = statement(effect, naive.action, &format!("fs:::{}", naive.resource));
        if let Some((pattern, is_negated)) = &naive.reference {
            json["condition"] =
                json!({if *is_negated { "StringNotLike" } else { "StringLike" }: {"braid:Ref": [pattern]}});
        }
        json
    };
    rights_of("ada", &statements.iter().map(json).collect::<Vec<_>>())
}

fn statements() -> impl Strategy<Value = Vec<Naive>> {
    let action = prop::sample::select(vec!["fs:*", "fs:ReadObject", "fs:List*", "*Object?"]);
    let resource = prop_oneof![
        6 => "repository/(lake|other|l\\*|\\*|la\\?e)/object/[aé/*?]{1,4}",
        1 => "(repository/lake|repository/\\*|\\*[aé/*?]{0,3})",
    ];
    let one = (
        prop::bool::weighted(0.3),
        action,
        resource,
        prop::option::weighted(0.3, ("[xy*?]{1,2}", any::<bool>())),
    );
    vec(
        one.prop_map(|(is_deny, action, resource, reference)| {
            // A deny of reads that names no object is refused.
            let is_deny = is_deny && (action, &*resource) != ("fs:ReadObject", "repository/lake");
            Naive { is_deny, action, resource, reference }
        }),
        1..6,
    )
}

/// Returns all paths of up to four characters, in order.
fn paths() -> Vec<String> {
    let mut paths = vec![String::new()];
    for _ in 0..4 {
        paths.extend(paths.clone().iter().flat_map(|path| ["/", "a", "é"].map(|c| format!("{path}{c}"))));
    }
    paths.sort();
    paths.dedup();
    paths
}

proptest! {
    #[test]
    fn both_evaluators_agree(statements in statements(), prefix in "[aé/]{0,2}", lists in any::<bool>()) {
        let (rights, action) = (compiled(&statements), if lists { Action::ListObjects } else { Action::ReadObject });
        let paths: Vec<String> = paths().into_iter().filter(|path| path.starts_with(&prefix)).collect();
        let everywhere = rights.coverage(&action.on(Resource::Prefix("lake", EVERY_REF, &prefix)));
        for reference in ["x", "xy"] {
            let coverage = rights.coverage(&action.on(Resource::Prefix("lake", reference, &prefix)));
            let filter = rights.paths(action, "lake", reference, &prefix);
            let mut scan = filter.scan();
            for path in &paths {
                let expected = allows(&statements, action, reference, path);
                prop_assert_eq!(rights.allows(&action.on(Resource::Object("lake", reference, path))), expected, "{}", path);
                prop_assert_eq!(filter.contains(path), expected, "{}", path);
                prop_assert_eq!(scan.test(path.as_bytes()).is_member, expected, "{}", path);
                for certain in [coverage, everywhere, filter.coverage(&prefix)] {
                    prop_assert_ne!(certain, Coverage::of(!expected), "{}", path);
                }
            }
        }
    }
}
