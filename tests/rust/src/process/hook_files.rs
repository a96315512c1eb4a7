//! Warnings about the files of lakeFS's hooks, on the command line, by REST and in the log.

use braid_client::{Body, CommitBranch, CommitPaths, DeleteRepository, UploadOptions, Warnings};
use braid_types::PathPrefix;
use futures::future::join_all;

use super::server::Server;
use crate::lake::{branch, create_lake, lake, listing, path, turn_hooks_off, write};

const WARNING: &str = "does not run the hooks in _lakefs_actions/";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn commands_that_write_commit_or_restore_hook_files_say_once_that_they_are_not_run() {
    let (data, files) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let (server, key) = Server::first(data.path()).await;
    let client = key.client(&server);
    create_lake(&client).await;
    turn_hooks_off(&client).await;
    for name in ["a", "b", "c"] {
        std::fs::write(files.path().join(name), name).unwrap();
    }
    let run = |line: &str, warnings: usize| {
        let line = line.replace('@', "braid://lake/").replace("FILES", files.path().to_str().unwrap());
        let ended = key.run(&server, &line.split(' ').collect::<Vec<_>>());
        assert_eq!(
            (ended.code, ended.stderr.matches(WARNING).count()),
            (Some(0), warnings),
            "{line}: {}",
            ended.stderr
        );
    };
    run("put FILES @main/data/", 0);
    run("commit @main -m data", 0);
    run("branch create @side", 0);
    run("put FILES/a @side/_lakefs_actions/a.yaml", 1);
    run("put FILES @side/_lakefs_actions/more/", 1);
    run("cp @side/data/a @side/_lakefs_actions/b.yaml", 1);
    run("commit @side -m hooks", 1);
    run("merge @side main", 1);
    run("ls -r @main/", 0);

    let pond = "braid://pond/main";
    run("repo create pond", 0);
    run(&format!("put FILES/a {pond}/a"), 0);
    let stat = key.run(&server, &["stat", &format!("{pond}/a"), "-o", "json"]).json();
    let address = stat[0]["physical_address"].as_str().unwrap();
    run(&format!("import {address} @side/_lakefs_actions/imported.yaml --object"), 1);

    run("dump lake", 0);
    let namespace = client.get_repository(&lake()).await.unwrap().storage_namespace;
    client.delete_repository(DeleteRepository::new(lake())).await.unwrap();
    run(&format!("restore lake --storage-namespace {namespace}"), 1);
    assert!(server.terminate().await.2.contains(WARNING));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn responses_of_grpc_and_rest_have_the_warning_in_a_header() {
    let data = tempfile::tempdir().unwrap();
    let ((server, key), warnings) = (Server::first(data.path()).await, Warnings::default());
    let client = key.client(&server).collecting_warnings(&warnings);
    create_lake(&client).await;
    turn_hooks_off(&client).await;
    write(&client, "main", "a", "1").await;
    assert!(warnings.take().is_empty());
    let (repository, main, body, options) =
        (lake(), branch("main"), Body::Bytes("1".into()), UploadOptions::default());
    let paths: Vec<_> = (0..8).map(|number| path(&format!("_lakefs_actions/{number}"))).collect();
    join_all(paths.iter().map(|at| Box::pin(client.upload(&repository, &main, at, &body, &options)))).await;
    assert!(matches!(&warnings.take()[..], [only] if only.contains(WARNING)));
    let commit = CommitBranch::new(lake(), branch("main"), "all but the hooks");
    client.commit_paths(CommitPaths::new(commit, vec![PathPrefix::new("a").unwrap()])).await.unwrap();
    assert!(warnings.take().is_empty() && listing(&client, "main@").await.into_keys().eq(["a"]));

    for (below, body, is_warned) in [
        ("branches", r#"{"name": "side", "source": "main"}"#, false),
        ("branches/main/objects?path=b", "1", false),
        ("branches/main/objects?path=_lakefs_actions/a", "1", true),
        ("branches/main/commits", r#"{"message": "m"}"#, true),
        ("refs/main/merge/side", "{}", true),
    ] {
        let request =
            crate::http::client().post(format!("http://{}/api/v1/repositories/lake/{below}", server.http));
        let response = request.basic_auth(&key.id, Some(&key.secret)).body(body).send().await.unwrap();
        let warning = response.error_for_status().unwrap().headers().get("braid-warning").cloned();
        assert_eq!(
            warning.is_some_and(|text| text.to_str().unwrap().contains(WARNING)),
            is_warned,
            "{below}"
        );
    }
}
