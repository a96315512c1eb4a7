//! The manual's steps to rotate the master key and an access key.

use std::fs;

use braid_client::{Body, DeleteRepository, UploadOptions, UploadTarget};
use bytes::Bytes;

use super::binary::run;
use super::ground::ClusterFixture;
use super::server::{Key, Server};
use crate::lake::{branch, create_lake, lake, path, read, write};

/// Starts an upload on one node and completes it on another.
async fn upload_across(key: &Key, first: &Server, second: &Server) {
    let (first, second, main) = (key.client(first), key.client(second), branch("main"));
    let target = UploadTarget { path: path("a"), content_type: String::new(), size: Some(1) };
    let upload = first.create_upload(&lake(), &main, target).await.unwrap();
    let body = Body::from(Bytes::from("a"));
    let link = first.put(&lake(), &main, upload, &body, &UploadOptions::default()).await.unwrap();
    second.link_upload(&lake(), &main, link).await.unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn one_server_gets_a_new_master_key_and_a_new_access_key() {
    let data = tempfile::tempdir().unwrap();
    let (server, old) = Server::first(data.path()).await;
    create_lake(&old.client(&server)).await;
    write(&old.client(&server), "main", "a", "text").await;
    server.terminate().await;

    let (file, master) = (data.path().join("master.key"), "6".repeat(64));
    fs::write(&file, format!("{master}\n{}", fs::read_to_string(&file).unwrap())).unwrap();
    run(&["key", "reseal", "--data", data.path().to_str().unwrap()], &[]).ok();
    fs::write(&file, master).unwrap();
    let server = Server::start(data.path()).await;

    let created = old.run(&server, &["user", "key", "create", "admin", "-o", "json"]).json();
    let field = |name: &str| created[0][name].as_str().unwrap().to_owned();
    let new = Key { id: field("access_key_id"), secret: field("secret_access_key") };
    new.run(&server, &["user", "key", "delete", "admin", &old.id]).ok();
    old.client(&server).get_repository(&lake()).await.unwrap_err();
    assert_eq!(read(&new.client(&server), "main", "a").await, "text");
}

mod long {
    use super::*;

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn processes_work_together_at_each_step_of_a_rotation_of_the_master_key() {
        let ground = ClusterFixture::new().await;
        let key = ground.key();
        let (old, new) = (fs::read_to_string(ground.key_file()).unwrap(), "6".repeat(64));
        let set = |keys: &[&str]| fs::write(ground.key_file(), keys.join("\n")).unwrap();
        let (mut node, mut worker) = tokio::join!(ground.node(), ground.worker(&[]));
        create_lake(&key.client(&node)).await;
        set(&[&new]);
        ground.refused_with(&[]).refused(1, &["the master key does not match the one"]);

        for keys in [&[&*old, &*new][..], &[&new, &old], &[&new]] {
            if keys.len() == 1 {
                assert!(ground.reseal().ok().contains("All access keys (1)"));
            }
            set(keys);
            let next = ground.node_with(&["--workers", &worker.grpc.to_string()]).await;
            upload_across(&key, &node, &next).await;
            upload_across(&key, &next, &node).await;
            let workers = key.run(&next, &["admin", "workers", "-o", "json"]).json();
            assert!(workers[0]["figures"].is_object(), "{workers:?}");
            (node, worker) = (next, ground.worker(&[]).await);
        }

        // Only the installation that holds a storage namespace may use it again.
        let client = key.client(&node);
        let namespace = client.get_repository(&lake()).await.unwrap().storage_namespace;
        client.delete_repository(DeleteRepository::new(lake())).await.unwrap();
        key.run(&node, &["repo", "create", "again", "--storage-namespace", &namespace]).ok();
        set(&[&old]);
        ground.refused_with(&[]).refused(1, &["the master key does not match the one"]);
    }
}
