//! The periodic tasks of upkeep, each of which is a job that never ends.
//!
//! A process keeps the [lease](crate::jobs::lease) of a whole task between its runs. A task may belong to a worker. Other processes
//! then stand by: they release its lease, and take it only after it has been free for one lifetime.

use std::time::Duration;

use braid_boxed::boxed;
use braid_kv::KeyRange;
use braid_types::{Error, RepositoryId, Result, Time};
use bytes::Bytes;

use super::lease::{JobBytes, JobRow, Lease, build_taken_over_error};
use crate::context::{Context, Settings};
use crate::jobs::standing_clock::has_outwaited;
use crate::record::lease::{self, LeaseHolder, LeaseRecord};
use crate::transaction::attempt::finish;
use crate::transaction::clock::is_before;
use crate::view::scan_all;

/// Lifetime of the lease of copies: acknowledged commits are at risk until another process takes it.
const COPIES_LIFETIME: Duration = Duration::from_secs(5);

/// A background task that runs under a lease.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum BackgroundTask {
    /// Destroying dropped data.
    CleanUp,
    /// Discarding old versions in the key-value store.
    OldVersions,
    /// Making committed data durable.
    Copies,
    /// Packing history.
    Packs,
    /// Sealing change feeds.
    Events,
    /// Starting collections by their schedule.
    Collections,
}

impl BackgroundTask {
    /// The tasks that processes share by repository.
    pub const SHARED: [Self; 3] = [Self::CleanUp, Self::Packs, Self::Events];

    /// Returns the name that the task has in the keys of its rows.
    pub fn name(self) -> &'static str {
        match self {
            Self::CleanUp => "clean-up",
            Self::OldVersions => "garbage",
            Self::Copies => "copies",
            Self::Packs => "packs",
            Self::Events => "events",
            Self::Collections => "collections",
        }
    }

    /// Returns the key ranges of the leases that are removed with a repository: those of all shared tasks but the clean-up, which
    /// works under its own.
    pub fn removed_lease_ranges(repository: &RepositoryId) -> Vec<KeyRange> {
        let tasks = Self::SHARED.into_iter().rev().filter(|task| *task != Self::CleanUp);
        tasks.map(|task| KeyRange::prefix(&lease::repository_key(task.name(), repository))).collect()
    }
}

impl JobBytes for LeaseRecord {
    fn read(_: &[u8], row: &[u8]) -> Result<Self> {
        Self::decode(row)
    }

    fn write(&self) -> Bytes {
        self.encode()
    }
}

impl JobRow for LeaseRecord {
    fn lifetime(key: &[u8], settings: &Settings) -> Duration {
        if lease::task_of(key) == BackgroundTask::Copies.name() {
            COPIES_LIFETIME
        } else {
            settings.lease_lifetime
        }
    }

    fn fence(&self) -> u64 {
        self.fence
    }

    fn begin_run(&mut self, holder: LeaseHolder, unique: u64) {
        self.holder = holder;
        self.fence = unique.max(self.fence + 1);
    }

    fn leased_until(&self) -> Time {
        self.expires
    }

    fn set_leased_until(&mut self, until: Time, _: Time) {
        self.expires = until;
    }

    fn lost(key: &[u8]) -> Error {
        build_taken_over_error(lease::task_of(key))
    }
}

/// Takes the lease of a task; `None` while another node has it.
pub async fn take_lease(context: &Context, task: BackgroundTask) -> Result<Option<Lease>> {
    take_lease_for(context, task, None).await
}

/// Takes the lease of a task for one repository, or for all.
pub async fn take_lease_for(
    context: &Context,
    task: BackgroundTask,
    repository: Option<RepositoryId>,
) -> Result<Option<Lease>> {
    let (key, name) = match repository {
        Some(id) => (lease::repository_key(task.name(), &id), format!("{}/{id}", task.name())),
        None => (lease::key(task.name()), task.name().to_owned()),
    };
    let lifetime = LeaseRecord::lifetime(&key, &context.settings);
    let mut txn = context.begin().await?;
    let found = txn.get(&key).await?.map(|row| LeaseRecord::decode(&row)).transpose()?;
    let stands_by = context.part_workers().is_some_and(|workers| workers.have_task(&name));
    let now = context.now();
    let mut record = found.unwrap_or(LeaseRecord { holder: context.holder(), fence: 0, expires: now });
    let wait = record.expires.since(now) + if stands_by { lifetime } else { Duration::ZERO };
    let is_outwaited = has_outwaited(context, &key, record.fence, record.expires, wait);
    let turn = match next_turn(found, context.holder(), now, lifetime, stands_by) {
        Turn::Wait if is_outwaited => Turn::Take,
        turn => turn,
    };
    let lease = match turn {
        Turn::Wait => return Ok(None),
        Turn::GiveBack => {
            txn.put(key, LeaseRecord { expires: now, ..record }.encode());
            None
        }
        Turn::Take => Some(Lease::grant(context, &mut *txn, key, &mut record)),
    };
    // After a lost race, the winner holds the lease.
    let is_done = finish(txn, task.name()).await?.is_done();
    Ok(lease.filter(|_| is_done))
}

