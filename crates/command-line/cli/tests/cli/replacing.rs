//! Commands that replace a set of rules: their questions, and changes that others make meanwhile.

use braid_cli::Exit;
use braid_types::{Code, Error, Reason};
use braid_wire::proto;

use super::lake::{Lake, Reply};
use super::running::{braid, ran};

const GET: &str = "SettingsService/GetBranchProtection";
const SET: &str = "SettingsService/SetBranchProtection";
const REPLACE: [&str; 4] = ["repo", "protect", "lake", "v*"];

/// Its revision is its patterns.
fn protection(patterns: &str) -> Reply {
    Reply::ok(&proto::BranchProtection {
        patterns: patterns.split_whitespace().map(str::to_owned).collect(),
        revision: patterns.to_owned(),
    })
}

fn changed() -> Reply {
    Reply::error(Error::new(Code::PreconditionFailed, "lake", "changed").with_reason(Reason::RevisionChanged))
}

/// Returns the patterns and the condition of each write.
fn written(lake: &Lake) -> Vec<String> {
    let requests = lake.asked::<proto::SetBranchProtectionRequest>(SET).into_iter();
    requests.map(|request| format!("{} if {}", request.patterns.join(" "), request.if_revision)).collect()
}

async fn protecting(reads: &[&str], writes: impl IntoIterator<Item = Reply>) -> Lake {
    let lake = Lake::start().await;
    reads.iter().for_each(|patterns| lake.on(GET, protection(patterns)));
    writes.into_iter().for_each(|reply| lake.on(SET, reply));
    lake
}

#[tokio::test]
async fn a_script_removes_no_rule_without_yes() {
    let lake = protecting(&["main"], []).await;
    let refused = ran(&lake, &REPLACE).await;
    assert!(
        refused.stderr.contains("confirmation: use --yes to remove main from the protected branches"),
        "{refused:?}"
    );
    assert_eq!((refused.exit, written(&lake).len()), (Exit::Usage, 0));
}

#[tokio::test]
async fn a_script_without_yes_keeps_a_rule_that_came_after_its_read() {
    let lake = protecting(&["v*", "v* prod"], [changed(), protection("v*")]).await;
    assert_eq!(ran(&lake, &REPLACE).await.exit, Exit::Refused);
    assert_eq!(written(&lake), ["v* if v*"]);
}

#[tokio::test]
async fn a_script_with_yes_replaces_without_a_condition_and_learns_what_went() {
    let lake = protecting(&["main", "main"], [protection("v*"), protection("v*")]).await;
    let replaced = ran(&lake, &[&REPLACE[..], &["--yes"]].concat()).await;
    assert_eq!(replaced.stdout, "protected: v*\n");
    assert_eq!(replaced.stderr, "removed from the protected branches of 'lake': main\n");
    let replaced = ran(&lake, &[&REPLACE[..], &["--yes", "-o", "json"]].concat()).await;
    assert_eq!(
        replaced.json(),
        [serde_json::json!({"patterns": ["v*"], "revision": "v*", "removed": ["main"]})]
    );
    assert_eq!(written(&lake), ["v* if ", "v* if "]);
}

#[tokio::test]
async fn a_terminal_is_asked_only_if_a_rule_would_go() {
    let lake = protecting(&["main", "main", "v*", "main"], ["v*"; 3].map(protection)).await;
    let declined = braid(&lake, &REPLACE).answering("n\n").run().await;
    assert!(
        declined.stderr.starts_with("Remove main from the protected branches of 'lake' (--add"),
        "{declined:?}"
    );
    assert_eq!((declined.exit, written(&lake).len()), (Exit::Refused, 0));
    assert_eq!(braid(&lake, &REPLACE).answering("y\n").run().await.exit, Exit::Done);
    assert_eq!(braid(&lake, &REPLACE).answering("").run().await.stderr, "");
    let forced = braid(&lake, &[&REPLACE[..], &["--yes"]].concat()).answering("").run().await;
    assert!(forced.stderr.starts_with("removed from"), "{forced:?}");
    assert_eq!(written(&lake), ["v* if main", "v* if v*", "v* if "]);
}

