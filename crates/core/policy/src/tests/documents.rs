use std::sync::Arc;

use serde_json::json;

use super::{rights_of, statement};
use crate::{Action, BUILT_IN_GROUPS, DOCUMENT_BYTES, Document, Resource, Rights, built_in_policy};

#[test]
fn what_is_wrong_is_named() {
    let with = |field: &str, value| {
        let mut wrong = statement("deny", "fs:*", "*");
        wrong[field] = value;
        json!({"statement": [statement("allow", "fs:*", "*"), wrong]}).to_string()
    };
    let arn = |arn: &str| with("resource", json!(arn));
    let cases = [
        (with("action", json!(["fs:ReadObjects"])), "statement 2: 'fs:ReadObjects' matches no action"),
        (with("action", json!(["s3:*"])), "matches no action"),
        (with("action", json!([])), "no action"),
        (with("effect", json!("Deny")), "unknown variant `Deny`"),
        (with("conditions", json!({})), "unknown field `conditions`"),
        (with("condition", json!({"StringEquals": {"braid:Ref": ["a"]}})), "no condition 'StringEquals'"),
        (with("condition", json!({"StringLike": {"Ref": ["a"]}})), "on 'Ref'"),
        (with("condition", json!({"StringLike": {}})), "has no field"),
        (with("condition", json!({"IpAddress": {"SourceIp": ["10.0.0/8"]}})), "not an IP address"),
        (arn("arn:aws:s3:::lake/*"), "not the ARN"),
        (arn("arn:lakefs:fs::repository/lake"), "not the ARN"),
        (arn("arn:lakefs:fs:::repo/lake"), "repository/NAME"),
        (arn("arn:lakefs:auth:::repository/lake"), "repository/NAME"),
        (arn("arn:lakefs:fs:::repository/lake/objects/*"), "object/PATH"),
        (arn("arn:lakefs:fs:::repository/lake/"), "object/PATH"),
        (arn("arn:lakefs:auth:::user/${name}"), "unknown variable"),
        (arn("[\"*\""), "JSON array"),
        (arn(&format!("arn:lakefs:fs:::{}", "*".repeat(3000))), "the limit is 2048"),
        ("{\"statement\": []}".to_owned(), "no statement"),
        ("[".repeat(DOCUMENT_BYTES + 1), "the limit is"),
    ];
    for (json, said) in cases {
        let error = Document::parse(&json).unwrap_err();
        assert!(error.message().contains(said), "{error} does not say {said}");
    }
}

