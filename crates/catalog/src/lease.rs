//! Leases: of all nodes one does a background task at a time.
//!
//! A node takes a task's lease, if nobody has it or its time is over, and gets a number greater than all before. It renews
//! the lease while it works and keeps it between runs, so that one node goes on doing the task. Clocks decide only who works;
//! what keeps the others from doing harm is the number: every transaction of the task [checks](Lease::check) it, so one whose
//! holder was paused while another took the lease does nothing.
//!
//! A task may belong to a worker. Other processes stand by then: they give its lease back, and take it only after it has been free
//! for as long as a lease lives.

use std::time::Duration;

use braid_kv::Transaction;
use braid_types::{Code, Error, Result, Time};

use crate::attempt::finish;
use crate::context::Context;
use crate::record::lease::{self, Holder, LeaseRecord};

/// What one node at a time does.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Task {
    /// Destroying what was dropped.
    CleanUp,
    /// Letting the key-value store forget old states.
    OldVersions,
    /// Making committed data durable.
    Copies,
    /// Packing history.
    Packs,
    /// Sealing change feeds.
    Events,
}

impl Task {
    const ALL: [Self; 5] = [Self::CleanUp, Self::OldVersions, Self::Copies, Self::Packs, Self::Events];

    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::CleanUp => "clean-up",
            Self::OldVersions => "garbage",
            Self::Copies => "copies",
            Self::Packs => "packs",
            Self::Events => "events",
        }
    }
}

/// A lease as one run of its task has it. A later run has another number, in the same process too.
#[derive(Debug, Clone)]
pub(crate) struct Lease {
    task: Task,
    record: LeaseRecord,
    lifetime: Duration,
}

impl Context {
    /// Takes the lease of a task; `None` while another node has it.
    pub(crate) async fn take_lease(&self, task: Task) -> Result<Option<Lease>> {
        let (key, lifetime) = (lease::key(task.name()), self.settings.lease_lifetime);
        let mut txn = self.begin().await?;
        let found = txn.get(&key).await?.map(|row| LeaseRecord::decode(&row)).transpose()?;
        let stands_by = self.part_workers().is_some_and(|workers| workers.have_task(task.name()));
        let (record, is_taken) = match next_turn(found, self.holder(), self.now(), lifetime, stands_by) {
            Turn::Wait => return Ok(None),
            Turn::GiveBack(record) => (record, false),
            Turn::Take(record) => (record, true),
        };
        txn.put(key, record.encode());
        // Whoever came first has it.
        let is_done = finish(txn, task.name()).await?.is_done();
        Ok((is_done && is_taken).then_some(Lease { task, record, lifetime }))
    }

    /// Lets go of every lease that this process holds, so that no other node waits for its end.
    pub async fn release_leases(&self) -> Result<()> {
        for task in Task::ALL {
            let key = lease::key(task.name());
            let mut txn = self.begin().await?;
            let found = txn.get(&key).await?.map(|row| LeaseRecord::decode(&row)).transpose()?;
            if let Some(record) = found.filter(|record| record.holder == self.holder()) {
                txn.put(key, LeaseRecord { expires: self.now(), ..record }.encode());
                // A lost race is one to somebody who holds it now.
                let _ = finish(txn, task.name()).await?;
            }
        }
        Ok(())
    }
}

impl Lease {
    /// Lets a transaction commit only while this is the lease's newest number.
    ///
    /// # Errors
    /// [`Code::Conflict`] when it no longer is.
    pub(crate) async fn check(&self, txn: &mut dyn Transaction) -> Result<()> {
        let key = lease::key(self.task.name());
        let found = txn.get(&key).await?.map(|row| LeaseRecord::decode(&row)).transpose()?;
        if found.is_none_or(|found| found.fence != self.record.fence) {
            return Err(self.lost());
        }
        txn.lock(key);
        Ok(())
    }

