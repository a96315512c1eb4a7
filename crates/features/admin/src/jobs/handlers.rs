//! Listing and cancelling the jobs of all kinds. A job needs the permissions of the requests of its kind.

use braid_auth::Principal;
use braid_policy::{Action, Permission, Resource};
use braid_service::extend::{
    Permissions, authorize, find_missing_permission, is_creator, list_erasure_permissions,
};
use braid_service::{Caller, Reply, Service, call};
use braid_types::{BranchName, Code, Error};
use braid_wire as wire;

use crate::jobs::cancel::cancel_stored_job;
use crate::jobs::id::JobId;
use crate::jobs::{JobFilter, JobOverview, load_job, scan_jobs};

const HIDDEN_ERROR: &str = "the error is hidden, because it can name what you may not see";

#[derive(Clone, Copy)]
enum Access {
    See,
    Cancel,
}

/// A request about one job. An import is checked again once its branch is known.
#[derive(Clone)]
struct JobRequest {
    id: JobId,
    access: Access,
}

impl Permissions for JobRequest {
    fn permissions(&self) -> Vec<Permission<'_>> {
        needed(&self.id, None, self.access)
    }
}

/// Lists a page of the jobs that the caller may see. Its token is the id of its last job.
pub(crate) async fn list_jobs(
    service: &Service,
    caller: &Caller,
    request: wire::ListJobs,
) -> Result<wire::Page<wire::Job>, Error> {
    let after = request.page_token.unwrap_or_default();
    if !after.is_empty() && after.parse::<JobId>().is_err() {
        return Err(Error::new(
            Code::InvalidPageToken,
            after,
            "the page token belongs to another list or is damaged",
        ));
    }
    let filter = JobFilter {
        repository: request.repository.as_ref(),
        kind: request.kind.as_deref(),
        include_ended: request.include_ended,
    };
    let mut jobs = scan_jobs(&service.catalog, filter).await?;
    jobs.retain(|job| may(&caller.principal, job, Access::See) && job.id.to_string() > after);
    let size = wire::page_items(request.page_size).max(1);
    let next_page_token = (jobs.len() > size).then(|| jobs[size - 1].id.to_string());
    let items = jobs.into_iter().take(size).map(|job| shown_to(&caller.principal, job)).collect();
    Ok(wire::Page { items, next_page_token })
}

/// Returns a job.
pub(crate) fn get_job<'a>(
    service: &'a Service,
    caller: &'a Caller,
    request: wire::GetJob,
) -> Reply<'a, wire::Job> {
    let handle = move |JobRequest { id, .. }| async move {
        let job = load_job(&service.catalog, &id).await?;
        if !may(&caller.principal, &job, Access::See) {
            return Err(id.not_found());
        }
        Ok(shown_to(&caller.principal, job))
    };
    Box::pin(async move {
        let request = JobRequest { id: request.id.parse()?, access: Access::See };
        service.read(caller, call!(GET_JOB).acknowledging(), request, handle).await
    })
}

/// Cancels a job.
pub(crate) fn cancel_job<'a>(
    service: &'a Service,
    caller: &'a Caller,
    request: wire::CancelJob,
) -> Reply<'a, wire::JobCancellation> {
    let handle = move |JobRequest { id, .. }| async move {
        let job = load_job(&service.catalog, &id).await?;
        if !may_know_paths(&caller.principal, &job) {
            return Err(id.not_found());
        }
        if let Err(refusal) = authorize(&caller.principal, &needed(&id, job.branch.as_ref(), Access::Cancel))
        {
            return Err(if may(&caller.principal, &job, Access::See) { refusal } else { id.not_found() });
        }
        let by = service.request_context(caller, None);
        Ok(wire::JobCancellation::new(cancel_stored_job(&service.catalog, &id, &by).await?))
    };
    Box::pin(async move {
        let request = JobRequest { id: request.id.parse()?, access: Access::Cancel };
        let call = call!(CANCEL_JOB).about(format!("job '{}'", request.id));
        service.change(caller, call, request, handle).await
    })
}

/// Returns the permissions for a job. Without the `branch` of an import, any branch will do.
fn needed<'a>(id: &'a JobId, branch: Option<&'a BranchName>, access: Access) -> Vec<Permission<'a>> {
    use Action::*;
    let repository = id.repository().map_or("", |name| name.as_str());
    let whole = Resource::Repository(repository);
    let (resource, to_see, to_cancel): (_, _, &[Action]) = match id {
        JobId::Gc(_) => (whole, GetGarbageCollectionRules, &[DeleteData]),
        JobId::Delete(_) => (whole, DeleteRepository, &[DeleteRepository, DeleteData]),
        JobId::Erase(repository, _) => return list_erasure_permissions(repository),
        JobId::Import(..) => {
            let branch = branch
                .map_or(Resource::SomeRef(repository), |branch| Resource::Ref(repository, branch.as_str()));
            (branch, ReadBranch, &[ImportCancel])
        }
        JobId::Fold(_, branch) => (Resource::Ref(repository, branch.as_str()), CommitBranch, &[CommitBranch]),
        JobId::Hooks(_) => (whole, ReadAction, &[SetBranchProtectionRules]),
        JobId::Webhook(..) => (whole, ManageWebhooks, &[ManageWebhooks]),
        JobId::Backup(_) => (Resource::Installation, ListBackups, &[ManageBackups]),
        JobId::Upkeep(..) => (Resource::Installation, ReadCluster, &[ManageCluster]),
    };
    match access {
        Access::See => vec![to_see.on(resource)],
        Access::Cancel => to_cancel.iter().map(|action| action.on(resource)).collect(),
    }
}

fn may(principal: &Principal, job: &JobOverview, access: Access) -> bool {
    may_know_paths(principal, job)
        && find_missing_permission(principal, &needed(&job.id, job.branch.as_ref(), access)).is_none()
}

/// An import or a fold can concern any path of its branch.
fn may_know_paths(principal: &Principal, job: &JobOverview) -> bool {
    let (JobId::Import(repository, _) | JobId::Fold(repository, _), Some(branch)) = (&job.id, &job.branch)
    else {
        return true;
    };
    let all = Action::ListObjects.on(Resource::Prefix(repository.as_str(), branch.as_str(), ""));
    job.creator().is_some_and(|creator| is_creator(principal, creator)) || principal.rights.allows(&all)
}

fn shown_to(principal: &Principal, job: JobOverview) -> wire::Job {
    // The error of a deletion can name other repositories.
    let may_see_error = !matches!(job.id, JobId::Delete(_)) || may(principal, &job, Access::Cancel);
    let mut shown = wire::Job::new(job.id.to_string(), job.id.kind(), job.state.name());
    shown.can_cancel = job.can_cancel && may(principal, &job, Access::Cancel);
    shown.repository = job.id.repository().cloned();
    shown.user = job.user;
    shown.started_at = job.started;
    shown.progress = job.progress;
    shown.runs = job.runs;
    shown.error = job.error.map(|error| if may_see_error { error } else { HIDDEN_ERROR.to_owned() });
    shown
}
