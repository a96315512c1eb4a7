//! The files that a server makes when it merges rows.

use braid_client::{Client, CommitInfo, Merge, MergeStrategy};
use braid_types::{Code, Entry, Error, ROW_KEYS_KEY, inline};

use super::server::Server;
use crate::lake::{
    branch, commit, create_branch, create_lake, lake, path, read, reference, set_inline_limit, write,
};

pub(super) const FILE: &str = "labels.csv";

async fn commit_file(client: &Client, on: &str, text: &str) {
    write(client, on, FILE, text).await;
    commit(client, on).await.unwrap();
}

/// Commits the versions of the base, of `main` and of the new branch `side`.
pub(super) async fn diverge(client: &Client, side: &str, [base, ours, theirs]: [&str; 3]) {
    commit_file(client, "main", base).await;
    create_branch(client, side, "main").await;
    commit_file(client, "main", ours).await;
    commit_file(client, side, theirs).await;
}

pub(super) async fn merge_by_id(
    client: &Client,
    source: &str,
    destination: &str,
) -> Result<CommitInfo, Error> {
    let keys = r#"[{"paths": "*.csv", "columns": ["id"]}]"#;
    let merge = Merge {
        repository: lake(),
        source: reference(source),
        destination: branch(destination),
        strategy: MergeStrategy::Refuse,
        message: None,
        metadata: [(ROW_KEYS_KEY.to_owned(), keys.to_owned())].into(),
        squash: false,
        allow_empty: false,
        choices: Vec::new(),
    };
    client.merge(merge).await
}

pub(super) async fn stat_file(client: &Client, at: &str) -> Entry {
    client.stat_object(&lake(), &reference(at), &path(FILE)).await.unwrap().entry
}

/// Returns a file with one row for each letter.
fn format_labels(letters: &str) -> String {
    let rows = letters.chars().enumerate().map(|(id, letter)| format!("{id},{letter}\n"));
    format!("id,label\n{}", rows.collect::<Vec<_>>().concat())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_merged_file_is_stored_as_an_upload_is_unless_a_side_has_it() {
    let data = tempfile::tempdir().unwrap();
    let (server, key) = Server::first(data.path()).await;
    let client = key.client(&server);
    create_lake(&client).await;
    let merge_letters = async |side: &str, versions: [&str; 3]| {
        let versions = versions.map(format_labels);
        diverge(&client, side, versions.each_ref().map(String::as_str)).await;
        merge_by_id(&client, side, "main").await.unwrap();
        stat_file(&client, "main").await
    };

    let merged = Box::pin(merge_letters("stored", ["aa", "ba", "ac"])).await;
    write(&client, "stored", FILE, &format_labels("bc")).await;
    assert_eq!(merged.identity(), stat_file(&client, "stored").await.identity());
    assert_eq!(read(&client, "main", FILE).await, format_labels("bc"));

    let merged = Box::pin(merge_letters("ahead", ["dd", "ed", "ef"])).await;
    assert_eq!(merged, stat_file(&client, "ahead").await);

    set_inline_limit(&client, 64).await;
    let merged = Box::pin(merge_letters("inline", ["gg", "hg", "gi"])).await;
    assert_eq!(merged.address, inline::address(format_labels("hi").as_bytes()));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn crossed_merges_go_on_from_both_bases_and_another_dialect_is_named() {
    let data = tempfile::tempdir().unwrap();
    let (server, key) = Server::first(data.path()).await;
    let client = key.client(&server);
    create_lake(&client).await;
    let versions = ["aa", "ba", "ab"].map(format_labels);
    diverge(&client, "side", versions.each_ref().map(String::as_str)).await;
    create_branch(&client, "before", "main").await;
    merge_by_id(&client, "side", "main").await.unwrap();
    merge_by_id(&client, "before", "side").await.unwrap();
    commit_file(&client, "main", &format_labels("cb")).await;
    commit_file(&client, "side", &format_labels("bd")).await;
    merge_by_id(&client, "side", "main").await.unwrap();
    assert_eq!(read(&client, "main", FILE).await, format_labels("cd"));

    commit_file(&client, "side", &format_labels("be").replace(',', ";")).await;
    let error = merge_by_id(&client, "side", "main").await.unwrap_err();
    assert!(error.code() == Code::MergeConflict && error.message().contains("delimiter"), "{error}");
}

mod long {
    use super::*;

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn a_large_file_is_streamed_and_a_late_conflict_lands_none_of_it() {
        let data = tempfile::tempdir().unwrap();
        let (server, key) = Server::first(data.path()).await;
        let client = key.client(&server);
        create_lake(&client).await;
        let filler = "x".repeat(1000);
        let middle = Vec::from_iter((1..6000).map(|id| format!("{id},{filler}\n"))).concat();
        let format_file = |first: &str, last: &str| format!("id,label\n0,{first}\n{middle}6000,{last}\n");
        let versions = [format_file("a", "a"), format_file("b", "b"), format_file("a", "c")];
        diverge(&client, "side", versions.each_ref().map(String::as_str)).await;
        let error = merge_by_id(&client, "side", "main").await.unwrap_err();
        assert!(error.message().contains("have 1 conflict"), "{error}");

        commit_file(&client, "main", &format_file("b", "a")).await;
        merge_by_id(&client, "side", "main").await.unwrap();
        let is_merged = read(&client, "main", FILE).await == format_file("b", "c");
        assert!(is_merged);
    }
}
