//! A persistent HTTP/1.1 connection without the overhead of a full client.

use bytes::Bytes;
use http::header::HOST;
use http::{HeaderMap, HeaderValue, Method, Request, StatusCode};
use http_body_util::{BodyExt, Full};
use hyper::client::conn::http1::{SendRequest, handshake};
use hyper_util::rt::TokioIo;
use tokio::net::TcpStream;

use crate::call::Failure;

/// A connection to a server, opened on the first request and reopened after a failure.
pub(super) struct Connection {
    address: String,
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
    pub(super) fn new(address: &str) -> Self {
        Self { address: address.to_owned(), sender: None }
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
        let stream = TcpStream::connect(&self.address).await.map_err(|error| self.broken(&error))?;
        stream.set_nodelay(true).map_err(Failure::error)?;
        let (mut sender, connection) = handshake(TokioIo::new(stream)).await.map_err(Failure::error)?;
        // The task ends when the sender is dropped; its errors surface in the sender's calls.
        tokio::spawn(connection);
        sender.ready().await.map_err(Failure::error)?;
        Ok(sender)
    }

    fn broken(&self, error: &dyn std::error::Error) -> Failure {
        Failure::Error(format!("{}: {error}", self.address))
    }
}
