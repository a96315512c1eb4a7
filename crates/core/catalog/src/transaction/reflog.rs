//! Writing the [reflog], and the time from which it is complete.
//!
//! Releases before data format 5 wrote no entries. In a store that one of them has used, the reflog counts as complete only from
//! [its upgrade](crate::begin_reflog) on.

use braid_kv::{KeyRange, ScanOptions};
use braid_types::{CLOCK_SKEW, RefKind, RepositoryId, Result, Time};
use bytes::Bytes;

use crate::context::Context;
use crate::ports::checker::ChangeKind;
use crate::record::ref_change::{RefEvent, RefMove};
use crate::record::reflog::{
    self, BranchRemains, ReflogAction, ReflogDate, ReflogEntry, ReflogRecord, ReflogStart,
};
use crate::record::{BranchRecord, RepositoryRecord, Row};
use crate::transaction::write::RequestTransaction;
use crate::view::Reads;

/// The creation, move or deletion of a ref.
pub(crate) struct LoggedMove {
    pub(crate) what: RefMove,
    pub(crate) action: ReflogAction,
    /// The date of the newest entry with that name.
    pub(crate) previous: Option<ReflogDate>,
    pub(crate) is_hidden: bool,
    pub(crate) remains: Option<BranchRemains>,
}

impl LoggedMove {
    /// Describes a change of a branch, whose record has the date of the previous one.
    pub(crate) fn of_branch(what: RefMove, action: ReflogAction, branch: &BranchRecord) -> Self {
        Self { what, action, previous: branch.moved, is_hidden: branch.hidden, remains: None }
    }

    pub(crate) fn of_tag(what: RefMove, action: ReflogAction, previous: Option<ReflogDate>) -> Self {
        Self { what, action, previous, is_hidden: false, remains: None }
    }

    /// Writes its entry, with this index in its transaction. Returns the date, which the branch's record must keep.
    pub(crate) fn write_entry(
        &self,
        context: &Context,
        txn: &mut RequestTransaction,
        repository: &RepositoryId,
        index: u16,
        user: &str,
    ) -> ReflogDate {
        let date = next_date(self.previous, context.now());
        let is_tag = matches!(self.what.event, RefEvent::TagCreated | RefEvent::TagDeleted);
        let entry = ReflogEntry {
            name: self.what.name.clone(),
            kind: if is_tag { RefKind::Tag } else { RefKind::Branch },
            action: self.action,
            time: date.time,
            user: user.to_owned(),
            before: self.what.old,
            after: self.what.new,
            is_hidden: self.is_hidden,
        };
        let record = ReflogRecord { entry, era: date.era, remains: self.remains.clone() };
        for (key, row) in record.rows(repository, txn.timestamp(), index) {
            txn.put(key, row);
        }
        date
    }
}

/// Dates an entry. A clock that is a little behind that of the previous entry takes its time. A larger difference means that
/// one of them is wrong, and a new era keeps that error out of all later entries.
fn next_date(previous: Option<ReflogDate>, now: Time) -> ReflogDate {
    match previous {
        None => ReflogDate { era: 0, time: now },
        Some(previous) if is_in_future(previous.time, now) => ReflogDate { era: previous.era + 1, time: now },
        Some(previous) => ReflogDate { era: previous.era, time: previous.time.max(now) },
    }
}

/// Returns whether a time is further ahead than right clocks can differ.
pub(crate) fn is_in_future(time: Time, now: Time) -> bool {
    time.seconds > now.seconds.saturating_add(CLOCK_SKEW)
}

impl From<ChangeKind> for ReflogAction {
    fn from(kind: ChangeKind) -> Self {
        match kind {
            ChangeKind::Commit => Self::Commit,
            ChangeKind::Merge => Self::Merge,
            ChangeKind::Revert => Self::Revert,
            ChangeKind::CherryPick => Self::CherryPick,
            ChangeKind::Import => Self::Import,
            ChangeKind::Reset => Self::Reset,
            ChangeKind::CreateBranch | ChangeKind::CreateTag => Self::Create,
            ChangeKind::DeleteBranch | ChangeKind::DeleteTag => Self::Delete,
        }
    }
}

/// Returns the scan of [`load_newest_entry`], for prefetching.
pub(crate) fn newest_entry_scan(repository: &RepositoryId, name: &str) -> (KeyRange, usize) {
    (reflog::ref_range(repository, name), 1)
}

/// Loads the newest entry of the branch or tag with this name.
pub(crate) async fn load_newest_entry(
    reads: &dyn Reads,
    repository: &RepositoryId,
    name: &str,
) -> Result<Option<ReflogRecord>> {
    let (range, limit) = newest_entry_scan(repository, name);
    let rows = reads.scan(&range, ScanOptions::first(limit)).await?;
    rows.first().map(|(_, row)| ReflogRecord::decode(row)).transpose()
}

/// Loads the date of that entry.
pub(crate) async fn load_newest_date(
    reads: &dyn Reads,
    repository: &RepositoryId,
    name: &str,
) -> Result<Option<ReflogDate>> {
    Ok(load_newest_entry(reads, repository, name).await?.map(|newest| newest.date()))
}

/// The part of a repository's past in which the reflog has every move.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ReflogSpan {
    /// The part from this time on.
    Since(Time),
    /// All of it.
    Whole,
}

impl ReflogSpan {
    /// Loads the span from the times at which the store and the repository began their reflogs.
    pub async fn load(reads: &dyn Reads, repository: &RepositoryRecord) -> Result<Self> {
        let rows = reads.get_many(&[reflog::store_start_key(), reflog::start_key(&repository.id)]).await?;
        let since = |row: &Option<Bytes>| {
            row.as_ref().map(|row| ReflogStart::from_row(row).map(|start| start.since())).transpose()
        };
        let of_store = since(&rows[0])?.unwrap_or_default();
        Ok(match since(&rows[1])? {
            Some(own) => Self::Since(of_store.max(own)),
            None if of_store > repository.created => Self::Since(of_store),
            None => Self::Whole,
        })
    }
}

/// Loads the time from which a repository's reflog is complete.
pub async fn load_reflog_start(reads: &dyn Reads, repository: &RepositoryRecord) -> Result<Time> {
    Ok(match ReflogSpan::load(reads, repository).await? {
        ReflogSpan::Since(start) => start,
        ReflogSpan::Whole => repository.created,
    })
}

/// Returns the row that makes a repository's reflog begin at `time`.
pub fn start_row(repository: &RepositoryId, time: Time) -> (Bytes, Bytes) {
    (reflog::start_key(repository), ReflogStart::at(time).to_row())
}
