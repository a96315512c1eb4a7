//! Structural changes, and the state that they are decided on.

use std::sync::Arc;

use braid_boxed::boxed;
use braid_kv::{Snapshot, Transaction};
use braid_tree::Value;
use braid_types::Result;
use bytes::Bytes;

use crate::context::Context;
use crate::operation::forwarding::message::ForwardedChange;
use crate::record::{BranchRecord, Layer, RepositoryRecord};
use crate::view::View;

/// The state of a branch that a change is decided on.
#[derive(Clone)]
pub struct BranchSnapshot<'a> {
    /// The stores and caches through which the change reads.
    pub context: &'a Context,
    /// The repository of the branch.
    pub repository: RepositoryRecord,
    /// The branch's record before the change.
    pub branch: BranchRecord,
    /// The branch's content before the change.
    pub view: View,
    /// The state of the store from which `view` is read.
    pub snapshot: Arc<dyn Snapshot>,
}

/// The effect of a structural change on the branch.
#[derive(Debug)]
pub enum StructuralDecision {
    /// Nothing changes.
    Nothing,
    /// Sets or removes these paths.
    Rewrite(Vec<(Bytes, Option<Value>)>),
    /// Pushes this layer.
    Push(Layer),
    /// Sets or removes these paths and pushes these layers, which cover none of them.
    Stack(Vec<(Bytes, Option<Value>)>, Vec<Layer>),
}

/// A change of a branch's structure.
#[boxed]
pub trait StructuralChange: Send + Sync {
    /// Decides what to do. Writes nothing; may be called again on another state.
    async fn decide(&self, scene: &BranchSnapshot<'_>) -> Result<StructuralDecision>;

    /// Returns the directories that `decide` lists, if the change can be tried without locks.
    fn directories(&self) -> Option<Vec<&[u8]>> {
        None
    }

    /// Returns the paths that `decide` looks up.
    fn paths(&self) -> Vec<String> {
        Vec::new()
    }

    /// Describes it to the owner of a busy branch, if another process can make it.
    fn forwarded(&self) -> Option<ForwardedChange> {
        None
    }

    /// Writes further rows in the transaction of the change. Called before the branch is read. A change that
    /// takes locks here must return no [`directories`](Self::directories), and one that writes here must not be queued.
    async fn write_alongside(&self, _catalog: &Context, _txn: &mut dyn Transaction) -> Result<()> {
        Ok(())
    }
}
