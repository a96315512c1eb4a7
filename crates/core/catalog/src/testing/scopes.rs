//! Scopes and checkers for tests.

use std::sync::Arc;

use bytes::Bytes;
use parking_lot::Mutex;

use super::lake::Lake;
use crate::catalog::Catalog;
use crate::model::expected::ExpectedBranchState;
use crate::model::restriction::ChangeGuard;
use crate::ports::checker::Checker;
use crate::scope::{Checkers, Scope, StreamSnapshot};

/// The scope of a client with all permissions, which keeps what it is told. Its jobs have the credentials `a key`.
#[derive(Default)]
pub struct ClientScope {
    pub warnings: Mutex<Vec<String>>,
    pub stream: Mutex<Option<StreamSnapshot>>,
}

impl ClientScope {
    /// Returns whether it has been warned since the last call.
    pub fn take_warned(&self) -> bool {
        !std::mem::take(&mut *self.warnings.lock()).is_empty()
    }
}

impl Scope for ClientScope {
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
        "a key".into()
    }

    fn warn(&self, warning: &str) -> bool {
        self.warnings.lock().push(warning.to_owned());
        true
    }

    fn stream_snapshot(&self) -> Option<StreamSnapshot> {
        *self.stream.lock()
    }

    fn set_stream_snapshot(&self, snapshot: StreamSnapshot) {
        *self.stream.lock() = Some(snapshot);
    }
}

pub struct SameChecker(Arc<dyn Checker>);

impl Checkers for SameChecker {
    fn create_checker(&self, _: &dyn Scope) -> Option<Arc<dyn Checker>> {
        Some(Arc::clone(&self.0))
    }
}

impl Lake {
    /// Another process, in which this checker checks every change.
    pub fn catalog_checked_by(&self, checker: Arc<dyn Checker>) -> Catalog {
        self.catalog_with(|parts| parts.checkers = Some(Arc::new(SameChecker(checker))))
    }
}
