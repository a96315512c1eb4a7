//! Which repositories a background task visits, so that idle ones cost nothing.
//!
//! Each process marks the repositories that it has changed. A task visits those, and a few others in a round of all. The round
//! finds what only time changes, and what a crashed process did not mark.

use std::collections::HashMap;

use braid_kv::{KeyRange, ScanOptions, Transaction};
use braid_types::{Result, Time};
use bytes::Bytes;

use crate::context::Context;
use crate::jobs::tasks::BackgroundTask;
use crate::record::check::{self, CheckedRepository};
use crate::record::visit::{self, VisitRecord};
use crate::record::{self, RepositoryRecord, RepositoryState, Row};
use crate::transaction::attempt::{finish, repeat_if_unknown, retry};
use crate::transaction::clock::is_waiting;
use crate::transaction::load::load_row;
use crate::view::scan_all;

/// Number of repositories by which a run advances the round.
const ROUND: usize = 16;
/// Number of repositories by which a run advances the round of those that have checks.
const CHECKED_ROUND: usize = 64;
/// Number of repositories that are marked in one transaction.
const MARKED: usize = 1000;

/// A repository to visit.
pub struct Visit {
    /// The repository's record, as it was when the visit was found.
    pub repository: RepositoryRecord,
    /// Whether its mark is due. Otherwise the round has come to it.
    pub is_due: bool,
    mark: Option<Bytes>,
}

/// Marks the repositories that this process has changed.
pub async fn mark_changed(context: &Context) -> Result<()> {
    let mut changed: Vec<_> = context.tails.changed.lock().drain().collect();
    changed.sort_unstable();
    for (index, some) in changed.chunks(MARKED).enumerate() {
        let write = || async {
            let (mut txn, mark) = (context.begin().await?, build_visit_mark(context, context.now()));
            for task in [BackgroundTask::Events, BackgroundTask::Packs] {
                some.iter().for_each(|id| txn.put(visit::key(task.name(), id), mark.clone()));
            }
            repeat_if_unknown(finish(txn, "visits").await)
        };
        retry(context, write)
            .await
            .inspect_err(|_| context.tails.changed.lock().extend(&changed[index * MARKED..]))?;
    }
    Ok(())
}

/// Returns the active repositories that a run of `task` is to visit, and advances its round.
pub async fn find_visits(context: &Context, task: BackgroundTask) -> Result<Vec<Visit>> {
    let (mut txn, now, task) = (context.begin().await?, context.now().seconds, task.name());
    let marks = scan_all(&txn, visit::range(task), |key, row| {
        Ok((key.clone(), row.clone(), VisitRecord::from_row(row)?.due))
    })
    .await?;
    let mut due: HashMap<_, _> = marks
        .iter()
        .filter(|(.., due)| !is_waiting(*due, now, context.settings.segment_age))
        .map(|(key, row, _)| (key, row))
        .collect();
    let marked: HashMap<_, _> = marks.iter().map(|(key, row, _)| (key, row)).collect();

    let next = advance_round(&mut txn, task, record::repository::range(""), ROUND).await?;
    let mut repositories: Vec<_> = next.iter().filter_map(|(key, row)| active(key, row)).collect();
    repositories.retain(|repository| !due.contains_key(&visit::key(task, &repository.id)));
    let of_round = repositories.len();

    if !due.is_empty() {
        let all = scan_all(&txn, record::repository::range(""), |key, row| Ok(active(key, row))).await?;
        let is_due = |repository: &RepositoryRecord| due.remove(&visit::key(task, &repository.id)).is_some();
        repositories.extend(all.into_iter().flatten().filter(is_due));
        due.into_keys().for_each(|of_no_active_repository| txn.delete(of_no_active_repository.clone()));
    }
    // After a lost race, the next run repeats this part of the round.
    let _ = finish(txn, task).await?;
    let visit = |(index, repository): (usize, RepositoryRecord)| Visit {
        is_due: index >= of_round,
        mark: marked.get(&visit::key(task, &repository.id)).map(|row| (*row).clone()),
        repository,
    };
    Ok(repositories.into_iter().enumerate().map(visit).collect())
}

/// Returns the next repositories in a task's round of those that have checks.
pub async fn take_next_checked(context: &Context, task: &str) -> Result<Vec<(Bytes, CheckedRepository)>> {
    let mut txn = context.begin().await?;
    let next = advance_round(&mut txn, task, check::checked_range(), CHECKED_ROUND).await?;
    let _ = finish(txn, task).await?;
    next.into_iter().map(|(key, row)| Ok((key, CheckedRepository::from_row(&row)?))).collect()
}

/// Returns the next repositories in a task's round of all whose rows can be read.
pub async fn take_next_repositories(context: &Context, task: &str) -> Result<Vec<RepositoryRecord>> {
    let mut txn = context.begin().await?;
    let next = advance_round(&mut txn, task, record::repository::range(""), ROUND).await?;
    let _ = finish(txn, task).await?;
    Ok(next.iter().filter_map(|(key, row)| readable(key, row)).collect())
}

/// Ends a visit. The repository is visited next at the time `again`, or when it has changed.
pub async fn end_visit(
    context: &Context,
    task: BackgroundTask,
    visit: &Visit,
    again: Option<Time>,
) -> Result<()> {
    let due = visit.mark.as_deref().map(VisitRecord::from_row).transpose()?.map(|mark| mark.due);
    if due == again.map(|time| time.seconds) {
        return Ok(());
    }
    let (mut txn, key) = (context.begin().await?, visit::key(task.name(), &visit.repository.id));
    if txn.get(&key).await? == visit.mark {
        match again {
            Some(time) => txn.put(key, build_visit_mark(context, time)),
            None => txn.delete(key),
        }
    }
    // A lost race means a new mark.
    finish(txn, task.name()).await.map(drop)
}

fn build_visit_mark(context: &Context, due: Time) -> Bytes {
    VisitRecord { due: due.seconds, nonce: u64::from_be_bytes(context.random().bytes()), last: Bytes::new() }
        .to_row()
}

/// Returns the repository in a row, if it is active.
fn active(key: &Bytes, row: &Bytes) -> Option<RepositoryRecord> {
    readable(key, row).filter(|repository| repository.state == RepositoryState::Active)
}

/// Returns the repository in a row. A row that cannot be read must not stop the visits of the others.
fn readable(key: &Bytes, row: &Bytes) -> Option<RepositoryRecord> {
    record::repository::parse_key(key)
        .and_then(|name| RepositoryRecord::decode(name, row))
        .inspect_err(
            |error| tracing::warn!(key = %key.escape_ascii(), %error, "background tasks skip a repository"),
        )
        .ok()
}

/// Returns the next rows of a task's round through a range, and stores how far it has come.
async fn advance_round(
    txn: &mut Box<dyn Transaction>,
    task: &str,
    all: KeyRange,
    count: usize,
) -> Result<Vec<(Bytes, Bytes)>> {
    let round: VisitRecord = load_row(txn, &visit::round_key(task)).await?.unwrap_or_default();
    let rest = if round.last.is_empty() { all } else { all.after(&round.last) };
    let next = txn.scan(&rest, ScanOptions::first(count)).await?;
    let last = next.get(count - 1).map(|(key, _)| key.clone()).unwrap_or_default();
    if last != round.last {
        txn.put(visit::round_key(task), VisitRecord { last, ..round }.to_row());
    }
    Ok(next)
}
