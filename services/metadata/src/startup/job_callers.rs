//! Judging the caller of a job again, by the permissions of the request that started it.

use std::sync::Weak;

use braid_boxed::boxed;
use braid_catalog::{Callers, ImportSource, JobAction, JobCaller};
use braid_service::Service;
use braid_service::extend::{Permissions, authorize};
use braid_types::{BranchName, Code, Error, GcOptions, RepositoryName, Result};
use braid_wire as wire;

/// Tells the catalog whether jobs may go on.
pub(crate) struct JobCallers(pub(crate) Weak<Service>);

#[boxed]
impl Callers for JobCallers {
    async fn confirm(
        &self,
        caller: &JobCaller,
        repository: &RepositoryName,
        action: JobAction<'_>,
    ) -> Result<()> {
        // A caller in this process is no stored user, and keeps its rights.
        if caller.user_id.is_none() && !caller.credentials.is_empty() {
            return Ok(());
        }
        let stopped = || Error::new(Code::Unavailable, "job", "the server is stopping");
        let service = self.0.upgrade().ok_or_else(stopped)?;
        let request = request_of(repository.clone(), action);
        let judged = async {
            let mut principal =
                service.keys.caller_of_job(&caller.user, caller.user_id, &caller.credentials).await?;
            principal.rights = principal.rights.for_request();
            let needed = request.permissions();
            service.look_up_refs(&principal, &needed).await?;
            authorize(&principal, &needed)
        };
        judged.await.map_err(|error| match error.code() {
            Code::Unauthenticated | Code::PermissionDenied => {
                let message =
                    format!("user '{}', who started the job, may no longer do that: {error}", caller.user);
                Error::new(Code::PermissionDenied, &caller.user, message)
            }
            _ => error,
        })
    }
}

/// Returns a request that needs the same permissions as a job.
fn request_of(repository: RepositoryName, action: JobAction<'_>) -> Box<dyn Permissions + Send + Sync> {
    match action {
        JobAction::Import { branch, sources, commits, inventory } => {
            let listed = import(repository, branch, sources, commits);
            let (Some(manifest), [source]) = (inventory, &listed.sources[..]) else {
                return Box::new(listed);
            };
            let mut request = wire::StartInventoryImport::new(
                listed.repository,
                listed.branch,
                manifest.to_owned(),
                source.clone(),
            );
            request.commit = listed.commit;
            Box::new(request)
        }
        JobAction::CollectGarbage => Box::new(wire::StartGc { repository, options: GcOptions::default() }),
        JobAction::Erase => Box::new(wire::PlanErasure::new(repository, wire::ErasureSelection::default())),
        JobAction::DeleteData => Box::new(wire::DeleteRepositoryData::new(repository)),
    }
}

fn import(
    repository: RepositoryName,
    branch: &BranchName,
    sources: &[ImportSource],
    commits: bool,
) -> wire::StartImport {
    let source = |source: &ImportSource| {
        let (kind, uri, destination) = match source {
            ImportSource::Prefix { uri, destination } => {
                (wire::ImportSourceKind::Prefix, uri, destination.to_string())
            }
            ImportSource::Object { uri, destination } => {
                (wire::ImportSourceKind::Object, uri, destination.to_string())
            }
        };
        wire::ImportSource { kind, uri: uri.clone(), destination }
    };
    let commit = commits.then(|| wire::ImportCommit { message: String::new(), metadata: Default::default() });
    wire::StartImport {
        repository,
        branch: branch.clone(),
        sources: sources.iter().map(source).collect(),
        commit,
        allow_empty: false,
    }
}
