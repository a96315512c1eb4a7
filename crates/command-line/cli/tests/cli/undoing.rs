//! What commands say about the commits that refs leave, and the lists that find them again.

use braid_cli::Exit;
use braid_types::{Code, Error};
use braid_wire::proto;
use prost_types::Timestamp;

use super::lake::{Lake, Reply};
use super::running::{braid, ran};

const REFLOG: &str = "UndoService/ListReflog";

fn id(digit: char) -> String {
    digit.to_string().repeat(64)
}

fn branch(name: &str, digit: char, active_at: Option<i64>) -> proto::Branch {
    let last_activity = active_at.map(|seconds| Timestamp { seconds, nanos: 0 });
    proto::Branch { name: name.into(), commit_id: id(digit), last_activity, is_protected: None }
}

fn entry(action: &str, before: Option<char>, after: Option<char>) -> proto::ReflogEntry {
    proto::ReflogEntry {
        name: "main".into(),
        kind: proto::RefKind::Branch.into(),
        action: action.into(),
        time: Some(Timestamp { seconds: 60, nanos: 500_000_000 }),
        user: "ann".into(),
        old_commit_id: before.map(id).unwrap_or_default(),
        commit_id: after.map(id).unwrap_or_default(),
    }
}

fn page(entries: Vec<proto::ReflogEntry>, token: &str) -> Reply {
    Reply::ok(&proto::ListReflogResponse { entries, next_page_token: token.into() })
}

#[tokio::test]
async fn the_reflog_is_read_in_pages_up_to_the_limit() {
    let lake = Lake::start().await;
    lake.on(REFLOG, page(vec![entry("delete", Some('b'), None)], "second"));
    lake.on(REFLOG, page(vec![entry("reset", Some('a'), Some('b'))], "third"));
    assert_eq!(
        ran(&lake, &["reflog", "braid://lake/main", "-n", "2"]).await.stdout,
        "1970-01-01T00:01:00Z  bbbbbbbbbbbb  -             branch main: delete by ann\n\
         1970-01-01T00:01:00Z  aaaaaaaaaaaa  bbbbbbbbbbbb  branch main: reset by ann\n"
    );
    lake.on(REFLOG, page(vec![entry("create", None, Some('a'))], ""));
    let expected = serde_json::json!({
        "time": "1970-01-01T00:01:00.5Z", "name": "main", "kind": "branch", "action": "create", "user": "ann",
        "old_commit_id": null, "commit_id": id('a'),
    });
    assert_eq!(ran(&lake, &["reflog", "lake", "-o", "json"]).await.json(), [expected]);
    let asked: Vec<proto::ListReflogRequest> = lake.asked(REFLOG);
    let asked: Vec<_> = asked.iter().map(|asked| [asked.name.as_str(), &asked.page_token]).collect();
    assert_eq!(asked, [["main", ""], ["main", "second"], ["", ""]]);
}

#[tokio::test]
async fn deleting_several_branches_names_each_head_and_stops_at_a_refusal() {
    let lake = Lake::start().await;
    lake.on("RefService/DeleteBranch", Reply::ok(&proto::DeleteBranchResponse { commit_id: id('a') }));
    lake.on("RefService/DeleteBranch", Reply::error(Error::new(Code::DefaultBranch, "main", "no")));
    let words = ["branch", "delete", "-y", "braid://lake/a", "braid://lake/main", "braid://lake/b"];
    let ended = ran(&lake, &words).await;
    assert_eq!(
        (ended.exit, ended.stdout),
        (Exit::Refused, format!("deleted braid://lake/a (was {:.12})\n", id('a')))
    );
    assert!(ended.stderr.starts_with("to undo this, run: braid branch restore braid://lake/a\n"));
    assert_eq!(lake.asked::<proto::DeleteBranchRequest>("RefService/DeleteBranch").len(), 2);
}

