//! Old versions, leftover locks and dropped ranges.

use std::time::Duration;

use super::support::{
    KillableClient, all, b, begin, client, client_with, get, impatient, memory, pairs, put, settings,
    small_cluster, split_cluster,
};
use crate::testing::{Call, Effect, Filter, Options, Release, TestCluster, When};
use crate::{Error, KeyRange, Settings, Timestamp};

/// Leaves a lock on each key, from transactions of a dead client.
async fn leave_locks(cluster: &TestCluster, keys: &'static [&'static str]) {
    let mortal = KillableClient::connect(cluster, Settings { one_phase: false, ..settings() }).await;
    let mut locked = cluster.stop(Filter::on(Call::KvCommit), When::Before);
    let mut held = Vec::new();
    for key in keys {
        mortal.spawn(move |client| async move {
            let mut txn = begin(&client).await;
            txn.put(b(key), b("left"));
            drop(txn.commit().await);
        });
        held.push(locked.reached().await);
    }
    mortal.kill();
    held.into_iter().for_each(crate::testing::Held::lose);
    assert_eq!(cluster.locks().len(), keys.len());
}

#[tokio::test(start_paused = true)]
async fn all_locks_up_to_a_timestamp_are_resolved_in_every_region() {
    let cluster = split_cluster(&["c", "m", "t"]).await;
    let client = client(&cluster).await;
    leave_locks(&cluster, &["a", "b", "d", "z"]).await;
    let early = client.timestamp().await.unwrap();
    leave_lock(&cluster, Settings { one_phase: false, ..settings() }, "later").await;
    let some = KeyRange::new("b", "m");
    assert_eq!(client.resolve_locks_in(&some, early).await, Ok(2), "of the range alone");
    assert_eq!(client.resolve_locks(early).await, Ok(2), "alive or not");
    assert_eq!(cluster.locks().len(), 1, "what began later stays");
    assert_eq!(client.resolve_locks(early).await, Ok(0));
}

/// Leaves the lock of a client that dies before it commits; it must commit in two phases.
async fn leave_lock(cluster: &TestCluster, settings: Settings, key: &'static str) {
    let mortal = KillableClient::connect(cluster, settings).await;
    let mut locked = cluster.stop(Filter::on(Call::KvCommit), When::Before);
    mortal.spawn(move |client| async move { put(&client, &[(key, "")]).await });
    let held = locked.reached().await;
    mortal.kill();
    held.lose();
}

#[tokio::test(start_paused = true)]
async fn garbage_is_collected_up_to_the_retention_after_its_locks_were_resolved() {
    let cluster = split_cluster(&["m"]).await;
    let client = client(&cluster).await;
    put(&client, &[("a", "old")]).await;
    leave_locks(&cluster, &["b", "z"]).await;
    cluster.advance(Duration::from_secs(25 * 60 * 60));
    put(&client, &[("a", "new")]).await;
    let now = client.timestamp().await.unwrap();
    let safe_point = client.collect_garbage().await.unwrap();
    let age = now.physical() - safe_point.physical();
    assert!(age <= 24 * 60 * 60 * 1000, "{age}");
    assert_eq!(u64::from(safe_point), cluster.safe_point());
    assert!(cluster.locks().is_empty());
    assert_eq!(all(&client).await, pairs(&[("a", "new")]));
}

#[tokio::test(start_paused = true)]
async fn what_other_services_still_need_is_kept() {
    let cluster = small_cluster().await;
    let client = client(&cluster).await;
    cluster.advance(Duration::from_secs(30 * 60 * 60));
    let needed = client.timestamp().await.unwrap().before(Duration::from_secs(25 * 60 * 60));
    cluster.set_service_safe_point("backup", needed.into());
    assert_eq!(client.collect_garbage().await, Ok(needed));
}

/// TiDB's collector knows TiDB's retention; PD does not.
#[tokio::test(start_paused = true)]
async fn beside_tidb_its_history_is_not_shortened() {
    for keyspace in [None, Some("one")] {
        let keyspaces = keyspace.iter().map(|name| ((*name).to_owned(), 1)).collect();
        let cluster = TestCluster::start(Options { keyspaces, ..memory() }).await.unwrap();
        cluster.write(b"mBootstra\xffpKey\0\0\0\0\xfb\0\0\0\0\0\0\0s", b"1");
        let keyspace = keyspace.map(str::to_owned);
        let client = client_with(&cluster, Settings { keyspace, ..settings() }).await;
        cluster.advance(Duration::from_secs(30 * 60 * 60));
        assert_eq!(client.collect_garbage().await, Ok(Timestamp::default()));
        assert_eq!(cluster.safe_point(), 0);
    }
}

