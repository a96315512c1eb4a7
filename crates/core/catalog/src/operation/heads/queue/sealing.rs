//! Sealing of the layers that a batch commits, before it is planned.

use std::sync::Arc;

use braid_kv::{Prefetch, Snapshot};
use braid_types::Result;

use super::request::{HeadRequest, Step};
use crate::context::Context;
use crate::operation::layers::deferred_seal::DeferredSeal;
use crate::operation::layers::seal::seal_after;
use crate::operation::layers::seal_all::{Branches, Cut, seal_all};
use crate::record;
use crate::transaction::attempt::{Attempts, build_lost_race_error};
use crate::transaction::load::{load_branch, load_writable};

/// The layers sealed for a batch.
#[derive(Debug, Default)]
pub(super) enum Sealing {
    /// Nothing.
    #[default]
    Nothing,
    /// Nothing, and the seal cannot be left to the publish.
    Due,
    /// Nothing yet: the publish seals. Only the first plan does that.
    Deferred(Box<DeferredSeal>),
    /// The open layer of its branch. Every write acknowledged before the commit request is then in a sealed
    /// layer.
    Branch,
    /// The open layers of the branches that a set commits, with the resulting cut.
    Set(Cut),
}

impl Sealing {
    /// Seals the layers that the requests commit, at most once. Returns the snapshot to plan on; `None` if
    /// the batch must restart on a later one.
    pub(super) async fn seal(
        &mut self,
        context: &Context,
        snapshot: Arc<dyn Snapshot>,
        requests: &[HeadRequest],
        attempts: &mut Attempts,
    ) -> Result<Option<Arc<dyn Snapshot>>> {
        if let (Self::Nothing, [request]) = (&*self, requests)
            && let Some((seal, snapshot)) = defer(context, &snapshot, request).await?
        {
            *self = Self::Deferred(Box::new(seal));
            return Ok(Some(snapshot));
        }
        match (&*self, requests) {
            (_, [set]) if set.is_set => {
                Ok(self.seal_set(context, &snapshot, set, attempts).await?.then_some(snapshot))
            }
            (Self::Nothing | Self::Due | Self::Deferred(_), [commit]) if commit.commits_layers() => {
                let (mut keys, mut sealed) = (Vec::new(), None);
                for at in commit.steps.iter().filter_map(Step::address) {
                    let repository = load_writable(context, &snapshot, &at.repository).await?;
                    sealed = sealed.max(seal_after(context, &snapshot, &repository, &at.branch).await?);
                    keys.push(record::repository::key(&at.repository));
                    keys.push(record::commit_job::key(&repository.id, &at.branch));
                    keys.push(record::branch::key(&repository.id, &at.branch));
                }
                *self = Self::Branch;
                let newest = match sealed {
                    Some(at) => context.snapshot_since(at).await?,
                    None => context.snapshot().await?,
                };
                Ok(Some(Prefetch::keys(keys).snapshot(newest).await?))
            }
            _ => Ok(Some(snapshot)),
        }
    }

    /// Returns the cut that bounds the committed layers.
    pub(super) fn cut(&self) -> Cut {
        match self {
            Self::Set(cut) => cut.clone(),
            Self::Nothing | Self::Due | Self::Deferred(_) | Self::Branch => Cut::default(),
        }
    }

    /// Returns the seal that is left to the publish.
    pub(super) fn deferred(&self) -> Option<&DeferredSeal> {
        match self {
            Self::Deferred(seal) => Some(seal),
            Self::Nothing | Self::Due | Self::Branch | Self::Set(_) => None,
        }
    }

    /// Returns whether this snapshot contains the cut. If not, seals the branches, so that a later one does.
    async fn seal_set(
        &mut self,
        context: &Context,
        snapshot: &Arc<dyn Snapshot>,
        set: &HeadRequest,
        attempts: &mut Attempts,
    ) -> Result<bool> {
        if let Self::Set(cut) = self {
            if cut.is_whole(snapshot).await? {
                return Ok(true);
            }
            attempts.again(context, build_lost_race_error("the set")).await?;
        }
        let branches = committed(context, snapshot, set).await?;
        let cut = match branches.is_empty() {
            true => Cut::default(),
            false => seal_all(context, &branches).await?,
        };
        *self = Self::Set(cut);
        Ok(branches.is_empty())
    }
}

/// Plans a deferred seal, if the request and its branch allow one.
async fn defer(
    context: &Context,
    snapshot: &Arc<dyn Snapshot>,
    request: &HeadRequest,
) -> Result<Option<(DeferredSeal, Arc<dyn Snapshot>)>> {
    let step = request.steps.first().filter(|step| !request.is_set && step.update.can_defer_seal());
    let Some(at) = step.and_then(Step::address).filter(|at| context.is_optimistic(at)) else {
        return Ok(None);
    };
    let repository = load_writable(context, snapshot, &at.repository).await?;
    DeferredSeal::plan(context, snapshot, load_branch(snapshot, &repository, &at.branch).await?).await
}

/// Returns the branches whose layers a set commits.
async fn committed(context: &Context, snapshot: &Arc<dyn Snapshot>, set: &HeadRequest) -> Result<Branches> {
    let mut branches = Branches::new();
    for step in set.steps.iter().filter(|step| step.update.commits_layers()) {
        let Some(at) = step.address() else { continue };
        let repository =
            load_writable(context, snapshot, &at.repository).await.map_err(|error| step.failed(error))?;
        load_branch(snapshot, &repository, &at.branch).await.map_err(|error| step.failed(error))?;
        branches.insert(record::branch::key(&repository.id, &at.branch), (repository, at.branch));
    }
    Ok(branches)
}
