//! The other processes of the installation, to which requests for a busy branch are forwarded.

use braid_boxed::boxed;
use braid_types::Result;
use bytes::Bytes;

/// Carries messages to [`Catalog::serve_peer`](crate::Catalog::serve_peer) of other processes.
///
/// * Only processes of this installation may be served, because a message has passed all checks of permissions.
/// * A call must fail within seconds if its process is dead or frozen.
/// * Dropping a call should drop its work in the other process.
#[boxed]
pub trait Peers: Send + Sync {
    /// Returns the address at which others reach this process. Without one, it forwards requests but owns no branch.
    fn own_address(&self) -> Option<String>;

    /// Sends a message to the process with this address, and returns its reply.
    ///
    /// # Errors
    /// If there is no reply. The message may have arrived.
    async fn call(&self, address: &str, message: Bytes) -> Result<Bytes>;
}
