//! The scheduler, which starts periodic work and looks for jobs that have no run. Every process attempts every task, and
//! leases decide which one does the work.

use std::sync::Arc;
use std::time::Duration;

use braid_catalog::{copy_leftovers, pack_due, release_leases, resume_commit_job};
use braid_feature_access::expire_tokens;
use braid_feature_admin::{
    announce_node, follow_schedule, report_backups, resume_backup, seal_audit_log, withdraw_node,
};
use braid_feature_erasure::{adopt_erasures_on_standby, load_erasures, resume_erasures};
use braid_feature_exchange::resume_imports;
use braid_feature_feed::{get_webhook_sender, resume_webhooks, seal_feeds};
use braid_feature_gc::{collect_garbage, resume_collections};
use braid_feature_review::resume_hooks;
use braid_service::extend::{add_jitter, count, end_old_multiparts, may_block};
use braid_service::{Service, Settings};
use braid_types::Result;
use futures::future::{BoxFuture, join_all};
use futures::stream::FuturesUnordered;
use futures::{FutureExt, StreamExt, TryFutureExt};
use tokio_util::sync::CancellationToken;

use super::{durable_copies, storage_watch};

/// Timeout for releasing leases at shutdown.
const RELEASE: Duration = Duration::from_secs(2);

/// Maximum number of runs of a shared task in one process. It exceeds the number of repositories that they work on at once.
const OVERLAPPING_RUNS: usize = 5;

/// Steps that run one after another, after each pause.
struct Task {
    interval: fn(&Settings) -> Duration,
    kind: Kind,
    /// With their names in logs and metrics.
    steps: &'static [(&'static str, Step)],
}

/// Returns whether it has done the work, and not left it to another process; `None` if there is nothing to count.
type Step = for<'a> fn(&'a Service) -> BoxFuture<'a, Result<Option<bool>>>;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Kind {
    /// It starts runs of jobs that someone may be waiting for.
    Resuming,
    /// It lets requests go first.
    Upkeep,
    /// Upkeep that is leased by repository. A run that is still busy with some repositories does not delay the next.
    Shared,
}

const TASKS: [Task; 9] = [
    Task {
        interval: |settings| settings.clean_up_interval,
        kind: Kind::Shared,
        steps: &[
            ("schedule", |service| follow_schedule(service).map(|()| Ok(None)).boxed()),
            ("collections", |service| done(resume_collections(service))),
            ("clean_up", |service| clean_up(service).boxed()),
            ("key_uses", |service| done(service.keys.save_last_uses().err_into())),
            ("old_tokens", |service| done(expire_tokens(service))),
            ("old_audit_records", |service| done(service.expire_audit())),
            ("old_uploads", |service| done(end_old_multiparts(service))),
        ],
    },
    Task {
        interval: |settings| settings.clean_up_interval,
        kind: Kind::Upkeep,
        steps: &[
            ("erasures", |service| adopt_erasures_on_standby(service).map_ok(|()| None).boxed()),
            ("audit", |service| seal_audit_log(service).boxed()),
        ],
    },
    Task {
        interval: |settings| settings.garbage_interval,
        kind: Kind::Upkeep,
        steps: &[("old_versions", |service| collect_garbage(&service.catalog).map_ok(Some).boxed())],
    },
    Task {
        interval: |settings| settings.pack_interval,
        kind: Kind::Shared,
        steps: &[("packs", |service| pack_due(&service.catalog).map_ok(Some).boxed())],
    },
    Task {
        interval: |settings| settings.event_interval,
        kind: Kind::Shared,
        steps: &[("events", |service| seal_feeds(&service.catalog).map_ok(Some).boxed())],
    },
    Task {
        interval: |settings| settings.import_interval,
        kind: Kind::Resuming,
        steps: &[
            ("imports", |service| done(resume_imports(service))),
            ("backups", |service| resume_backup(service).map_ok(|()| None).boxed()),
        ],
    },
    Task {
        interval: |settings| settings.import_interval,
        kind: Kind::Resuming,
        steps: &[("commit_jobs", |service| done(resume_commit_job(&service.catalog)))],
    },
    Task {
        interval: |settings| settings.import_interval,
        kind: Kind::Resuming,
        steps: &[("erasures", |service| done(resume_erasures(service)))],
    },
    Task {
        interval: |settings| settings.webhook_interval,
        kind: Kind::Resuming,
        steps: &[
            ("webhooks", |service| done(resume_webhooks(service))),
            ("hooks", |service| done(resume_hooks(service))),
        ],
    },
];

