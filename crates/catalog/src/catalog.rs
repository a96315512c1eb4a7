//! The public API of the crate.

mod files;
mod heads;
mod objects;

use std::ops::Deref;
use std::sync::Arc;

use crate::checker::Checker;
use crate::context::{Components, Context, Settings};
use crate::observer::Observer;
use crate::operation::heads::queue::BranchQueues;
use crate::operation::staging::stage::GroupCommits;
use crate::part_workers::PartWorkers;
use crate::restriction::ChangeGuard;
use crate::table_store::TableStore;

/// All operations on repositories, refs and objects. Cheap to clone.
///
/// Requests that write to the same branch are queued and batched into one transaction. Operations that need
/// no queue are methods of [`Context`], which a catalog dereferences to.
#[derive(Clone)]
pub struct Catalog {
    context: Context,
    /// Queues of head updates.
    pub(crate) heads: BranchQueues,
    /// Queues of changes to staged entries.
    staging: GroupCommits,
}

impl Catalog {
    /// Creates a catalog from its components.
    pub fn new(components: Components, settings: Settings) -> Self {
        Self::of(Context::new(components, settings))
    }

    fn of(context: Context) -> Self {
        let heads = BranchQueues::new(context.clone(), None);
        let staging = GroupCommits::new(context.clone());
        Self { context, heads, staging }
    }

    /// Sets the workers that help to build large trees. Call it before [`with_observer`](Self::with_observer).
    #[must_use]
    pub fn with_part_workers(self, workers: Arc<dyn PartWorkers>) -> Self {
        Self::of(self.context.with_part_workers(workers))
    }

    /// Sets what reads and writes the files of tables. Call it before [`with_observer`](Self::with_observer).
    #[must_use]
    pub fn with_tables(mut self, tables: Arc<dyn TableStore>) -> Self {
        self.context.tables = Some(tables);
        Self::of(self.context)
    }

    /// Returns a catalog whose merges, reverts, cherry-picks and resets are held to the limits of `guard`.
    #[must_use]
    pub fn guarded(&self, guard: Arc<dyn ChangeGuard>) -> Self {
        let mut guarded = self.clone();
        guarded.context.guard = Some(Arc::clone(&guard));
        guarded.heads.guard = Some(guard);
        guarded
    }

    /// Returns a catalog whose changes are checked by `checker`. Without one, a change that has checks fails.
    #[must_use]
    pub fn checked_by(mut self, checker: Arc<dyn Checker>) -> Self {
        self.context.checker = Some(Arc::clone(&checker));
        self.heads.checker = Some(checker);
        self
    }

    /// Sets the observer.
    #[must_use]
    pub fn with_observer(self, observer: Arc<dyn Observer>) -> Self {
        Self { heads: BranchQueues::new(self.context.clone(), Some(observer)), ..self }
    }
}

impl Deref for Catalog {
    type Target = Context;

    fn deref(&self) -> &Context {
        &self.context
    }
}
