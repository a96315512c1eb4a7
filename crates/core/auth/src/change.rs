//! Transactions on the records of users and keys.

use std::sync::Arc;

use braid_boxed::boxed;
use braid_kv::{Conflict, Kv, Mode, Outcome, Transaction};

use crate::AuthError;

/// Maximum number of attempts of a write that conflicts or whose outcome is unknown.
const ATTEMPTS: u32 = 16;

/// A change to the records. Each attempt decides it anew from what its transaction reads.
#[boxed]
pub(crate) trait Change: Send + Sync {
    /// The result of the change.
    type Answer: Send;

    /// Whether its transaction waits for locks.
    const MODE: Mode = Mode::Optimistic;

    /// Writes the change into `txn`. `again` is set after an attempt with an unknown outcome: the records
    /// found may then have been written by that attempt, and must be reported as this change's result.
    async fn attempt(&self, txn: &mut dyn Transaction, again: bool) -> Result<Self::Answer, AuthError>;
}

/// Applies a change once, with retries. `record` names the affected record in errors.
pub(crate) async fn carry_out<C: Change>(
    kv: &Arc<dyn Kv>,
    record: &str,
    change: &C,
) -> Result<C::Answer, AuthError> {
    let (mut attempt, mut again) = (0, false);
    loop {
        attempt += 1;
        let mut txn = kv.begin(C::MODE).await?;
        let answer = change.attempt(&mut *txn, again).await?;
        match Ended::of(txn).await? {
            Ended::Committed => return Ok(answer),
            Ended::Lost(_) if attempt < ATTEMPTS => {}
            Ended::Unknown(_) if attempt < ATTEMPTS => again = true,
            Ended::Lost(conflict) => {
                return Err(AuthError::Contended { record: record.to_owned(), conflict });
            }
            Ended::Unknown(reason) => return Err(AuthError::Unknown { record: record.to_owned(), reason }),
        }
    }
}

/// Outcome of a transaction that the store did not refuse.
enum Ended {
    Committed,
    Lost(Conflict),
    Unknown(String),
}

impl Ended {
    async fn of(txn: Box<dyn Transaction>) -> Result<Self, AuthError> {
        match txn.commit().await {
            Outcome::Committed(_) => Ok(Self::Committed),
            Outcome::Conflict(conflict) => Ok(Self::Lost(conflict)),
            Outcome::Refused(error) => Err(error.into()),
            Outcome::Unknown(reason) => Ok(Self::Unknown(reason)),
        }
    }
}
