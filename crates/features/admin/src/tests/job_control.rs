//! Listing and cancelling the jobs of all kinds.

use braid_boxed::boxed;
use braid_catalog::extend::{
    BackgroundTask, CheckedRepository, DeletionState, GcRun, JobRecord, JobRow, Lease, LeaseRecord, Row,
    check, commit_job, gc_run, lease, record, take_lease, take_lease_for, transaction,
};
use braid_catalog::testing::lake::*;
use braid_catalog::testing::scopes::ClientScope;
use braid_catalog::{
    BackupRecord, CreateRepository, DeleteIf, ImportSource, ImportStore, Importable, RepositoryRecord,
    RepositoryState, create_repository, delete_repository, delete_repository_if, get_repository,
};
use braid_feature_exchange::{ImportRequest, insert_import};
use braid_feature_feed::{find_idle_webhooks, get_webhook, insert_webhook};
use braid_feature_gc::insert_gc_run;
use braid_types::{Code, EventFilter, Result, WatchFrom, Webhook};
use bytes::Bytes;

use crate::backups::record_new_backup;
use crate::backups::records::{fail_abandoned_backups, save_backup};
use crate::jobs::cancel::cancel_stored_job;
use crate::jobs::id::JobId;
use crate::jobs::{JobFilter, load_job, scan_jobs};

struct EmptyBucket;

#[boxed]
impl ImportStore for EmptyBucket {
    fn check(&self, _: &str, _: &ImportSource) -> Result<()> {
        Ok(())
    }

    async fn list(&self, _: &str, _: Option<&str>) -> Result<Vec<Importable>> {
        Ok(Vec::new())
    }

    async fn find(&self, _: &str) -> Result<Importable> {
        unreachable!("only prefixes are imported")
    }
}

/// Returns the id and the state of each job.
async fn listed(lake: &Lake, filter: JobFilter<'_>) -> Vec<String> {
    let jobs = scan_jobs(&lake.catalog, filter).await.unwrap();
    for job in &jobs {
        assert_eq!(&load_job(&lake.catalog, &job.id.to_string().parse().unwrap()).await.unwrap(), job);
    }
    jobs.iter().map(|job| format!("{} {}", job.id, job.state.name())).collect()
}

async fn all(lake: &Lake) -> Vec<String> {
    listed(lake, JobFilter { include_ended: true, ..JobFilter::default() }).await
}

async fn cancel(lake: &Lake, id: &str) -> Result<String, Code> {
    cancel_stored_job(&lake.catalog, &id.parse().unwrap(), &lake.by()).await.map_err(|error| error.code())
}

async fn repository(lake: &Lake) -> RepositoryRecord {
    get_repository(&lake.catalog, &repo()).await.unwrap()
}

async fn store(lake: &Lake, key: Bytes, row: Bytes) {
    let mut txn = lake.catalog.begin().await.unwrap();
    txn.put(key, row);
    assert!(transaction::attempt::finish(txn, "row").await.unwrap().is_done());
}

/// Stores a job, and begins a run of it.
async fn run<R: JobRow>(lake: &Lake, key: Bytes, row: R) -> Lease<R> {
    store(lake, key.clone(), row.write()).await;
    Lease::take(&lake.catalog, key).await.unwrap().unwrap().0
}

async fn is_held<R: JobRow>(lake: &Lake, lease: &Lease<R>) -> bool {
    lease.save(&lake.catalog, &|_| {}).await.unwrap()
}

/// Marks the repository, and stores a deletion of its data.
async fn mark(lake: &Lake, state: DeletionState) -> (Bytes, GcRun) {
    let marked = RepositoryRecord { state: RepositoryState::Deleting, ..repository(lake).await };
    store(lake, record::repository::key(&repo()), marked.encode()).await;
    let key = gc_run::deletion_key(&marked.id);
    let deletion = GcRun { is_irrevocable: Some(true), deletion_state: state.into(), ..GcRun::default() };
    store(lake, key.clone(), deletion.to_row()).await;
    (key, deletion)
}

async fn create_again(lake: &Lake) {
    let create = CreateRepository {
        name: repo(),
        storage_namespace: "mem://lake".into(),
        default_branch: branch("main"),
    };
    create_repository(&lake.catalog, create, &lake.by()).await.unwrap();
}

#[tokio::test]
async fn a_collection_is_paused_and_does_not_pass_to_the_next_repository_of_its_name() {
    let lake = Lake::new().await;
    assert_eq!(cancel(&lake, "gc:lake").await, Err(Code::SettingNotFound));
    insert_gc_run(
        &lake.catalog,
        &ClientScope::default(),
        &repo(),
        &braid_types::GcOptions::default(),
        &lake.by(),
    )
    .await
    .unwrap();
    assert_eq!(all(&lake).await, ["gc:lake waiting"]);
    Lease::<GcRun>::take(&lake.catalog, gc_run::key(&repository(&lake).await.id)).await.unwrap().unwrap();
    assert_eq!(all(&lake).await, ["gc:lake running"]);
    cancel(&lake, "gc:lake").await.unwrap();
    assert!(load_job(&lake.catalog, &JobId::Gc(repo())).await.unwrap().progress.ends_with("pausing"));
    delete_repository(&lake.catalog, &repo(), &lake.by()).await.unwrap();
    create_again(&lake).await;
    assert_eq!(all(&lake).await, [""; 0]);
}

