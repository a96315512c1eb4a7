//! Periodic background tasks. Every process attempts them, and one runs each under a lease: the worker it is
//! assigned to, if there is one. The clean-up, packs and feeds have a lease for each repository, and imports for each import.

use std::sync::Arc;
use std::time::Duration;

use futures::StreamExt;
use futures::stream::FuturesUnordered;
use tokio_util::sync::CancellationToken;

use crate::features::audit;
use crate::features::exchange::imports;
use crate::service::Service;
use crate::service::blocking::may_block;
use crate::service::periodic::{count, jittered};

/// Timeout for releasing leases at shutdown.
const RELEASE: Duration = Duration::from_secs(2);

/// Maximum number of runs of a shared task in one process. It exceeds the number of repositories that they work on at once.
const OVERLAPPING_RUNS: usize = 5;

/// A background task.
#[derive(Clone, Copy)]
enum Task {
    CleanUp,
    OldVersions,
    Imports,
    CommitJobs,
    Packs,
    Events,
    Webhooks,
}

impl Task {
    fn interval(self, service: &Service) -> Duration {
        match self {
            Self::CleanUp => service.settings.clean_up_interval,
            Self::OldVersions => service.settings.garbage_interval,
            Self::Imports | Self::CommitJobs => service.settings.import_interval,
            Self::Packs => service.settings.pack_interval,
            Self::Events => service.settings.event_interval,
            Self::Webhooks => service.settings.webhook_interval,
        }
    }

    /// Returns whether it is leased by repository.
    fn is_shared(self) -> bool {
        matches!(self, Self::CleanUp | Self::Packs | Self::Events)
    }

    async fn run(self, service: &Service) {
        if !matches!(self, Self::Imports | Self::CommitJobs | Self::Webhooks) {
            service.admission.yield_to_requests().await;
        }
        if self.is_shared() {
            follow_data_format(service).await;
        }
        match self {
            Self::CleanUp => clean_up(service).await,
            Self::OldVersions => collect_garbage(service).await,
            Self::Imports => imports::runner::take_over(service).await,
            Self::CommitJobs => {
                if let Err(error) = service.catalog.resume_commit_job().await {
                    tracing::warn!(%error, "cannot look for abandoned commit jobs; the next run tries again");
                }
            }
            Self::Packs => pack_history(service).await,
            Self::Events => seal_feeds(service).await,
            Self::Webhooks => {
                if let Err(error) = service.resume_webhooks().await {
                    tracing::warn!(%error, "cannot list webhooks; the next run tries again");
                }
                if let Err(error) = service.resume_hooks().await {
                    tracing::warn!(%error, "cannot look for hooks that are due; the next run tries again");
                }
            }
        }
    }
}

/// Runs due tasks periodically until `stop`, then leaves them to the other nodes.
pub(crate) async fn run(service: Arc<Service>, stop: CancellationToken) {
    let first_report = stop.run_until_cancelled(service.report_backups());
    let each = [
        Task::CleanUp,
        Task::OldVersions,
        Task::Imports,
        Task::CommitJobs,
        Task::Packs,
        Task::Events,
        Task::Webhooks,
    ];
    let copies = stop.run_until_cancelled(Box::pin(crate::background::durable_copies::run(&service)));
    tokio::join!(
        stop.run_until_cancelled(follow_data_format(&service)),
        first_report,
        stop.run_until_cancelled(service.report_unrestricted_users()),
        futures::future::join_all(each.map(|task| every(&service, task, &stop))),
        stop.run_until_cancelled(audit::segments::run(&service)),
        copies
    );
    service.webhooks().deliveries.close();
    let release =
        async { tokio::join!(service.catalog.release_leases(), service.webhooks().deliveries.wait()).0 };
    match tokio::time::timeout(RELEASE, release).await {
        Ok(Ok(())) => {}
        Ok(Err(error)) => tracing::debug!(%error, "leaving leases to expire"),
        Err(_) => tracing::debug!("leaving leases to expire"),
    }
}

/// Runs a task after each pause. A run of a shared task that is still busy with some repositories does not delay the next.
async fn every(service: &Service, task: Task, stop: &CancellationToken) {
    let (mut runs, most) = (FuturesUnordered::new(), if task.is_shared() { OVERLAPPING_RUNS } else { 1 });
    loop {
        let pause = jittered(task.interval(service), u16::from_be_bytes(service.random.bytes()));
        tokio::select! {
            () = stop.cancelled() => return,
            Some(()) = runs.next() => {}
            () = tokio::time::sleep(pause), if runs.len() < most => runs.push(may_block(Box::pin(task.run(service)))),
        }
    }
}

