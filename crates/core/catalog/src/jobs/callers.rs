//! A job carries its caller, and ends once that caller may no longer start it.

use braid_types::{RepositoryName, Result};

use crate::context::Context;
use crate::model::request_context::RequestContext;
use crate::ports::callers::JobAction;
use crate::record::job_caller::JobCaller;
use crate::scope::Scope;

/// Returns what a job stores of the request that starts it; `None` for one that a schedule starts.
pub fn describe_job_caller(scope: &dyn Scope, by: &RequestContext) -> Option<JobCaller> {
    (!by.principal.is_empty()).then(|| JobCaller {
        user: by.principal.clone(),
        user_id: by.user_number(),
        credentials: scope.job_credentials(),
    })
}

/// Fails if a job's caller has lost a permission that it needs. A job asks before it publishes or deletes anything.
pub async fn confirm_caller(
    context: &Context,
    caller: Option<&JobCaller>,
    repository: &RepositoryName,
    action: JobAction<'_>,
) -> Result<()> {
    match context.parts.callers.as_ref().zip(caller) {
        Some((callers, caller)) => callers.confirm(caller, repository, action).await,
        None => Ok(()),
    }
}
