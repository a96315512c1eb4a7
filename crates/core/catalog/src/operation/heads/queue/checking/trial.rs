//! Trials and previews: a change is planned and prepared as for its checks, and never published.

use std::sync::Arc;

use braid_types::{CommitId, RepositoryName, Result};

use super::candidate::{Waiting, changes};
use crate::model::request_context::RequestContext;
use crate::operation::heads::head_update::HeadUpdate;
use crate::operation::heads::plan::PublishPlan;
use crate::operation::heads::prepared::store_prepared;
use crate::operation::heads::queue::BranchQueues;
use crate::operation::heads::queue::request::HeadRequest;
use crate::operation::heads::tree_files::TreeUploads;
use crate::operation::merge::rows::work::{RowRound, run_in_rounds};
use crate::ports::checker::{CheckSettings, ProposedChange};
use crate::scope::Scope;
use crate::transaction::attempt::{Attempts, build_lost_race_error};

impl BranchQueues {
    /// Returns the change that checks with these settings would see; `None` if it has none.
    pub async fn prepare_trial(
        &self,
        scope: &dyn Scope,
        repository: &RepositoryName,
        update: Box<dyn HeadUpdate>,
        settings: &Arc<CheckSettings>,
        by: &RequestContext,
    ) -> Result<Option<ProposedChange>> {
        let (plan, request, _) = Box::pin(self.prepare(scope, repository, update, by)).await?;
        Ok(changes(&plan, &request, Some(settings)).await?.pop())
    }

    /// Returns the prepared commit of a change.
    pub async fn preview(
        &self,
        scope: &dyn Scope,
        repository: &RepositoryName,
        update: Box<dyn HeadUpdate>,
        by: &RequestContext,
    ) -> Result<CommitId> {
        Ok(Box::pin(self.prepare(scope, repository, update, by)).await?.2)
    }

    async fn prepare(
        &self,
        scope: &dyn Scope,
        repository: &RepositoryName,
        update: Box<dyn HeadUpdate>,
        by: &RequestContext,
    ) -> Result<(PublishPlan<'_>, HeadRequest, CommitId)> {
        update.check()?;
        let update = Arc::<dyn HeadUpdate>::from(update);
        // No snapshot is then held while many rows are merged.
        let attempt =
            |round| Box::pin(self.prepare_in_round(scope, repository, Arc::clone(&update), by, round));
        run_in_rounds(&self.context, scope, attempt).await
    }

    async fn prepare_in_round(
        &self,
        scope: &dyn Scope,
        repository: &RepositoryName,
        update: Arc<dyn HeadUpdate>,
        by: &RequestContext,
        round: RowRound,
    ) -> Result<(PublishPlan<'_>, HeadRequest, CommitId)> {
        let (mut request, _wanted) = HeadRequest::of_one(&self.context, scope, repository, update, by);
        request.begin_round(round);
        let (context, mut waiting) = (&self.context, Waiting::new(request, false));
        let mut attempts = Attempts::new(context);
        loop {
            let mut plan =
                waiting.begin_plan(context, context.snapshot().await?, &TreeUploads::default()).await?;
            let Some(made) = waiting.request.plan(&mut plan).await.transpose()? else { continue };
            if store_prepared(context, &[&plan]).await? {
                return Ok((plan, waiting.request, made[0]));
            }
            attempts.again(context, build_lost_race_error("the garbage collection")).await?;
        }
    }
}
