//! Removal of prepared commits, and of old runs of checks.
//!
//! It needs no lease: processes advance one round of the repositories, and a deletion conflicts with any change of its row.

use std::time::Duration;

use braid_catalog::extend::{
    CheckKey, CheckRun, CheckedRepository, Context, PreparedCommit, RUN_ID_BYTES, Row, check, is_waiting,
    list_run_keys, load_repository, load_row, take_next_checked,
};
use braid_kv::{KeyRange, ScanOptions, Transaction};
use braid_types::{Code, RepositoryId, RepositoryName, Result};
use bytes::Bytes;
use futures::future::BoxFuture;

use super::BATCH;

/// Time for which logs are kept, and runs that let no commit land.
const RUN_LIFETIME: Duration = Duration::from_secs(90 * 24 * 3600);
/// Time between two passes over a repository.
const INTERVAL: Duration = Duration::from_secs(3600);

/// Decides about one row, and returns the keys to delete.
type Expired<'a> = dyn Fn(Bytes, Bytes) -> BoxFuture<'a, Result<Vec<Bytes>>> + Send + Sync + 'a;

pub(super) async fn expire_checks(context: &Context) -> Result<()> {
    let (all, now, mut result) = (take_next_checked(context, "checks").await?, context.now(), Ok(()));
    for (_, checked) in
        all.into_iter().filter(|(_, checked)| !is_waiting(checked.next_clean_up, now.seconds, INTERVAL))
    {
        let name = RepositoryName::new(checked.name)?;
        result = result.and(match load_repository(&context.snapshot().await?, &name).await {
            Ok(repository) => Box::pin(expire_checks_of(context, repository.id)).await,
            Err(gone) if gone.code() == Code::RepositoryNotFound => Ok(()),
            Err(error) => Err(error),
        });
    }
    result
}

async fn expire_checks_of(context: &Context, id: RepositoryId) -> Result<()> {
    let now = context.checked_now().await?;
    remove_expired(context, CheckKey::Prepared.range(&id, &[]), ScanOptions::first(BATCH), &|key, row| {
        Box::pin(async move {
            Ok(Vec::from_iter((PreparedCommit::from_row(&row)?.expires <= now.seconds).then_some(key)))
        })
    })
    .await?;
    let oldest = CheckKey::Logs.key(&id, &[check::run_id_at(now.minus(RUN_LIFETIME), [0; 6]).as_bytes()]);
    let old = CheckKey::Logs.range(&id, &[]).after(&oldest);
    remove_expired(context, old, ScanOptions::first(BATCH).keys_only(), &|key, _| {
        Box::pin(async move {
            let run = CheckKey::Run.key(&id, &[&key[key.len() - RUN_ID_BYTES..]]);
            let run = load_row::<CheckRun>(&context.snapshot().await?, &run).await?;
            let keys = run.filter(|run| !run.has_landed).into_iter().flat_map(|run| list_run_keys(&id, &run));
            Ok(keys.chain([key]).collect())
        })
    })
    .await?;
    let (mut txn, key) = (context.begin().await?, check::checked_key(&id));
    if let Some(checked) = load_row::<CheckedRepository>(&txn, &key).await? {
        txn.put(key, CheckedRepository { next_clean_up: now.plus(INTERVAL).seconds, ..checked }.to_row());
    }
    commit_or_leave(txn).await
}

async fn remove_expired(
    context: &Context,
    mut range: KeyRange,
    page: ScanOptions,
    expired: &Expired<'_>,
) -> Result<()> {
    loop {
        let mut txn = context.begin().await?;
        let rows = txn.scan(&range, page).await?;
        let Some((last, _)) = rows.last() else { return Ok(()) };
        range = range.after(last);
        for (key, row) in rows {
            expired(key, row).await?.into_iter().for_each(|key| txn.delete(key));
        }
        commit_or_leave(txn).await?;
    }
}

/// After a lost race, a later pass does the work.
async fn commit_or_leave(txn: Box<dyn Transaction>) -> Result<()> {
    braid_catalog::extend::finish(txn, super::SUBJECT).await.map(drop)
}
