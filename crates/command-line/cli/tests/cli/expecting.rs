//! Changes that name the state which they expect, their previews, and what a reviewer is told.

use braid_cli::{Cli, Exit};
use braid_types::{Code, Error, Reason};
use braid_wire::proto;
use braid_wire::proto::head_change::Change;
use clap::Parser;

use super::lake::{Lake, Reply};
use super::running::{braid, ran};

const PULL: &str = "braid://lake/55nrd5vrpb7k5sac9p0g";
const PUBLISH: &str = "PublishService/Publish";
const COMPARE: &str = "PublishService/CompareRefs";
const DIGEST: &str = "PublishService/GetChangesDigest";
const GET_PULL: &str = "PullRequestService/GetPullRequest";
const HIDDEN: &str = "warning: this also changes paths that you may not read\n";

fn id(digit: char) -> String {
    digit.to_string().repeat(64)
}

/// Returns the commit `d`, whose parent is `a`.
fn commit() -> proto::Commit {
    proto::Commit {
        id: id('d'),
        parents: vec![id('a')],
        committer: "ann".into(),
        message: "Done".into(),
        created_at: Some(prost_types::Timestamp::default()),
        generation: 1,
        version: 1,
        ..proto::Commit::default()
    }
}

fn open_pull() -> Reply {
    Reply::ok(&proto::PullRequest {
        id: "55nrd5vrpb7k5sac9p0g".into(),
        title: "Better".into(),
        author: "ada".into(),
        source: "side".into(),
        destination: "main".into(),
        status: proto::PullRequestStatus::Open.into(),
        created_at: Some(prost_types::Timestamp::default()),
        ..proto::PullRequest::default()
    })
}

/// Says that the destination is at `a` and the source at `b`.
fn comparison(has_hidden_changes: bool) -> Reply {
    Reply::ok(&proto::Comparison {
        source_commit_id: id('b'),
        destination_commit_id: id('a'),
        has_hidden_changes,
    })
}

fn removal() -> Reply {
    let mtime = Some(prost_types::Timestamp::default());
    let left = Some(proto::Object { path: "old".into(), size: 1, mtime, ..proto::Object::default() });
    let kind = proto::DiffKind::Removed.into();
    let entry = proto::DiffEntry { path: "old".into(), kind, left, right: None, conflict: false };
    let items = vec![proto::DiffItem { item: Some(proto::diff_item::Item::Entry(entry)) }];
    Reply::ok(&proto::DiffResponse { items })
}

fn state(head: &str, source: &str, changes: &str) -> proto::ExpectedState {
    proto::ExpectedState {
        head_commit_id: head.into(),
        source_commit_id: source.into(),
        changes_digest: changes.into(),
    }
}

fn published(lake: &Lake) -> (Change, proto::ExpectedState) {
    let asked = lake.asked::<proto::PublishRequest>(PUBLISH).pop().unwrap();
    (asked.change.unwrap().change.unwrap(), asked.expected.unwrap())
}

#[tokio::test]
async fn each_merging_command_sends_what_it_expects_and_never_lands_without_it() {
    let (lake, head, source) = (Lake::start().await, id('a'), id('b'));
    let options = ["--expect-head", head.as_str(), "--expect-source", source.as_str()];
    // It cannot be read again after its merge, which is no failure.
    lake.on(GET_PULL, open_pull());
    for words in [
        &["merge", "braid://lake/side", "main"][..],
        &["merge", "braid://lake/side", "main", "--only", "d/"],
        &["revert", "braid://lake/main", "side"],
        &["branch", "rollback", "braid://lake/main", "side"],
        &["cherry-pick", "braid://lake/main", "side"],
        &["pr", "merge", PULL],
    ] {
        let line = [words, &options[..]].concat();
        lake.on(PUBLISH, Reply::ok(&commit()));
        let done = ran(&lake, &line).await;
        assert!(done.exit == Exit::Done && done.stdout.contains(&id('d')), "{done:?}");
        let (change, expected) = published(&lake);
        let kind = match change {
            Change::Merge(_) | Change::Promote(_) => "merge",
            Change::Revert(_) => "revert",
            Change::Rollback(_) => "branch",
            Change::CherryPick(_) => "cherry-pick",
            Change::MergePullRequest(_) => "pr",
            Change::Commit(_) | Change::CommitPaths(_) => "commit",
        };
        assert_eq!((kind, expected), (words[0], state(&head, &source, "")));
    }
    lake.on("CommitService/Merge", Reply::ok(&commit()));
    let refused = ran(&lake, &["merge", "braid://lake/side", "main", "--expect-head", &head]).await;
    assert_eq!(refused.exit, Exit::Refused);
    assert!(lake.asked::<proto::MergeRequest>("CommitService/Merge").is_empty());
}

