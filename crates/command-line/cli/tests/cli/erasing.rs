//! Planning, starting and approving erasures, and legal holds.

use std::io::ErrorKind;

use braid_cli::{Cli, Exit};
use braid_types::{Code, Error, RetryPolicy};
use braid_wire::proto::{self, ErasureReport};
use clap::Parser;

use super::lake::{Lake, Reply};
use super::running::{braid, ran};

pub(crate) const ID: &str = "abababababababababababababababab";
pub(crate) const ERASE: &[&str] = &["erase", "lake", "a", "--reason", "leak", "--yes"];
const PLAN: &str = "ErasureService/PlanErasure";
const START: &str = "ErasureService/StartErasure";
const GET: &str = "ErasureService/GetErasure";
const READ: &str = "ErasureService/ReadErasure";

/// All streams of reports have the same form.
pub(crate) fn reports(reports: Vec<ErasureReport>) -> Reply {
    Reply::ok(&proto::PlanErasureResponse { reports })
}

fn object(path: &str, relation: &str) -> ErasureReport {
    let object = proto::ErasureObject { path: path.into(), relation: relation.into(), ..Default::default() };
    ErasureReport { object: Some(object), ..Default::default() }
}

pub(crate) fn summary(content_remains: bool) -> ErasureReport {
    let summary = proto::ErasureSummary { plan_digest: "d1".into(), content_remains, ..Default::default() };
    ErasureReport { summary: Some(summary), ..Default::default() }
}

fn plan() -> Reply {
    let selected = (0..25).map(|number| object(&format!("key-{number}"), "selected"));
    reports(selected.chain([object("moved\u{1b}[2J", "shared"), summary(false)]).collect())
}

fn erasure(state: &str) -> proto::Erasure {
    proto::Erasure { id: ID.into(), repository: "lake".into(), state: state.into(), ..Default::default() }
}

fn started(state: &str) -> Reply {
    reports(vec![ErasureReport { erasure: Some(erasure(state)), ..Default::default() }])
}

/// Returns a server on which an erasure begins in this state.
pub(crate) async fn starting(state: &str) -> Lake {
    let lake = Lake::start().await;
    lake.on(PLAN, plan());
    lake.on(START, started(state));
    lake.on(READ, plan());
    lake
}

#[tokio::test]
async fn the_start_has_the_selection_and_the_digest_of_the_plan() {
    let lake = starting("finished").await;
    let line = "erase braid://hold list dir/ --prefix p --checksum \"e1\" --table db.t --check-logs --reason leak -y -o json";
    let erased = ran(&lake, &Vec::from_iter(line.split(' '))).await;
    assert_eq!((erased.exit, erased.json().len()), (Exit::Done, 1));
    assert_eq!(erased.json()[0]["id"], ID);
    assert_eq!(erased.json()[0]["plan"]["objects"][24]["path"], "key-24");
    let asked: proto::StartErasureRequest = lake.asked(START).remove(0);
    assert_eq!([asked.repository, asked.plan_digest, asked.reason], ["hold", "d1", "leak"]);
    let proto::ErasureSelection { paths, prefixes, checksums, tables, check_logs } = asked.selection.unwrap();
    assert!(check_logs);
    assert_eq!(
        [paths, prefixes, checksums, tables].map(|items| items.join(" ")),
        ["list", "dir/ p", "e1", "db.t"]
    );
}

#[tokio::test]
async fn whoever_is_asked_sees_a_short_plan_with_the_paths_that_share_data() {
    for option in ["--no-progress", "--quiet", "--output=json"] {
        let lake = starting("finished").await;
        let declined =
            braid(&lake, &["erase", "lake", "a", "--reason", "leak", option]).answering("n\n").run().await;
        assert_eq!((declined.exit, lake.calls()), (Exit::Refused, 1));
        let seen = declined.stdout + &declined.stderr;
        for part in ["key-19", "and 5 more", "moved\\u{1b}[2J", "Erase 26 object versions"] {
            assert_eq!(seen.matches(part).count(), 1, "{part}: {seen}");
        }
    }
}

#[tokio::test]
async fn a_dry_run_is_whole_and_starts_nothing() {
    for words in [&ERASE[..3], ERASE] {
        let lake = starting("finished").await;
        let planned = braid(&lake, &[words, &["--dry-run"]].concat()).answering("y\n").run().await;
        assert_eq!((planned.exit, lake.calls()), (Exit::Done, 1));
        assert!(planned.stdout.contains("key-24"), "{planned:?}");
    }
}