async fn follow_data_format(service: &Service) {
    service.begin_reflog().await;
    if let Err(error) = service.follow_data_format().await {
        tracing::warn!(%error, "cannot check the data format of the store; the next run tries again");
    }
}

async fn clean_up(service: &Service) {
    Box::pin(service.follow_schedule()).await;
    service.resume_collections().await;
    let cleaned = service.catalog.clean_up().await;
    count("clean_up", cleaned.as_ref().map(Option::is_some));
    match cleaned {
        Ok(Some(report)) => {
            tracing::debug!(?report, "cleaned up");
            if let Err(error) = service.catalog.copy_leftovers().await {
                tracing::warn!(%error, "committed data is not durable yet; the next run tries again");
            }
        }
        Ok(None) => tracing::trace!("another node is running the clean-up"),
        Err(error) => tracing::warn!(%error, "the clean-up failed; the next run resumes it"),
    }
    if let Err(error) = service.keys.save_last_uses().await {
        tracing::warn!(%error, "cannot write when access keys were used; the next run tries again");
    }
    if let Err(error) = service.expire_tokens().await {
        tracing::warn!(%error, "cannot delete expired sessions and tokens; the next run tries again");
    }
    if let Err(error) = service.expire_audit().await {
        tracing::warn!(%error, "cannot delete old records of the audit log; the next run tries again");
    }
    let ended = service.end_old_multiparts().await;
    count("old_uploads", ended.as_ref().map(|_| true));
    match ended {
        Ok(uploads) => tracing::debug!(uploads, "aborted old multipart uploads"),
        Err(error) => tracing::warn!(%error, "cannot abort old multipart uploads; the next run tries again"),
    }
}

async fn pack_history(service: &Service) {
    let packed = service.catalog.pack_due().await;
    count("packs", packed.as_ref().copied());
    if let Err(error) = packed {
        tracing::warn!(%error, "history was not packed; the next run resumes packing");
    }
}

async fn seal_feeds(service: &Service) {
    let sealed = Box::pin(service.catalog.seal_feeds()).await;
    count("events", sealed.as_ref().copied());
    if let Err(error) = sealed {
        tracing::warn!(%error, "events were not sealed; the next run resumes sealing");
    }
}

async fn collect_garbage(service: &Service) {
    let collected = service.catalog.collect_garbage().await;
    count("old_versions", collected.as_ref().copied());
    match collected {
        Ok(true) => tracing::debug!("released old versions"),
        Ok(false) => tracing::trace!("another node is releasing old versions"),
        Err(error) => tracing::warn!(%error, "cannot release old versions; the next run tries again"),
    }
}

#[cfg(test)]
mod tests {
    use braid_catalog::{CreateRepository, RequestContext};
    use braid_kv::{KeyRange, Kv, ScanOptions};
    use braid_types::{BranchName, RepositoryName, RequestId};

    use super::*;
    use crate::installation::{Installation, metadata};
    use crate::{Metadata, Settings};

    async fn commits(kv: &dyn Kv) -> usize {
        let snapshot = kv.snapshot().await.unwrap();
        snapshot.scan(&KeyRange::prefix(b"c"), ScanOptions::first(10)).await.unwrap().len()
    }

    #[tokio::test(start_paused = true)]
    async fn what_was_deleted_goes_within_two_minutes() {
        let installation = Installation::new();
        let Metadata { service, .. } = metadata(&installation, Settings::default()).await;
        let name = RepositoryName::new("lake").unwrap();
        let create = CreateRepository {
            name: name.clone(),
            storage_namespace: "s3://lake".to_owned(),
            default_branch: BranchName::new("main").unwrap(),
        };
        let by = |id: &str| RequestContext {
            principal: "ada".to_owned(),
            request: RequestId::new(id).unwrap(),
            user_id: None,
        };
        service.catalog.create_repository(create, &by("r1")).await.unwrap();
        service.catalog.delete_repository(&name, &by("r2")).await.unwrap();
        assert_eq!(commits(&*installation.kv).await, 1);
        let stop = CancellationToken::new();
        let cleaning = tokio::spawn(run(service, stop.clone()));
        tokio::time::sleep(Duration::from_secs(120)).await;
        assert_eq!(commits(&*installation.kv).await, 0);
        stop.cancel();
        cleaning.await.unwrap();
    }
}