#[tokio::test]
async fn a_cancelled_deletion_loses_its_fence_and_keeps_its_lease() {
    let lake = Lake::new().await;
    let (key, deletion) = mark(&lake, DeletionState::Running).await;
    let lease = run(&lake, key, deletion).await;
    assert_eq!(
        listed(&lake, JobFilter { repository: Some(&repo()), ..JobFilter::default() }).await,
        ["delete:lake running"]
    );
    assert!(cancel(&lake, "delete:lake").await.unwrap().contains("stays marked"));
    assert!(!is_held(&lake, &lease).await);
    assert_eq!(all(&lake).await, ["delete:lake cancelled"]);
    assert_eq!(delete_repository(&lake.catalog, &repo(), &lake.by()).await.unwrap_err().code(), Code::Busy);
    assert_eq!(cancel(&lake, "delete:lake").await, Err(Code::PreconditionFailed));
}

#[tokio::test]
async fn the_last_step_of_a_deletion_spares_every_repository_whose_data_is_not_deleted() {
    let lake = Lake::new().await;
    let delete = async || {
        delete_repository_if(
            &lake.catalog,
            &repo(),
            DeleteIf { only_emptied: true, force: false },
            None,
            &lake.by(),
        )
        .await
        .map_err(|error| error.code())
    };
    let (key, mut deletion) = mark(&lake, DeletionState::Stopped).await;
    assert_eq!(delete().await, Err(Code::RepositoryNotFound));
    deletion.set_deletion_state(DeletionState::Finished);
    store(&lake, key, deletion.to_row()).await;
    assert_eq!(delete().await, Ok(()));
    create_again(&lake).await;
    assert_eq!(delete().await, Err(Code::RepositoryNotFound));
    repository(&lake).await;
}

#[tokio::test]
async fn imports_and_folds_are_cancelled_once_and_then_listed_only_among_the_ended() {
    let lake = Lake::new().await;
    let sources = vec![ImportSource::Prefix { uri: "s3://bucket/".into(), destination: prefix("in/") }];
    let import =
        ImportRequest { branch: branch("main"), sources, commit: None, allow_empty: false, inventory: None };
    let import = format!(
        "import:lake:{}",
        insert_import(&lake.catalog, &ClientScope::default(), &repo(), &import, &EmptyBucket, &lake.by())
            .await
            .unwrap()
    );
    let key = commit_job::key(&repository(&lake).await.id, &branch("main"));
    let lease = run(&lake, key, JobRecord { branch: "main".into(), ..JobRecord::default() }).await;
    assert_eq!(all(&lake).await, ["fold:lake:main running", &format!("{import} waiting")]);
    assert_eq!(
        listed(&lake, JobFilter { kind: Some("fold"), ..JobFilter::default() }).await,
        ["fold:lake:main running"]
    );
    for id in ["fold:lake:main", &import] {
        cancel(&lake, id).await.unwrap();
        assert_eq!(cancel(&lake, id).await, Err(Code::PreconditionFailed));
    }
    assert!(!is_held(&lake, &lease).await);
    assert_eq!(all(&lake).await, ["fold:lake:main cancelled", &format!("{import} cancelled")]);
    assert_eq!(listed(&lake, JobFilter::default()).await, [""; 0]);
}

#[tokio::test]
async fn a_cancelled_webhook_is_not_resumed() {
    let lake = Lake::new().await;
    let webhook = Webhook {
        name: "hook".parse().unwrap(),
        url: "http://receiver".into(),
        filter: EventFilter::default(),
        attempts: None,
    };
    insert_webhook(&lake.catalog, &repository(&lake).await, &webhook, WatchFrom::Snapshot, None, &lake.by())
        .await
        .unwrap();
    let mut handle = get_webhook(&lake.catalog, &repo(), &webhook.name).await.unwrap();
    let from = handle.claim().await.unwrap().unwrap();
    assert!(cancel(&lake, "webhook:lake:hook").await.unwrap().ends_with("--from snapshot"));
    assert_eq!(handle.release(&from).await.unwrap_err().code(), Code::Conflict);
    assert_eq!(all(&lake).await, ["webhook:lake:hook cancelled"]);
    lake.world.clock.advance(std::time::Duration::from_secs(3600));
    assert_eq!(find_idle_webhooks(&lake.catalog,).await.unwrap(), []);
}

