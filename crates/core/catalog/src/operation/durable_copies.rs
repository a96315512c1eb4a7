//! Durable copies of files that commits wrote only to the fast store.

use std::pin::pin;
use std::time::Duration;

use braid_boxed::boxed;
use braid_kv::ScanOptions;
use braid_types::{Code, Error, Result, Time};
use bytes::Bytes;
use futures::{StreamExt, stream};

use crate::context::Context;
use crate::jobs::lease::Lease;
use crate::jobs::tasks::{BackgroundTask, take_lease};
use crate::record::Row;
use crate::record::pending_copy::{self, PendingCopy, QueueFloor};
use crate::transaction::attempt::finish;
use crate::transaction::load::{copy_queue, load_repositories, load_row};
use crate::view::scan_all;

/// Number of rows read at once, and copied at once.
const PAGE: usize = 1000;
const AT_ONCE: usize = 64;
/// Interval at which the rows that are done are deleted, and the lease is renewed.
const TICK: Duration = Duration::from_millis(500);

/// What waits to be copied.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct CopyBacklog {
    /// The files of the oldest 1,000 publishes.
    pub files: usize,
    /// The time of the oldest.
    pub oldest: Option<Time>,
}

/// The result of a run.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct CopyReport {
    /// Files that were made durable.
    pub copied: usize,
    /// The error of the first publish that could not be copied yet.
    pub failure: Option<Error>,
    /// The error of each publish with a file that is in neither store.
    pub lost: Vec<Error>,
}

/// Returns what waits to be made durable, whichever process copies it.
#[boxed]
pub async fn measure_copy_backlog(context: &Context) -> Result<CopyBacklog> {
    let (mut txn, kv) = (context.begin().await?, &context.parts.kv);
    let floor: QueueFloor = load_row(&txn, &pending_copy::floor_key()).await?.unwrap_or_default();
    let rows = txn.scan(&pending_copy::queue(floor.stamp.into()), ScanOptions::first(PAGE)).await?;
    let (first, settled) =
        (rows.first().map(|(key, _)| pending_copy::stamp(key)).transpose()?, kv.settled(txn.timestamp()));
    let reached = first.map_or(settled, |first| first.min(settled));
    // It is written only once it is far behind.
    if floor.stamp < kv.settled(reached).into() {
        txn.put(pending_copy::floor_key(), QueueFloor { stamp: reached.into() }.to_row());
        // After a lost race, another process has raised it.
        let _ = finish(txn, BackgroundTask::Copies.name()).await?;
    }
    let pending = rows.iter().map(|(_, row)| PendingCopy::decode(row)).collect::<Result<Vec<_>>>()?;
    Ok(CopyBacklog {
        files: pending.iter().map(|one| one.files.len()).sum(),
        oldest: pending.iter().map(|one| one.published).min(),
    })
}

/// Makes the files that commits wrote to the [fast ranges](crate::Storage::fast_ranges) durable. Returns
/// `None` if another node has this task.
///
/// # Errors
/// [`Code::Conflict`] when another node took over meanwhile.
#[boxed]
pub async fn copy_committed(context: &Context) -> Result<Option<CopyReport>> {
    let Some(lease) = take_lease(context, BackgroundTask::Copies).await? else { return Ok(None) };
    let (mut range, mut report) = (copy_queue(&context.snapshot().await?).await?, CopyReport::default());
    loop {
        let rows = context.snapshot().await?.scan(&range, ScanOptions::first(PAGE)).await?;
        let next = rows.get(PAGE - 1).map(|(last, _)| range.after(last));
        copy_page(context, rows, &lease, &mut report).await?;
        let Some(next) = next else { return Ok(Some(report)) };
        range = next;
    }
}

async fn copy_page(
    context: &Context,
    rows: Vec<(Bytes, Bytes)>,
    lease: &Lease,
    report: &mut CopyReport,
) -> Result<()> {
    let rows = rows
        .into_iter()
        .map(|(key, row)| Ok((key, PendingCopy::decode(&row)?)))
        .collect::<Result<Vec<_>>>()?;
    let copy = |(key, pending): (Bytes, PendingCopy)| async move {
        let copied = context.parts.storage.make_durable(&pending.namespace, &pending.files).await;
        (key, pending, copied)
    };
    let mut left = rows.len();
    let mut copies = pin!(stream::iter(rows).map(copy).buffer_unordered(AT_ONCE));
    while left > 0 {
        let ended: Vec<_> = copies.as_mut().take_until(tokio::time::sleep(TICK)).collect().await;
        left -= ended.len();
        lease.keep(context).await?;
        let mut txn = context.begin().await?;
        for (key, pending, copied) in ended {
            match copied {
                Ok(()) => report.copied += pending.files.len(),
                // It leaves the queue, so that later commits count as durable.
                Err(error) if error.code() == Code::Corrupt => {
                    let repositories = load_repositories(&txn).await?;
                    if let Some(repository) =
                        repositories.iter().find(|one| Some(one.id) == pending.repository)
                    {
                        txn.put(
                            pending.key(&repository.id, context.random().bytes()),
                            PendingCopy { is_lost: true, ..pending }.encode(),
                        );
                        report.lost.push(Error::new(
                            Code::Corrupt,
                            repository.name.as_str(),
                            error.to_string(),
                        ));
                    }
                }
                Err(error) => {
                    report.failure.get_or_insert(error);
                    continue;
                }
            }
            txn.delete(key);
        }
        lease.check(&mut *txn).await?;
        finish(txn, BackgroundTask::Copies.name()).await?.into_result()?;
    }
    Ok(())
}

/// Tries to copy what is outside the queue: files that were not found, and those of older versions.
#[boxed]
pub async fn copy_leftovers(context: &Context) -> Result<()> {
    let decode = |key: &Bytes, row: &Bytes| Ok((key.clone(), PendingCopy::decode(row)?));
    for (key, pending) in scan_all(&context.snapshot().await?, pending_copy::range(None), decode).await? {
        let copied = context.parts.storage.make_durable(&pending.namespace, &pending.files).await;
        let mut txn = context.begin().await?;
        match copied {
            Ok(()) => txn.delete(key),
            Err(error) if error.code() != Code::Corrupt => return Err(error),
            Err(_) if !pending.is_lost && txn.get(&key).await?.is_some() => {
                txn.put(key, PendingCopy { is_lost: true, ..pending }.encode());
            }
            Err(_) => {}
        }
        // The next run repeats it after a lost race.
        let _ = finish(txn, BackgroundTask::Copies.name()).await?;
    }
    Ok(())
}
