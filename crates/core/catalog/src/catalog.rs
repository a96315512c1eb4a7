//! The public API of the crate.

mod directories;
mod files;
mod heads;
mod objects;
mod peers;

use std::ops::Deref;
use std::sync::Arc;

use crate::context::{Components, Context, Settings};
use crate::operation::heads::queue::BranchQueues;
use crate::operation::staging::stage::GroupCommits;
use crate::operation::structure::queue::StructureQueues;

/// The queues of branches, and the operations that pass them. Cheap to clone.
///
/// Requests that write to the same branch are queued and batched into one transaction. Operations that need
/// no queue are functions that take a [`Context`], which a catalog dereferences to.
#[derive(Clone)]
pub struct Catalog {
    pub context: Context,
    /// Queues of head updates.
    pub heads: BranchQueues,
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
}

impl Deref for Catalog {
    type Target = Context;

    fn deref(&self) -> &Context {
        &self.context
    }
}
