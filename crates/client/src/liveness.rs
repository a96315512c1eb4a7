//! Detection of dead servers.
//!
//! HTTP/2's keep-alive pings a quiet server. Its timeout waits for the answer to that ping, which on a slow link is queued behind
//! data. Here any byte from the server shows that it is alive.

use std::io::{self, IoSlice};
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::task::{Context, Poll};
use std::time::Duration;

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::time::{Instant, Interval, MissedTickBehavior, interval_at};

/// Interval of pings on a quiet connection, and of checks for silence.
pub(crate) const PING_INTERVAL: Duration = Duration::from_millis(500);

/// Number of consecutive checks without a sign of life that end a connection. A client that was suspended misses its checks, and so
/// does not blame the server.
const SILENT_CHECKS: u32 = 9;

/// Counts the open sockets to one server. Clones share the count.
#[derive(Debug, Clone, Default)]
pub(crate) struct OpenSockets(Arc<AtomicUsize>);

impl OpenSockets {
    pub(crate) fn is_empty(&self) -> bool {
        self.0.load(Ordering::Relaxed) == 0
    }
}

/// A socket that fails when its server stays silent.
pub(crate) struct MonitoredSocket<S> {
    socket: S,
    checks: Interval,
    silent_checks: u32,
    is_write_blocked: bool,
    open: OpenSockets,
}

impl<S> MonitoredSocket<S> {
    pub(crate) fn new(socket: S, open: OpenSockets) -> Self {
        open.0.fetch_add(1, Ordering::Relaxed);
        let mut checks = interval_at(Instant::now() + PING_INTERVAL, PING_INTERVAL);
        checks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        Self { socket, checks, silent_checks: 0, is_write_blocked: false, open }
    }

    /// Returns an error once the server has been silent for too long.
    fn poll_silence<T>(&mut self, context: &mut Context<'_>) -> Poll<io::Result<T>> {
        while self.checks.poll_tick(context).is_ready() {
            self.silent_checks += 1;
        }
        if self.silent_checks < SILENT_CHECKS {
            return Poll::Pending;
        }
        let message = format!("the server has sent nothing for {:?}", PING_INTERVAL * (SILENT_CHECKS - 1));
        Poll::Ready(Err(io::Error::new(io::ErrorKind::TimedOut, message)))
    }
}

impl<S> Drop for MonitoredSocket<S> {
    fn drop(&mut self) {
        self.open.0.fetch_sub(1, Ordering::Relaxed);
    }
}

impl<S: AsyncRead + Unpin> AsyncRead for MonitoredSocket<S> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let read = Pin::new(&mut self.socket).poll_read(context, buffer);
        if read.is_pending() {
            return self.poll_silence(context);
        }
        self.silent_checks = 0;
        read
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for MonitoredSocket<S> {
    fn poll_write(self: Pin<&mut Self>, context: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        self.poll_write_vectored(context, &[IoSlice::new(bytes)])
    }

    /// HTTP/2 may not read while it cannot write, so a blocked write is checked, too. One that goes on shows that the server takes data.
    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        slices: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        let written = Pin::new(&mut self.socket).poll_write_vectored(context, slices);
        let was_blocked = std::mem::replace(&mut self.is_write_blocked, written.is_pending());
        if written.is_pending() {
            return self.poll_silence(context);
        }
        if was_blocked {
            self.silent_checks = 0;
        }
        written
    }

    fn is_write_vectored(&self) -> bool {
        self.socket.is_write_vectored()
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.socket).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.socket).poll_shutdown(context)
    }
}

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncReadExt, AsyncWriteExt, DuplexStream, duplex};
    use tokio::time::{sleep, timeout};

    use super::*;

    const LIMIT: Duration = Duration::from_millis(4500);
    const PAUSE: Duration = Duration::from_secs(3);

    /// Returns a socket with room for one byte, and the server's end.
    fn connection() -> (MonitoredSocket<DuplexStream>, DuplexStream) {
        let (near, far) = duplex(1);
        (MonitoredSocket::new(near, OpenSockets::default()), far)
    }

    #[tokio::test(start_paused = true)]
    async fn a_read_fails_when_the_server_is_silent() {
        let ((mut socket, _server), start) = (connection(), Instant::now());
        let error = timeout(LIMIT * 2, socket.read_u8()).await.unwrap().unwrap_err();
        assert_eq!((error.kind(), start.elapsed()), (io::ErrorKind::TimedOut, LIMIT));
    }

    #[tokio::test(start_paused = true)]
    async fn any_byte_is_a_sign_of_life() {
        let (mut socket, mut server) = connection();
        tokio::spawn(async move {
            for byte in 0..5 {
                sleep(PAUSE).await;
                server.write_u8(byte).await.unwrap();
            }
        });
        assert_eq!(socket.read_to_end(&mut Vec::new()).await.unwrap(), 5);
    }

    #[tokio::test(start_paused = true)]
    async fn a_write_fails_once_the_server_stops_taking_data() {
        let (mut socket, mut server) = connection();
        let start = Instant::now();
        tokio::spawn(async move {
            for _ in 0..5 {
                sleep(PAUSE).await;
                server.read_u8().await.unwrap();
            }
            std::future::pending::<()>().await;
        });
        let written = timeout(LIMIT * 10, socket.write_all(&[0; 10])).await;
        assert_eq!(written.unwrap().unwrap_err().kind(), io::ErrorKind::TimedOut);
        assert!(start.elapsed() >= PAUSE * 5 + LIMIT - PING_INTERVAL, "{:?}", start.elapsed());
    }

    #[tokio::test(start_paused = true)]
    async fn the_time_that_the_client_was_suspended_does_not_count() {
        let (mut socket, _server) = connection();
        tokio::time::advance(LIMIT * 10).await;
        assert!(timeout(PAUSE, socket.read_u8()).await.is_err());
    }
}
