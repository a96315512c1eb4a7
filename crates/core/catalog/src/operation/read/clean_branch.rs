//! Reads of a branch without staged entries, which all waiting readers open together.
//!
//! They share one read of the branch's row and of the first entry of its open layer. If there is none, that layer answers no lookup
//! and no scan, so it is left out of their view. No reader gets a state from before its arrival, so writers need not know of this.

use std::sync::Arc;

use braid_kv::{Prefetch, Snapshot};
use braid_types::{BranchName, RefExpression, RefKind, Result};
use futures::FutureExt;

use crate::context::Context;
use crate::context::opened_refs::OpenedRef;
use crate::context::read_lease::KnownRef;
use crate::context::shared_reads::Arrival;
use crate::operation::read::open::add_deletion_alarm;
use crate::record::{self, BranchRecord, RepositoryRecord, staged};
use crate::transaction::branch_state::is_empty;
use crate::view::View;

type Opened = Option<(Arc<dyn Snapshot>, OpenedRef)>;

/// Opens a branch whose repository is leased. Returns `None` if the ref is something else, or probably has staged entries.
pub(super) async fn share_clean_branch(
    context: &Context,
    known: &KnownRef,
    reference: &RefExpression,
    arrival: Option<Arrival>,
) -> Result<Opened> {
    let repository = &known.target.repository;
    let shows_staged = known.target.kind == RefKind::Branch && known.target.commit.is_none();
    let Some(name) = shows_staged.then(|| BranchName::new(reference.base()).ok()).flatten() else {
        return Ok(None);
    };
    if !context.hints().of(&repository.name, &name).is_some_and(|hint| hint.may_be_clean()) {
        return Ok(None);
    }
    let start = || {
        let branch = Arc::new((context.clone(), Arc::clone(repository), name));
        move || {
            let branch = Arc::clone(&branch);
            async move {
                let (context, repository, name) = &*branch;
                open_probably_clean(context, repository, name).await
            }
            .boxed()
        }
    };
    let opened = match arrival.and_then(|arrival| known.reads.find_since(arrival)) {
        Some(Ok(opened)) => opened,
        _ => known.reads.join(start).await.transpose()?.flatten(),
    };
    // The record in the shared result may be older than this reader's lease.
    Ok(opened
        .map(|(snapshot, opened)| (snapshot, OpenedRef { repository: Arc::clone(repository), ..opened })))
}

async fn open_probably_clean(
    context: &Context,
    repository: &Arc<RepositoryRecord>,
    name: &BranchName,
) -> Result<Opened> {
    let key = record::branch::key(&repository.id, name);
    let first_entry =
        context.hints().of(&repository.name, name).map(|hint| (staged::range(&hint.open.token), 1));
    let snapshot = context.snapshot_with(Prefetch::keys([key.clone()]).scans(first_entry)).await?;
    let Some(row) = snapshot.get(&key).await? else { return Ok(None) };
    let (branch, ranges) = (BranchRecord::decode(&row)?, context.ranges(repository).await?);
    let hint = context.hints().note_branch(repository, name, &branch);
    let view = if hint.may_be_clean() && is_empty(&snapshot, &branch.open).await? {
        View::sealed(&branch, ranges)
    } else {
        hint.note_entries();
        View::staged(&branch, ranges)
    };
    let view = add_deletion_alarm(context, view, repository, name);
    Ok(Some((
        snapshot,
        OpenedRef { repository: Arc::clone(repository), view, head: branch.head, reset_at: branch.reset_at },
    )))
}
