//! Kinds of callers, by the size of the messages that they take.

use braid_wire::proto::MAX_MESSAGE_BYTES;
use http::HeaderMap;
use http::header::USER_AGENT;
use tonic::Request;

/// Largest message that gRPC's libraries take unless they are told otherwise.
pub(crate) const STOCK_MESSAGE_BYTES: usize = 4 << 20;

/// The header of a caller that takes messages of [`MAX_MESSAGE_BYTES`].
const ACCEPT_LARGE: &str = "braid-accept-large";

/// The user agent of those releases of `braid-client` that do not name themselves.
const UNNAMED_CLIENT: &str = "tonic/0.14.9";

/// A kind of caller. Requests from the network have it in their extensions.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Caller {
    /// It takes [`STOCK_MESSAGE_BYTES`].
    Stock,
    /// It takes [`MAX_MESSAGE_BYTES`].
    Large,
    /// A gateway in this process.
    InProcess,
}

impl Caller {
    /// Returns the caller of a request from the network.
    pub(crate) fn remote(headers: &HeaderMap) -> Self {
        let agent = headers.get(USER_AGENT).and_then(|agent| agent.to_str().ok()).unwrap_or_default();
        let is_braid = agent.starts_with("braid-client/") || agent == UNNAMED_CLIENT;
        if is_braid || headers.contains_key(ACCEPT_LARGE) { Self::Large } else { Self::Stock }
    }

    pub(crate) fn of<W>(request: &Request<W>) -> Self {
        request.extensions().get().copied().unwrap_or(Self::InProcess)
    }

    /// Returns the maximum weight of a page. It leaves room, because weights are estimates.
    pub(crate) fn page_bytes(self) -> usize {
        match self {
            Self::Stock | Self::Large => STOCK_MESSAGE_BYTES / 4 * 3,
            Self::InProcess => MAX_MESSAGE_BYTES / 2,
        }
    }
}
