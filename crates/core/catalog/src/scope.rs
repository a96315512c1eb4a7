//! The scope of a request: on whose behalf an operation runs, and within which limits.
//!
//! Every operation whose result depends on its caller takes a [`Scope`] as an argument. Work that has no caller passes
//! [`SystemScope`] or [`OwnedScope::system`]. An operation that lists paths also takes the [`PathFilter`](braid_policy::PathFilter)
//! of those that it may show, because that depends on the ref and the prefix.

use std::any::Any;
use std::sync::Arc;

use bytes::Bytes;

use crate::model::expected::ExpectedBranchState;
use crate::model::restriction::ChangeGuard;
use crate::ports::checker::Checker;

/// What the catalog must know of the caller of one request.
pub trait Scope: Any + Send + Sync {
    /// Returns the caller's limits on refs and paths; `None` if it has all permissions.
    fn guard(&self) -> Option<&dyn ChangeGuard>;

    /// Returns the same limits for work that waits in a queue.
    fn clone_guard(&self) -> Option<Arc<dyn ChangeGuard>>;

    /// Returns the state on which each step of a change of refs must land. It is empty if no step expects anything.
    fn expected(&self) -> &[ExpectedBranchState];

    /// Returns what runs the checks of the caller's changes. Without it, a change that has checks fails.
    fn choose_checker(&self, checkers: Option<&dyn Checkers>) -> Option<Arc<dyn Checker>>;

    /// Returns what a new job stores, so that [`Callers`](crate::Callers) can confirm its caller later.
    fn job_credentials(&self) -> Bytes;

    /// Passes a warning on to the caller. Returns `false` if the caller has got it before.
    fn warn(&self, _warning: &str) -> bool {
        true
    }

    /// Returns the snapshot of the stream that the request opens; `None` if the caller cannot continue streams.
    fn stream_snapshot(&self) -> Option<StreamSnapshot> {
        None
    }

    /// Replaces what [`stream_snapshot`](Self::stream_snapshot) returns.
    fn set_stream_snapshot(&self, _snapshot: StreamSnapshot) {}
}

/// Makes the [`Checker`] of each request.
pub trait Checkers: Send + Sync {
    /// Returns a checker that runs checks on behalf of a scope; `None` if this process runs none.
    fn create_checker(&self, scope: &dyn Scope) -> Option<Arc<dyn Checker>>;
}

/// The snapshot of a stream, which a client names to continue the stream at another node.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct StreamSnapshot {
    /// The snapshot that further reads must use in place of the newest.
    pub chosen: Option<u64>,
    /// The snapshot that the stream reads, if other nodes can read it too.
    pub used: Option<u64>,
}

/// The scope of work that no permissions limit, such as upkeep. Its changes still pass checks.
#[derive(Debug, Clone, Copy)]
pub struct SystemScope;

impl Scope for SystemScope {
    fn guard(&self) -> Option<&dyn ChangeGuard> {
        None
    }

    fn clone_guard(&self) -> Option<Arc<dyn ChangeGuard>> {
        None
    }

    fn expected(&self) -> &[ExpectedBranchState] {
        &[]
    }

    fn choose_checker(&self, checkers: Option<&dyn Checkers>) -> Option<Arc<dyn Checker>> {
        checkers?.create_checker(self)
    }

    fn job_credentials(&self) -> Bytes {
        Bytes::new()
    }
}

/// A scope for work that outlives the task of its request. Each field is what the method of [`Scope`] returns.
#[derive(Debug, Clone)]
pub struct OwnedScope {
    /// The limits on refs and paths.
    pub guard: Option<Arc<dyn ChangeGuard>>,
    /// The state that each step expects.
    pub expected: Vec<ExpectedBranchState>,
    /// What runs the checks.
    pub checker: Option<Arc<dyn Checker>>,
    /// What a new job stores of its caller.
    pub job_credentials: Bytes,
}

impl OwnedScope {
    /// Returns a scope without limits. It has no checker, so a change that has checks fails.
    pub fn system() -> Self {
        Self { guard: None, expected: Vec::new(), checker: None, job_credentials: Bytes::new() }
    }
}

impl Scope for OwnedScope {
    fn guard(&self) -> Option<&dyn ChangeGuard> {
        self.guard.as_deref()
    }

    fn clone_guard(&self) -> Option<Arc<dyn ChangeGuard>> {
        self.guard.clone()
    }

    fn expected(&self) -> &[ExpectedBranchState] {
        &self.expected
    }

    fn choose_checker(&self, _: Option<&dyn Checkers>) -> Option<Arc<dyn Checker>> {
        self.checker.clone()
    }

    fn job_credentials(&self) -> Bytes {
        self.job_credentials.clone()
    }
}
