use std::io;

use tempfile::TempDir;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};

use crate::reloading::INTERVAL;
use crate::testing::Authority;
use crate::{ClientTls, Clients, Connection, Peer, Protocol, ServerTls, TlsFiles};

fn authority() -> (Authority, TempDir) {
    let folder = tempfile::tempdir().unwrap();
    (Authority::new(folder.path()), folder)
}

fn server(files: &TlsFiles, clients: &Clients) -> ServerTls {
    ServerTls::load(files, clients, Protocol::Grpc).unwrap()
}

/// Sends one byte, and returns what the server knows of the client.
async fn connect(server: &ServerTls, client: &ClientTls) -> io::Result<Peer> {
    let listener = TcpListener::bind("127.0.0.1:0").await?;
    let stream = TcpStream::connect(listener.local_addr()?).await?;
    let mut connection = Connection::new(listener.accept().await?.0, Some(server));
    let send = async {
        let mut stream = client.connect("localhost", stream).await?;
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
    let peer = async |files| {
        connect(&server, &ClientTls::load(&files, &ours.file("ca.pem")).unwrap()).await.unwrap()
    };
    let (ada, bob) = (peer(ours.issue("ada")).await, peer(ours.issue("bob")).await);
    assert_eq!((verdict(&ada), verdict(&bob)), ("ada".into(), "bob".into()));
    assert_eq!(verdict(&peer(ours.issue_until("old", 2021)).await), "the client certificate has expired");
    assert!(verdict(&peer(other.issue("ada")).await).contains("not signed by an authority"));
    ours.revoke(&["ada"]);
    tokio::time::sleep(INTERVAL).await;
    assert_eq!((verdict(&ada), verdict(&bob)), ("the client certificate is revoked".into(), "bob".into()));
}

#[tokio::test]
async fn both_sides_follow_their_files_and_survive_invalid_ones() {
    let (old, folder) = authority();
    let (files, authorities) = (old.issue("node"), old.file("ca.pem"));
    let server = server(&files, &Clients::Required(authorities.clone()));
    let client = ClientTls::load(&files, &authorities).unwrap();
    std::fs::write(&files.key, "half written").unwrap();
    tokio::time::sleep(INTERVAL).await;
    connect(&server, &client).await.unwrap();

    let kept = tempfile::tempdir().unwrap();
    std::fs::copy(&authorities, kept.path().join("ca.pem")).unwrap();
    let stale = ClientTls::load(&old.issue("stale"), &kept.path().join("ca.pem")).unwrap();
    Authority::new(folder.path()).issue("node");
    tokio::time::sleep(INTERVAL).await;
    connect(&server, &client).await.unwrap();
    connect(&server, &stale).await.unwrap_err();
}

#[tokio::test]
async fn a_required_certificate_is_checked_in_the_handshake() {
    let ((ours, _folder), (other, _other_folder)) = (authority(), authority());
    let server = server(&ours.issue("server"), &Clients::Required(ours.file("ca.pem")));
    connect(&server, &ClientTls::load(&other.issue("eve"), &ours.file("ca.pem")).unwrap()).await.unwrap_err();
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
        (one.clone(), Clients::Required(authority.file("none.pem")), "cannot read the TLS file"),
        (one, as_list, "other.pem': it has no revocation list"),
    ];
    for (files, clients, said) in cases {
        let error = ServerTls::load(&files, &clients, Protocol::Http1).unwrap_err().to_string();
        assert!(error.contains(said), "{error}");
    }
}
