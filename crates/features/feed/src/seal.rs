//! Sealing events into segments, and deleting segments after their retention.
//!
//! A segment's bounds, format and name are stored before its file is written. A late writer, or a retry after a crash, writes
//! the same bytes under the same name, so no event is in two files.

use std::time::Duration;

use braid_boxed::boxed;
use braid_catalog::extend::{
    BackgroundTask, Context, FeedKey, LayerEnd, Lease, RepositoryJob, Row, SegmentRecord, Visit, batch_size,
    build_retirement_row, end_visit, find_foreign_owner, find_visits, finish, load_first, mark_changed,
    reload_repository, retire_files, scan_all, share_jobs,
};
use braid_catalog::{Folder, RepositoryRecord};
use braid_events::{Batch, Segment, SegmentFormat, encode_segment};
use braid_kv::ScanOptions;
use braid_types::{RepositoryId, Result, Time};
use bytes::Bytes;
use tokio::task::yield_now;

use crate::read::BATCHES;
use crate::restores::load_feed_epochs;
use crate::segment_intent;
use crate::sequence::{PIPELINED, sequence_changes, sequence_up_to};

/// Number of rows deleted in one transaction.
const DELETED_ROWS: usize = 10_000;
/// Number of sequencer transactions between two searches for a full segment. They hold nearly as many events as one.
const TRANSACTIONS_PER_SEAL: u64 = 4 * PIPELINED;
const DAY_SECONDS: u64 = 24 * 3600;

/// Sequences, seals and expires the events of the repositories that need it. Returns `false` if another run has some of them.
///
/// # Errors
/// One failure. The other repositories are still processed.
#[boxed]
pub async fn seal_feeds(context: &Context) -> Result<bool> {
    mark_changed(context).await?;
    let jobs: Vec<_> = find_visits(context, BackgroundTask::Events).await?.into_iter().map(FeedJob).collect();
    share_jobs(context, BackgroundTask::Events, &jobs).await
}

/// Returns when the oldest events in the key-value store are due to be sealed.
async fn find_next_seal(context: &Context, id: &RepositoryId) -> Result<Option<Time>> {
    let first = load_first::<Batch>(&context.snapshot().await?, &FeedKey::Batch.range(id)).await?;
    Ok(first.map(|first| first.time().plus(context.settings.segment_age)))
}

/// Returns the oldest segment, if it is past its retention at the time `now`.
async fn find_expired_segment(
    context: &Context,
    repository: &RepositoryRecord,
    now: Time,
) -> Result<Option<SegmentRecord>> {
    let retention = Duration::from_secs(repository.options.event_days().saturating_mul(DAY_SECONDS));
    if retention.is_zero() {
        return Ok(None);
    }
    let segments = FeedKey::Segment.range(&repository.id);
    let oldest = load_first::<SegmentRecord>(&context.snapshot().await?, &segments).await?;
    Ok(oldest.filter(|segment| now.since(Time::from_seconds(segment.time)) > retention))
}

struct FeedJob(Visit);

#[boxed]
impl RepositoryJob for FeedJob {
    fn repository(&self) -> RepositoryId {
        self.0.repository.id
    }

    async fn prepare(&self, context: &Context) -> Result<bool> {
        let Visit { repository, is_due, .. } = &self.0;
        if *is_due || sequence_changes(context, repository).await?.stopped_at.is_some() {
            return Ok(true);
        }
        let (next, now) = (find_next_seal(context, &repository.id).await?, context.now());
        if next.is_some_and(|next| next <= now)
            || find_expired_segment(context, repository, now).await?.is_some()
        {
            return Ok(true);
        }
        end_visit(context, BackgroundTask::Events, &self.0, next).await.map(|()| false)
    }

    async fn run(&self, context: &Context, lease: &Lease) -> Result<()> {
        let mut sealer = Sealer { context, repository: &self.0.repository, lease };
        sealer.catch_up().await?;
        sealer.seal_all(context.settings.segment_age).await?;
        sealer.expire().await?;
        end_visit(
            context,
            BackgroundTask::Events,
            &self.0,
            find_next_seal(context, &self.repository()).await?,
        )
        .await
    }
}

struct Sealer<'a> {
    context: &'a Context,
    repository: &'a RepositoryRecord,
    lease: &'a Lease,
}

/// The batches of a segment.
struct DueBatches {
    format: SegmentFormat,
    /// The name under which its file was begun. A fail-over since then has changed the epoch.
    name: Option<String>,
    first: Batch,
    /// The other batches, not decoded.
    rows: Vec<Bytes>,
    /// The keys of all of them.
    keys: Vec<Bytes>,
}

impl DueBatches {
    fn last_key(&self) -> &Bytes {
        self.keys.last().expect("a segment has a batch")
    }
}

