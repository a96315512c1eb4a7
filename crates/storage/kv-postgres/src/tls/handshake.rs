//! How far TLS has come in an attempt to connect, which the errors of `tokio-postgres` do not tell.

use futures::{FutureExt, future::BoxFuture};
use parking_lot::Mutex;
use std::sync::Arc;
use tokio_postgres::{
    Socket,
    tls::{MakeTlsConnect, TlsConnect},
};

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Handshake {
    /// The server was not reached, was not asked for TLS, or has none.
    #[default]
    NotBegun,
    Failed,
    Done,
}

/// A connector that notes how its handshake has ended. Clones share the note.
#[derive(Clone)]
pub(crate) struct Watched<T> {
    inner: T,
    handshake: Arc<Mutex<Handshake>>,
}

impl<T> Watched<T> {
    pub(crate) fn new(inner: T) -> Self {
        Self { inner, handshake: Arc::default() }
    }

    pub(crate) fn handshake(&self) -> Handshake {
        *self.handshake.lock()
    }
}

impl<T> MakeTlsConnect<Socket> for Watched<T>
where
    T: MakeTlsConnect<Socket>,
    Watched<T::TlsConnect>: TlsConnect<Socket, Stream = T::Stream>,
{
    type Stream = T::Stream;
    type TlsConnect = Watched<T::TlsConnect>;
    type Error = T::Error;

    fn make_tls_connect(&mut self, host: &str) -> Result<Self::TlsConnect, Self::Error> {
        Ok(Watched { inner: self.inner.make_tls_connect(host)?, handshake: Arc::clone(&self.handshake) })
    }
}

impl<T> TlsConnect<Socket> for Watched<T>
where
    T: TlsConnect<Socket>,
    T::Future: Send + 'static,
{
    type Stream = T::Stream;
    type Error = T::Error;
    type Future = BoxFuture<'static, Result<T::Stream, T::Error>>;

    fn connect(self, socket: Socket) -> Self::Future {
        let Self { inner, handshake } = self;
        Box::pin(inner.connect(socket).inspect(move |connected| {
            *handshake.lock() = if connected.is_ok() { Handshake::Done } else { Handshake::Failed };
        }))
    }
}