#[tokio::test]
async fn nothing_starts_without_consent_to_a_whole_plan() {
    let lake = Lake::start().await;
    (0..3).for_each(|_| lake.on(PLAN, plan()));
    assert_eq!(ran(&lake, &ERASE[..5]).await.exit, Exit::Usage);
    assert_eq!(
        ran(&lake, &[ERASE, &["--plan", "d0", "-o", "json"]].concat()).await.error()["reason"],
        "plan_changed"
    );
    assert_eq!(braid(&lake, ERASE).stdout_fails(ErrorKind::BrokenPipe).run().await.exit, Exit::Refused);
    lake.on(PLAN, reports(vec![object("a", "selected")]));
    assert_eq!(ran(&lake, ERASE).await.exit, Exit::Refused);
    assert_eq!(ran(&lake, &["erase", "lake", "--dry-run"]).await.exit, Exit::Usage);
    assert_eq!(lake.calls(), 4);
}

#[tokio::test]
async fn the_exit_code_tells_the_outcome() {
    for (ended, exit, said) in [
        (erasure("finished"), Exit::Done, "braid erase receipt lake abab"),
        (
            proto::Erasure { content_remains: true, ..erasure("finished") },
            Exit::Partial,
            "but content remains",
        ),
        (erasure("awaiting_approval"), Exit::Partial, "braid erase approve lake abab"),
        (erasure("cancelled"), Exit::Refused, "has erased nothing"),
        (
            proto::Erasure { error: "it is held".into(), ..erasure("failed") },
            Exit::Refused,
            "nothing: it is held",
        ),
    ] {
        let lake = starting("running").await;
        lake.on(GET, Reply::ok(&ended));
        let erased = ran(&lake, ERASE).await;
        assert_eq!(erased.exit, exit);
        assert!(erased.stdout.contains(said) || erased.stderr.contains(said), "{erased:?}");
    }
    let lake = starting("running").await;
    assert_eq!((ran(&lake, &[ERASE, &["--no-wait"]].concat()).await.exit, lake.calls()), (Exit::Done, 2));
}

#[tokio::test]
async fn waiting_outlasts_the_retries_of_one_call() {
    let lake = starting("running").await;
    for _ in 0..RetryPolicy::default().attempts {
        lake.on(GET, Reply::error(Error::new(Code::Unavailable, "server", "it restarts")));
    }
    lake.on(GET, Reply::ok(&erasure("finished")));
    let erased = ran(&lake, ERASE).await;
    assert!(erased.exit == Exit::Done && erased.stderr.contains("waiting for the server"), "{erased:?}");
}

#[tokio::test]
async fn an_interrupt_or_an_error_while_waiting_says_how_to_go_on() {
    let lake = starting("running").await;
    lake.on(GET, Reply::ok(&erasure("running")));
    let watched = lake.clone();
    let is_waiting = async move {
        while watched.calls() < 3 {
            tokio::task::yield_now().await;
        }
    };
    let interrupted = braid(&lake, ERASE).interrupted(is_waiting).run().await;
    assert_eq!((interrupted.exit, lake.calls()), (Exit::Interrupted, 3));
    assert!(interrupted.stderr.contains("the job goes on"), "{interrupted:?}");
    let failed = ran(&starting("running").await, ERASE).await;
    assert!(failed.stderr.contains(&format!("braid erase show lake {ID} --wait")), "{failed:?}");
}

#[tokio::test]
async fn an_approver_sees_the_plan_and_is_asked() {
    for (answer, exit, calls) in [("n\n", Exit::Refused, 2), ("y\n", Exit::Done, 4)] {
        let lake = Lake::start().await;
        lake.on(GET, Reply::ok(&erasure("awaiting_approval")));
        lake.on(READ, plan());
        lake.on("ErasureService/ApproveErasure", started("finished"));
        lake.on(READ, plan());
        let asked = braid(&lake, &["erase", "approve", "lake", ID]).answering(answer).run().await;
        assert_eq!((asked.exit, lake.calls()), (exit, calls));
        assert!(asked.stdout.contains("key-0"), "{asked:?}");
    }
}

#[test]
fn mistaken_arguments_are_refused_by_their_cause() {
    for (line, cause) in [
        ("braid://lake/main/dir/a --dry-run", "without a ref: lake dir/a"),
        ("lake braid://lake/main/a --dry-run", "without a ref: lake a"),
        ("hold add braid://lake/main/a --reason x", "without a ref: lake a"),
        ("-q hold add lake --reason x", "directly after `erase`"),
        ("lake a", "--reason"),
        ("lake a --yes --reason --dry-run", "the reason is missing"),
        ("lake a --reason x --receipt r.json --no-wait", "cannot be used with"),
    ] {
        let error = Cli::try_parse_from(format!("braid erase {line}").split(' ')).unwrap_err();
        assert!(error.to_string().contains(cause), "{line}: {error}");
    }
}
