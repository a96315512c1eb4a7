use std::io;
use std::path::Path;
use std::sync::Arc;

use rustls::ClientConfig;
use tempfile::TempDir;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio_rustls::TlsConnector;

use crate::reloading::{File, INTERVAL};
use crate::testing::Authority;
use crate::{Clients, Connection, Peer, Protocol, ServerTls, TlsFiles, pem};

fn authority() -> (Authority, TempDir) {
    let folder = tempfile::tempdir().unwrap();
    (Authority::new(folder.path()), folder)
}

fn server(files: &TlsFiles, clients: &Clients) -> ServerTls {
    ServerTls::load(files, clients, Protocol::Grpc).unwrap()
}

fn client(files: &TlsFiles, authorities: &Path) -> TlsConnector {
    let read = |path: &Path| File { path: path.to_owned(), content: std::fs::read(path).unwrap() };
    let config = ClientConfig::builder_with_provider(pem::provider())
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_root_certificates(pem::authorities(&read(authorities)).unwrap())
        .with_client_cert_resolver(pem::identity(&read(&files.certificates), &read(&files.key)).unwrap());
    TlsConnector::from(Arc::new(config))
}

/// Sends one byte, and returns what the server knows of the client.
async fn connect(server: &ServerTls, client: &TlsConnector) -> io::Result<Peer> {
    let listener = TcpListener::bind("127.0.0.1:0").await?;
    let stream = TcpStream::connect(listener.local_addr()?).await?;
    let mut connection = Connection::new(listener.accept().await?.0, Some(server));
    let send = async {
        let mut stream = client.connect("localhost".try_into().unwrap(), stream).await?;
        stream.write_all(b"x").await.map(|()| stream)
    };
    tokio::try_join!(send, connection.read_u8())?;
    Ok(connection.peer().clone())
}

fn verdict(peer: &Peer) -> String {
    peer.certificate().unwrap().verify().map_or_else(|error| error.to_string(), |holder| holder.name.clone())
}

#[tokio::test]
async fn a_client_is_named_or_told_why_not_also_on_a_connection_that_is_open() {
    let ((ours, _folder), (other, _other_folder)) = (authority(), authority());
    let server = server(&ours.issue("server"), &ours.clients());
    let peer = async |files| connect(&server, &client(&files, &ours.file("ca.pem"))).await.unwrap();
    let (ada, bob) = (peer(ours.issue("ada")).await, peer(ours.issue("bob")).await);
    assert_eq!((verdict(&ada), verdict(&bob)), ("ada".into(), "bob".into()));
    assert_eq!(verdict(&peer(ours.issue_until("old", 2021)).await), "the client certificate has expired");
    assert!(verdict(&peer(other.issue("ada")).await).contains("not signed by an authority"));
    ours.revoke(&["ada"]);
    tokio::time::sleep(INTERVAL).await;
    assert_eq!((verdict(&ada), verdict(&bob)), ("the client certificate is revoked".into(), "bob".into()));
}

#[tokio::test]
async fn a_server_follows_its_files_and_survives_invalid_ones() {
    let (old, folder) = authority();
    let (files, authorities) = (old.issue("node"), old.file("ca.pem"));
    let (server, stale) = (server(&files, &old.clients()), client(&files, &authorities));
    std::fs::write(&files.key, "half written").unwrap();
    tokio::time::sleep(INTERVAL).await;
    connect(&server, &stale).await.unwrap();

    let renewed = client(&Authority::new(folder.path()).issue("node"), &authorities);
    tokio::time::sleep(INTERVAL).await;
    assert_eq!(verdict(&connect(&server, &renewed).await.unwrap()), "node");
    connect(&server, &stale).await.unwrap_err();
}

#[test]
fn a_file_of_no_use_is_named() {
    let (authority, _folder) = authority();
    let (one, other) = (authority.issue("one"), authority.issue("other"));
    let as_list =
        Clients::Optional { authorities: authority.file("ca.pem"), revocations: Some(other.certificates) };
    let cases = [
        (TlsFiles { key: other.key, ..one.clone() }, Clients::Anonymous, "other.key': it is not the key"),
        (
            TlsFiles { certificates: one.key.clone(), ..one.clone() },
            Clients::Anonymous,
            "one.key': it has no certificate",
        ),
        (
            one.clone(),
            Clients::Optional { authorities: authority.file("none.pem"), revocations: None },
            "cannot read the TLS file",
        ),
        (one, as_list, "other.pem': it has no revocation list"),
    ];
    for (files, clients, said) in cases {
        let error = ServerTls::load(&files, &clients, Protocol::Http1).unwrap_err().to_string();
        assert!(error.contains(said), "{error}");
    }
}
