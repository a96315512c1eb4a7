//! What a store answers to a request with the right epoch and a key outside of the region. These tests also run on a real
//! cluster, which holds the mock to its answers.

use bytes::Bytes;

use super::any_cluster::AnyCluster;
use super::support::b;
use crate::Settings;
use crate::failure::Failure;
use crate::proto::kvrpcpb::{
    BatchGetRequest, BatchRollbackRequest, CheckSecondaryLocksRequest, CheckTxnStatusRequest, CommitRequest,
    GetRequest, KeyError, Mutation, Op, PessimisticLockRequest, PessimisticRollbackRequest, PrewriteRequest,
    ResolveLockRequest, ScanLockRequest, ScanRequest, TxnHeartBeatRequest,
};
use crate::store::{Extras, RegionRequest};

/// The region from "g" to "p". The keys "a", "h" and "z" have values.
struct Middle {
    cluster: AnyCluster,
    now: u64,
}

impl Middle {
    async fn new() -> Self {
        let cluster = AnyCluster::new().await;
        cluster.split(&cluster.key("g")).await;
        cluster.split(&cluster.key("p")).await;
        let keys = ["a", "h", "z"].map(|name| cluster.key(name));
        cluster.write(&keys, "1").await;
        let snapshot = cluster.client(Settings::default()).await.snapshot().await.unwrap();
        // Another client's read leaves no lock of that write behind.
        snapshot.batch_get(&keys).await.unwrap();
        Self { now: snapshot.timestamp().into(), cluster }
    }

    /// The empty name stands for the empty key.
    fn key(&self, name: &str) -> Bytes {
        if name.is_empty() { Bytes::new() } else { self.cluster.key(name) }
    }

    fn keys(&self, names: &[&str]) -> Vec<Bytes> {
        names.iter().map(|name| self.key(name)).collect()
    }

    fn mutations(&self, op: Op) -> Vec<Mutation> {
        let mutation = |key| Mutation { op: op.into(), key, ..Mutation::default() };
        self.keys(&["h", "z"]).into_iter().map(mutation).collect()
    }

    /// Returns `None` if the store answers with the region error `key_not_in_region`.
    async fn ask<R: RegionRequest>(&self, request: R) -> Option<R::Reply> {
        let core = self.cluster.owner.core();
        let mut budget = core.read_budget("ask");
        let region = core.sender.directory().region(&self.key("h"), &mut budget).await.unwrap();
        match core.sender.send(&region, request, &budget, Extras::default()).await {
            Ok(reply) => Some(reply),
            Err(Failure::Transient(error)) if error.cause.contains("key_not_in_region") => None,
            Err(other) => panic!("{other:?}"),
        }
    }

    async fn answer<R: RegionRequest>(&self, request: R) -> R::Reply {
        self.ask(request).await.expect("the answer is no region error")
    }
}

#[track_caller]
fn assert_aborted(errors: impl IntoIterator<Item = KeyError>) {
    let errors: Vec<KeyError> = errors.into_iter().collect();
    assert!(matches!(&errors[..], [error] if !error.abort.is_empty()), "{errors:?}");
}

#[tokio::test]
async fn a_point_read_gets_a_key_error_for_each_key_outside() {
    let middle = Middle::new().await;
    let get = GetRequest { key: middle.key("p"), version: middle.now, ..Default::default() };
    assert_aborted(middle.answer(get).await.error);

    let keys = middle.keys(&["a", "h", "i", "y"]);
    let reply = middle.answer(BatchGetRequest { keys, version: middle.now, ..Default::default() }).await;
    assert_eq!(reply.error, None);
    let keys: Vec<Bytes> = reply.pairs.iter().map(|pair| pair.key.clone()).collect();
    assert_eq!(keys, middle.keys(&["", "h", ""]));
    assert_aborted(reply.pairs[0].error.clone());
    assert_eq!(reply.pairs[1].value, b("1"));
    assert_aborted(reply.pairs[2].error.clone());
    middle.cluster.clear().await;
}

