//! The public API of the crate.

mod directories;
mod files;
mod heads;
mod objects;
mod peers;

use std::ops::Deref;
use std::sync::Arc;

use bytes::Bytes;

use crate::context::{Components, Context, Settings};
use crate::model::expected::Expected;
use crate::model::restriction::ChangeGuard;
use crate::operation::heads::queue::BranchQueues;
use crate::operation::staging::stage::GroupCommits;
use crate::operation::structure::queue::StructureQueues;
use crate::ports::checker::Checker;

/// All operations on repositories, refs and objects. Cheap to clone.
///
/// Requests that write to the same branch are queued and batched into one transaction. Operations that need
/// no queue are methods of [`Context`], which a catalog dereferences to.
#[derive(Clone)]
pub struct Catalog {
    pub(crate) context: Context,
    /// Queues of head updates.
    pub(crate) heads: BranchQueues,
    /// Queues of changes to staged entries.
    staging: GroupCommits,
    /// Queues of changes to whole directories.
    structure: Arc<StructureQueues>,
}

impl Catalog {
    /// Creates a catalog from its components.
    pub fn new(components: Components, settings: Settings) -> Self {
        let context = Context::new(components, settings);
        let heads = BranchQueues::new(context.clone());
        let staging = GroupCommits::new(context.clone());
        let structure = Arc::new(StructureQueues::new(context.clone()));
        Self { context, heads, staging, structure }
    }

    /// Returns a catalog whose changes of refs are held to the limits of `guard`.
    #[must_use]
    pub fn guarded(&self, guard: Arc<dyn ChangeGuard>) -> Self {
        let mut guarded = self.clone();
        guarded.context.guard = Some(guard);
        guarded
    }

    /// Returns a catalog whose commits, merges and other changes of heads land only on the expected state. A commit set takes
    /// one for each member. Resets, and deleting or restoring a ref, obey it too.
    #[must_use]
    pub fn expecting(mut self, expected: Vec<Expected>) -> Self {
        self.context.expected = expected;
        self
    }

    /// Returns a catalog whose new jobs store these credentials, by which [`Callers`](crate::Callers) confirms them later.
    #[must_use]
    pub fn starting_jobs_with(&self, credentials: Bytes) -> Self {
        let mut catalog = self.clone();
        catalog.context.credentials = credentials;
        catalog
    }

    /// Returns a catalog whose changes are checked by `checker`. Without one, a change that has checks fails.
    #[must_use]
    pub fn checked_by(mut self, checker: Arc<dyn Checker>) -> Self {
        self.context.checker = Some(checker);
        self
    }
}

impl Deref for Catalog {
    type Target = Context;

    fn deref(&self) -> &Context {
        &self.context
    }
}
