//! What this process knows of the owners of busy branches. All of it may be outdated, which only costs time.

use std::sync::Arc;
use std::time::Duration;

use braid_resources::memory_cache::{Cache, CacheBuilder};
use parking_lot::Mutex;
use tokio::sync::{oneshot, watch};
use tokio::time::Instant;

use crate::model::branch_address::BranchAddress;
use crate::record::branch_owner::OwnerRecord;

/// Time without requests after which an owner gives its branch up, and others forget it.
pub(crate) const IDLE: Duration = Duration::from_secs(2);
/// Time for which an address is not called after a call to it has failed.
const AVOIDED: Duration = Duration::from_secs(30);

/// Cheap to clone.
#[derive(Clone)]
pub(crate) struct Owners {
    /// The branches on which this process has lost a race.
    branches: Cache<BranchAddress, Arc<BranchOwnership>>,
    /// When a call to an address last failed.
    failures: Cache<String, Instant>,
}

/// The ownership of one branch.
pub(crate) struct BranchOwnership {
    /// Each call that this process serves as the owner has a receiver.
    pub(crate) owner: watch::Sender<Option<Owner>>,
    /// Held while the owner's row is read or changed, so that `owner` never goes back to an earlier term.
    pub(crate) election: tokio::sync::Mutex<()>,
    /// The id of the turn that another process has. Dropping the sender ends it.
    pub(crate) turn: Mutex<Option<(u64, oneshot::Sender<()>)>>,
    used: Mutex<Instant>,
}

#[derive(Debug, Clone)]
pub(crate) struct Owner {
    pub(crate) record: OwnerRecord,
    pub(crate) is_this_process: bool,
}

impl Owners {
    pub(crate) fn new() -> Self {
        Self {
            branches: CacheBuilder::new(10_000).time_to_idle(Duration::from_secs(600)).build(),
            failures: Cache::new(1_000),
        }
    }

    pub(crate) fn of(&self, at: &BranchAddress) -> Arc<BranchOwnership> {
        self.branches.get_with(at, || {
            Arc::new(BranchOwnership {
                owner: watch::Sender::new(None),
                election: tokio::sync::Mutex::default(),
                turn: Mutex::default(),
                used: Mutex::new(Instant::now()),
            })
        })
    }

    /// Returns the owner of a branch that is being used.
    pub(crate) fn owner(&self, at: &BranchAddress) -> Option<Owner> {
        let ownership = self.branches.get(at)?;
        if ownership.is_idle() {
            ownership.owner.send_if_modified(|owner| owner.take_if(|owner| !owner.is_this_process).is_some());
        }
        ownership.note_use();
        ownership.owner.borrow().clone()
    }

    /// Returns the owner of a branch if that is another process, and worth a call.
    pub(crate) fn other(&self, at: &BranchAddress) -> Option<OwnerRecord> {
        let owner = self.owner(at).filter(|owner| !owner.is_this_process)?;
        (!self.is_unreachable(&owner.record.address)).then_some(owner.record)
    }

    pub(crate) fn note_failure(&self, address: &str) {
        self.failures.insert(address.to_owned(), Instant::now());
    }

    pub(crate) fn is_unreachable(&self, address: &str) -> bool {
        self.failures.get(address).is_some_and(|failed| failed.elapsed() < AVOIDED)
    }
}

impl BranchOwnership {
    pub(crate) fn term(&self) -> Option<u64> {
        self.owner.borrow().as_ref().map(|owner| owner.record.term)
    }

    /// Returns whether this process is the owner, in this term.
    pub(crate) fn is_own(&self, term: u64) -> bool {
        self.owner.borrow().as_ref().is_some_and(|owner| owner.is_this_process && owner.record.term == term)
    }

    pub(crate) fn note_use(&self) {
        *self.used.lock() = Instant::now();
    }

    pub(crate) fn is_idle(&self) -> bool {
        self.owner.receiver_count() == 0 && self.used.lock().elapsed() >= IDLE
    }
}