#[tokio::test]
async fn a_commit_expects_the_digest_that_was_shown() {
    let (lake, digest) = (Lake::start().await, id('e'));
    for _ in 0..2 {
        lake.on(DIGEST, Reply::ok(&proto::ChangesDigest { digest: digest.clone(), count: 1 }));
    }
    let alone = ran(&lake, &["diff", "braid://lake/main", "--digest", "--path", "old"]).await;
    assert_eq!(alone.lines(), [digest.as_str()]);
    let dry_run = ["commit", "braid://lake/main", "-m", "m", "--dry-run", "--", "old"];
    let note = format!("to commit exactly this, replace --dry-run with --expect-changes {digest}\n");
    lake.on("CommitService/DiffBranch", removal());
    let shown = ran(&lake, &dry_run).await;
    assert_eq!(
        (shown.exit, shown.stdout.as_str(), shown.stderr.as_str()),
        (Exit::Done, "- old\n", note.as_str())
    );
    assert!(lake.asked::<proto::GetChangesDigestRequest>(DIGEST).iter().all(|asked| asked.paths == ["old"]));

    let words = ["commit", "braid://lake/main", "-m", "m", "--expect-changes", digest.as_str(), "--", "old"];
    lake.on(PUBLISH, Reply::ok(&commit()));
    assert_eq!(ran(&lake, &words).await.exit, Exit::Done);
    let (change, expected) = published(&lake);
    assert!(matches!(change, Change::CommitPaths(_)) && expected == state("", "", &digest), "{expected:?}");
    let moved = Error::new(Code::PreconditionFailed, "main", "it moved").with_reason(Reason::UnexpectedState);
    lake.on(PUBLISH, Reply::error(moved));
    let words = ["commit", "braid://lake/main", "-m", "m", "--expect-head", digest.as_str(), "-o", "json"];
    assert_eq!(ran(&lake, &words).await.error()["reason"], "unexpected_state");
    let (change, expected) = published(&lake);
    assert!(matches!(change, Change::Commit(_)) && expected == state(&digest, "", ""), "{expected:?}");
}

#[tokio::test]
async fn a_shortened_id_is_completed_unless_a_ref_has_its_name() {
    let lake = Lake::start().await;
    let words = ["merge", "braid://lake/side", "main", "--expect-source", "bbbbbbb"];
    let found = proto::ResolvedRef {
        commit_id: id('b'),
        kind: proto::RefKind::Commit.into(),
        can_pin: true,
        erasure_tag: 0,
    };
    lake.on("RefService/ResolveRef", Reply::ok(&found));
    lake.on(PUBLISH, Reply::ok(&commit()));
    assert_eq!(ran(&lake, &words).await.exit, Exit::Done);
    assert_eq!(published(&lake).1, state("", &id('b'), ""));
    // Without a script, every name is a branch.
    for line in [words, ["pr", "approve", PULL, "--commit", "bbbbbbb"]] {
        let refused = ran(&lake, &line).await;
        assert!(refused.stderr.contains("a branch or a tag has that name"), "{refused:?}");
    }
    assert_eq!(lake.asked::<proto::PublishRequest>(PUBLISH).len(), 1);
}