impl Sealer<'_> {
    /// Sequences all changes acknowledged before the call. A backlog may take longer than the lease lasts, and its batches
    /// would fill the key-value store, so full segments are sealed meanwhile. Sequencing goes on if that fails.
    async fn catch_up(&mut self) -> Result<()> {
        let mut done = sequence_up_to(self.context, self.repository, PIPELINED).await?;
        let (begun, mut transactions, mut sealed) = (done.snapshot.timestamp(), PIPELINED, Ok(()));
        while done.is_behind(begun) {
            drop(done);
            self.lease.keep(self.context).await?;
            if sealed.is_ok() && transactions.is_multiple_of(TRANSACTIONS_PER_SEAL) {
                sealed = self.seal_all(Duration::MAX).await;
            }
            done = sequence_up_to(self.context, self.repository, PIPELINED).await?;
            transactions += PIPELINED;
        }
        sealed
    }

    async fn is_owner(&self) -> Result<bool> {
        Ok(find_foreign_owner(self.context, &self.repository.storage_namespace).await?.is_none())
    }

    async fn seal_all(&mut self, age: Duration) -> Result<()> {
        while self.seal(age).await? {}
        Ok(())
    }

    /// Seals one segment if one is full, or its first batch has this age.
    async fn seal(&mut self, age: Duration) -> Result<bool> {
        let Some(DueBatches { format, name, first, rows, mut keys }) = self.due(age).await? else {
            return Ok(false);
        };
        // Only the primary adds files to the folder, which other programs query.
        if !self.is_owner().await? {
            return Ok(false);
        }
        let (id, store) = (&self.repository.id, self.context.files(self.repository, Folder::Events)?);
        let offset = first.first;
        let name = match name {
            Some(name) => name,
            None => format!("{id}/{}", load_feed_epochs(self.context, id).await?.segment_name(offset)),
        };
        let later = rows.into_iter().map(|row| Batch::from_row(&row));
        let Segment { content, footer, end, time } =
            self.context.pool().run(move || encode_segment(&name, format, first, later)).await?;
        let mut segment =
            SegmentRecord { first: offset, end, time: time.seconds, ..SegmentRecord::default() };
        segment.footer.name.clone_from(&footer.name);
        self.write(Some((FeedKey::Intent.key(id, "", 0), segment_intent::encode(&segment, format))), &[])
            .await?;
        store.write(&footer.name, content).await?;
        segment.footer = footer;
        keys.push(FeedKey::Intent.key(id, "", 0));
        self.write(Some((FeedKey::Segment.key(id, "", segment.end), segment.to_row())), &keys)
            .await
            .map(|()| true)
    }

    /// Returns the batches of the next segment, if it is old enough or full.
    async fn due(&self, age: Duration) -> Result<Option<DueBatches>> {
        let (id, settings, snapshot) =
            (&self.repository.id, &self.context.settings, self.context.snapshot().await?);
        let Some(first) = load_first::<Batch>(&snapshot, &FeedKey::Batch.range(id)).await? else {
            return Ok(None);
        };
        let intent = snapshot.get(&FeedKey::Intent.key(id, "", 0)).await?;
        let (intent, format) = intent.map(|row| segment_intent::decode(&row)).transpose()?.unzip();
        let format = format.unwrap_or(SegmentFormat::Micros);
        let intended_last = intent.as_ref().map(|intent| FeedKey::Batch.key(id, "", intent.end));
        let name = intent.map(|intent| intent.footer.name).filter(|name| !name.is_empty());
        let is_due = intended_last.is_some() || self.context.now().since(first.time()) >= age;
        let keys = vec![FeedKey::Batch.key(id, "", first.end())];
        let (mut due, mut bytes) = (DueBatches { format, name, first, rows: Vec::new(), keys }, 0);
        loop {
            let later = FeedKey::Batch.range(id).after(due.last_key());
            let rows = snapshot.scan(&later, ScanOptions::first(BATCHES)).await?;
            if rows.is_empty() {
                return Ok(is_due.then_some(due));
            }
            for (key, row) in rows {
                bytes += batch_size(&row)?;
                let is_full = bytes > settings.segment_bytes || due.keys.len() == DELETED_ROWS;
                if intended_last.as_ref().map_or(is_full, |intended| intended == due.last_key()) {
                    return Ok(Some(due));
                }
                due.rows.push(row);
                due.keys.push(key);
            }
            yield_now().await;
        }
    }

    async fn expire(&mut self) -> Result<()> {
        let (context, id, mut kept_from) = (self.context, &self.repository.id, None);
        while let now = context.now()
            && let Some(segment) = find_expired_segment(context, self.repository, now).await?
            && self.is_owner().await?
        {
            context.check_time(now).await?;
            let retired = build_retirement_row(self.repository, Folder::Events, &segment.footer.name, now);
            self.write(Some(retired), &[FeedKey::Segment.key(id, "", segment.end)]).await?;
            kept_from = Some(segment.end);
        }
        let Some(kept_from) = kept_from else { return Ok(()) };
        let unused =
            |key: &Bytes, row: &Bytes| Ok((LayerEnd::from_row(row)?.offset < kept_from).then(|| key.clone()));
        let unused: Vec<_> = scan_all(&context.snapshot().await?, FeedKey::LayerEnd.range(id), unused)
            .await?
            .into_iter()
            .flatten()
            .collect();
        for keys in unused.chunks(DELETED_ROWS) {
            self.write(None, keys).await?;
        }
        retire_files(context, self.repository, Folder::Events, Vec::new()).await
    }

    /// Writes and deletes rows in one transaction under the lease.
    async fn write(&mut self, put: Option<(Bytes, Bytes)>, deleted: &[Bytes]) -> Result<()> {
        self.lease.keep(self.context).await?;
        let mut txn = self.context.begin().await?;
        self.lease.check(&mut *txn).await?;
        reload_repository(&txn, self.repository).await?;
        if let Some((key, row)) = put {
            txn.put(key, row);
        }
        deleted.iter().for_each(|key| txn.delete(key.clone()));
        finish(txn, self.repository.name.as_str()).await?.into_result()
    }
}
