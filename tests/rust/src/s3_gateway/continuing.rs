//! `Expect: 100-continue`, on all protocols of the HTTP port.

use std::fmt::Write;

use braid_client::UploadTarget;
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpStream;

use super::Lake;
use super::signed::{Signed, http};
use crate::lake::{self, branch, path};

/// Sends the head of a request with `length` bytes, and returns the head of each response up to the final one.
async fn heads(lake: &Lake, request: reqwest::RequestBuilder, length: usize) -> Vec<String> {
    let (request, address) = (request.build().unwrap(), lake.server.http_address());
    let target = request.url().as_str().split_once(&address.to_string()).unwrap().1;
    let mut head = format!("{} {target} HTTP/1.1\r\nhost: {address}\r\n", request.method());
    for (name, value) in
        request.headers().iter().filter(|(name, _)| !["host", "content-length"].contains(&name.as_str()))
    {
        write!(head, "{name}: {}\r\n", value.to_str().unwrap()).unwrap();
    }
    write!(head, "expect: 100-continue\r\ncontent-length: {length}\r\n\r\n").unwrap();
    let mut connection = BufReader::new(TcpStream::connect(address).await.unwrap());
    connection.write_all(head.as_bytes()).await.unwrap();
    let mut heads: Vec<String> = Vec::new();
    while heads.last().is_none_or(|head| head.starts_with("HTTP/1.1 100")) {
        let mut head = String::new();
        while connection.read_line(&mut head).await.unwrap() > "\r\n".len() {}
        heads.push(head);
    }
    heads
}

#[tokio::test]
async fn an_empty_put_gets_its_100_continue() {
    let lake = Lake::start().await;
    let (address, key) = (lake.server.http_address(), lake.server.first_key().unwrap());
    let target = UploadTarget { path: path("c"), content_type: String::new(), size: None };
    let upload =
        lake.grpc.create_upload_without_headers(&lake::lake(), &branch("main"), target).await.unwrap();
    let rest = format!("http://{address}/api/v1/repositories/lake/branches/main/objects?path=b");
    for request in [
        Signed::new(&lake.server, "PUT", "/lake/main/a").request(),
        http().post(rest).basic_auth(&key.id, Some(key.secret.expose())),
        http().put(upload.url),
    ] {
        let heads = heads(&lake, request, 0).await;
        assert_eq!(heads[0], "HTTP/1.1 100 Continue\r\n\r\n");
        assert!(heads[1].starts_with("HTTP/1.1 20") && !heads[1].contains("connection: close"), "{heads:?}");
    }
    let refused = heads(&lake, Signed::new(&lake.server, "PUT", "/none/main/a").request(), 5).await;
    assert!(
        refused[0].starts_with("HTTP/1.1 404") && refused[0].contains("connection: close"),
        "{refused:?}"
    );
    lake.server.stop().await.unwrap();
}

#[tokio::test]
async fn a_refusal_announces_the_end_of_its_connection_only_if_the_body_is_unread() {
    let lake = Lake::start().await;
    let (address, key) = (lake.server.http_address(), lake.server.first_key().unwrap());
    for (route, status, closes) in
        [("none/branches/main/objects?path=a", 404, true), ("lake/branches", 409, false)]
    {
        let request = http()
            .post(format!("http://{address}/api/v1/repositories/{route}"))
            .basic_auth(&key.id, Some(key.secret.expose()));
        let response = request
            .header("content-type", "application/json")
            .body(r#"{"name": "main", "source": "main"}"#)
            .send()
            .await
            .unwrap();
        assert_eq!(
            (response.status().as_u16(), response.headers().contains_key("connection")),
            (status, closes)
        );
    }
    lake.server.stop().await.unwrap();
}
