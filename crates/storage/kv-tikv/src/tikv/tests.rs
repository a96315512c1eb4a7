mod transfers;

use super::testing::TestPlace;
use super::*;
use braid_kv::{Limits, conformance::Subject};
use braid_types::{ManualClock, Time};
use bytes::Bytes;

fn settings() -> TikvSettings {
    let limits = Limits { keys: 10_000, bytes: 1 << 20, transactions: 64, ..Limits::default() };
    let limits = Limits { key_length: 1 << 10, value_length: 1 << 16, ..limits };
    TikvSettings { limits, lanes: 4, ..TikvSettings::default() }
}

fn clock() -> Arc<ManualClock> {
    Arc::new(ManualClock::at(Time::default()))
}

async fn subject_in(place: TestPlace) -> Subject {
    let clock = clock();
    let store = place.open(settings(), clock.clone()).await;
    // TiKV's records of rollbacks and locks conflict as writes do.
    let subject = Subject::new(Arc::new(store)).with_limits(settings().limits).that_leaves_marks();
    subject.with_clock(move |by| {
        // The server lives as long as the subject.
        let _ = &place;
        clock.advance(by);
    })
}

mod conformance {
    use super::*;

    async fn subject() -> Subject {
        subject_in(TestPlace::new().await).await
    }

    braid_kv::conformance_tests!(subject);
}

mod batched_conformance {
    use super::*;

    async fn subject() -> Subject {
        subject_in(TestPlace::batching().await).await
    }

    braid_kv::conformance_tests!(subject);

    #[tokio::test]
    async fn the_uri_turns_streams_on() {
        let place = TestPlace::batching().await;
        let store = place.open(settings(), clock()).await;
        assert_eq!(store.snapshot().await.unwrap().get(b"a").await, Ok(None));
        assert_ne!(place.server().unwrap().totals().batches, 0);
    }
}

#[tokio::test]
async fn what_is_older_than_the_retention_is_forgotten_and_no_younger_state() {
    use braid_kv::{Mode, Outcome};

    let place = TestPlace::started(braid_tikv::testing::Options::default()).await;
    let server = place.server().expect("it was started");
    let retention = Duration::from_secs(7200);
    let store = place
        .open(
            TikvSettings { retention: Some(retention), max_snapshot_age: retention / 2, ..settings() },
            clock(),
        )
        .await;
    let put = async |value: &'static str| {
        let mut txn = store.begin(Mode::Optimistic).await.unwrap();
        txn.put(Bytes::from_static(b"a"), Bytes::from_static(value.as_bytes()));
        assert!(matches!(txn.commit().await, Outcome::Committed(_)));
        store.snapshot().await.unwrap()
    };
    let first = put("1").await;
    server.advance(Duration::from_secs(6000));
    let second = put("2").await;
    server.advance(Duration::from_secs(3000));
    put("3").await;
    store.collect_garbage().await.unwrap();
    let (oldest, younger) = (u64::from(first.timestamp()), u64::from(second.timestamp()));
    assert!((oldest..younger).contains(&server.safe_point()), "the safe point is two hours ago");
    assert_eq!(second.get(b"a").await.unwrap().as_deref(), Some(&b"2"[..]));
    assert_eq!(store.snapshot().await.unwrap().get(b"a").await.unwrap().as_deref(), Some(&b"3"[..]));
    store.close().await;
    assert_eq!(store.collect_garbage().await, Err(KvError::Closed));
}

#[tokio::test]
async fn another_process_reads_a_held_state_only_until_the_safe_point_has_passed_it() {
    let place = TestPlace::started(braid_tikv::testing::Options::default()).await;
    let settings = TikvSettings { retention: Some(Duration::from_secs(1200)), ..settings() };
    let held = place.open(settings, clock()).await.held_snapshot().await.unwrap();
    held.get(b"a").await.unwrap();
    let timestamp = held.timestamp();
    let expired = Err(KvError::SnapshotExpired { timestamp });
    for (seconds, expected) in [(3000, Ok(None)), (3000, Ok(None)), (4000, expired)] {
        place.server().expect("it was started").advance(Duration::from_secs(seconds));
        let other = place.open(settings, clock()).await;
        other.collect_garbage().await.unwrap();
        assert_eq!(other.held_snapshot_at(timestamp).await.unwrap().get(b"a").await, expected);
    }
}

#[tokio::test]
async fn a_quiet_fence_is_taken_with_one_request() {
    use braid_kv::{Fence, Mode, Outcome};
    use braid_tikv::testing::{Call, Options};

    let place = TestPlace::started(Options::default()).await;
    let server = place.server().expect("it was started");
    let store = place.open(settings(), clock()).await;
    let fence = Fence::new(Bytes::from_static(b"fence/"), 16);
    let mut txn = store.begin(Mode::Pessimistic).await.unwrap();
    txn.lock_for_update(b"branch", Duration::ZERO).await.unwrap();
    server.take_counts();
    let held = fence.exclusive(&mut *txn, Duration::from_secs(60)).await.unwrap();
    let counts = server.take_counts();
    assert_eq!((counts.of(Call::KvPessimisticLock), counts.of(Call::Tso)), (1, 1));
    held.seal(&mut *txn);
    assert!(matches!(txn.commit().await, Outcome::Committed(_)));
}

#[tokio::test]
async fn a_transaction_whose_decisive_key_goes_with_a_destroyed_range_stays_committed_elsewhere() {
    // An async commit, and two phases.
    decisive_key_is_destroyed(Mode::Optimistic).await;
    decisive_key_is_destroyed(Mode::Pessimistic).await;
}