#[tokio::test]
async fn an_expectation_that_could_not_be_kept_is_refused() {
    let full = id('a');
    for (line, reason) in [
        ("merge braid://lake/side main --expect-source side", "not a branch or a tag"),
        ("merge braid://lake/side main --expect-head abc", "first 7 digits"),
        ("commit braid://lake/main -m m --expect-changes=", "64 digits"),
        ("commit braid://lake/main -m m --expect-head FULL --tree FULL", "cannot be used with"),
        ("commit braid://lake/main -m m --expect-changes FULL --dry-run", "cannot be used with"),
        ("diff braid://lake/main side --digest", "cannot be used with"),
        ("diff braid://lake/main side --path a", "cannot be used with"),
        ("diff braid://lake/main --path a", "--digest"),
    ] {
        let line = format!("braid {}", line.replace("FULL", &full));
        let error = Cli::try_parse_from(line.split(' ')).unwrap_err().to_string();
        assert!(error.contains(reason), "{line}: {error}");
    }
    let lake = Lake::start().await;
    for option in ["--expect-head", "--expect-changes"] {
        let refused = ran(&lake, &["commit", "folder", "-m", "m", option, &full]).await;
        assert!(refused.exit == Exit::Usage && refused.stderr.contains(option), "{refused:?}");
    }
}

#[tokio::test]
async fn a_commit_set_sends_a_state_for_each_line() {
    let lake = Lake::start().await;
    let found = proto::ResolvedRef {
        commit_id: id('a'),
        kind: proto::RefKind::Commit.into(),
        can_pin: true,
        erasure_tag: 0,
    };
    lake.on("RefService/ResolveRef", Reply::ok(&found));
    lake.on("PublishService/PublishSet", Reply::ok(&proto::CommitSetResponse { commits: vec![commit(); 2] }));
    let lines = r#"{"op": "commit", "branch": "braid://lake/dev", "message": "m"}
{"op": "merge", "source": "braid://lake/dev", "into": "main", "expect_head": "aaaaaaa"}"#;
    let done = Box::pin(braid(&lake, &["commit-set", "-"]).stdin(lines).run()).await;
    assert_eq!((done.exit, done.lines().len()), (Exit::Done, 2), "{done:?}");
    let asked = lake.asked::<proto::PublishSetRequest>("PublishService/PublishSet").remove(0);
    assert_eq!(asked.expected, [state("", "", ""), state(&id('a'), "", "")]);
}

#[tokio::test]
async fn a_dry_run_lists_the_result_and_the_options_that_land_it() {
    let lake = Lake::start().await;
    lake.on(GET_PULL, open_pull());
    for words in [["merge", "braid://lake/side", "main"], ["pr", "merge", PULL]] {
        lake.on("PublishService/Preview", Reply::ok(&commit()));
        lake.on(COMPARE, comparison(true));
        lake.on("CommitService/Diff", removal());
        let shown = ran(&lake, &[&words[..], &["--strategy", "theirs", "--dry-run"][..]].concat()).await;
        let (lines, options) =
            (shown.lines(), format!("  --expect-head {} --expect-source {}", id('a'), id('c')));
        assert_eq!((lines.first(), lines.last()), (Some(&"- old"), Some(&options.as_str())), "{shown:?}");
        assert_eq!((shown.exit, shown.stderr.as_str()), (Exit::Done, HIDDEN));
        let preview = lake.asked::<proto::PreviewRequest>("PublishService/Preview").pop().unwrap();
        assert_eq!(preview.expected, Some(state("", &id('c'), "")));
        let diff = lake.asked::<proto::DiffRequest>("CommitService/Diff").pop().unwrap();
        assert_eq!((diff.left, diff.right), (id('a'), id('d')));
    }
}

