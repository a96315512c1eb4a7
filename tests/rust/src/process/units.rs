//! The directories that a repository merges as units, from the command line.

use serde_json::json;

use super::server::Server;
use crate::lake::{commit, create_lake, write};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_named_directory_conflicts_until_its_pattern_is_removed() {
    let data = tempfile::tempdir().unwrap();
    let (server, key) = Server::first(data.path()).await;
    let client = key.client(&server);
    create_lake(&client).await;
    let run = |line: &str| key.run(&server, &line.split(' ').collect::<Vec<_>>());
    run("branch create braid://lake/job").ok();
    for branch in ["main", "job"] {
        write(&client, branch, &format!("grids/heat.zarr/{branch}"), branch).await;
        commit(&client, branch).await.unwrap();
    }
    assert!(run("repo options lake --unit models/* --unit **/*.zarr").ok().contains("**/*.zarr"));
    run("repo options lake --unit /grids --yes").refused(1, &["cannot have '/grids'"]);
    assert_eq!(run("repo options lake -o json").json()[0]["units"], json!(["models/*", "**/*.zarr"]));
    let merge = run("merge braid://lake/job main");
    merge.refused(1, &["the directory 'grids/heat.zarr/' conflicts"]);
    assert!(merge.stdout.contains("heat.zarr/job (added in the source, absent in the branch)"), "{merge:?}");

    assert!(!run("repo options lake --no-units --yes").ok().contains("unit"));
    run("merge braid://lake/job main").ok();
}
