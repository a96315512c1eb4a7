//! `cp` of directories.

use std::fs;

use super::server::Server;
use crate::lake::{commit, create_lake, write};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_directory_is_copied_beside_what_the_destination_has() {
    let data = tempfile::tempdir().unwrap();
    let (server, key) = Server::first(data.path()).await;
    let client = key.client(&server);
    create_lake(&client).await;
    let run = |line: &str| key.run(&server, &line.split(' ').collect::<Vec<_>>());
    for path in ["a/x", "a/b/x", "a/b/b/x", "ab", "to/x", "to/own"] {
        write(&client, "main", path, path).await;
    }
    commit(&client, "main").await.unwrap();
    let cp = |from: &str, to: &str| run(&format!("cp braid://lake/{from} braid://lake/main/{to}"));
    let cat = |path: &str| run(&format!("cat braid://lake/main/{path}")).ok();

    assert!(cp("main/a", "to --if-absent").ok().ends_with("main/to/: 2 objects (12 B), skipped 1\n"));
    assert_eq!(["to/x", "to/b/b/x"].map(cat), ["to/x", "a/b/b/x"]);
    assert_eq!(cp("main@/a/", "to/ -o json").json()[0]["objects"], 3);
    assert_eq!(["to/x", "to/own"].map(cat), ["a/x", "to/own"]);
    assert_eq!(cp("main@/", "all/ -r -o json").json()[0]["objects"], 6);

    cp("main/none", "to/").refused(1, &["there is no object or directory"]);
    cp("main/a/", "to/ --if-generation 0").refused(2, &["is a directory"]);
    cp("main/a/", "a/copy/").refused(1, &["would change its source"]);
    cp("main/a/b/", "a/").refused(1, &["would change its source"]);
    cp("main/a/b/b/", "a/b/").ok();
    assert_eq!(cat("a/b/x"), "a/b/b/x");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_directory_larger_than_one_transaction_is_copied_whole() {
    let data = tempfile::tempdir().unwrap();
    let (server, key) = Server::first(data.path()).await;
    let client = key.client(&server);
    create_lake(&client).await;
    let run = |line: &str| key.run(&server, &line.split(' ').collect::<Vec<_>>());
    let files = tempfile::tempdir().unwrap();
    for number in 0..1001 {
        fs::write(files.path().join(number.to_string()), "1").unwrap();
    }
    run("repo options lake --inline-limit").ok();
    run(&format!("put {} braid://lake/main/many/ --quiet", files.path().display())).ok();
    assert_eq!(run("cp braid://lake/main/many braid://lake/main/more -o json").json()[0]["objects"], 1001);
    assert_eq!(run("ls braid://lake/main/more/").ok().lines().count(), 1001);
}