/// Makes a step of work that every process does.
fn done<'a, T>(work: impl Future<Output = Result<T>> + Send + 'a) -> BoxFuture<'a, Result<Option<bool>>> {
    work.map_ok(|_| Some(true)).boxed()
}

impl Task {
    async fn run(&self, service: &Service) {
        if self.kind != Kind::Resuming {
            service.admission.yield_to_requests().await;
        }
        for (task, step) in self.steps {
            let Some(result) = step(service).await.transpose() else { continue };
            count(task, result.as_ref().copied());
            if let Err(error) = result {
                tracing::warn!(task, %error, "a background task has failed; its next run tries again");
            }
        }
    }

    /// Runs after each pause.
    async fn repeat(&self, service: &Service) {
        let most = if self.kind == Kind::Shared { OVERLAPPING_RUNS } else { 1 };
        let mut runs = FuturesUnordered::new();
        loop {
            let pause =
                add_jitter((self.interval)(&service.settings), u16::from_be_bytes(service.random.bytes()));
            tokio::select! {
                biased;
                Some(()) = runs.next() => {}
                () = tokio::time::sleep(pause), if runs.len() < most => runs.push(may_block(Box::pin(self.run(service)))),
            }
        }
    }
}

/// Runs due tasks periodically until `stop`, then leaves them to the other nodes.
pub(crate) async fn run(service: Arc<Service>, stop: CancellationToken) {
    let work = async {
        tokio::join!(
            load_erasures(&service,),
            announce_node(&service),
            report_backups(&service,),
            join_all(TASKS.iter().map(|task| task.repeat(&service))),
            durable_copies::run(&service),
            storage_watch::run(&service),
        )
    };
    stop.run_until_cancelled(Box::pin(work)).await;
    get_webhook_sender(&service).deliveries.close();
    let release = async {
        let deliveries = get_webhook_sender(&service).deliveries.wait();
        tokio::join!(release_leases(&service.catalog), withdraw_node(&service), deliveries).0
    };
    match tokio::time::timeout(RELEASE, release).await {
        Ok(Ok(())) => {}
        Ok(Err(error)) => tracing::debug!(%error, "leaving leases to expire"),
        Err(_) => tracing::debug!("leaving leases to expire"),
    }
}

async fn clean_up(service: &Service) -> Result<Option<bool>> {
    let Some(report) = braid_feature_admin::clean_up(&service.catalog).await? else { return Ok(Some(false)) };
    tracing::debug!(?report, "cleaned up");
    if let Err(error) = copy_leftovers(&service.catalog).await {
        tracing::warn!(%error, "committed data is not durable yet; the next run tries again");
    }
    Ok(Some(true))
}

#[cfg(test)]
mod tests {
    use braid_catalog::{CreateRepository, RequestContext, create_repository, delete_repository};
    use braid_kv::{KeyRange, Kv, ScanOptions};
    use braid_types::{BranchName, RepositoryName, RequestId};

    use super::*;
    use crate::installation::{Installation, metadata};
    use crate::startup::Metadata;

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
            id_use: None,
        };
        create_repository(&service.catalog, create, &by("r1")).await.unwrap();
        delete_repository(&service.catalog, &name, &by("r2")).await.unwrap();
        assert_eq!(commits(&*installation.kv).await, 1);
        let stop = CancellationToken::new();
        let cleaning = tokio::spawn(run(service, stop.clone()));
        tokio::time::sleep(Duration::from_secs(120)).await;
        assert_eq!(commits(&*installation.kv).await, 0);
        stop.cancel();
        cleaning.await.unwrap();
    }
}
