//! Sealing events into segments, and deleting segments after their retention.
//!
//! A segment's bounds are stored before its file is written. A late writer, or a retry after a crash, writes
//! the same bytes under the same name, so no event is in two files.

use std::time::Duration;

use braid_events::{Batch, write_segment};
use braid_kv::ScanOptions;
use braid_types::{Result, Time};
use bytes::Bytes;

use super::read::BATCHES;
use crate::attempt::finish;
use crate::context::Context;
use crate::lease::{Lease, Task};
use crate::load::{load_first, load_repositories, load_row, reload_repository};
use crate::record::feed::{FeedKey, LayerEnd, SegmentRecord};
use crate::record::{RepositoryRecord, RepositoryState, Row};
use crate::storage::Folder;
use crate::view::scan_all;

/// Number of rows deleted in one transaction.
const DELETED_ROWS: usize = 10_000;
const DAY_SECONDS: u64 = 24 * 3600;

impl Context {
    /// Sequences, seals and expires the events of all repositories. Returns `false` if another process has this task.
    ///
    /// # Errors
    /// The last failure. The other repositories are still processed.
    pub async fn seal_feeds(&self) -> Result<bool> {
        let Some(mut lease) = self.take_lease(Task::Events).await? else { return Ok(false) };
        let (repositories, mut result) = (load_repositories(&self.snapshot().await?).await?, Ok(true));
        for repository in repositories.iter().filter(|repository| repository.state == RepositoryState::Active)
        {
            lease.keep(self).await?;
            result = Sealer { context: self, repository, lease: &mut lease }.run().await.and(result);
        }
        result
    }
}

struct Sealer<'a> {
    context: &'a Context,
    repository: &'a RepositoryRecord,
    lease: &'a mut Lease,
}

impl Sealer<'_> {
    async fn run(&mut self) -> Result<()> {
        self.context.catch_up(self.repository).await?;
        while self.seal().await? {}
        self.expire().await
    }

    /// Seals one segment if one is due.
    async fn seal(&mut self) -> Result<bool> {
        let Some((events, mut keys)) = self.due().await? else { return Ok(false) };
        let (id, store) = (&self.repository.id, self.context.files(self.repository, Folder::Events)?);
        let mut segment = SegmentRecord {
            first: events.first,
            end: events.end(),
            time: events.time().seconds,
            ..SegmentRecord::default()
        };
        self.write(Some((FeedKey::Intent.key(id, "", 0), &segment)), &[]).await?;
        segment.footer =
            write_segment(&*store, &format!("{id}/{:020}.parquet", segment.first), events).await?;
        keys.push(FeedKey::Intent.key(id, "", 0));
        self.write(Some((FeedKey::Segment.key(id, "", segment.end), &segment)), &keys).await.map(|()| true)
    }

    /// Returns the events of the next segment, and the keys of their batches.
    async fn due(&self) -> Result<Option<(Batch, Vec<Bytes>)>> {
        let (id, settings, snapshot) =
            (&self.repository.id, &self.context.settings, self.context.snapshot().await?);
        let Some(mut events) = load_first::<Batch>(&snapshot, &FeedKey::Batch.range(id)).await? else {
            return Ok(None);
        };
        let intent = load_row::<SegmentRecord>(&snapshot, &FeedKey::Intent.key(id, "", 0)).await?;
        let is_due = intent.is_some() || self.context.now().since(events.time()) >= settings.segment_age;
        let (mut keys, mut bytes) = (vec![FeedKey::Batch.key(id, "", events.end())], 0);
        loop {
            let rows = snapshot
                .scan(&FeedKey::Batch.after(id, "", events.end()), ScanOptions::first(BATCHES))
                .await?;
            if rows.is_empty() {
                return Ok(is_due.then_some((events, keys)));
            }
            for (key, row) in rows {
                bytes += row.len();
                let is_full = bytes > settings.segment_bytes || keys.len() == DELETED_ROWS;
                if intent.as_ref().map_or(is_full, |intent| intent.end == events.end()) {
                    return Ok(Some((events, keys)));
                }
                events.append(Batch::from_row(&row)?);
                keys.push(key);
            }
        }
    }

    async fn expire(&mut self) -> Result<()> {
        let (context, id, mut kept_from) = (self.context, &self.repository.id, None);
        let retention = Duration::from_secs(self.repository.options.event_days().saturating_mul(DAY_SECONDS));
        while !retention.is_zero()
            && let Some(segment) =
                load_first::<SegmentRecord>(&context.snapshot().await?, &FeedKey::Segment.range(id)).await?
            && context.now().since(Time::from_seconds(segment.time)) > retention
        {
            context.files(self.repository, Folder::Events)?.delete(&segment.footer.name).await?;
            self.write(None, &[FeedKey::Segment.key(id, "", segment.end)]).await?;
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
        Ok(())
    }

    /// Writes and deletes rows in one transaction under the lease.
    async fn write(&mut self, put: Option<(Bytes, &SegmentRecord)>, deleted: &[Bytes]) -> Result<()> {
        self.lease.keep(self.context).await?;
        let mut txn = self.context.begin().await?;
        self.lease.check(&mut *txn).await?;
        reload_repository(&txn, self.repository).await?;
        if let Some((key, segment)) = put {
            txn.put(key, segment.to_row());
        }
        deleted.iter().for_each(|key| txn.delete(key.clone()));
        finish(txn, self.repository.name.as_str()).await?.into_result()
    }
}
