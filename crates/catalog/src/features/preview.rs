//! Previews: the commit that a change would make.

use braid_boxed::boxed;
use braid_types::{CommitId, RepositoryName, Result};

use crate::catalog::Catalog;
use crate::features::pulls::MergePull;
use crate::features::pulls::merge::build_pull_step;
use crate::model::request_context::RequestContext;
use crate::operation::heads::head_update::HeadUpdate;
use crate::operation::heads::merge::MergeRequest;
use crate::operation::heads::pick::{Pick, PickRequest};
use crate::operation::heads::promote::PromoteRequest;
use crate::operation::heads::rollback::{Rollback, RollbackRequest};
use crate::scope::Scope;

/// A change whose result is to be shown.
#[derive(Debug, Clone)]
pub enum Preview {
    /// A merge.
    Merge(MergeRequest),
    /// The merge of a pull request.
    MergePull(MergePull),
    /// A revert.
    Revert(PickRequest),
    /// A cherry-pick.
    CherryPick(PickRequest),
    /// A rollback.
    Rollback(RollbackRequest),
    /// The promotion of a directory.
    Promote(PromoteRequest),
}

/// Prepares the commit that a change would make, and changes no ref. It can be read by its id for two hours.
///
/// # Errors
/// Those of the change, except that its checks do not run.
#[boxed]
pub async fn prepare_preview(
    catalog: &Catalog,
    scope: &dyn Scope,
    repository: &RepositoryName,
    change: Preview,
    by: &RequestContext,
) -> Result<CommitId> {
    let update: Box<dyn HeadUpdate> = match change {
        Preview::Merge(merge) => Box::new(merge),
        Preview::MergePull(merge) => Box::new(build_pull_step(catalog, repository, &merge).await?),
        Preview::Revert(pick) => Box::new(Pick::revert(pick)),
        Preview::CherryPick(pick) => Box::new(Pick::cherry_pick(pick)),
        Preview::Rollback(rollback) => Box::new(Rollback::new(rollback)),
        Preview::Promote(promote) => Box::new(promote),
    };
    Box::pin(catalog.heads.preview(scope, repository, update, by)).await
}
