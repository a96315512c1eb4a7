//! TLS for servers, whose certificates are read again when their files change, and for the connections between them, whose
//! certificates are derived from a key.

mod client_certificate;
mod connection;
mod derived;
mod holder;
pub mod peers;
mod pem;
mod reloading;
mod server;
mod verifiers;

#[cfg(any(test, feature = "testing"))]
pub mod testing;
#[cfg(test)]
mod tests;

pub use client_certificate::{ClientCertificate, RefusedCertificate};
pub use connection::{Connection, Peer, incoming};
pub use derived::{DerivedTls, HandshakeError};
pub use holder::Holder;
pub use reloading::{Decode, InvalidTls};
pub use server::{Clients, Protocol, ServerTls, TlsFiles};
