//! Who has started a job, as the job's row stores it.

use bytes::Bytes;
use prost::Message;

/// The caller on whose behalf a job runs.
#[derive(Clone, PartialEq, Eq, Message)]
pub struct JobCaller {
    /// The user's name.
    #[prost(string, tag = "1")]
    pub user: String,
    /// Tells the user from others that had the name; `None` if it is no stored user, or if that was not recorded.
    #[prost(fixed64, optional, tag = "2")]
    pub user_id: Option<u64>,
    /// Which key or token the caller used, without its secret. Only the service reads it. Earlier releases leave it empty.
    #[prost(bytes = "bytes", tag = "3")]
    pub credentials: Bytes,
}
