//! The caller of a request. It is also the [scope](braid_catalog::Scope) in which the catalog works for that request.

use std::sync::Arc;

use braid_auth::Principal;
use braid_catalog::{ExpectedBranchState, HookLimits, StreamSnapshot};
use braid_types::{CommitId, RequestId};
use braid_wire::proto::MAX_MESSAGE_BYTES;
use braid_wire::{ID_PREFIX_HEADER, PREFER_CACHE_HEADER, WARNING_HEADER, ZONE_HEADER};
use http::{HeaderMap, HeaderName, HeaderValue};
use parking_lot::Mutex;

use crate::service::deadline::Deadline;

/// Largest message that gRPC's libraries take unless they are told otherwise.
pub const STOCK_MESSAGE_BYTES: usize = 4 << 20;

/// Maximum number of warnings in a response, and maximum size of each.
const WARNINGS: usize = 8;
const WARNING_BYTES: usize = 600;
/// The end of a warning that is longer. A part of a command must not look like a whole one.
const CUT: &str = "... (cut)";

const PREFER_CACHE: HeaderName = HeaderName::from_static(PREFER_CACHE_HEADER);
const ZONE: HeaderName = HeaderName::from_static(ZONE_HEADER);

/// An authenticated caller, and what it says about all its requests.
#[derive(Debug, Clone)]
pub struct Caller {
    /// The user and its rights.
    pub principal: Principal,
    /// The id under which a write takes effect once. Without one, each write gets a new id.
    pub request_id: Option<RequestId>,
    /// Whether inline objects need no URL.
    pub accepts_inline: bool,
    /// Whether objects in lists and diffs may have generation 0, which saves a hash of each.
    pub omits_generations: bool,
    /// Whether single objects that the caller looks up or reads may have generation 0.
    pub ignores_generations: bool,
    /// Whether a list is continued with `after`, so that no snapshot is kept for the token of a full page.
    pub pages_by_name: bool,
    /// Whether it cannot repeat a request. The service then waits out overload and busy branches for most of a minute.
    pub is_patient: bool,
    /// Whether download URLs are to point to workers that cache data, where one does.
    pub prefers_cache: bool,
    /// The zone that the caller says it runs in.
    pub zone: Option<String>,
    /// The warnings about requests that succeeded.
    pub warnings: Warnings,
    /// The hooks whose scripts have led to this request.
    pub hook_chain: HookChain,
    /// The state that each step of a change of heads expects.
    pub expected: Vec<ExpectedBranchState>,
    /// `None` for a caller in this process.
    pub remote: Option<RemoteClient>,
}

/// Hooks of which each has triggered the next.
#[derive(Debug, Clone, Default)]
pub struct HookChain {
    /// Their number.
    pub depth: u32,
    /// Whose permissions limit the last of them, and all that it triggers.
    pub limits: HookLimits,
}

/// A gRPC client. It has its own deadline, and retries by itself.
#[derive(Debug, Clone)]
pub struct RemoteClient {
    /// The time after which the client no longer waits.
    pub deadline: Deadline,
    /// How large a message the client accepts.
    pub message_size: MessageSize,
    /// They may name a trace.
    pub headers: HeaderMap,
}

/// The size of the messages that a caller takes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MessageSize {
    /// Up to [`STOCK_MESSAGE_BYTES`].
    Stock,
    /// Up to [`MAX_MESSAGE_BYTES`].
    Large,
    /// Nothing goes over a connection.
    InProcess,
}

/// What the headers of a response tell a caller: warnings, the advice on its request ids, and the snapshot of a stream. Clones share it.
#[derive(Debug, Clone, Default)]
pub struct Warnings {
    pending: Arc<Mutex<Pending>>,
}

#[derive(Debug, Default)]
pub(crate) struct Pending {
    warnings: Vec<HeaderValue>,
    id_prefix: Option<HeaderValue>,
    pub stream: Option<StreamSnapshot>,
}

impl Caller {
    /// Creates a caller in this process. The service limits the time of its requests, and retries them.
    pub fn new(principal: Principal) -> Self {
        Self::with_warnings(principal, Warnings::default())
    }