async fn decisive_key_is_destroyed(mode: Mode) {
    use braid_kv::Outcome;
    use braid_tikv::testing::{Call, Effect, Filter, Options};

    let place = TestPlace::started(Options::default()).await;
    let server = place.server().expect("it was started");
    server.split(b"Bm");
    let store = place.open(settings(), clock()).await;
    // The second phase never reaches the other region: its lock stays, and is decided by the first region's key.
    server.inject(Filter::on(Call::KvCommit).with_key("Bz"), Effect::LoseRequest);
    let mut txn = store.begin(mode).await.unwrap();
    if mode == Mode::Pessimistic {
        txn.lock_for_update(b"a", Duration::from_secs(1)).await.unwrap();
    }
    for key in ["a", "z"] {
        txn.put(Bytes::from_static(key.as_bytes()), Bytes::from_static(b"1"));
    }
    assert!(matches!(txn.commit().await, Outcome::Committed(_)));
    while server.locks().len() > 1 {
        tokio::time::sleep(Duration::from_millis(1)).await;
    }
    assert_eq!(server.locks().len(), 1);
    server.advance(Duration::from_secs(600));
    store.destroy(KeyRange::prefix(b"a")).await.unwrap();
    let snapshot = store.snapshot().await.unwrap();
    assert_eq!(snapshot.get(b"a").await.unwrap(), None);
    assert_eq!(snapshot.get(b"z").await.unwrap().as_deref(), Some(&b"1"[..]), "it was not rolled back");
}

/// Removes the keys that a test run left in a real cluster. `make test-tikv` runs this last.
#[tokio::test]
#[ignore = "only for runs that have a name"]
async fn keys_of_this_run_are_removed() {
    use braid_kv::Outcome;

    let run = testing::run().expect("BRAID_TEST_RUN names the run");
    let store = TestPlace::new().await.open(settings(), clock()).await;
    let mut txn = store.begin(Mode::Optimistic).await.unwrap();
    txn.put(Bytes::from_static(b"a"), Bytes::new());
    assert!(matches!(txn.commit().await, Outcome::Committed(_)));
    let KeyRange { start, end } = KeyRange::prefix(format!("~{run}").as_bytes());
    let (client, keys) = (&store.shared.client, braid_tikv::KeyRange::new(start, end));
    client.resolve_locks_in(&keys, client.timestamp().await.unwrap()).await.unwrap();
    client.destroy_range(&keys).await.unwrap();
    assert_eq!(store.snapshot().await.unwrap().get(b"a").await, Ok(None));
}

#[tokio::test]
async fn the_clock_is_that_of_the_cluster_from_the_start() {
    let place = TestPlace::new().await;
    let store = place.open(settings(), clock()).await;
    let first = store.clock().now();
    let of_snapshot = async || {
        let timestamp = braid_tikv::Timestamp::from(u64::from(store.snapshot().await.unwrap().timestamp()));
        Time::default().plus(Duration::from_millis(timestamp.physical()))
    };
    assert!(of_snapshot().await.since(first) < Duration::from_secs(600));
    place.server().into_iter().for_each(|server| server.advance(Duration::from_secs(3600)));
    assert_eq!(of_snapshot().await, store.clock().now());
}

mod long {
    use super::*;

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn a_sealer_gets_its_turn_under_64_busy_lanes_with_a_few_requests_a_lane() {
        use braid_kv::conformance::busy::busy_lanes;
        use braid_tikv::testing::{Call, Options};

        let place = TestPlace::started(Options::default()).await;
        let server = place.server().expect("it was started");
        let settings = TikvSettings { limits: Limits::default(), ..settings() };
        let open = async || Arc::new(place.open(settings, clock()).await) as Arc<dyn Kv>;
        let busy = busy_lanes([open().await, open().await]).await;
        server.take_counts();
        let sealed = busy.held().await;
        let asked = server.take_counts().of(Call::KvPessimisticLock);
        // One request for all stripes. If any was locked, one more for each, plus retries where a writer came
        // first.
        assert!((1..=4 * 64 + 1).contains(&asked), "{asked} requests for 64 stripes");
        busy.seal(sealed).await;
    }
}

#[tokio::test]
async fn a_store_is_not_writable_from_a_failed_commit_until_the_next_that_writes() {
    use braid_kv::Outcome;
    use braid_tikv::testing::{Call, Effect, Filter, Options, RegionFault};

    let place = TestPlace::started(Options::default()).await;
    let client =
        braid_tikv::Settings { commit_deadline: Duration::from_secs(2), ..settings().client(place.uri()) };
    let opened = Tikv::connect_as(place.uri(), client, settings(), clock(), &braid_types::SystemRandom).await;
    let store = opened.unwrap();
    let commits = async |keys: &[&'static str]| {
        let mut txn = store.begin(Mode::Optimistic).await.unwrap();
        for key in keys {
            txn.put(Bytes::from_static(key.as_bytes()), Bytes::from_static(b"1"));
        }
        matches!(txn.commit().await, Outcome::Committed(_))
    };
    let server = place.server().expect("it was started");
    server.inject(Filter::on(Call::KvPrewrite).with_key("Ba"), Effect::Region(RegionFault::DiskFull));
    assert!(!commits(&["a"]).await);
    assert!(commits(&[]).await);
    assert!(matches!(store.writable(), Err(KvError::Unavailable { .. })));
    assert!(commits(&["b"]).await);
    assert_eq!(store.writable(), Ok(()));
}
