//! The public API of the crate.

mod heads;
mod objects;

use std::ops::Deref;
use std::sync::Arc;

use crate::context::{Components, Context, Settings};
use crate::hooks::Hook;
use crate::operation::heads::queue::BranchQueues;
use crate::operation::staging::stage::GroupCommits;
use crate::part_workers::PartWorkers;
use crate::restriction::ChangeGuard;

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
        let heads = BranchQueues::new(context.clone(), Vec::new());
        let staging = GroupCommits::new(context.clone());
        Self { context, heads, staging }
    }

    /// Sets the workers that help to build large trees. Call it before [`with_hooks`](Self::with_hooks).
    #[must_use]
    pub fn with_part_workers(self, workers: Arc<dyn PartWorkers>) -> Self {
        Self::of(self.context.with_part_workers(workers))
    }

    /// Returns a catalog whose merges, reverts, cherry-picks and resets are held to the limits of `guard`.
    #[must_use]
    pub fn guarded(&self, guard: Arc<dyn ChangeGuard>) -> Self {
        let mut guarded = self.clone();
        guarded.context.guard = Some(Arc::clone(&guard));
        guarded.heads.guard = Some(guard);
        guarded
    }

    /// Sets the hooks, which are called in the given order.
    #[must_use]
    pub fn with_hooks(self, hooks: Vec<Arc<dyn Hook>>) -> Self {
        Self { heads: BranchQueues::new(self.context.clone(), hooks), ..self }
    }
}

impl Deref for Catalog {
    type Target = Context;

    fn deref(&self) -> &Context {
        &self.context
    }
}