/// Releases the lease of every task that this process holds, so that other nodes need not wait for it to expire.
#[boxed]
pub async fn release_leases(context: &Context) -> Result<()> {
    let own = |key: &Bytes, row: &Bytes| {
        // The table also has the floor of the queue of copies.
        let found = LeaseRecord::decode(row).ok().filter(|found| found.holder == context.holder());
        Ok(found.map(|found| Lease::of(key.clone(), &found)))
    };
    for lease in scan_all(&context.snapshot().await?, lease::range(), own).await?.into_iter().flatten() {
        lease.release(context, Duration::ZERO, &|_| {}).await?;
    }
    Ok(())
}

impl Lease {
    /// Ends the lease of a repository, so that any process can do its next job.
    pub async fn end(self, context: &Context) -> Result<()> {
        let ending = async {
            let mut txn = context.begin().await?;
            self.check(&mut *txn).await?;
            txn.delete(self.key().clone());
            finish(txn, lease::task_of(self.key())).await.map(drop)
        };
        ending.await.inspect_err(|_| self.abandon(context))
    }
}

/// A process's next action on a task's lease.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Turn {
    /// Another process holds the lease, or may still claim it.
    Wait,
    /// Marks the lease as free from now on.
    GiveBack,
    Take,
}

/// Decides the next action of `holder` on a lease. With `stands_by`, it runs the task only if no other
/// process does.
fn next_turn(
    found: Option<LeaseRecord>,
    holder: LeaseHolder,
    now: Time,
    lifetime: Duration,
    stands_by: bool,
) -> Turn {
    match found {
        // It is unknown how long the task has waited, so start counting now.
        None if stands_by => Turn::GiveBack,
        Some(found) if stands_by && found.holder == holder && now < found.expires => Turn::GiveBack,
        Some(found) if stands_by && is_before(found.expires.plus(lifetime), now, 2 * lifetime) => Turn::Wait,
        Some(found) if found.holder != holder && is_before(found.expires, now, lifetime) => Turn::Wait,
        _ => Turn::Take,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ONE: LeaseHolder = LeaseHolder([1; 16]);
    const TWO: LeaseHolder = LeaseHolder([2; 16]);

    fn turn(expires: Option<i64>, holder: LeaseHolder, seconds: i64, stands_by: bool) -> Turn {
        let found = expires.map(|expires| LeaseRecord {
            holder: ONE,
            fence: 4,
            expires: Time::from_seconds(expires),
        });
        next_turn(found, holder, Time::from_seconds(seconds), Duration::from_secs(100), stands_by)
    }

    #[test]
    fn a_lease_goes_to_another_when_its_time_is_over_and_its_number_grows() {
        assert_eq!(turn(None, ONE, 0, false), Turn::Take);
        assert_eq!(turn(Some(100), TWO, 99, false), Turn::Wait);
        assert_eq!(turn(Some(100), ONE, 99, false), Turn::Take);
        assert_eq!(turn(Some(199), TWO, 199, false), Turn::Take);
        let mut record = LeaseRecord { holder: ONE, fence: 4, expires: Time::default() };
        for (unique, fence) in [(2, 5), (9, 9)] {
            record.begin_run(ONE, unique);
            assert_eq!(record.fence, fence, "each run has a number of its own");
        }
    }

    #[test]
    fn who_stands_by_gives_back_and_takes_only_what_nobody_wants() {
        assert_eq!(turn(Some(100), ONE, 20, true), Turn::GiveBack);
        assert_eq!(turn(Some(20), TWO, 20, false), Turn::Take, "at once");
        for holder in [ONE, TWO] {
            assert_eq!(turn(Some(20), holder, 119, true), Turn::Wait);
            assert_eq!(turn(Some(20), holder, 120, true), Turn::Take);
        }
        assert_eq!(turn(None, ONE, 20, true), Turn::GiveBack, "it is free from now on");
    }
}