#[tokio::test(start_paused = true)]
async fn a_split_among_the_keys_that_reveal_tidb_does_not_stop_the_collector() {
    for has_tidb in [false, true] {
        let cluster = split_cluster(&["mBootstrap"]).await;
        if has_tidb {
            cluster.write(b"mBootstra\xffpKey", b"1");
        }
        let client = client(&cluster).await;
        cluster.advance(Duration::from_secs(30 * 60 * 60));
        let safe_point = client.collect_garbage().await.unwrap();
        assert_eq!(safe_point == Timestamp::default(), has_tidb);
    }
}

#[tokio::test(start_paused = true)]
async fn a_client_without_retention_collects_nothing() {
    let cluster = small_cluster().await;
    let client = client_with(&cluster, Settings { retention: None, ..settings() }).await;
    cluster.advance(Duration::from_secs(30 * 60 * 60));
    assert_eq!(client.collect_garbage().await, Ok(Timestamp::default()));
    assert_eq!(cluster.safe_point(), 0);
}

#[tokio::test(start_paused = true)]
async fn other_collectors_keep_what_is_still_read_here() {
    let cluster = small_cluster().await;
    let client = client_with(&cluster, Settings { retention: None, ..settings() }).await;
    client.collect_garbage().await.unwrap();
    let now = client.timestamp().await.unwrap();
    let collected = cluster.set_service_safe_point("gc_worker", now.into());
    assert_eq!(Timestamp::from(collected).physical(), now.physical() - 10 * 60 * 1000);
}

/// PD refuses to go back; newer releases say so with an error.
#[tokio::test(start_paused = true)]
async fn a_collector_that_is_ahead_is_left_alone() {
    for release in [Release::V8_5, Release::Main] {
        let cluster = TestCluster::start(Options { release, ..memory() }).await.unwrap();
        let client = client(&cluster).await;
        cluster.advance(Duration::from_secs(30 * 60 * 60));
        let ahead = client.timestamp().await.unwrap().before(Duration::from_secs(60 * 60));
        cluster.set_service_safe_point("gc_worker", ahead.into());
        cluster.take_counts();
        client.collect_garbage().await.unwrap();
        assert!(cluster.take_counts().total() < 10, "{release:?}: it is not tried again and again");
        assert_eq!(cluster.safe_point(), 0);
    }
}

#[tokio::test(start_paused = true)]
async fn a_keyspace_with_a_safe_point_of_its_own_moves_that_alone() {
    let keyspaces = vec![("one".to_owned(), 1), ("two".to_owned(), 2)];
    let cluster = TestCluster::start(Options { keyspaces, separate_gc: true, ..memory() }).await.unwrap();
    let of = |name: &str| Settings { keyspace: Some(name.into()), one_phase: false, ..settings() };
    leave_lock(&cluster, of("two"), "a").await;
    cluster.advance(Duration::from_secs(25 * 60 * 60));
    let client = client_with(&cluster, of("one")).await;
    // TiDB collects the rest of the cluster after minutes.
    cluster.set_service_safe_point("gc_worker", client.timestamp().await.unwrap().into());
    let safe_point = client.collect_garbage().await.unwrap();
    assert!(safe_point > Timestamp::default());
    assert_eq!(cluster.keyspace_safe_point(1), u64::from(safe_point));
    assert_eq!((cluster.keyspace_safe_point(2), cluster.safe_point()), (0, 0));
    assert_eq!(cluster.locks().len(), 1, "the other keyspace's lock is its own affair");
    assert_eq!(client.collect_garbage().await.unwrap(), safe_point, "nothing more is to be forgotten yet");
}

