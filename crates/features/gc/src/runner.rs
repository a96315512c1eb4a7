//! Running garbage collections in the background.

use std::sync::Arc;

use braid_catalog::{RequestContext, get_repository};
use braid_service::Service;
use braid_service::extend::{count, may_block};
use braid_types::{Code, Error, GcState, RepositoryName};

use crate::control::{AbandonedGcJob, find_collections_to_run, load_gc_status};
use crate::handlers::audit_expiry;
use crate::idle_branches::IdleBranch;
use crate::repository_data::deletion::resume_deletion;
use crate::run::run_gc;

/// Runs a collection until it ends or the process stops, in which case another process resumes it.
pub(crate) fn spawn_collection(service: &Service, repository: RepositoryName) {
    let catalog = service.catalog.clone();
    let store = Arc::clone(&service.namespaces);
    let audit = Arc::clone(&service.audit);
    let copies = service.inline_copies.clone();
    let run = async move {
        let ended = async {
            let on_expiry =
                |branch: &IdleBranch, by: &RequestContext| audit_expiry(&audit, &repository, branch, by);
            let is_done_here = run_gc(&catalog, &repository, &*store, &on_expiry).await?;
            if is_done_here {
                copies
                    .delete_expired(&catalog, &store, &get_repository(&catalog, &repository).await?)
                    .await?;
                // A failure that a retry cannot fix ends the run, and is only in its status.
                let status = load_gc_status(&catalog, &repository).await?;
                if status.state == GcState::Failed {
                    return Err(Error::new(Code::Internal, "gc", status.note.unwrap_or_default()));
                }
            }
            Ok::<_, Error>(is_done_here)
        };
        let ended = ended.await;
        count("gc", ended.as_ref().copied());
        if let Err(error) = ended {
            tracing::warn!(%repository, %error, "garbage collection did not finish; see `braid gc status`");
        }
    };
    tokio::spawn(service.shutdown.draining.clone().run_until_cancelled_owned(may_block(Box::pin(run))));
}

/// Takes over the collections and the deletions of data that have no run.
pub async fn resume_collections(service: &Service) -> Result<(), Error> {
    for job in find_collections_to_run(&service.catalog).await? {
        match job {
            AbandonedGcJob::Collection(repository) => spawn_collection(service, repository),
            AbandonedGcJob::Deletion(repository) => spawn_deletion(service, repository),
        }
    }
    Ok(())
}

fn spawn_deletion(service: &Service, repository: RepositoryName) {
    let catalog = service.catalog.clone();
    let store = Arc::clone(&service.namespaces);
    let run = async move {
        if let Err(error) = resume_deletion(&catalog, &repository, &*store).await {
            tracing::warn!(%repository, %error, "the deletion of data did not finish; see `braid job list`");
        }
    };
    tokio::spawn(service.shutdown.draining.clone().run_until_cancelled_owned(run));
}
