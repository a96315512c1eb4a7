//! Connections and mutual authentication between the processes of one installation.

mod address;
mod channel;
mod key;
#[cfg(test)]
mod unread_streams;

pub use address::{InvalidAddress, check_address};
pub use channel::PeerChannel;
pub use key::InstallationKey;
