//! A connection that can be cut or stalled.

use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};

use parking_lot::Mutex;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::time::{Instant, Sleep, sleep_until};
use tokio_util::sync::{CancellationToken, WaitForCancellationFutureOwned};
use tonic::transport::server::Connected;

/// A byte stream.
trait Pipe: AsyncRead + AsyncWrite + Send + Unpin {}

impl<P: AsyncRead + AsyncWrite + Send + Unpin> Pipe for P {}

/// The time until which some connections carry nothing.
pub(super) type Stall = Arc<Mutex<Option<Instant>>>;

/// A connection that breaks, from its owner's side, when a token is cancelled.
pub(crate) struct Line {
    stream: Box<dyn Pipe>,
    cut: Pin<Box<WaitForCancellationFutureOwned>>,
    stall: Stall,
    stalled: Option<Pin<Box<Sleep>>>,
}

impl Line {
    pub(crate) fn new(
        stream: impl AsyncRead + AsyncWrite + Send + Unpin + 'static,
        cut: CancellationToken,
    ) -> Self {
        Self {
            stream: Box::new(stream),
            cut: Box::pin(cut.cancelled_owned()),
            stall: Stall::default(),
            stalled: None,
        }
    }

    pub(super) fn stalled_by(self, stall: Stall) -> Self {
        Self { stall, ..self }
    }

    /// Fails if the connection was cut, and waits while it is stalled. The task is woken when it is cut.
    fn check(&mut self, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        if self.cut.as_mut().poll(context).is_ready() {
            return Poll::Ready(Err(io::ErrorKind::ConnectionReset.into()));
        }
        if let Some(end) = self.stall.lock().filter(|end| *end > Instant::now()) {
            ready!(self.stalled.insert(Box::pin(sleep_until(end))).as_mut().poll(context));
        }
        Poll::Ready(Ok(()))
    }
}

impl AsyncRead for Line {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        into: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        ready!(self.check(context))?;
        Pin::new(&mut self.stream).poll_read(context, into)
    }
}

impl AsyncWrite for Line {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        ready!(self.check(context))?;
        Pin::new(&mut self.stream).poll_write(context, bytes)
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        ready!(self.check(context))?;
        Pin::new(&mut self.stream).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(context)
    }
}

impl Connected for Line {
    type ConnectInfo = ();

    fn connect_info(&self) {}
}
