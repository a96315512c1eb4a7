//! Connections to PD and stores.

mod address;
mod channels;
mod command_queue;
mod command_stream;
#[cfg(any(test, feature = "testing"))]
mod dial;
mod reason;
mod tls;

pub(crate) use address::Address;
pub(crate) use channels::{Channels, Connection};
pub(crate) use command_stream::{MAX_COMMAND_BYTES, StreamKind, Unanswered};
#[cfg(any(test, feature = "testing"))]
pub(crate) use dial::{Dial, Dialer};
pub(crate) use reason::reason;