#[test]
fn a_repeated_key_in_a_condition_loses_no_deny() {
    let policy = |condition: &str| {
        let deny = r#""effect":"deny","action":["fs:WriteObject"],"resource":"*""#;
        format!(r#"{{"statement":[{{{deny},"condition":{{{condition}}}}}]}}"#)
    };
    for (condition, key) in [
        ("\"StringLike\": {\"braid:Ref\": [\"main\"],\n\"braid:Ref\": [\"prod\"]}", "braid:Ref"),
        (
            "\"StringLike\": {\"braid:Ref\": [\"main\"]},\n\"StringLike\": {\"braid:Ref\": [\"prod\"]}",
            "StringLike",
        ),
    ] {
        let error = Document::parse(&policy(condition)).unwrap_err();
        assert!(
            error.message().contains(&format!("the key '{key}' comes a second time in line 2")),
            "{error}"
        );
    }
    // What releases 0.3 and 0.4 stored of both.
    let stored = policy(r#""StringLike":{"braid:Ref":["prod"]}"#);
    assert_eq!(Document::parse(&stored).unwrap().to_json(), stored);
}

#[test]
fn a_policy_is_read_as_lakefs_returns_it_and_as_editors_save_it() {
    let resources = json!(["arn:lakefs:fs:::repository/one", "arn:lakefs:fs:::repository/two"]).to_string();
    let statement =
        json!({"effect": "allow", "action": ["fs:Read*", "catalog:ReadTable"], "resource": resources});
    let json = json!({"id": "p", "creation_date": 1, "statement": [statement]});
    let document = Document::parse(&format!("\u{feff}{json:#}\r\n")).unwrap();
    assert_eq!(Document::parse(&document.to_json()).unwrap(), document);
    let rights = Rights::new([Arc::new(document.rules("p", "ada"))]);
    let reads = |name| rights.allows(&Action::ReadRepository.on(Resource::Repository(name)));
    assert_eq!(["one", "two", "one2"].map(reads), [true, true, false]);
}

#[test]
fn the_name_of_a_user_is_no_pattern() {
    let own = [statement("allow", "auth:*", "auth:::user/${user}")];
    for name in ["*", "a?min", "${user}"] {
        let allows = |user| rights_of(name, &own).allows(&Action::CreateCredentials.on(Resource::User(user)));
        assert!(allows(name) && !allows("admin"), "{name}");
    }
}

#[test]
fn commit_and_merge_are_separate_parts_of_one_action() {
    let has = |statements: &[_]| {
        let rights = rights_of("ada", statements);
        [Action::CommitBranch, Action::MergeBranch]
            .map(|action| rights.allows(&action.on(Resource::Ref("lake", "main"))))
    };
    let main = "fs:::repository/lake/branch/main";
    assert_eq!(has(&[statement("allow", "fs:CreateCommit", main)]), [true, true]);
    assert_eq!(has(&[statement("allow", "braid:MergeBranch", main)]), [false, true]);
    assert_eq!(
        has(&[statement("allow", "*", "*"), statement("deny", "braid:MergeBranch", main)]),
        [true, false]
    );
    assert_eq!(
        has(&[statement("allow", "*", "*"), statement("deny", "fs:CreateCommit", main)]),
        [false, false]
    );
}

#[test]
fn an_unknown_address_denies() {
    let from = |mut statement: serde_json::Value, operator: &str| {
        statement["condition"] = json!({operator: {"SourceIp": ["10.0.0.0/8", "::1"]}});
        statement
    };
    let allowing = vec![from(statement("allow", "*", "*"), "IpAddress")];
    let denying = vec![statement("allow", "*", "*"), from(statement("deny", "*", "*"), "NotIpAddress")];
    for statements in [allowing, denying] {
        let allows = |address: &str| {
            let rights = rights_of("ada", &statements).from_address(address.parse().ok());
            rights.allows(&Action::ListUsers.on(Resource::Installation))
        };
        assert_eq!(
            ["10.1.2.3", "::ffff:10.1.2.3", "::1", "11.0.0.1", ""].map(allows),
            [true, true, true, false, false]
        );
    }
}

#[test]
fn the_built_in_groups_have_the_rights_that_they_have_in_lakefs() {
    let actions = [Action::ReadObject, Action::WriteObject, Action::DeleteRepository, Action::CreateUser];
    for ((group, policies), count) in BUILT_IN_GROUPS.into_iter().zip([4, 2, 3, 1]) {
        let rules = |name: &&str| {
            Arc::new(Document::parse(&built_in_policy(name).unwrap()).unwrap().rules(name, "ada"))
        };
        let rights = Rights::new(policies.iter().map(rules));
        let allowed = actions.map(|action| rights.allows(&action.on(Resource::Repository("lake"))));
        assert_eq!(allowed, [0, 1, 2, 3].map(|index| index < count), "{group}");
        assert_eq!((rights.is_full(), rights.can_administer()), (count == 4, count == 4), "{group}");
        assert!(rights.allows(&Action::CreateCredentials.on(Resource::User("ada"))));
    }
}

#[test]
fn rights_include_earlier_ones_unless_an_allow_went_or_a_deny_came() {
    let [read, write] = ["fs:Read*", "fs:Write*"].map(|action| statement("allow", action, "*"));
    let (one, both) = (rights_of("a", std::slice::from_ref(&read)), rights_of("a", &[read.clone(), write]));
    let denied = rights_of("a", &[read, statement("deny", "fs:ReadTag", "*")]);
    assert!(both.include(&one) && one.include(&denied) && Rights::full().include(&both));
    assert!(!one.include(&both) && !denied.include(&one) && !both.include(&Rights::full()));
}

#[test]
fn a_deny_that_can_match_no_object_is_refused() {
    let deny = |arn: &str| {
        let statement =
            format!(r#"{{"effect": "deny", "action": ["fs:ReadObject"], "resource": "arn:lakefs:{arn}"}}"#);
        Document::parse(&format!(r#"{{"statement": [{statement}]}}"#))
    };
    for arn in [
        "fs:::repository/lake/branch/main",
        "fs:::repository/lake",
        "auth:::user/ada",
        "fs:::repository/Lake_X/object/*",
    ] {
        assert!(deny(arn).is_err(), "{arn}");
    }
    for arn in [
        "fs:::repository/lake/*",
        "fs:::repository/l?ke/object/a",
        "fs:::repository/${user}/object/a",
        "fs:::*",
    ] {
        deny(arn).unwrap();
    }
}

fn warnings(statements: &[serde_json::Value]) -> Vec<String> {
    Document::parse(&json!({"statement": statements}).to_string()).unwrap().warnings()
}

fn deny_in_lake(action: &str, rest: &str) -> serde_json::Value {
    statement("deny", action, &format!("fs:::repository/lake{rest}"))
}

fn on_ref(mut statement: serde_json::Value, name: &str) -> serde_json::Value {
    statement["condition"] = json!({"StringLike": {"braid:Ref": [name]}});
    statement
}

#[test]
fn a_deny_that_leaves_data_readable_is_warned_of_with_a_spelling_that_does_not() {
    for (rest, path, meant) in [
        ("", "hr/a", "/*"),
        ("/object/hr/", "hr/a", "/object/hr/*"),
        ("/object/hr", "hr/a", "/object/hr/*"),
        ("/object//hr/*", "hr/a", "/object/hr/*"),
        ("/object/./hr/", "hr/a", "/object/hr/*"),
        ("/object/main/hr/*", "hr/a", "/object/hr/*"),
        ("/branch/main", "hr/a", "/object/*"),
        ("/branch/main/*", "hr/a", "/object/*"),
        ("/branch/main/hr/*", "hr/a", "/object/hr/*"),
        ("/object/_tables/hr.pay", "_tables/hr/pay", "/object/_tables/hr/pay"),
        ("/object/_tables/hr/pay/*", "_tables/hr/pay", "/object/_tables/hr/pay"),
    ] {
        let policy = |rest: &str| [statement("allow", "*", "*"), deny_in_lake("fs:*", rest)];
        let read = Action::ReadObject.on(Resource::Object("lake", "main", path));
        assert_eq!([rest, meant].map(|rest| rights_of("ada", &policy(rest)).allows(&read)), [true, false]);
        let (said, spelling) = (warnings(&policy(rest)), format!("'arn:lakefs:fs:::repository/lake{meant}'"));
        assert!(
            matches!(&said[..], [one] if one.starts_with("statement 2: ") && one.contains(&spelling)),
            "{said:?}"
        );
        assert_eq!(warnings(&policy(meant)), Vec::<String>::new());
    }
}

#[test]
fn a_deny_that_is_never_asked_about_is_warned_of() {
    for (wrong, hint) in [
        (statement("deny", "catalog:*", "*"), "_tables/NAMESPACE/TABLE"),
        (statement("deny", "fs:*", "fs:::repository/*-prod"), "'arn:lakefs:fs:::repository/*-prod/*'"),
        (deny_in_lake("fs:DeleteBranch", ""), "'arn:lakefs:fs:::repository/lake/branch/*'"),
        (deny_in_lake("fs:DeleteRepository", "/*"), "'arn:lakefs:fs:::repository/lake'"),
        (deny_in_lake("auth:CreateUser", ""), "'arn:lakefs:auth:::user/*'"),
        (deny_in_lake("braid:ManageCluster", ""), "needs '*'"),
        (deny_in_lake("fs:*", "/object/hr/*, ml/*"), "JSON array"),
        (on_ref(deny_in_lake("fs:DeleteRepository", ""), "main"), "without a condition on a ref"),
        (on_ref(deny_in_lake("fs:*", "/*"), "refs/heads/main"), "no branch can match"),
    ] {
        let said = warnings(&[wrong]);
        assert!(matches!(&said[..], [one] if one.contains(hint)), "{hint}: {said:?}");
    }
}

#[test]
fn a_policy_that_does_what_it_says_has_no_warning() {
    for statements in [
        vec![statement("deny", "*", "*")],
        vec![deny_in_lake("fs:*", ""), deny_in_lake("fs:*", "/*")],
        vec![deny_in_lake("fs:*", "*")],
        vec![deny_in_lake("fs:*", "/object/hr/"), deny_in_lake("fs:*", "/object/hr/*")],
        vec![deny_in_lake("fs:DeleteBranch", ""), deny_in_lake("fs:DeleteBranch", "/branch/main")],
        vec![deny_in_lake("fs:ListObjects", ""), deny_in_lake("fs:ReadObject", "/object/pay.csv")],
        vec![on_ref(deny_in_lake("fs:WriteObject", "/object/home/${user}/*"), "release-*")],
        vec![statement("deny", "auth:*Credentials", "auth:::user/${user}")],
        vec![statement("allow", "fs:*", "fs:::repository/lake"), statement("allow", "catalog:*", "*")],
    ] {
        assert_eq!(warnings(&statements), Vec::<String>::new(), "{statements:?}");
    }
}