    /// Makes the lease last on. Costs nothing while half of its time is left.
    ///
    /// # Errors
    /// [`Code::Conflict`] when another has it.
    pub(crate) async fn keep(&mut self, context: &Context) -> Result<()> {
        let now = context.now();
        if self.record.expires.since(now) > self.lifetime / 2 {
            return Ok(());
        }
        let mut txn = context.begin().await?;
        self.check(&mut *txn).await?;
        let record = LeaseRecord { expires: now.plus(self.lifetime), ..self.record };
        txn.put(lease::key(self.task.name()), record.encode());
        if !finish(txn, self.task.name()).await?.is_done() {
            return Err(self.lost());
        }
        self.record = record;
        Ok(())
    }

    fn lost(&self) -> Error {
        let task = self.task.name();
        Error::new(Code::Conflict, task, format!("the lease of the {task} has passed to another run of it"))
    }
}

/// What a process does about a lease.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Turn {
    /// Another has it, or may still come for it.
    Wait,
    /// From now on it is free.
    GiveBack(LeaseRecord),
    Take(LeaseRecord),
}

/// What `holder` does about a lease whose task it is to do, or to do only if nobody else does it (`stands_by`).
fn next_turn(
    found: Option<LeaseRecord>,
    holder: Holder,
    now: Time,
    lifetime: Duration,
    stands_by: bool,
) -> Turn {
    match found {
        // Nobody knows for how long the task has waited: that counts from now on.
        None if stands_by => Turn::GiveBack(LeaseRecord { holder, fence: 0, expires: now }),
        Some(found) if stands_by && found.holder == holder && now < found.expires => {
            Turn::GiveBack(LeaseRecord { expires: now, ..found })
        }
        Some(found) if stands_by && now < found.expires.plus(lifetime) => Turn::Wait,
        _ => taken(found, holder, now, lifetime).map_or(Turn::Wait, Turn::Take),
    }
}

/// What a lease becomes when `holder` asks for it; `None` while another has it.
pub(crate) fn taken(
    found: Option<LeaseRecord>,
    holder: Holder,
    now: Time,
    lifetime: Duration,
) -> Option<LeaseRecord> {
    if found.is_some_and(|found| found.holder != holder && now < found.expires) {
        return None;
    }
    let fence = found.map_or(0, |found| found.fence) + 1;
    Some(LeaseRecord { holder, fence, expires: now.plus(lifetime) })
}

#[cfg(test)]
mod tests {
    use braid_types::{Random, SeededRandom};

    use super::*;

    const LIFETIME: Duration = Duration::from_secs(100);

    fn two_holders() -> (Holder, Holder) {
        let random: &dyn Random = &SeededRandom::new(1);
        (Holder::random(random), Holder::random(random))
    }

    fn turn(found: Option<LeaseRecord>, holder: Holder, seconds: i64, stands_by: bool) -> Turn {
        next_turn(found, holder, Time::from_seconds(seconds), LIFETIME, stands_by)
    }

    fn lease(holder: Holder, fence: u64, expires: i64) -> LeaseRecord {
        LeaseRecord { holder, fence, expires: Time::from_seconds(expires) }
    }

    #[test]
    fn a_lease_goes_to_another_when_its_time_is_over_and_its_number_grows() {
        let (one, two) = two_holders();
        let first = lease(one, 1, 100);
        assert_eq!(turn(None, one, 0, false), Turn::Take(first));
        assert_eq!(turn(Some(first), two, 99, false), Turn::Wait);
        let again = lease(one, 2, 199);
        assert_eq!(turn(Some(first), one, 99, false), Turn::Take(again), "each run has a number of its own");
        assert_eq!(turn(Some(again), two, 199, false), Turn::Take(lease(two, 3, 299)));
    }

    #[test]
    fn who_stands_by_gives_back_and_takes_only_what_nobody_wants() {
        let (one, two) = two_holders();
        let held = lease(one, 4, 100);
        let free = lease(one, 4, 20);
        assert_eq!(turn(Some(held), one, 20, true), Turn::GiveBack(free));
        assert_eq!(turn(Some(free), two, 20, false), Turn::Take(lease(two, 5, 120)), "at once");
        for holder in [one, two] {
            assert_eq!(turn(Some(free), holder, 119, true), Turn::Wait);
            assert_eq!(turn(Some(free), holder, 120, true), Turn::Take(lease(holder, 5, 220)));
        }
        assert_eq!(turn(None, one, 20, true), Turn::GiveBack(lease(one, 0, 20)), "it is free from now on");
    }
}