#[tokio::test]
async fn a_cancelled_backup_cannot_finish() {
    let lake = Lake::new().await;
    let (backup, _) = record_new_backup(&lake.catalog, "s3://backups", None).await.unwrap().unwrap();
    let id = format!("backup:{}", backup.name);
    assert_eq!(all(&lake).await, [format!("{id} running")]);
    assert_eq!(listed(&lake, JobFilter { repository: Some(&repo()), ..JobFilter::default() }).await, [""; 0]);
    cancel(&lake, &id).await.unwrap();
    save_backup(&lake.catalog, &BackupRecord { is_finished: true, ..backup }).await.unwrap_err();
    assert_eq!(all(&lake).await, [format!("{id} cancelled")]);
}

#[tokio::test]
async fn a_cancelled_run_of_hooks_makes_way_for_the_next() {
    let lake = Lake::new().await;
    let key = check::checked_key(&repository(&lake).await.id);
    let lease =
        run(&lake, key.clone(), CheckedRepository { runs_hooks: true, ..CheckedRepository::default() }).await;
    assert_eq!(all(&lake).await, ["hooks:lake running"]);
    cancel(&lake, "hooks:lake").await.unwrap();
    assert!(!is_held(&lake, &lease).await);
    assert_eq!(cancel(&lake, "hooks:lake").await, Err(Code::PreconditionFailed));
    assert!(Lease::<CheckedRepository>::take(&lake.catalog, key).await.unwrap().is_some());
}

#[tokio::test]
async fn upkeep_begins_again_and_the_stored_lease_of_a_whole_shared_task_is_no_job() {
    let lake = Lake::new().await;
    let never = braid_types::Time::from_seconds(i64::MAX / 2);
    let stored = LeaseRecord { holder: lease::LeaseHolder([0; 16]), fence: u64::MAX / 2, expires: never };
    store(&lake, lease::key("packs"), stored.encode()).await;
    let id = Some(repository(&lake).await.id);
    let of_one = take_lease_for(&lake.catalog, BackgroundTask::Packs, id).await.unwrap().unwrap();
    let whole = take_lease(&lake.catalog, BackgroundTask::Copies).await.unwrap().unwrap();
    assert_eq!(all(&lake).await, ["upkeep:copies waiting", "upkeep:packs:lake running"]);
    assert!(cancel(&lake, "upkeep:packs").await.is_err());
    for (id, lease) in [("upkeep:copies", whole), ("upkeep:packs:lake", of_one)] {
        cancel(&lake, id).await.unwrap();
        assert!(!is_held(&lake, &lease).await, "{id}");
    }
    assert!(take_lease_for(&lake.restarted().catalog, BackgroundTask::Packs, id).await.unwrap().is_some());
}

#[tokio::test]
async fn malformed_ids_and_kinds_of_jobs_are_refused() {
    for id in ["", "gc", "gc:lake:more", "fold:lake", "import:lake:x", "other:lake"] {
        assert!(id.parse::<JobId>().is_err(), "{id}");
    }
    let unknown =
        scan_jobs(&Lake::new().await.catalog, JobFilter { kind: Some("other"), ..JobFilter::default() })
            .await;
    assert_eq!(unknown.unwrap_err().code(), Code::InvalidArgument);
}

#[tokio::test]
async fn a_job_whose_fence_counts_its_runs_is_taken_once_after_an_unknown_outcome() {
    let lake = Lake::new().await;
    let key = commit_job::key(&repository(&lake).await.id, &branch("main"));
    let take = async || Lease::<JobRecord>::take(&lake.catalog, key.clone()).await.unwrap();
    let waiting = JobRecord { branch: "main".into(), ..JobRecord::default() };
    store(&lake, key.clone(), waiting.to_row()).await;
    lake.world.lose_replies(1);
    let (lease, _) = take().await.expect("the answer was lost");
    assert!(is_held(&lake, &lease).await && take().await.is_none());

    // A commit that never arrives leaves its fence to the next run, in this process or in another.
    let other = lake.restarted().catalog;
    for (catalog, seconds) in [(&lake.catalog, 0), (&other, 1)] {
        store(&lake, key.clone(), waiting.to_row()).await;
        let mut txn = lake.catalog.begin().await.unwrap();
        let unsent = Lease::grant(&lake.catalog, &mut *txn, key.clone(), &mut waiting.clone());
        unsent.note_grant(
            &lake.catalog,
            &Err(braid_types::Error::new(Code::OutcomeUnknown, "job", "no answer")),
        );
        lake.world.clock.advance(std::time::Duration::from_secs(seconds));
        let (next, _) = Lease::<JobRecord>::take(catalog, key.clone()).await.unwrap().unwrap();
        assert_eq!(next.fence(), unsent.fence());
        assert!(take().await.is_none());
    }
}

#[tokio::test]
async fn a_backup_whose_beginning_has_an_unknown_outcome_does_not_hold_up_the_next() {
    let lake = Lake::new().await;
    lake.world.lose_replies(1);
    assert!(record_new_backup(&lake.catalog, "s3://backups", None).await.is_err());
    assert_eq!(fail_abandoned_backups(&lake.catalog,).await.unwrap().len(), 1);
}
