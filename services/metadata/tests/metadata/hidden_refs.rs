//! A property: a user who is limited to some refs learns nothing of other commits, however it names them.

use std::collections::BTreeSet;
use std::sync::Arc;

use braid_auth::Principal;
use braid_client::{Body, Client, CreateTag, UploadOptions};
use braid_policy::{Document, Grant, Rights};
use braid_types::{RepositoryOptions, SeededRandom};
use serde_json::json;

use super::contract::statement;
use super::hidden_paths::{CONTENT, Dice, NAME, Names, call_all, connect, other_forms, seeds};
use super::support::*;

async fn commit_files(client: &Client, on: &str, paths: &[&str], text: &str) {
    for at in paths {
        let body = Body::Bytes(text.to_owned().into());
        client.upload(&lake(), &branch(on), &path(at), &body, &UploadOptions::default()).await.unwrap();
    }
    commit(client, &branch(on), text).await.unwrap();
}

/// A private commit was on `share-a` and `share-b` for a moment. Returns the methods that reveal it to a reader of the shared refs.
async fn revealing(seed: u64, reads_all_refs: bool) -> BTreeSet<String> {
    let installation = Installation::new();
    let (metadata, client) = connect(&installation).await;
    create_lake(&client).await;
    let options = RepositoryOptions { inline_limit: Some(1000), event_retention_days: None };
    client.update_options(braid_client::UpdateOptions { repository: lake(), options }).await.unwrap();
    commit_files(&client, "main", &["open/a", "open/d/a"], "open").await;
    branch_from(&client, "private", "main").await;
    commit_files(&client, "private", &["open/a", "open/d/a", &format!("open/{NAME}")], CONTENT).await;
    let mut refs = ["share-a", "share-a@", "share-a~1", "share-b", "share-c", "private", "v1@"]
        .map(str::to_owned)
        .to_vec();
    for name in ["share-a", "share-b"] {
        let shared = branch_from(&client, name, "private").await;
        refs.extend(other_forms(&client, &installation, name).await);
        client.delete_branch(&lake(), &shared).await.unwrap();
    }
    branch_from(&client, "share-a", "main").await;
    let tag = CreateTag { repository: lake(), name: "v1@".parse().unwrap(), reference: reference("private") };
    client.create_tag(tag).await.unwrap();

    let like_the_id = format!("{}*", &refs[refs.len() - 1][..1]);
    let patterns = if reads_all_refs { vec![""] } else { vec!["share-*", "v1", &like_the_id] };
    let mut rules: Vec<_> =
        patterns.iter().map(|refs| Grant::new("reader", "lake", refs, "").unwrap().rules("ada")).collect();
    let changes = [
        "fs:CreateBranch",
        "fs:CreateTag",
        "fs:CreateCommit",
        "fs:RevertBranch",
        "fs:WriteObject",
        "fs:DeleteObject",
    ];
    let mut statements = ["branch/share-*", "tag/share-*", "object/*"]
        .map(|resource| statement("allow", &changes, &format!("arn:lakefs:fs:::repository/lake/{resource}")))
        .to_vec();
    // The change feed of a ref tells what has ever happened on it.
    statements.push(statement("deny", &["braid:WatchEvents"], "*"));
    rules.push(Document::parse(&json!({"statement": statements}).to_string()).unwrap().rules("p", "ada"));
    let caller = Principal::in_process("ada", Rights::new(rules.into_iter().map(Arc::new)));
    let branches = ["share-a", "share-a", "share-b", "share-c"].map(str::to_owned).into();
    let names = Names { pull: "1".to_owned(), branches, refs };
    let (found, succeeded) =
        call_all(&metadata, &Dice(SeededRandom::new(seed)), &names, &caller, &[NAME, CONTENT]).await;
    assert!(succeeded >= 35, "seed {seed}: only {succeeded} methods succeeded");
    found
}

#[tokio::test(start_paused = true)]
async fn a_role_on_some_refs_reveals_no_other_commit() {
    for seed in seeds() {
        assert_eq!(revealing(seed, false).await, BTreeSet::new(), "seed {seed}");
    }
}

mod long {
    use super::*;

    braid_test_inputs::full_runs!(a_role_on_some_refs_reveals_no_other_commit);

    #[tokio::test(start_paused = true)]
    async fn the_search_finds_what_a_reader_of_all_refs_sees() {
        let found = revealing(0, true).await;
        assert!(found.len() >= 8, "{found:?}");
    }
}
