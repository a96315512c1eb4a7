//! Connections and mutual authentication between the processes of one installation.

mod address;
mod key;
mod tls;
#[cfg(test)]
mod unread_streams;

pub use address::{InvalidAddress, check_address};
pub use key::InstallationKey;
pub use tls::PeerTls;