/// A store processes all of its files.
#[tokio::test(start_paused = true)]
async fn a_store_may_take_minutes_to_destroy_a_range() {
    let cluster = split_cluster(&[]).await;
    let client = client(&cluster).await;
    put(&client, &[("a", "1")]).await;
    let slow = Effect::Delay(Duration::from_secs(200));
    cluster.inject(Filter::on(Call::UnsafeDestroyRange).at_store(3), slow);
    client.destroy_range(&KeyRange::new("a", "b")).await.unwrap();
    assert_eq!(cluster.count(Call::UnsafeDestroyRange), 3);
}

/// Stores assert both bounds, and all of them get the request.
#[tokio::test(start_paused = true)]
async fn a_range_without_bounds_is_never_destroyed() {
    let cluster = small_cluster().await;
    let client = client(&cluster).await;
    for range in [KeyRange::all(), KeyRange::new("a", ""), KeyRange::new("", "a")] {
        assert!(matches!(client.destroy_range(&range).await, Err(Error::Refused { .. })), "{range:?}");
    }
    assert_eq!(cluster.count(Call::UnsafeDestroyRange), 0);
}

#[tokio::test(start_paused = true)]
async fn the_safe_point_stays_while_a_lock_cannot_be_resolved() {
    let cluster = split_cluster(&["m"]).await;
    let client = client_with(&cluster, impatient()).await;
    leave_locks(&cluster, &["z"]).await;
    cluster.advance(Duration::from_secs(25 * 60 * 60));
    for call in [Call::KvScanLock, Call::KvCheckTxnStatus, Call::KvResolveLock] {
        let fault = cluster.inject(Filter::on(call), Effect::LoseRequest);
        assert!(matches!(client.collect_garbage().await, Err(Error::Deadline { .. })));
        assert_eq!(cluster.safe_point(), 0);
        cluster.withdraw(&fault);
    }
    assert!(client.collect_garbage().await.unwrap() > Timestamp::default());
}

#[tokio::test(start_paused = true)]
async fn a_range_is_destroyed_on_every_store() {
    let cluster = split_cluster(&["c", "e"]).await;
    let client = client(&cluster).await;
    put(&client, &[("a", "1"), ("b", "1"), ("d", "1"), ("f", "1")]).await;
    client.close().await;
    let client = super::support::client(&cluster).await;
    cluster.move_leader(b"d", Some(2));
    cluster.move_leader(b"f", Some(3));
    let before = client.snapshot().await.unwrap();
    client.destroy_range(&KeyRange::new("b", "f")).await.unwrap();
    assert_eq!(all(&client).await, pairs(&[("a", "1"), ("f", "1")]));
    assert_eq!(before.get(b"d").await, Ok(None), "it is gone from history too");
    assert_eq!(cluster.count(Call::UnsafeDestroyRange), 3);
    client.destroy_range(&KeyRange::new("b", "b")).await.unwrap();
    assert_eq!(cluster.count(Call::UnsafeDestroyRange), 3);
}

#[tokio::test(start_paused = true)]
async fn a_range_is_destroyed_only_when_every_store_has_done_it() {
    let cluster = split_cluster(&[]).await;
    let client = client_with(&cluster, impatient()).await;
    let range = KeyRange::new("a", "b");
    let fault = cluster.inject(Filter::on(Call::UnsafeDestroyRange).at_store(3), Effect::LoseReply);
    assert!(matches!(client.destroy_range(&range).await, Err(Error::Deadline { .. })));
    cluster.withdraw(&fault);
    cluster.inject(Filter::on(Call::GetAllStores).times(2), Effect::Empty);
    client.destroy_range(&range).await.unwrap();
    cluster.stop_store(2).await;
    assert!(matches!(client.destroy_range(&range).await, Err(Error::Deadline { .. })));
}

#[tokio::test(start_paused = true)]
async fn the_garbage_of_all_keyspaces_is_collected_together() {
    let keyspaces = vec![("one".to_owned(), 1), ("two".to_owned(), 2)];
    let cluster = TestCluster::start(Options { keyspaces, ..memory() }).await.unwrap();
    let of = |name: &str| Settings { keyspace: Some(name.into()), one_phase: false, ..settings() };
    leave_lock(&cluster, of("two"), "a").await;
    cluster.advance(Duration::from_secs(25 * 60 * 60));
    let client = client_with(&cluster, of("one")).await;
    client.collect_garbage().await.unwrap();
    assert!(cluster.locks().is_empty(), "the other keyspace's lock would stay behind the safe point");
    assert_eq!(get(&client, "a").await, None);
}
