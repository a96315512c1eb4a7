//! The text that a terminal gets, and what pipes and JSON keep for scripts.

use braid_wire::proto;
use prost_types::Timestamp;

use super::lake::{Lake, Reply};
use super::running::{braid, ran};

const TIME: Option<Timestamp> = Some(Timestamp { seconds: 60, nanos: 123_456_789 });

fn id(digit: char) -> String {
    digit.to_string().repeat(64)
}

fn tag(name: &str) -> proto::Tag {
    proto::Tag { name: name.into(), commit_id: id('b') }
}

fn merge_commit() -> proto::Commit {
    proto::Commit {
        id: id('c'),
        parents: vec![id('b'), id('a')],
        message: "Load".into(),
        created_at: Some(Timestamp::default()),
        generation: 1,
        version: 1,
        ..proto::Commit::default()
    }
}

async fn run_on_terminal(lake: &Lake, words: &[&str]) -> String {
    Box::pin(braid(lake, words).answering("").run()).await.stdout
}

#[tokio::test]
async fn only_a_terminal_gets_headings_and_short_ids_in_a_list() {
    let lake = Lake::start().await;
    for tags in [vec![tag("v1")], vec![tag("v1")], vec![tag("v1")], vec![]] {
        let page = proto::ListTagsResponse { tags, next_page_token: String::new() };
        lake.on("RefService/ListTags", Reply::ok(&page));
    }
    let words = ["tag", "list", "lake"];
    assert_eq!(run_on_terminal(&lake, &words).await, "COMMIT        NAME\nbbbbbbbbbbbb  v1\n");
    assert_eq!(ran(&lake, &words).await.stdout, format!("{}  v1\n", id('b')));
    let json = run_on_terminal(&lake, &["tag", "list", "lake", "-o", "json"]).await;
    assert_eq!(json, format!("{{\"name\":\"v1\",\"commit_id\":\"{}\"}}\n", id('b')));
    assert_eq!(run_on_terminal(&lake, &words).await, "", "an empty list has no headings");
}

#[tokio::test]
async fn a_long_table_has_all_rows_below_one_line_of_headings() {
    let lake = Lake::start().await;
    let tags = (0..250).map(|number| tag(&format!("v{number:03}"))).collect();
    let page = proto::ListTagsResponse { tags, next_page_token: String::new() };
    lake.on("RefService/ListTags", Reply::ok(&page));
    let rows: Vec<_> = (0..250).map(|number| format!("bbbbbbbbbbbb  v{number:03}\n")).collect();
    let table = run_on_terminal(&lake, &["tag", "list", "lake"]).await;
    assert_eq!(table, format!("COMMIT        NAME\n{}", rows.concat()));
}

#[tokio::test]
async fn a_terminal_gets_the_whole_id_only_where_it_is_the_answer() {
    let lake = Lake::start().await;
    lake.on("CommitService/Commit", Reply::ok(&merge_commit()));
    let made = run_on_terminal(&lake, &["commit", "braid://lake/main", "-m", "Load"]).await;
    assert_eq!(made, "cccccccccccc Load (braid://lake/main)\n");

    lake.on("CommitService/Log", Reply::ok(&proto::LogResponse { commits: vec![merge_commit()] }));
    let log = run_on_terminal(&lake, &["log", "braid://lake/main"]).await;
    assert!(log.starts_with(&format!("commit {}\nmerge:     bbbbbbbbbbbb aaaaaaaaaaaa\n", id('c'))), "{log}");

    lake.on("RefService/CreateTag", Reply::ok(&tag("v1")));
    let tagged = run_on_terminal(&lake, &["tag", "create", "braid://lake/v1", "main@"]).await;
    assert_eq!(tagged, "name:   v1\ncommit: bbbbbbbbbbbb\n");

    lake.on("RefService/GetTag", Reply::ok(&tag("v1")));
    let shown = run_on_terminal(&lake, &["tag", "show", "braid://lake/v1"]).await;
    assert_eq!(shown, format!("name:   v1\ncommit: {}\n", id('b')));
}

#[tokio::test]
async fn only_json_has_fractions_of_seconds() {
    let lake = Lake::start().await;
    let repository = proto::Repository {
        name: "lake".into(),
        id: "0".repeat(32),
        storage_namespace: "mem://lake".into(),
        default_branch: "main".into(),
        created_at: TIME,
        read_only: false,
    };
    lake.on("RepositoryService/GetRepository", Reply::ok(&repository));
    lake.on("RepositoryService/GetRepository", Reply::ok(&repository));
    let text = ran(&lake, &["repo", "show", "lake"]).await.stdout;
    assert!(text.ends_with("created:        1970-01-01T00:01:00Z\n"), "{text}");
    let json = ran(&lake, &["repo", "show", "lake", "-o", "json"]).await.json();
    assert_eq!(json[0]["created_at"], "1970-01-01T00:01:00.123456789Z");
}
