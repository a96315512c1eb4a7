//! Changes of one busy branch, forwarded between real nodes.

use braid_client::{MoveDirectory, ReadAudit};
use braid_types::PathPrefix;
use futures::future::join_all;

use super::*;
use crate::lake::{branch, create_lake, lake, read, write};
use crate::tcp_proxy::TcpProxy;

const CLIENTS: usize = 6;
const ROUNDS: usize = 10;

/// Starts a node that the others reach through a proxy.
async fn proxied_node(installation: &Installation) -> (Node, TcpProxy) {
    let free = std::net::TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap();
    let proxy = TcpProxy::open().await;
    proxy.set_target(free);
    let mut config = installation.config();
    config.forwarding.forward_listen = Some(free);
    config.forwarding.forward_advertise = Some(proxy.address().to_string());
    (Node::start(config).await, proxy)
}

async fn rename(client: &Client, number: usize, round: usize) {
    let name = |round| PathPrefix::new(format!("{number}/{round}/")).unwrap();
    let request = MoveDirectory {
        repository: lake(),
        branch: branch("main"),
        source: name(round),
        destination: name(round + 1),
        overwrite: false,
    };
    client.move_directory(request).await.unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn forwarded_renames_are_logged_once_and_outlast_their_owner() {
    let installation = Installation::new(Options::default()).await;
    let mut nodes = vec![proxied_node(&installation).await, proxied_node(&installation).await];
    let key = nodes[0].0.server().create_key("ada").await.unwrap();
    let mut clients: Vec<Client> = nodes.iter().map(|(node, _)| node.client(&key)).collect();
    create_lake(&clients[0]).await;
    for number in 0..CLIENTS {
        write(&clients[0], "main", &format!("{number}/0/file"), "data").await;
    }
    let run = async |number: usize| {
        for round in 0..ROUNDS {
            rename(&clients[number % 2], number, round).await;
        }
    };
    join_all((0..CLIENTS).map(run)).await;
    let owner = nodes.iter().position(|(_, proxy)| proxy.passed() > 0).expect("something was forwarded");
    nodes.remove(owner).0.stop().await;
    let origin = clients.remove(1 - owner);
    for number in 0..CLIENTS {
        rename(&origin, number, ROUNDS).await;
        assert_eq!(read(&origin, "main", &format!("{number}/{}/file", ROUNDS + 1)).await, "data");
    }

    let query = ReadAudit { action: "fs:DeleteObject".to_owned(), ..ReadAudit::default() };
    let records = futures::TryStreamExt::try_collect::<Vec<_>>(origin.read_audit(query)).await.unwrap();
    assert_eq!(records.len(), CLIENTS * (ROUNDS + 1));
    assert!(records.iter().all(|record| record.user == "ada" && record.address == "127.0.0.1"));
}
