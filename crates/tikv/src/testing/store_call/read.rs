//! Reads.

use bytes::Bytes;

use super::{Answer, Site, StoreCall};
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

/// Returns the errors for a read that encountered an in-memory lock: one for the whole response, and the pair
/// that old clients look for.
fn stopped(refusal: &Refusal) -> (Option<KeyError>, Vec<KvPair>) {
    let error = Some(key_error(refusal));
    (error.clone(), vec![KvPair { error, ..Default::default() }])
}

fn pair((key, value): (Bytes, Result<Bytes, Refusal>)) -> KvPair {
    match value {
        Ok(value) => KvPair { key, value, error: None },
        Err(refusal) => KvPair { key, value: Bytes::new(), error: Some(key_error(&refusal)) },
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

    fn apply(self, site: &mut Site<'_>) -> BatchGetResponse {
        site.saw(self.version);
        let view = view(self.context.as_ref(), self.version);
        if let Err(locked) = site.memory_locks().check(&self.keys, &view) {
            let (error, pairs) = stopped(&locked);
            return BatchGetResponse { error, pairs, ..Default::default() };
        }
        let read = |key: Bytes| site.mvcc().get(&key, &view).transpose().map(|value| pair((key, value)));
        BatchGetResponse { pairs: self.keys.into_iter().filter_map(read).collect(), ..Default::default() }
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

    /// A scan must begin at a key of the region, or at its end.
    fn misplaced(&self, region: &Region) -> Option<Bytes> {
        let at_end = !region.end.is_empty() && self.start_key == region.end;
        let fits = region.contains(&self.start_key) || at_end;
        (!fits).then(|| self.start_key.clone())
    }

    fn apply(self, site: &mut Site<'_>) -> ScanResponse {
        site.saw(self.version);
        // In a reverse scan, the empty key is the smallest key rather than unbounded: nothing is below it.
        if self.reverse && self.start_key.is_empty() {
            return ScanResponse::default();
        }
        let (start, end) =
            if self.reverse { (&self.end_key, &self.start_key) } else { (&self.start_key, &self.end_key) };
        let region = site.region.clone();
        let too_low = !start.is_empty() && *start < region.start;
        let too_high = !end.is_empty() && !region.end.is_empty() && *end > region.end;
        if too_low || too_high {
            let error = KeyError { abort: "Error(Txn(InvalidReqRange))".into(), ..Default::default() };
            return ScanResponse::failed(error);
        }
        let Some(range) = region.clip((start, end)) else {
            return ScanResponse::default();
        };
        let view = view(self.context.as_ref(), self.version);
        if let Err(locked) = site.memory_locks().check_range(range, &view) {
            let (error, pairs) = stopped(&locked);
            return ScanResponse { error, pairs, ..Default::default() };
        }
        let limit = usize::try_from(self.limit).unwrap_or(usize::MAX);
        let scan = Scan { range, limit, reverse: self.reverse, key_only: self.key_only };
        let pairs = site.state.mvcc.scan(scan, &view);
        ScanResponse { pairs: pairs.into_iter().map(pair).collect(), ..Default::default() }
    }
}
