//! HTTP/1.1 clients, each with its own persistent connection.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, ensure};
use bytes::Bytes;
use futures::future::try_join_all;
use http::header::HOST;
use http::{HeaderValue, Request, StatusCode};
use http_body_util::{BodyExt, Empty};
use hyper::client::conn::http1::{SendRequest, handshake};
use hyper_util::rt::TokioIo;
use tokio::net::TcpStream;
use tokio::sync::Mutex;

use super::fleet::spread;

/// Callers of one server.
pub(super) struct Callers {
    connections: Vec<Arc<Mutex<SendRequest<Empty<Bytes>>>>>,
    host: HeaderValue,
}

impl Callers {
    /// Connects `count` callers.
    pub(super) async fn connect(server: SocketAddr, count: usize) -> anyhow::Result<Self> {
        let connections = try_join_all((0..count).map(|_| connect(server))).await?;
        Ok(Self { connections, host: HeaderValue::try_from(server.to_string())? })
    }

    /// Gets each target, a path with its query, once and reads the responses, which must be successful. Returns the time until the
    /// last was read.
    pub(super) async fn each(&self, targets: &[String]) -> anyhow::Result<Duration> {
        let request = |target: &String| Request::get(target).header(HOST, &self.host).body(Empty::new());
        let requests = targets.iter().map(request).collect::<Result<_, _>>()?;
        let send = |connection: Arc<Mutex<SendRequest<_>>>, request: Request<_>| async move {
            let mut connection = connection.lock().await;
            connection.ready().await?;
            let path = request.uri().path().to_owned();
            let answer = connection.send_request(request).await?;
            let status = answer.status();
            let body = answer.into_body().collect().await?.to_bytes();
            ensure!(status == StatusCode::OK, "{path} is answered with {status}: {body:?}");
            Ok(())
        };
        spread(&self.connections, requests, send).await
    }
}

/// Returns the text at a target.
pub(super) async fn get_text(server: SocketAddr, target: &str) -> anyhow::Result<String> {
    let request = Request::get(target).header(HOST, server.to_string()).body(Empty::new())?;
    let connection = connect(server).await?;
    let response = connection.lock().await.send_request(request).await?;
    ensure!(response.status() == StatusCode::OK, "{target} is answered with {}", response.status());
    Ok(String::from_utf8(response.into_body().collect().await?.to_bytes().into())?)
}

async fn connect(server: SocketAddr) -> anyhow::Result<Arc<Mutex<SendRequest<Empty<Bytes>>>>> {
    let stream = TcpStream::connect(server).await.context("cannot connect")?;
    stream.set_nodelay(true)?;
    let (sender, connection) = handshake(TokioIo::new(stream)).await?;
    // The task ends when the sender is dropped; its errors surface in the sender's calls.
    tokio::spawn(connection);
    Ok(Arc::new(Mutex::new(sender)))
}
