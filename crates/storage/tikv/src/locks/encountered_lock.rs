//! Locks of other transactions that a request ran into.

use bytes::Bytes;

use crate::proto::kvrpcpb::{LockInfo, Op};
use crate::send_by_region::Keyed;
use crate::{Error, Timestamp};

/// A lock of another transaction that stopped a request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct EncounteredLock {
    pub(crate) key: Bytes,
    /// The transaction's primary key.
    pub(crate) primary: Bytes,
    /// Start timestamp of the transaction.
    pub(crate) start: Timestamp,
    /// Time to live in milliseconds since the transaction's start, unless it is extended. 0: expired.
    pub(crate) ttl: u64,
    pub(crate) for_update: Timestamp,
    /// A pessimistic lock, taken before the commit: it says nothing about what will be written.
    pub(crate) pessimistic: bool,
}

impl EncounteredLock {
    /// Converts the locks reported by stores. A shared lock belongs to several transactions, whose locks are
    /// nested in it.
    ///
    /// # Errors
    /// [`Error::Malformed`] for a lock without a transaction: stores crash when asked to resolve it.
    pub(crate) fn all(locks: impl IntoIterator<Item = LockInfo>) -> Result<Vec<Self>, Error> {
        let of_one = |mut lock: LockInfo| match lock.lock_type() {
            Op::SharedLock => std::mem::take(&mut lock.shared_lock_infos),
            _ => vec![lock],
        };
        locks.into_iter().flat_map(of_one).map(Self::read).collect()
    }

    fn read(lock: LockInfo) -> Result<Self, Error> {
        if lock.lock_version == 0 {
            let what = format!("the lock of the key '{}' has no transaction", lock.key.escape_ascii());
            return Err(Error::Malformed { call: "LockInfo", what });
        }
        Ok(Self {
            pessimistic: matches!(lock.lock_type(), Op::PessimisticLock | Op::SharedPessimisticLock),
            key: lock.key,
            primary: lock.primary_lock,
            start: lock.lock_version.into(),
            ttl: lock.lock_ttl,
            for_update: lock.lock_for_update_ts.into(),
        })
    }
}

impl Keyed for EncounteredLock {
    fn key(&self) -> &Bytes {
        &self.key
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_shared_lock_is_the_lock_of_each_of_its_transactions() {
        let of = |lock_version| LockInfo { lock_version, key: "k".into(), ..LockInfo::default() };
        let shared_lock_infos = vec![of(5), of(7)];
        let shared = LockInfo { lock_type: Op::SharedLock.into(), shared_lock_infos, ..of(0) };
        let starts: Vec<u64> =
            EncounteredLock::all([of(3), shared]).unwrap().iter().map(|lock| lock.start.into()).collect();
        assert_eq!(starts, [3, 5, 7]);
        assert!(matches!(EncounteredLock::all([of(0)]), Err(Error::Malformed { .. })));
    }
}
