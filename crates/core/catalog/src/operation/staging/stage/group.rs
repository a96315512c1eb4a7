//! [Group commit](crate::transaction::group_queue) of changes to staged entries.
//!
//! Write batches are decided on top of each other in arrival order, and each gets its own result. An unknown outcome applies to
//! the whole group.

use std::collections::BTreeMap;

use futures::future::BoxFuture;

use super::run::WriteBatchResult;
use super::write_batch::WriteBatch;
use super::{Applied, StagedOperation};
use crate::context::Context;
use crate::model::branch_address::BranchAddress;
use crate::operation::staging::stage::local_results::run_batches;
use crate::operation::staging::stage::sources::place_sources;
use crate::scope::Scope;
use crate::transaction::group_queue::{GroupQueues, Grouped};

/// Estimated size of a moved or copied entry, which is unknown until it is read.
const MOVED_ENTRY_BYTES: usize = 200;

/// The batch queues of all branches. Cheap to clone.
#[derive(Clone)]
pub(crate) struct GroupCommits {
    context: Context,
    queues: GroupQueues<WriteBatch>,
}

impl GroupCommits {
    pub(crate) fn new(context: Context) -> Self {
        Self { context, queues: GroupQueues::new() }
    }

    /// Runs a batch: in a group if it is on a single branch, alone if it is on several or has
    /// [names](crate::operation::staging::stage::file_names) to check.
    pub(crate) async fn run_batch(&self, scope: &dyn Scope, mut batch: WriteBatch) -> WriteBatchResult {
        place_sources(&self.context, scope, &mut batch).await?;
        if batch.branches.len() > 1 || !batch.file_names.is_empty() {
            return run_batches(&self.context, &batch.branches, &[&batch]).await.remove(0);
        }
        let at = batch.branches[0].clone();
        self.queues.run(&self.context, &at, batch).await
    }

    /// Runs single-branch batches independently, and returns the results in order. Batches of the same branch are
    /// queued together, so that they can share a transaction.
    pub(crate) async fn run_together(
        &self,
        scope: &dyn Scope,
        batches: Vec<WriteBatch>,
    ) -> Vec<WriteBatchResult> {
        let mut ended: Vec<Option<WriteBatchResult>> =
            std::iter::repeat_with(|| None).take(batches.len()).collect();
        let mut of_branch: BTreeMap<BranchAddress, Vec<(usize, WriteBatch)>> = BTreeMap::new();
        for (index, mut batch) in batches.into_iter().enumerate() {
            match place_sources(&self.context, scope, &mut batch).await {
                Ok(()) => of_branch.entry(batch.branches[0].clone()).or_default().push((index, batch)),
                Err(error) => ended[index] = Some(Err(error)),
            }
        }
        let mut answers = Vec::new();
        for (at, batches) in of_branch {
            let (indexes, batches): (Vec<_>, Vec<_>) = batches.into_iter().unzip();
            let lined_up = self.queues.enter(&self.context, &at, batches).await;
            answers.extend(
                indexes.into_iter().zip(lined_up).map(|(index, answer)| (index, at.branch.clone(), answer)),
            );
        }
        for (index, subject, answer) in answers {
            ended[index] = Some(answer.result(&subject).await);
        }
        ended.into_iter().map(|ended| ended.expect("every job has ended")).collect()
    }
}

impl Grouped for WriteBatch {
    type Answer = Vec<Applied>;

    const GROUP_OPERATIONS: usize = 512;

    fn operations(&self) -> usize {
        self.size()
    }

    fn bytes(&self) -> usize {
        weight(self)
    }

    fn run<'a>(
        context: &'a Context,
        at: &'a BranchAddress,
        batches: &'a [&'a Self],
    ) -> BoxFuture<'a, Vec<WriteBatchResult>> {
        Box::pin(run_batches(context, std::slice::from_ref(at), batches))
    }
}

/// Estimates the bytes that a batch writes for its paths and entries.
fn weight(batch: &WriteBatch) -> usize {
    let pairs = |metadata: &BTreeMap<String, String>| -> usize {
        metadata.iter().map(|(key, value)| key.len() + value.len()).sum()
    };
    let one = |operation: &StagedOperation| match operation {
        StagedOperation::Put { path, entry, .. } => {
            path.as_str().len() + entry.address.len() + pairs(&entry.metadata)
        }
        StagedOperation::Link { path, entry, checksums, .. } => {
            path.as_str().len() + entry.address.len() + pairs(&entry.metadata) + checksums.len()
        }
        StagedOperation::CopyData { path, metadata, checksums, .. } => {
            path.as_str().len() + MOVED_ENTRY_BYTES + pairs(metadata) + checksums.len()
        }
        StagedOperation::Delete { path, .. } => path.as_str().len(),
        StagedOperation::Edit { path, edit, .. } => {
            path.as_str().len() + MOVED_ENTRY_BYTES + edit.set.values().map(String::len).sum::<usize>()
        }
        StagedOperation::Move { source, destination, .. } => {
            source.as_str().len() + destination.as_str().len() + MOVED_ENTRY_BYTES
        }
        StagedOperation::Copy { path, metadata, .. } => {
            path.as_str().len() + MOVED_ENTRY_BYTES + metadata.as_ref().map_or(0, pairs)
        }
    };
    batch.operations.iter().map(|placed| one(&placed.what)).sum()
}
