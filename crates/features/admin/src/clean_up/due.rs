//! Finding the pending deletions that are due.
//!
//! Tokens and fences wait in queues by time, of which a search reads only the part that is due. It reads all other rows, which
//! are few. A long search makes all processes pause before the next, so that more nodes do not multiply
//! the reads.
//!
//! A store with versions steps over each deleted row of a range for as long as it keeps them. So a search begins where the last
//! one found its first row. Only a wrong clock can write before that, and an occasional full search finds such rows.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use braid_catalog::Settings;
use braid_catalog::extend::{
    BackgroundTask, ChangeLogOwner, Context, DeletionQueue, DroppedToken, PendingDeletion, Row, SearchStart,
    VisitRecord, finish, is_waiting, load_row, pending_deletion, scan_rows, visit,
};
use braid_kv::{KeyRange, Snapshot};
use braid_types::{RepositoryId, Result, Time};
use bytes::Bytes;
use futures::TryStreamExt;

use super::SUBJECT;

/// Number of rows for which the next search waits a second.
const ROWS_PER_SECOND: u64 = 10_000;
const LONGEST_PAUSE: Duration = Duration::from_secs(300);

/// Seconds between the full searches of a process.
const FULL_SEARCH_INTERVAL: u64 = 3600;

/// A deletion that is due.
#[derive(Debug, Clone)]
pub(super) struct DueDeletion {
    pub(super) what: PendingDeletion,
    /// The key of its row.
    pub(super) key: Bytes,
}

type ByRepository = BTreeMap<RepositoryId, Vec<DueDeletion>>;

struct DueDeletionSearch<'a> {
    snapshot: Arc<dyn Snapshot>,
    settings: &'a Settings,
    now: Time,
    due: ByRepository,
    rows: u64,
    /// The error of a row that could not be read.
    read: Result<()>,
}

impl DueDeletionSearch<'_> {
    /// Collects what is due in a range. Returns the time of its first row, in Unix seconds.
    async fn scan(&mut self, range: KeyRange) -> Result<Option<i64>> {
        let mut rows = scan_rows(&self.snapshot, range);
        let mut first = None;
        while let Some((key, row)) = rows.try_next().await? {
            self.rows += 1;
            match decode(&key, &row) {
                Ok((repository, what, at)) => {
                    first.get_or_insert(at.seconds);
                    if is_due(what, at, self.now, self.settings) {
                        self.due.entry(repository).or_default().push(DueDeletion { what, key });
                    }
                }
                Err(error) => self.read = Err(error),
            }
        }
        Ok(first)
    }

    /// Collects the rows of a queue that have waited for `delay`. Returns where the next search can begin.
    async fn scan_queue(&mut self, queue: DeletionQueue, from: i64, delay: Duration) -> Result<i64> {
        let until = self.now.seconds.saturating_sub_unsigned(delay.as_secs());
        Ok(self.scan(queue.range(from.min(until)..=until)).await?.unwrap_or(until))
    }
}

fn is_due(dropped: PendingDeletion, at: Time, now: Time, settings: &Settings) -> bool {
    match dropped {
        PendingDeletion::Token(_) => now >= at.plus(settings.destroy_delay),
        PendingDeletion::Fence(_) => now >= at.plus(settings.fence_delay),
        PendingDeletion::Repository(_) | PendingDeletion::Restore(_) => true,
    }
}

/// Returns the deletions that are due, and the error of a row that could not be read.
pub(super) async fn find_due_deletions(context: &Context) -> Result<(ByRepository, Result<()>)> {
    let (snapshot, pause_key) = (context.snapshot().await?, visit::round_key(BackgroundTask::CleanUp.name()));
    let now = context.now();
    let pause: VisitRecord = load_row(&snapshot, &pause_key).await?.unwrap_or_default();
    if is_waiting(pause.due, now.seconds, LONGEST_PAUSE) {
        return Ok((ByRepository::new(), Ok(())));
    }
    let mut start = *context.deletion_search.lock();
    if start.last_full_search.abs_diff(now.seconds) >= FULL_SEARCH_INTERVAL {
        start = SearchStart { last_full_search: now.seconds, ..SearchStart::default() };
    }
    let settings = &context.settings;
    let mut search =
        DueDeletionSearch { snapshot, settings, now, due: ByRepository::new(), rows: 0, read: Ok(()) };
    search.scan(pending_deletion::undated_range()).await?;
    start.tokens = search.scan_queue(DeletionQueue::Tokens, start.tokens, settings.destroy_delay).await?;
    start.fences = search.scan_queue(DeletionQueue::Fences, start.fences, settings.fence_delay).await?;
    *context.deletion_search.lock() = start;
    if search.rows >= ROWS_PER_SECOND {
        let next = context.now().plus(Duration::from_secs(search.rows / ROWS_PER_SECOND).min(LONGEST_PAUSE));
        let mut txn = context.begin().await?;
        txn.put(pause_key, VisitRecord { due: next.seconds, ..pause }.to_row());
        // After a lost race, another process has set the pause.
        let _ = finish(txn, SUBJECT).await?;
    }
    Ok((search.due, search.read))
}

/// Tokens that name no branch, such as those of deleted repositories, share the id of zeros.
fn decode(key: &[u8], row: &[u8]) -> Result<(RepositoryId, PendingDeletion, Time)> {
    let (dropped, record) = (PendingDeletion::parse_key(key)?, DroppedToken::decode(row)?);
    let repository = match (dropped, record.branch) {
        (PendingDeletion::Repository(id) | PendingDeletion::Restore(id), _) => id,
        (_, Some(branch)) => ChangeLogOwner::of_branch(&branch)?.repository,
        (_, None) => RepositoryId::from_bytes([0; 16]),
    };
    Ok((repository, dropped, record.at))
}
