//! TLS for servers and for the connections between them. Certificates are read again when their files change.

mod client;
mod client_certificate;
mod connection;
mod holder;
mod pem;
mod reloading;
mod server;
mod verifiers;

#[cfg(any(test, feature = "testing"))]
pub mod testing;
#[cfg(test)]
mod tests;

pub use client::ClientTls;
pub use client_certificate::{ClientCertificate, RefusedCertificate};
pub use connection::{Connection, Peer, incoming};
pub use holder::Holder;
pub use reloading::{Decode, InvalidTls};
pub use server::{Clients, Protocol, ServerTls, TlsFiles};
