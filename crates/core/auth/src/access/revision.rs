//! Changes of rights happen one at a time: each holds the revision, and raises it.

use std::time::Duration;

use braid_boxed::boxed;
use braid_kv::{Mode, Transaction};
use parking_lot::Mutex;

use crate::cache::TIME_TO_LIVE;
use crate::change::{Change, carry_out};
use crate::identities::index_users;
use crate::record::{self, StoredRevision};
use crate::{AuthError, Keys};

pub(super) const LOCK_WAIT: Duration = Duration::from_secs(20);

/// Number of changes whose ids are kept.
const REMEMBERED: usize = 256;

/// A change of who may do what.
#[boxed]
pub(crate) trait Edit: Sync {
    /// What it tells its caller.
    type Outcome: Send + 'static;

    /// Whether it relies on the index of identities, which is then completed first.
    const NEEDS_INDEX: bool = false;

    /// Whether it is refused if it removes the last administrator.
    const KEEPS_ADMINISTRATOR: bool = true;

    /// Writes the change.
    async fn write(&self, keys: &Keys, txn: &mut dyn Transaction) -> Result<Self::Outcome, AuthError>;
}

/// Changes only the revision.
struct Raise;

#[boxed]
impl Edit for Raise {
    type Outcome = ();

    const KEEPS_ADMINISTRATOR: bool = false;

    async fn write(&self, _: &Keys, _: &mut dyn Transaction) -> Result<(), AuthError> {
        Ok(())
    }
}

impl Keys {
    /// Returns the highest revision that this process has seen. Authentication keeps it current.
    pub fn known_revision(&self) -> u64 {
        self.cache.highest_revision()
    }

    /// Raises the revision, for a limit on access that is stored elsewhere and cached under it.
    #[boxed]
    pub async fn raise_revision(&self) -> Result<(), AuthError> {
        self.revise("revision", &Raise).await
    }

    /// Returns the time after which no process authenticates a request under an earlier revision.
    pub fn revision_delay(&self) -> Duration {
        if self.kv.is_remote() { TIME_TO_LIVE * 11 / 10 } else { Duration::ZERO }
    }

    /// Applies an edit once. It holds in this process at once. `record` names it in errors.
    pub(crate) async fn revise<E: Edit>(&self, record: &str, edit: &E) -> Result<E::Outcome, AuthError> {
        loop {
            let (now, id) = (self.moment(), self.new_id());
            let revise = Revise { keys: self, edit, id, outcome: Mutex::new(None) };
            let revision = carry_out(&self.kv, record, &revise).await?;
            self.cache.note_revision(revision, now);
            if let Some(outcome) = revise.outcome.into_inner() {
                return Ok(outcome);
            }
        }
    }
}

struct Revise<'a, E: Edit> {
    keys: &'a Keys,
    edit: &'a E,
    id: u64,
    /// That of the last attempt that wrote; `None` if it only indexed a part of the users.
    outcome: Mutex<Option<E::Outcome>>,
}

#[boxed]
impl<E: Edit> Change for Revise<'_, E> {
    type Answer = u64;

    const MODE: Mode = Mode::Pessimistic;

    async fn attempt(&self, txn: &mut dyn Transaction, again: bool) -> Result<u64, AuthError> {
        let value = txn.lock_for_update(record::REVISION, LOCK_WAIT).await?;
        let mut revision = StoredRevision::decode_value(value.as_deref())?;
        if again && revision.changes.contains(&self.id) {
            return Ok(revision.number);
        }
        if E::NEEDS_INDEX && !revision.is_indexed {
            revision.is_indexed = index_users(txn).await?;
        }
        let outcome = match E::NEEDS_INDEX && !revision.is_indexed {
            true => None,
            false => Some(self.edit.write(self.keys, txn).await?),
        };
        *self.outcome.lock() = outcome;
        if E::KEEPS_ADMINISTRATOR {
            revision.administrator = self.keys.keep_administrator(txn, &revision.administrator).await?;
        }
        revision.number += 1;
        revision.changes.insert(0, self.id);
        revision.changes.truncate(REMEMBERED);
        revision.save(txn);
        Ok(revision.number)
    }
}
