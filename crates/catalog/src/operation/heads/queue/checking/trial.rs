//! Trials: a change is planned and prepared as for its checks, and never published.

use std::sync::Arc;

use braid_types::{RepositoryName, Result};

use super::candidate::{Waiting, changes};
use crate::attempt::{Attempts, lost_race};
use crate::checker::{Change, CheckSettings};
use crate::context::Context;
use crate::operation::heads::head_update::HeadUpdate;
use crate::operation::heads::prepared::store_prepared;
use crate::operation::heads::queue::BranchQueues;
use crate::operation::heads::queue::request::HeadRequest;
use crate::operation::heads::tree_files::Uploads;
use crate::request_context::RequestContext;

impl BranchQueues {
    /// Returns the change that checks with these settings would see; `None` if it has none.
    pub(crate) async fn prepare_trial(
        &self,
        caller: &Context,
        repository: &RepositoryName,
        update: Box<dyn HeadUpdate>,
        settings: &Arc<CheckSettings>,
        by: &RequestContext,
    ) -> Result<Option<Change>> {
        update.check()?;
        let (request, _wanted) = HeadRequest::of_one(caller, repository, update, by);
        let (context, mut waiting) = (&self.context, Waiting::new(request, false));
        let mut attempts = Attempts::new(context);
        loop {
            let mut plan =
                waiting.begin_plan(context, context.snapshot().await?, &Uploads::default()).await?;
            waiting.request.plan(&mut plan).await.transpose()?;
            if store_prepared(context, &[&plan]).await? {
                return Ok(changes(&plan, &waiting.request, Some(settings)).await?.pop());
            }
            attempts.again(context, lost_race("the garbage collection")).await?;
        }
    }
}