#[tokio::test]
async fn a_rule_that_came_while_the_user_was_asked_stays() {
    let lake = protecting(&["main", "main prod"], [changed(), protection("v*")]).await;
    assert_eq!(braid(&lake, &REPLACE).answering("y\n").run().await.exit, Exit::Refused);
    assert_eq!(written(&lake), ["v* if main"]);
}

#[tokio::test]
async fn an_edit_is_made_again_on_top_of_a_concurrent_change() {
    let lake = protecting(&["main old", "main old prod"], [changed(), protection("main prod v*")]).await;
    let edited = braid(&lake, &[&REPLACE[..], &["--remove", "old"]].concat()).answering("").run().await;
    assert_eq!(edited.exit, Exit::Done, "{edited:?}");
    assert_eq!(written(&lake), ["main v* if main old", "main prod v* if main old prod"]);
}

#[tokio::test]
async fn a_user_who_may_not_read_the_rules_can_replace_but_not_edit_them() {
    let lake = protecting(&[], [protection("v*")]).await;
    (0..4).for_each(|_| lake.on(GET, Reply::error(Error::new(Code::PermissionDenied, "read", "no"))));
    assert_eq!(ran(&lake, &[&REPLACE[..], &["--add"]].concat()).await.exit, Exit::Refused);
    assert_eq!(braid(&lake, &REPLACE).answering("n\n").run().await.exit, Exit::Refused);
    assert_eq!(ran(&lake, &REPLACE).await.exit, Exit::Usage);
    let replaced = ran(&lake, &[&REPLACE[..], &["--yes"]].concat()).await;
    assert!(replaced.stderr.contains("which you may not read"), "{replaced:?}");
    assert_eq!(written(&lake), ["v* if "]);
}

fn retention(lake: &Lake) {
    let branches = vec![proto::BranchRetention { branch: "main".into(), days: 90 }];
    lake.on("SettingsService/GetRetention", Reply::ok(&proto::Retention { default_days: 7, branches }));
}

#[tokio::test]
async fn a_command_with_two_sets_changes_neither_unless_both_are_confirmed() {
    let lake = Lake::start().await;
    retention(&lake);
    let rules = vec![proto::BranchExpiryRule { pattern: "job-*".into(), days: 14 }];
    lake.on("GcService/GetBranchExpiry", Reply::ok(&proto::BranchExpiry { rules }));
    let words = ["gc", "rules", "lake", "--days", "1", "--branch", "main=1", "--keep-idle"];
    let declined = braid(&lake, &words).answering("n\n").run().await;
    assert!(declined.stderr.starts_with("Remove --expire-idle job-*=14 from"), "{declined:?}");
    assert_eq!(lake.calls(), 2);
}

#[tokio::test]
async fn a_statement_that_came_while_the_user_was_asked_stays() {
    let lake = Lake::start().await;
    for (revision, document) in [("1", r#"{"statement": [1]}"#), ("2", r#"{"statement": [1, 2]}"#)] {
        let created_at = Some(prost_types::Timestamp::default());
        let policy = proto::Policy {
            name: "p".into(),
            document: document.into(),
            created_at,
            revision: revision.into(),
        };
        lake.on("AccessService/GetPolicy", Reply::ok(&policy));
    }
    lake.on("AccessService/UpdatePolicy", changed());
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, r#"{"statement": [3]}"#).unwrap();
    let words = ["policy", "update", "p", file.path().to_str().unwrap()];
    let refused = braid(&lake, &words).answering("y\n").run().await;
    assert_eq!(refused.exit, Exit::Refused, "{refused:?}");
    let writes = lake.asked::<proto::UpdatePolicyRequest>("AccessService/UpdatePolicy");
    assert_eq!(writes.iter().map(|write| write.if_revision.as_str()).collect::<Vec<_>>(), ["1"]);
}
