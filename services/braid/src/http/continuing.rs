//! `100 Continue` for requests without a body.
//!
//! The HTTP library sends it when a body is read, so never for an empty one. botocore then takes the status of that response for
//! the next one's on the connection too: it waits for its timeout, or reports a write that failed as done.

use std::convert::Infallible;
use std::io::{self, IoSlice};
use std::net::SocketAddr;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Poll, ready};

use axum::body::{Body, Bytes, HttpBody};
use axum::extract::ConnectInfo;
use axum::extract::connect_info::Connected;
use axum::http::header::{CONNECTION, EXPECT};
use axum::http::{HeaderValue, Request, Response, Version};
use axum::serve::{IncomingStream, Listener};
use braid_tls::{Peer, ServerTls};
use futures::future::BoxFuture;
use http_body::{Frame, SizeHint};
use parking_lot::Mutex;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::TcpListener;
use tower::Service;

use crate::dispatch::Dispatch;

const CONTINUE: &[u8] = b"HTTP/1.1 100 Continue\r\n\r\n";

/// A listener whose connections can send an interim response.
pub(super) struct Connections(pub(super) TcpListener, pub(super) Option<ServerTls>);

/// What the requests of a connection know of it.
#[derive(Clone)]
pub(super) struct Accepted {
    interim: Interim,
    peer: Peer,
}

/// A connection that sends its interim response before anything else.
pub(super) struct Connection<S> {
    stream: S,
    interim: Interim,
}

/// The interim response of a connection, which its requests can ask for.
#[derive(Clone, Default)]
pub(super) struct Interim(Arc<Mutex<State>>);

#[derive(Default)]
struct State {
    unsent: &'static [u8],
    /// Whether an earlier response may be partly written.
    is_writing: bool,
}

/// The HTTP port's service. After a request that may lack its `100 Continue`, or whose body is unread, it closes the connection and says so.
/// A client would otherwise send its next request into a connection that the library is about to close.
#[derive(Clone)]
pub(super) struct Continuing(pub(super) Dispatch);

impl Interim {
    /// Sends `100 Continue`, unless it would come within another response. Returns whether it does.
    fn send(&self) -> bool {
        let mut state = self.0.lock();
        if !state.is_writing {
            state.unsent = CONTINUE;
        }
        !state.is_writing
    }
}

impl Service<Request<Body>> for Continuing {
    type Response = Response<Body>;
    type Error = Infallible;
    type Future = BoxFuture<'static, Result<Response<Body>, Infallible>>;

    fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        self.0.poll_ready(context)
    }

    fn call(&mut self, mut request: Request<Body>) -> Self::Future {
        let interim = request.extensions_mut().remove().map(|ConnectInfo(Accepted { interim, peer })| {
            request.extensions_mut().insert(peer);
            interim
        });
        let expects = request
            .headers()
            .get(EXPECT)
            .is_some_and(|value| value.as_bytes().eq_ignore_ascii_case(b"100-continue"));
        let is_empty = request.body().size_hint().exact() == Some(0);
        if (is_empty && !expects) || request.version() != Version::HTTP_11 {
            return self.0.call(request);
        }
        let is_sent = is_empty && interim.is_some_and(|interim| interim.send());
        let is_read = Arc::<AtomicBool>::default();
        let answer =
            self.0.call(request.map(|body| Body::new(Watched { body, is_read: Arc::clone(&is_read) })));
        Box::pin(async move {
            let Ok(mut response) = answer.await;
            // A request may be refused before its body is read.
            let is_reusable = if is_empty {
                is_sent
            } else {
                response.status().is_success() || is_read.load(Ordering::Relaxed)
            };
            if !is_reusable {
                response.headers_mut().insert(CONNECTION, HeaderValue::from_static("close"));
            }
            Ok(response)
        })
    }
}

/// A request's body that tells whether it was read to its end.
struct Watched {
    body: Body,
    is_read: Arc<AtomicBool>,
}

impl HttpBody for Watched {
    type Data = Bytes;
    type Error = axum::Error;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, axum::Error>>> {
        let frame = ready!(Pin::new(&mut self.body).poll_frame(context));
        if frame.is_none() || self.body.is_end_stream() {
            self.is_read.store(true, Ordering::Relaxed);
        }
        Poll::Ready(frame)
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}

impl Listener for Connections {
    type Io = Connection<braid_tls::Connection>;
    type Addr = SocketAddr;

    async fn accept(&mut self) -> (Self::Io, SocketAddr) {
        let (stream, address) = Listener::accept(&mut self.0).await;
        let stream = braid_tls::Connection::new(stream, self.1.as_ref());
        (Connection { stream, interim: Interim::default() }, address)
    }

    fn local_addr(&self) -> io::Result<SocketAddr> {
        self.0.local_addr()
    }
}

impl Connected<IncomingStream<'_, Connections>> for Accepted {
    fn connect_info(stream: IncomingStream<'_, Connections>) -> Self {
        Self { interim: stream.io().interim.clone(), peer: stream.io().stream.peer().clone() }
    }
}

impl<S: AsyncWrite + Unpin> Connection<S> {
    /// Writes what is left of the interim response. Other bytes may follow.
    fn poll_interim(&mut self, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        let mut state = self.interim.0.lock();
        state.is_writing = true;
        while !state.unsent.is_empty() {
            match ready!(Pin::new(&mut self.stream).poll_write(context, state.unsent))? {
                0 => return Poll::Ready(Err(io::ErrorKind::WriteZero.into())),
                written => state.unsent = &state.unsent[written..],
            }
        }
        Poll::Ready(Ok(()))
    }
}

impl<S: AsyncRead + Unpin> AsyncRead for Connection<S> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_read(context, buffer)
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for Connection<S> {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        ready!(self.poll_interim(context))?;
        Pin::new(&mut self.stream).poll_write(context, bytes)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        slices: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        ready!(self.poll_interim(context))?;
        Pin::new(&mut self.stream).poll_write_vectored(context, slices)
    }

    fn is_write_vectored(&self) -> bool {
        self.stream.is_write_vectored()
    }

    /// The HTTP library flushes once it has written all that it holds.
    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        ready!(self.poll_interim(context))?;
        self.interim.0.lock().is_writing = false;
        Pin::new(&mut self.stream).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(context)
    }
}

#[cfg(test)]
mod tests {
    use tokio::io::AsyncWriteExt;

    use super::*;

    #[tokio::test]
    async fn an_interim_response_never_comes_within_another() {
        let interim = Interim::default();
        let mut connection = Connection { stream: Vec::new(), interim: interim.clone() };
        connection.write_all(b"fir").await.unwrap();
        assert!(!interim.send());
        connection.write_all(b"st").await.unwrap();
        connection.flush().await.unwrap();
        assert!(interim.send());
        connection.write_all(b"second").await.unwrap();
        assert_eq!(connection.stream, [b"first", CONTINUE, b"second"].concat());
    }
}
