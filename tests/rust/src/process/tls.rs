//! Nodes of a cluster that uses TLS with client authentication.

use std::path::Path;

use braid_tikv::testing::{Authority, Certified, Options};

use super::ground::ClusterFixture;
use crate::lake::{create_lake, read, write};

/// Returns options for a cluster with a certificate from `authority` for `tikv.example`.
fn cluster(authority: &Authority, client_ca: Option<&Authority>) -> Options {
    Options { tls: Some(authority.server("tikv.example", client_ca)), ..Options::default() }
}

/// Writes a node's TLS files into `folder` and returns the suffix for the cluster's URI.
fn files(folder: &Path, authority: &Authority, is_known: bool) -> String {
    let file = |name: &str, text: &str| {
        let path = folder.join(name);
        std::fs::write(&path, text).unwrap();
        path.display().to_string()
    };
    let ca = file("ca.pem", &authority.pem());
    let known = format!("?ca={ca}&server-name=tikv.example");
    if !is_known {
        return known;
    }
    let Certified { certificate, key } = authority.issue("node");
    format!("{known}&cert={}&key={}", file("node.pem", &certificate), file("node.key", &key))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn nodes_reach_a_cluster_by_tls_and_show_who_they_are_where_it_asks() {
    for is_asked in [true, false] {
        let (authority, folder) = (Authority::generate(), tempfile::tempdir().unwrap());
        let options = cluster(&authority, is_asked.then_some(&authority));
        let ground = ClusterFixture::over(options, &files(folder.path(), &authority, is_asked)).await;
        let (key, node) = (ground.key(), ground.node().await);
        let client = key.client(&node);
        create_lake(&client).await;
        write(&client, "main", "a", "1").await;
        assert_eq!(read(&client, "main", "a").await, "1");
        node.terminate().await;
    }
}

/// Returns the options that make a process present a certificate from `authority` and trust `trusted`.
fn cluster_options(folder: &Path, authority: &Authority, trusted: &Authority) -> Vec<String> {
    let Certified { certificate, key } = authority.issue("127.0.0.1");
    let option = |name: &str, content: &str| {
        let file = folder.join(name);
        std::fs::write(&file, content).unwrap();
        [format!("--cluster-tls-{name}"), file.display().to_string()]
    };
    [option("cert", &certificate), option("key", &key), option("ca", &trusted.pem())].concat()
}

mod long {
    use super::*;

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn processes_of_a_cluster_prove_themselves_to_each_other() {
        let ground = ClusterFixture::new().await;
        let key = ground.key();
        let (authority, stranger) = (Authority::generate(), Authority::generate());
        let folders = [tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap()];
        let own = cluster_options(folders[0].path(), &authority, &authority);
        let own: Vec<&str> = own.iter().map(String::as_str).collect();
        let strange = cluster_options(folders[1].path(), &stranger, &authority);
        let strange: Vec<&str> = strange.iter().map(String::as_str).collect();

        let coordinator = ground.coordinator(&own).await;
        let address = coordinator.grpc.to_string();
        let coordinators = ["--coordinators", &*address];
        let worker = ground.worker(&[&coordinators, &own[..]].concat()).await;
        let node = ground.node_with(&[&coordinators, &own[..]].concat()).await;
        let is_shown = async {
            let name = worker.grpc.to_string();
            while !key.run(&node, &["admin", "workers"]).ok().contains(&format!("active   {name}  memory")) {
                tokio::time::sleep(std::time::Duration::from_millis(100)).await;
            }
        };
        is_shown.await;

        let members = ["admin", "coordinator", "members"];
        let node = ground.node_with(&[&coordinators, &strange[..]].concat()).await;
        key.run(&node, &members).refused(1, &[&address, "refuse the certificate of this process"]);
        let node = ground.node_with(&coordinators).await;
        key.run(&node, &members).refused(1, &[&address, "--cluster-tls-cert"]);
        coordinator.kill().await;
        let coordinator = ground.coordinator(&[]).await;
        let open = coordinator.grpc.to_string();
        let node = ground.node_with(&[&["--coordinators", &*open], &own[..]].concat()).await;
        key.run(&node, &members).refused(1, &[&open, "does not use TLS"]);
        ground.refused_with(&["--cluster-tls-cert", "x"]).refused(2, &["--cluster-tls-key"]);
    }
}
