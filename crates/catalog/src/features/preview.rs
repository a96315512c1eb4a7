//! Previews: the commit that a change would make.

use braid_boxed::boxed;
use braid_types::{CommitId, RepositoryName, Result};

use crate::catalog::Catalog;
use crate::features::pulls::MergePull;
use crate::model::request_context::RequestContext;
use crate::operation::heads::head_update::HeadUpdate;
use crate::operation::heads::merge::MergeRequest;
use crate::operation::heads::pick::{Pick, PickRequest};
use crate::operation::heads::promote::PromoteRequest;
use crate::operation::heads::rollback::{Rollback, RollbackRequest};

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

impl Catalog {
    /// Prepares the commit that a change would make, and changes no ref. It can be read by its id for two hours.
    ///
    /// # Errors
    /// Those of the change, except that its checks do not run.
    #[boxed]
    pub async fn preview(
        &self,
        repository: &RepositoryName,
        change: Preview,
        by: &RequestContext,
    ) -> Result<CommitId> {
        let update: Box<dyn HeadUpdate> = match change {
            Preview::Merge(merge) => Box::new(merge),
            Preview::MergePull(merge) => Box::new(self.pull_step(repository, &merge).await?),
            Preview::Revert(pick) => Box::new(Pick::revert(pick)),
            Preview::CherryPick(pick) => Box::new(Pick::cherry_pick(pick)),
            Preview::Rollback(rollback) => Box::new(Rollback::new(rollback)),
            Preview::Promote(promote) => Box::new(promote),
        };
        Box::pin(self.heads.preview(self, repository, update, by)).await
    }
}
