//! Reads.

use bytes::Bytes;

use super::misplaced::{Misplaced, outside};
use super::{Site, StoreCall};
use crate::proto::kvrpcpb::{
    BatchGetRequest, BatchGetResponse, Context, GetRequest, GetResponse, KeyError, KvPair, ScanRequest,
    ScanResponse,
};
use crate::testing::call::Call;
use crate::testing::convert::key_error;
use crate::testing::mvcc::{Refusal, Scan, View};
use crate::testing::regions::Region;

fn view(context: Option<&Context>, at: u64) -> View {
    let context = context.cloned().unwrap_or_default();
    View { at, resolved: context.resolved_locks, committed: context.committed_locks }
}

/// Returns the errors for a read that failed as a whole: one for the response, and the pair that old clients
/// look for.
fn stopped(error: KeyError) -> (Option<KeyError>, Vec<KvPair>) {
    (Some(error.clone()), vec![failed_pair(error)])
}

/// A pair with an error has no key. Only a lock names its own.
fn failed_pair(error: KeyError) -> KvPair {
    KvPair { error: Some(error), ..Default::default() }
}

fn pair((key, value): (Bytes, Result<Bytes, Refusal>)) -> KvPair {
    match value {
        Ok(value) => KvPair { key, value, error: None },
        Err(refusal) => failed_pair(key_error(&refusal)),
    }
}

impl StoreCall for GetRequest {
    const CALL: Call = Call::KvGet;
    type Answer = GetResponse;

    fn context(&self) -> Option<&Context> {
        self.context.as_ref()
    }

    fn keys(&self) -> Vec<Bytes> {
        vec![self.key.clone()]
    }

    fn apply(self, site: &mut Site<'_>) -> GetResponse {
        site.saw(self.version);
        let view = view(self.context.as_ref(), self.version);
        let free = site.memory_locks().check(std::slice::from_ref(&self.key), &view);
        match free.and_then(|()| site.mvcc().get(&self.key, &view)) {
            Ok(Some(value)) => GetResponse { value, ..Default::default() },
            Ok(None) => GetResponse { not_found: true, ..Default::default() },
            Err(refusal) => GetResponse { error: Some(key_error(&refusal)), ..Default::default() },
        }
    }
}

impl StoreCall for BatchGetRequest {
    const CALL: Call = Call::KvBatchGet;
    type Answer = BatchGetResponse;

    fn context(&self) -> Option<&Context> {
        self.context.as_ref()
    }

    fn keys(&self) -> Vec<Bytes> {
        self.keys.clone()
    }

    /// Each key fails alone.
    fn misplaced(&self, _region: &Region) -> Option<Misplaced> {
        None
    }

    fn apply(self, site: &mut Site<'_>) -> BatchGetResponse {
        site.saw(self.version);
        let view = view(self.context.as_ref(), self.version);
        if let Err(locked) = site.memory_locks().check(&self.keys, &view) {
            let (error, pairs) = stopped(key_error(&locked));
            return BatchGetResponse { error, pairs, ..Default::default() };
        }
        let read = |key: Bytes| {
            if !site.region.contains(&key) {
                return Some(failed_pair(outside(&key, &site.region)));
            }
            site.mvcc().get(&key, &view).transpose().map(|value| pair((key, value)))
        };
        BatchGetResponse { pairs: self.keys.into_iter().filter_map(read).collect(), ..Default::default() }
    }
}

/// Returns whether the lower bound of a scan is below the region, or its upper bound above it. An empty end key is no bound, but
/// an empty start key is the smallest key.
fn exceeds(scan: &ScanRequest, region: &Region) -> bool {
    let is_below = |bound: &Bytes| *bound < region.start;
    let is_above = |bound: &Bytes| !region.end.is_empty() && *bound > region.end;
    match scan.reverse {
        false => is_below(&scan.start_key) || is_above(&scan.end_key),
        true => is_above(&scan.start_key) || (!scan.end_key.is_empty() && is_below(&scan.end_key)),
    }
}

impl StoreCall for ScanRequest {
    const CALL: Call = Call::KvScan;
    type Answer = ScanResponse;

    fn context(&self) -> Option<&Context> {
        self.context.as_ref()
    }

    fn keys(&self) -> Vec<Bytes> {
        vec![self.start_key.clone()]
    }

    /// A store checks the bounds before it seeks the start.
    fn misplaced(&self, region: &Region) -> Option<Misplaced> {
        Misplaced::start_of_scan(&self.start_key, region).filter(|_| !exceeds(self, region))
    }

    fn apply(self, site: &mut Site<'_>) -> ScanResponse {
        site.saw(self.version);
        if exceeds(&self, &site.region) {
            let invalid = KeyError { abort: "Error(Txn(InvalidReqRange))".into(), ..Default::default() };
            let (error, pairs) = stopped(invalid);
            return ScanResponse { error, pairs, ..Default::default() };
        }
        // In a reverse scan, the empty key is the smallest key rather than unbounded: nothing is below it.
        if self.reverse && self.start_key.is_empty() {
            return ScanResponse::default();
        }
        let (start, end) =
            if self.reverse { (&self.end_key, &self.start_key) } else { (&self.start_key, &self.end_key) };
        let region = site.region.clone();
        let Some(range) = region.clip((start, end)) else {
            return ScanResponse::default();
        };
        let view = view(self.context.as_ref(), self.version);
        if let Err(locked) = site.memory_locks().check_range(range, &view) {
            let (error, pairs) = stopped(key_error(&locked));
            return ScanResponse { error, pairs, ..Default::default() };
        }
        let limit = usize::try_from(self.limit).unwrap_or(usize::MAX);
        let scan = Scan { range, limit, reverse: self.reverse, key_only: self.key_only };
        let pairs = site.state.mvcc.scan(scan, &view);
        ScanResponse { pairs: pairs.into_iter().map(pair).collect(), ..Default::default() }
    }
}
