//! Accepted connections, with or without TLS. The handshake is part of the first read, so a slow one delays no other client.

use std::io::{self, IoSlice};
use std::net::IpAddr;
use std::pin::Pin;
use std::sync::{Arc, OnceLock};
use std::task::{Context, Poll, ready};
use std::time::Duration;

use futures::{FutureExt, Stream, TryStreamExt};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::{TcpListener, TcpStream};
use tokio::time::{Timeout, timeout};
use tokio_rustls::server::TlsStream;
use tokio_rustls::{Accept, TlsAcceptor};
use tonic::transport::server::{Connected, TcpIncoming};

use crate::client_certificate::ClientCertificate;
use crate::server::ServerTls;

const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(10);

/// The other end of a connection. Cheap to clone.
#[derive(Debug, Clone, Default)]
pub struct Peer {
    /// Its address.
    pub address: Option<IpAddr>,
    certificate: Option<Arc<OnceLock<Arc<ClientCertificate>>>>,
}

impl Peer {
    /// Returns the certificate that it presented.
    pub fn certificate(&self) -> Option<&Arc<ClientCertificate>> {
        self.certificate.as_ref()?.get()
    }

    /// Returns whether the connection uses TLS.
    pub fn is_encrypted(&self) -> bool {
        self.certificate.is_some()
    }
}

/// An accepted connection.
pub struct Connection {
    state: State,
    peer: Peer,
}

enum State {
    Plain(TcpStream),
    Handshake(Pin<Box<Timeout<Accept<TcpStream>>>>, ServerTls),
    Encrypted(Box<TlsStream<TcpStream>>),
    Failed,
}

trait Io: AsyncRead + AsyncWrite + Unpin {}

impl<T: AsyncRead + AsyncWrite + Unpin> Io for T {}

/// Returns the connections of a gRPC port. Their requests have a [`Peer`] in their extensions.
pub fn incoming(listener: TcpListener, tls: Option<ServerTls>) -> impl Stream<Item = io::Result<Connection>> {
    TcpIncoming::from(listener).map_ok(move |stream| Connection::new(stream, tls.as_ref()))
}

impl Connection {
    /// Wraps an accepted socket.
    pub fn new(stream: TcpStream, tls: Option<&ServerTls>) -> Self {
        // The connection still works if the option cannot be set.
        let _ = stream.set_nodelay(true);
        let address = stream.peer_addr().ok().map(|address| address.ip().to_canonical());
        let state = match tls {
            None => State::Plain(stream),
            Some(tls) => {
                let accept = TlsAcceptor::from(Arc::clone(&tls.0.current().config)).accept(stream);
                State::Handshake(Box::pin(timeout(HANDSHAKE_TIMEOUT, accept)), tls.clone())
            }
        };
        Self { state, peer: Peer { address, certificate: tls.map(|_| Arc::default()) } }
    }

    /// Returns the other end. Its certificate is known once anything was read.
    pub fn peer(&self) -> &Peer {
        &self.peer
    }

    fn poll_stream(&mut self, context: &mut Context<'_>) -> Poll<io::Result<Pin<&mut dyn Io>>> {
        if let State::Handshake(accept, tls) = &mut self.state {
            let (accepted, tls) = (ready!(accept.poll_unpin(context)), tls.clone());
            self.state = State::Failed;
            let stream = accepted??;
            if let (Some(slot), Some(chain)) =
                (&self.peer.certificate, stream.get_ref().1.peer_certificates())
            {
                slot.get_or_init(|| Arc::new(ClientCertificate::new(tls, chain.to_vec())));
            }
            self.state = State::Encrypted(Box::new(stream));
        }
        Poll::Ready(match &mut self.state {
            State::Plain(stream) => Ok(Pin::new(stream)),
            State::Encrypted(stream) => Ok(Pin::new(&mut **stream)),
            State::Handshake(..) | State::Failed => Err(io::ErrorKind::NotConnected.into()),
        })
    }
}

impl Connected for Connection {
    type ConnectInfo = Peer;

    fn connect_info(&self) -> Peer {
        self.peer.clone()
    }
}

impl AsyncRead for Connection {
    fn poll_read(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        ready!(self.get_mut().poll_stream(context))?.poll_read(context, buffer)
    }
}

impl AsyncWrite for Connection {
    fn poll_write(self: Pin<&mut Self>, context: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        ready!(self.get_mut().poll_stream(context))?.poll_write(context, bytes)
    }

    fn poll_write_vectored(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
        slices: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        ready!(self.get_mut().poll_stream(context))?.poll_write_vectored(context, slices)
    }

    fn is_write_vectored(&self) -> bool {
        true
    }

    fn poll_flush(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        ready!(self.get_mut().poll_stream(context))?.poll_flush(context)
    }

    fn poll_shutdown(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        ready!(self.get_mut().poll_stream(context))?.poll_shutdown(context)
    }
}
