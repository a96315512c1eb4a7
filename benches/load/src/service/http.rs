//! A persistent HTTP/1.1 connection without the overhead of a full client.

use std::io;
use std::sync::Arc;

use bytes::Bytes;
use http::header::HOST;
use http::uri::Authority;
use http::{HeaderMap, HeaderValue, Method, Request, StatusCode};
use http_body_util::{BodyExt, Full};
use hyper::client::conn::http1::{SendRequest, handshake};
use hyper_util::rt::TokioIo;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;

use super::Endpoint;
use crate::call::Failure;
use crate::trust::Trust;

/// A connection to a server, opened on the first request and reopened after a failure.
pub(super) struct Connection {
    /// The host, with a port unless it is the default one.
    address: String,
    tls: bool,
    trust: Arc<Trust>,
    sender: Option<SendRequest<Full<Bytes>>>,
}

/// An HTTP response.
pub(super) struct Response {
    pub(super) status: StatusCode,
    pub(super) headers: HeaderMap,
    pub(super) body: Bytes,
}

impl Response {
    /// Returns the body of a successful response to a request for `target`. A failure leaves out the query.
    pub(super) fn into_body(self, target: &str) -> Result<Bytes, Failure> {
        if self.status.is_success() {
            return Ok(self.body);
        }
        let path = target.split('?').next().unwrap_or_default();
        let reason = format!("{path}: {}: {}", self.status, String::from_utf8_lossy(&self.body).trim());
        Err(match self.status {
            StatusCode::NOT_FOUND => Failure::NotFound(reason),
            _ => Failure::Error(reason),
        })
    }
}

impl Connection {
    pub(super) fn new(endpoint: &Endpoint) -> Self {
        let Endpoint { target, trust, .. } = endpoint;
        Self { address: target.address.clone(), tls: target.tls, trust: Arc::clone(trust), sender: None }
    }

    /// Returns a connection to another server, which trusts the same authorities.
    pub(super) fn another(&self, address: &str, tls: bool) -> Self {
        Self { address: address.to_owned(), tls, trust: Arc::clone(&self.trust), sender: None }
    }

    pub(super) fn address(&self) -> &str {
        &self.address
    }

    /// Sends a request and reads the whole response. The target is a path with its query.
    pub(super) async fn send(
        &mut self,
        method: Method,
        target: &str,
        headers: HeaderMap,
        body: Bytes,
    ) -> Result<Response, Failure> {
        let mut request =
            Request::builder().method(method).uri(target).body(Full::new(body)).map_err(Failure::error)?;
        *request.headers_mut() = headers;
        let host = HeaderValue::try_from(&self.address).map_err(Failure::error)?;
        request.headers_mut().insert(HOST, host);
        let mut sender = self.sender().await?;
        let answer = sender.send_request(request).await.map_err(|error| self.broken(&error))?;
        let (parts, body) = answer.into_parts();
        let body = body.collect().await.map_err(|error| self.broken(&error))?.to_bytes();
        self.sender = Some(sender);
        Ok(Response { status: parts.status, headers: parts.headers, body })
    }

    /// Returns the open connection, or opens a new one.
    async fn sender(&mut self) -> Result<SendRequest<Full<Bytes>>, Failure> {
        if let Some(mut sender) = self.sender.take()
            && sender.ready().await.is_ok()
        {
            return Ok(sender);
        }
        Box::pin(self.open()).await.map_err(|error| self.broken(&error))
    }

    async fn open(&self) -> io::Result<SendRequest<Full<Bytes>>> {
        let authority: Authority = self.address.parse().map_err(io::Error::other)?;
        let host = authority.host().trim_matches(['[', ']']);
        let port = authority.port_u16().unwrap_or(if self.tls { 443 } else { 80 });
        let stream = TcpStream::connect((host, port)).await?;
        stream.set_nodelay(true)?;
        if self.tls {
            begin_http(self.trust.connect(host, stream).await?).await
        } else {
            begin_http(stream).await
        }
    }

    fn broken(&self, error: &dyn std::error::Error) -> Failure {
        Failure::Error(format!("{}: {error}", self.address))
    }
}

async fn begin_http(
    stream: impl AsyncRead + AsyncWrite + Send + Unpin + 'static,
) -> io::Result<SendRequest<Full<Bytes>>> {
    let (mut sender, connection) = handshake(TokioIo::new(stream)).await.map_err(io::Error::other)?;
    // The task ends when the sender is dropped; its errors surface in the sender's calls.
    tokio::spawn(connection);
    sender.ready().await.map_err(io::Error::other)?;
    Ok(sender)
}