#[tokio::test]
async fn a_prompt_counts_the_changes_that_go_and_the_request_expects_them() {
    let lake = Lake::start().await;
    lake.on("RefService/ResetBranch", Reply::ok(&branch("side", 'a', None)));
    lake.on("RefService/DeleteBranch", Reply::ok(&proto::DeleteBranchResponse { commit_id: id('a') }));
    for command in ["reset", "delete"] {
        lake.on(
            "PublishService/GetChangesDigest",
            Reply::ok(&proto::ChangesDigest { digest: id('e'), count: 2 }),
        );
        let words = ["branch", command, "braid://lake/side"];
        let agreed = Box::pin(braid(&lake, &words).answering("y\n").run()).await;
        assert!(
            agreed.exit == Exit::Done && agreed.stderr.contains("2 uncommitted changes"),
            "{}",
            agreed.stderr
        );
    }
    assert_eq!(
        lake.asked::<proto::ResetBranchRequest>("RefService/ResetBranch")[0].if_changes_digest,
        id('e')
    );
    assert_eq!(
        lake.asked::<proto::DeleteBranchRequest>("RefService/DeleteBranch")[0].if_changes_digest,
        id('e')
    );
}

#[tokio::test]
async fn discarding_one_path_of_a_move_warns_of_the_other() {
    let lake = Lake::start().await;
    let item = |path: &str, kind: proto::DiffKind| {
        let object = proto::Object {
            path: path.into(),
            size: 1,
            mtime: Some(Timestamp::default()),
            ..Default::default()
        };
        let (left, right) =
            if kind == proto::DiffKind::Added { (None, Some(object)) } else { (Some(object), None) };
        let entry = proto::DiffEntry { path: path.into(), kind: kind.into(), left, right, conflict: false };
        proto::DiffItem { item: Some(proto::diff_item::Item::Entry(entry)) }
    };
    let items = vec![item("new/a", proto::DiffKind::Added), item("old/a", proto::DiffKind::Removed)];
    lake.on("CommitService/DiffBranch", Reply::ok(&proto::DiffResponse { items }));
    lake.on("RefService/ResetBranch", Reply::ok(&branch("main", 'a', None)));
    let said = ran(&lake, &["branch", "reset", "-y", "braid://lake/main/new/"]).await.stderr;
    assert_eq!(said, "warning: 'old/a' was moved to 'new/a', and the change of 'old/a' stays uncommitted\n");
}

#[tokio::test]
async fn the_command_that_brings_a_tag_back_is_safe_to_paste() {
    let lake = Lake::start().await;
    lake.on("RefService/DeleteTag", Reply::ok(&proto::DeleteTagResponse { commit_id: id('a') }));
    let said = ran(&lake, &["tag", "delete", "braid://lake/it's;v1"]).await.stderr;
    assert_eq!(said, format!("to undo this, run: braid tag create 'braid://lake/it'\\''s;v1' {}\n", id('a')));
}

#[tokio::test]
async fn a_hard_reset_names_the_head_that_it_has_left() {
    let reflog =
        || page(vec![entry("commit", Some('c'), Some('d')), entry("reset", Some('b'), Some('c'))], "");
    let denied = Reply::error(Error::new(Code::PermissionDenied, "fs:ReadBranch", "no"));
    for (before, reflog, left) in
        [('a', reflog(), Some('b')), ('a', denied, Some('a')), ('c', reflog(), None)]
    {
        let lake = Lake::start().await;
        lake.on("RefService/GetBranch", Reply::ok(&branch("main", before, None)));
        lake.on("RefService/HardResetBranch", Reply::ok(&branch("main", 'c', None)));
        lake.on(REFLOG, reflog);
        let ended =
            ran(&lake, &["branch", "reset", "-y", "braid://lake/main", "--hard", "v1", "-o", "json"]).await;
        let expected =
            serde_json::json!({"name": "main", "commit_id": id('c'), "old_commit_id": left.map(id)});
        assert_eq!(ended.json(), [expected]);
    }
}

#[tokio::test]
async fn idle_branches_are_selected_by_their_last_activity() {
    let lake = Lake::start().await;
    let list =
        |branches| Reply::ok(&proto::ListBranchesResponse { branches, next_page_token: String::new() });
    let words = ["branch", "list", "lake", "--idle", "1970-01-02"];
    lake.on(
        "RefService/ListBranches",
        list(vec![branch("busy", 'a', Some(90_000)), branch("idle", 'b', Some(0))]),
    );
    assert_eq!(
        ran(&lake, &words).await.stdout,
        format!("{}  {:<20}  1970-01-01T00:00:00Z\n", id('b'), "idle")
    );
}