#[tokio::test]
async fn a_review_names_its_commit_and_says_what_is_hidden() {
    let lake = Lake::start().await;
    let told = format!("'side' is at commit {:.12}\n{HIDDEN}", id('b'));
    lake.on(GET_PULL, open_pull());
    for (name, digit) in [("side", 'b'), ("main", 'a')] {
        lake.on(
            "RefService/GetBranch",
            Reply::ok(&proto::Branch { name: name.into(), commit_id: id(digit), ..Default::default() }),
        );
    }
    for (words, advice) in
        [(["diff", "braid://lake/main", "side"], "; --two-dot compares directly"), (["pr", "diff", PULL], "")]
    {
        let told = format!("comparing 'side' with its merge base with 'main'{advice}\n{told}");
        lake.on(COMPARE, comparison(true));
        lake.on("CommitService/Diff", removal());
        let shown = ran(&lake, &words).await;
        assert_eq!((shown.stdout.as_str(), shown.stderr.as_str()), ("- old\n", told.as_str()));
    }
    let pinned = lake.asked::<proto::DiffRequest>("CommitService/Diff").pop().unwrap();
    assert_eq!((pinned.left, pinned.right), (id('a'), id('b')));

    lake.on(GET_PULL, open_pull());
    lake.on("CommitService/Diff", removal());
    for words in [&["pr", "show", PULL][..], &["diff", "braid://lake/main", "side", "--summary"][..]] {
        lake.on(COMPARE, comparison(true));
        let shown = ran(&lake, &[words, &["-o", "json"][..]].concat()).await.json().remove(0);
        assert_eq!(shown["source_commit_id"], id('b'));
        assert_eq!(shown["has_hidden_changes"].as_bool(), Some(true));
    }
    lake.on(GET_PULL, open_pull());
    lake.on(COMPARE, Reply::error(Error::new(Code::PermissionDenied, "fs:ListObjects", "no")));
    let denied = ran(&lake, &["pr", "show", PULL]).await;
    assert!(denied.lines().contains(&"hidden:  you may not read all that it changes"), "{denied:?}");
    lake.on(GET_PULL, open_pull());
    lake.on(COMPARE, Reply::error(Error::new(Code::NoMergeBase, "side", "no")));
    let unrelated = ran(&lake, &["pr", "show", PULL]).await;
    assert_eq!(unrelated.lines().last(), Some(&"status:  open"));
}

#[tokio::test]
async fn only_conflicts_that_the_user_sees_come_with_options_to_resolve_them() {
    let (lake, words) = (Lake::start().await, ["merge", "braid://lake/side", "main"]);
    lake.on("CommitService/Merge", Reply::error(Error::new(Code::MergeConflict, "a", "1 path conflicts")));
    let conflicts = vec![proto::MergeConflict { path: "a".into(), ..proto::MergeConflict::default() }];
    lake.on("CommitService/ListConflicts", Reply::ok(&proto::ListMergeConflictsResponse { conflicts }));
    lake.on(COMPARE, comparison(false));
    let said = ran(&lake, &words).await.stderr;
    assert!(said.contains("add --expect-head aaaaaaaaaaaa --expect-source bbbbbbbbbbbb\n"), "{said}");

    lake.on("CommitService/Merge", Reply::error(Error::new(Code::MergeConflict, "", "hidden")));
    let said = ran(&lake, &words).await.stderr;
    assert_eq!(
        said,
        "error: hidden\nhint: ask someone who may change those paths to resolve the conflicts\n"
    );
}

#[tokio::test]
async fn the_refusal_to_delete_a_protected_branch_names_the_way_out() {
    let lake = Lake::start().await;
    let refusal = Error::new(Code::PermissionDenied, "branches:SetBranchProtectionRules", "it is protected");
    lake.on("RefService/DeleteBranch", Reply::error(refusal.with_reason(Reason::MissingPermission)));
    let said = ran(&lake, &["branch", "delete", "braid://lake/release", "--yes"]).await.stderr;
    assert!(said.contains("hint: a maintainer can delete the branch"), "{said}");
}
