//! State shared by all operations of a client.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use tokio::runtime::Handle;
use tokio_util::task::TaskTracker;

use crate::keyspace::Keyspace;
use crate::locks::{Finishing, Resolver};
use crate::pd::{Pd, Scope};
use crate::retry::{Backoff, RetryBudget};
use crate::snapshot::Gathering;
use crate::store::Sender;
use crate::{Error, Settings, Timestamp};

/// The shared state of a client.
#[derive(Debug)]
pub(crate) struct Core {
    pub(crate) settings: Settings,
    pub(crate) keyspace: Keyspace,
    /// The keyspace's safe point scope, if it has its own.
    pub(crate) own_safe_points: Scope,
    pub(crate) backoff: Backoff,
    pub(crate) pd: Arc<Pd>,
    pub(crate) sender: Arc<Sender>,
    pub(crate) resolver: Resolver,
    pub(crate) finishing: Finishing,
    pub(crate) gathering: Gathering,
    /// Runs the tasks that a dropped transaction leaves behind.
    pub(crate) runtime: Handle,
    /// Commits and their clean-up.
    pub(crate) tasks: TaskTracker,
    pub(crate) closed: AtomicBool,
}

impl Core {
    /// Refuses new work once the client was closed.
    pub(crate) fn check_open(&self) -> Result<(), Error> {
        if self.closed.load(Ordering::Acquire) { Err(Error::Closed) } else { Ok(()) }
    }

    /// Returns the retry budget for a read.
    pub(crate) fn read_budget(&self, operation: &'static str) -> RetryBudget {
        self.backoff.budget(operation, self.settings.read_deadline)
    }

    /// Returns the retry budget for a clean-up.
    pub(crate) fn cleanup_budget(&self, operation: &'static str) -> RetryBudget {
        self.backoff.budget(operation, self.settings.cleanup_deadline)
    }

    /// Returns a timestamp greater than all earlier ones.
    pub(crate) async fn timestamp(&self) -> Result<Timestamp, Error> {
        self.check_open()?;
        self.pd.timestamp(&self.read_budget("timestamp")).await
    }
}
