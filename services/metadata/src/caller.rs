//! The caller of a request.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use braid_auth::Principal;
use braid_catalog::{HOOK_FILES_WARNING, noting_hook_files};
use braid_types::RequestId;
use braid_wire::WARNING_HEADER;
use braid_wire::proto::MAX_MESSAGE_BYTES;
use futures::FutureExt;
use http::{HeaderMap, HeaderValue};

use crate::deadline::Deadline;

/// Largest message that gRPC's libraries take unless they are told otherwise.
pub(crate) const STOCK_MESSAGE_BYTES: usize = 4 << 20;

/// An authenticated caller, and what it says about all its requests.
#[derive(Debug, Clone)]
pub struct Caller {
    /// The user and the access key.
    pub principal: Principal,
    /// The id under which a write takes effect once. Without one, each write gets a new id.
    pub request_id: Option<RequestId>,
    /// Whether inline objects need no URL.
    pub accepts_inline: bool,
    /// Whether objects in lists and diffs may have generation 0, which saves a hash of each.
    pub omits_generations: bool,
    /// Whether a list is continued with `after`, so that no snapshot is kept for the token of a full page.
    pub pages_by_name: bool,
    /// The warnings about requests that succeeded.
    pub warnings: Warnings,
    /// `None` for a caller in this process.
    pub(crate) remote: Option<Remote>,
}

/// A gRPC client. It has its own deadline, and retries by itself.
#[derive(Debug, Clone)]
pub(crate) struct Remote {
    pub(crate) deadline: Deadline,
    pub(crate) message_size: MessageSize,
    /// They may name a trace.
    pub(crate) headers: HeaderMap,
}

/// The size of the messages that a caller takes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum MessageSize {
    /// Up to [`STOCK_MESSAGE_BYTES`].
    Stock,
    /// Up to [`MAX_MESSAGE_BYTES`].
    Large,
    /// Nothing goes over a connection.
    InProcess,
}

/// The warnings for a caller. Clones share them.
#[derive(Debug, Clone, Default)]
pub struct Warnings {
    has_hook_files: Arc<AtomicBool>,
}

impl Caller {
    /// Creates a caller in this process. The service limits the time of its requests, and retries them.
    pub fn new(principal: Principal) -> Self {
        Self {
            principal,
            request_id: None,
            accepts_inline: false,
            omits_generations: false,
            pages_by_name: false,
            warnings: Warnings::default(),
            remote: None,
        }
    }

    pub(crate) fn message_size(&self) -> MessageSize {
        self.remote.as_ref().map_or(MessageSize::InProcess, |remote| remote.message_size)
    }
}

impl MessageSize {
    /// Returns the maximum weight of a page. It leaves room, because weights are estimates.
    pub(crate) fn page_bytes(self) -> usize {
        match self {
            Self::Stock | Self::Large => STOCK_MESSAGE_BYTES / 4 * 3,
            Self::InProcess => MAX_MESSAGE_BYTES / 2,
        }
    }
}

impl Warnings {
    /// Moves the warnings to the headers of a response, as `braid-warning`.
    pub fn pass_on(&self, headers: &mut HeaderMap) {
        if self.has_hook_files.swap(false, Ordering::Relaxed) {
            headers.insert(WARNING_HEADER, HeaderValue::from_static(HOOK_FILES_WARNING));
        }
    }

    /// Runs `work`, and keeps the warnings of its calls of the catalog.
    pub(crate) fn collect<F: Future>(&self, work: F) -> impl Future<Output = F::Output> {
        noting_hook_files(work).map(|(output, is_noted)| {
            self.has_hook_files.fetch_or(is_noted, Ordering::Relaxed);
            output
        })
    }
}
