//! The context of a request: the caller and the request id.

use braid_types::RequestId;

/// The user and the id of a request that changes something.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RequestContext {
    /// The caller: the key id or name of a user. Contains no NUL.
    pub principal: String,
    /// The id of the request: the same for every retry of it.
    pub request: RequestId,
}
