//! The kinds of calls, and counts of them.

use std::collections::BTreeMap;

/// A kind of call, by its name in the protocol.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Call {
    /// Store: reads a key.
    KvGet,
    /// Store: reads several keys.
    KvBatchGet,
    /// Store: scans a range.
    KvScan,
    /// Store: the first phase, or the only one.
    KvPrewrite,
    /// Store: the second phase.
    KvCommit,
    /// Store: rolls a transaction back on one key if it has expired.
    KvCleanup,
    /// Store: rolls a transaction back on its keys.
    KvBatchRollback,
    /// Store: checks a transaction's state at its primary.
    KvCheckTxnStatus,
    /// Store: checks an async commit's state at its secondaries.
    KvCheckSecondaryLocks,
    /// Store: commits or rolls back a transaction's remaining locks.
    KvResolveLock,
    /// Store: lists old locks in a range.
    KvScanLock,
    /// Store: takes pessimistic locks.
    KvPessimisticLock,
    /// Store: releases pessimistic locks.
    KvPessimisticRollback,
    /// Store: extends a transaction's time to live.
    KvTxnHeartBeat,
    /// Store: drops old versions of a region.
    KvGc,
    /// Store: drops a range of a region.
    KvDeleteRange,
    /// Store: drops a range in all regions that it leads.
    UnsafeDestroyRange,
    /// PD: lists the members.
    GetMembers,
    /// PD: one request of a timestamp stream.
    Tso,
    /// PD: returns the region of a key.
    GetRegion,
    /// PD: returns the region before that of a key.
    GetPrevRegion,
    /// PD: returns a region by id.
    GetRegionById,
    /// PD: lists the regions of a range.
    ScanRegions,
    /// PD: returns a store by id.
    GetStore,
    /// PD: lists all stores.
    GetAllStores,
    /// PD: returns the safe point.
    GetGcSafePoint,
    /// PD: advances the safe point.
    UpdateGcSafePoint,
    /// PD: updates a service's safe point.
    UpdateServiceGcSafePoint,
    /// PD: returns a keyspace by name.
    LoadKeyspace,
}

/// Number of received calls by kind, including refused and lost ones.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Counts(BTreeMap<Call, u64>);

impl Counts {
    pub(super) fn add(&mut self, call: Call) {
        *self.0.entry(call).or_default() += 1;
    }

    /// Returns the number of calls of one kind.
    pub fn of(&self, call: Call) -> u64 {
        self.0.get(&call).copied().unwrap_or(0)
    }

    /// Returns the total number of calls.
    pub fn total(&self) -> u64 {
        self.0.values().sum()
    }

    /// Iterates over the kinds that were received at least once.
    pub fn iter(&self) -> impl Iterator<Item = (Call, u64)> + '_ {
        self.0.iter().map(|(&call, &count)| (call, count))
    }
}

impl<const N: usize> From<[(Call, u64); N]> for Counts {
    fn from(counts: [(Call, u64); N]) -> Self {
        Self(counts.into())
    }
}
