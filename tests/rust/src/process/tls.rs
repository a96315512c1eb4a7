//! TLS in a cluster: towards a TiKV that asks for client certificates, and between the processes.

use std::path::Path;

use braid_tikv::testing::{Authority, Certified, Options};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

use super::ground::ClusterFixture;
use crate::lake::{create_lake, read, write};

/// The first byte of the record with which TLS ends a connection.
const TLS_ALERT: u8 = 21;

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

mod long {
    use super::*;

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn processes_of_a_cluster_prove_themselves_to_each_other_without_an_option() {
        let ground = ClusterFixture::new().await;
        let key = ground.key();
        let coordinator = ground.coordinator(&[]).await;
        let address = coordinator.grpc.to_string();
        let coordinators = ["--coordinators", &*address];
        let (worker, node) = tokio::join!(ground.worker(&coordinators), ground.node_with(&coordinators));
        let name = worker.grpc.to_string();
        while !key.run(&node, &["admin", "workers"]).ok().contains(&format!("active   {name}  memory")) {
            tokio::time::sleep(std::time::Duration::from_millis(100)).await;
        }
        for port in [coordinator.grpc, worker.grpc] {
            let mut stream = TcpStream::connect(port).await.unwrap();
            stream.write_all(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n").await.unwrap();
            assert_eq!(stream.read_u8().await.unwrap(), TLS_ALERT);
        }

        let other = ClusterFixture::new().await;
        std::fs::write(other.key_file(), "6".repeat(64)).unwrap();
        let foreign = other.coordinator(&[]).await;
        let address = foreign.grpc.to_string();
        let node = ground.node_with(&["--coordinators", &address]).await;
        let members = key.run(&node, &["admin", "coordinator", "members"]);
        members.refused(1, &[&address, "all processes need the same master key"]);
    }
}