#[tokio::test]
async fn a_scan_beyond_the_region_gets_a_key_error_unless_only_its_seek_fails() {
    let middle = Middle::new().await;
    let forwards = |start, end| ScanRequest {
        start_key: middle.key(start),
        end_key: middle.key(end),
        limit: 10,
        version: middle.now,
        ..Default::default()
    };
    let backwards = |start, end| ScanRequest { reverse: true, ..forwards(start, end) };
    for scan in [forwards("g", "p"), forwards("g", ""), backwards("p", "g"), backwards("p", "")] {
        let keys: Vec<Bytes> = middle.answer(scan).await.pairs.into_iter().map(|pair| pair.key).collect();
        assert_eq!(keys, middle.keys(&["h"]));
    }
    assert_eq!(middle.answer(forwards("p", "")).await.pairs, []);
    let too_low = [forwards("a", "p"), forwards("", "p"), backwards("p", "a")];
    let too_high = [forwards("g", "z"), forwards("y", "z"), backwards("z", "g")];
    for scan in too_low.into_iter().chain(too_high) {
        let reply = middle.answer(scan).await;
        assert_aborted(reply.error);
        assert_aborted(reply.pairs.into_iter().filter_map(|pair| pair.error));
    }
    for scan in [forwards("y", ""), backwards("a", ""), backwards("", "")] {
        assert_eq!(middle.ask(scan).await, None);
    }
    middle.cluster.clear().await;
}

#[tokio::test]
async fn a_scan_of_locks_gets_a_region_error_only_for_its_start() {
    let middle = Middle::new().await;
    let scan = |start| ScanLockRequest {
        start_key: middle.key(start),
        end_key: middle.key("zz"),
        max_version: middle.now,
        limit: 10,
        ..Default::default()
    };
    for start in ["g", "p"] {
        assert_eq!(middle.answer(scan(start)).await.error, None);
    }
    for start in ["a", "y"] {
        assert_eq!(middle.ask(scan(start)).await, None);
    }
    middle.cluster.clear().await;
}

#[tokio::test]
async fn a_write_with_a_key_outside_gets_a_key_error_and_locks_nothing() {
    let middle = Middle::new().await;
    let prewrite = PrewriteRequest {
        mutations: middle.mutations(Op::Del),
        primary_lock: middle.key("h"),
        start_version: middle.now,
        lock_ttl: 60_000,
        ..Default::default()
    };
    assert_aborted(middle.answer(prewrite).await.errors);
    let lock = PessimisticLockRequest {
        mutations: middle.mutations(Op::PessimisticLock),
        primary_lock: middle.key("h"),
        start_version: middle.now,
        for_update_ts: middle.now,
        lock_ttl: 60_000,
        ..Default::default()
    };
    assert_aborted(middle.answer(lock).await.errors);
    let scan = ScanLockRequest { max_version: middle.now, limit: 10, ..Default::default() };
    assert_eq!(middle.answer(scan).await.locks, []);
    middle.cluster.clear().await;
}

#[tokio::test]
async fn ending_or_checking_a_transaction_at_a_key_outside_gets_a_key_error() {
    let middle = Middle::new().await;
    let start_version = middle.now;
    let keys = || middle.keys(&["z"]);
    let commit = CommitRequest {
        keys: keys(),
        start_version,
        commit_version: start_version + 1,
        ..Default::default()
    };
    assert_aborted(middle.answer(commit).await.error);
    let rollback = BatchRollbackRequest { keys: keys(), start_version, ..Default::default() };
    assert_aborted(middle.answer(rollback).await.error);
    let release = PessimisticRollbackRequest {
        keys: keys(),
        start_version,
        for_update_ts: start_version,
        context: None,
    };
    assert_aborted(middle.answer(release).await.errors);
    let resolve = ResolveLockRequest { keys: keys(), start_version, ..Default::default() };
    assert_aborted(middle.answer(resolve).await.error);
    let secondaries = CheckSecondaryLocksRequest { keys: keys(), start_version, context: None };
    assert_aborted(middle.answer(secondaries).await.error);
    let status =
        CheckTxnStatusRequest { primary_key: middle.key("z"), lock_ts: start_version, ..Default::default() };
    assert_aborted(middle.answer(status).await.error);
    let heartbeat =
        TxnHeartBeatRequest { primary_lock: middle.key("z"), start_version, ..Default::default() };
    assert_aborted(middle.answer(heartbeat).await.error);
    middle.cluster.clear().await;
}