    /// Like [`new`](Self::new), for a protocol that already has the place where the warnings of its request go.
    pub fn with_warnings(mut principal: Principal, warnings: Warnings) -> Self {
        principal.rights = principal.rights.for_request();
        Self {
            principal,
            request_id: None,
            accepts_inline: false,
            omits_generations: false,
            ignores_generations: false,
            pages_by_name: false,
            is_patient: false,
            prefers_cache: false,
            zone: None,
            warnings,
            hook_chain: HookChain::default(),
            expected: Vec::new(),
            remote: None,
        }
    }

    /// Takes from a request's headers whether the caller prefers the data cache, and its zone.
    pub fn read_cache_headers(&mut self, headers: &HeaderMap) {
        self.prefers_cache = headers.get(PREFER_CACHE).is_some_and(|value| value == "1");
        self.zone = headers.get(ZONE).and_then(|zone| zone.to_str().ok()).map(str::to_owned);
    }

    /// Returns a copy for work that outlives the request, and so has no deadline.
    pub fn detach(&self) -> Self {
        Self {
            principal: self.principal.clone(),
            request_id: None,
            zone: None,
            warnings: self.warnings.clone(),
            hook_chain: self.hook_chain.clone(),
            expected: self.expected.clone(),
            remote: None,
            ..*self
        }
    }

    /// Returns the scope in which a ref is reset, deleted or restored only at this commit and with these changes.
    pub(crate) fn expect_ref(&self, head: Option<CommitId>, changes: Option<String>) -> Self {
        Self { expected: vec![ExpectedBranchState { head, source: None, changes }], ..self.detach() }
    }

    /// Returns how large a message the caller accepts. A caller in this process has no limit of gRPC.
    pub fn message_size(&self) -> MessageSize {
        self.remote.as_ref().map_or(MessageSize::InProcess, |remote| remote.message_size)
    }
}

impl MessageSize {
    /// Returns the maximum weight of a page. It leaves room, because weights are estimates.
    pub fn page_bytes(self) -> usize {
        match self {
            Self::Stock | Self::Large => STOCK_MESSAGE_BYTES / 4 * 3,
            Self::InProcess => MAX_MESSAGE_BYTES / 2,
        }
    }
}

impl Warnings {
    /// Moves the warnings to the headers of a response, as `braid-warning`.
    pub fn pass_on(&self, headers: &mut HeaderMap) {
        let Pending { warnings, id_prefix, .. } = std::mem::take(&mut *self.pending.lock());
        for warning in warnings {
            headers.append(WARNING_HEADER, warning);
        }
        if let Some(prefix) = id_prefix {
            headers.insert(ID_PREFIX_HEADER, prefix);
        }
    }

    pub(crate) fn suggest_id_prefix(&self, prefix: &str) {
        self.pending.lock().id_prefix = HeaderValue::from_str(prefix).ok();
    }

    /// Returns the snapshot that the response's stream reads, if one was noted.
    pub fn stream_snapshot(&self) -> Option<StreamSnapshot> {
        self.pending.lock().stream
    }

    /// Notes the snapshot that the response's stream reads, for its headers.
    pub fn set_stream_snapshot(&self, snapshot: StreamSnapshot) {
        self.pending.lock().stream = Some(snapshot);
    }

    /// Adds a warning. What a header cannot hold is escaped, and all warnings together stay within the clients' limit on headers.
    pub fn add(&self, warning: &str) {
        self.add_if_new(warning);
    }

    /// Like [`add`](Self::add). Returns `false` if the caller has got this warning before.
    pub(crate) fn add_if_new(&self, warning: &str) -> bool {
        let mut text = String::new();
        for each in warning.chars() {
            if each == ' ' || each.is_ascii_graphic() {
                text.push(each);
            } else {
                text.extend(each.escape_default());
            }
        }
        if text.len() > WARNING_BYTES {
            text.replace_range(WARNING_BYTES - CUT.len().., CUT);
        }
        let warning = HeaderValue::from_str(&text).expect("the text is printable");
        let pending = &mut self.pending.lock().warnings;
        let is_new = !pending.contains(&warning);
        if is_new && pending.len() < WARNINGS {
            pending.push(warning);
        }
        is_new
    }

    pub(crate) fn add_all(&self, warnings: &[String]) {
        warnings.iter().for_each(|warning| self.add(warning));
    }
}
