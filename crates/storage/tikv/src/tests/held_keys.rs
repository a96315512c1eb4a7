//! Pessimistic locking and its failure modes.

use std::time::Duration;

use super::support::{
    LONG, b, begin, begin_pessimistic, calls, client, committed, conflict, get, put, small_cluster,
    split_cluster,
};
use crate::testing::{Call, Effect, Filter};
use crate::{ConflictReason, Error};

#[tokio::test(start_paused = true)]
async fn time_without_pd_is_not_spent_waiting_for_a_key() {
    let cluster = small_cluster().await;
    let (holder, other) = (client(&cluster).await, client(&cluster).await);
    let mut txn = begin_pessimistic(&holder).await;
    txn.lock_for_update(b"a", LONG).await.unwrap();
    let mut waiting = begin_pessimistic(&other).await;
    cluster.stall_tso(true);
    let waited = tokio::spawn(async move { waiting.lock_for_update(b"a", Duration::from_secs(1)).await });
    tokio::time::sleep(Duration::from_secs(2)).await;
    cluster.stall_tso(false);
    tokio::time::sleep(Duration::from_millis(500)).await;
    txn.rollback().await;
    assert_eq!(waited.await.unwrap(), Ok(None));
}

#[tokio::test(start_paused = true)]
async fn a_key_that_was_written_first_is_locked_with_one_request() {
    let cluster = small_cluster().await;
    let client = client(&cluster).await;
    put(&client, &[("a", "1")]).await;
    let mut txn = begin_pessimistic(&client).await;
    txn.put(b("a"), b("mine"));
    calls(&cluster);
    for _ in 0..2 {
        assert_eq!(txn.lock_for_update(b"a", LONG).await, Ok(Some(b("1"))));
    }
    assert_eq!(calls(&cluster), [(Call::KvPessimisticLock, 1), (Call::Tso, 2)]);
    committed(txn).await;
}

/// Pessimistic locks are in their store's memory only. Locking the key once more would hide that the first lock was lost.
#[tokio::test(start_paused = true)]
async fn a_key_that_is_locked_again_after_its_store_died_is_not_overwritten() {
    let cluster = split_cluster(&[]).await;
    let (holder, other) = (client(&cluster).await, client(&cluster).await);
    let mut txn = begin_pessimistic(&holder).await;
    assert_eq!(txn.lock_for_update(b"a", LONG).await, Ok(None));
    txn.put(b("a"), b("mine"));
    let leader = cluster.leader_of(b"a").unwrap();
    cluster.stop_store(leader).await;
    cluster.fail_over(leader);
    put(&other, &[("a", "other")]).await;
    txn.lock_for_update(b"a", LONG).await.unwrap();
    assert_eq!(conflict(txn).await, (b("a"), ConflictReason::RolledBack));
    assert_eq!(get(&other, "a").await, Some(b("other")));
}

#[tokio::test(start_paused = true)]
async fn keys_of_one_region_are_locked_with_one_request() {
    let cluster = split_cluster(&["m"]).await;
    let client = client(&cluster).await;
    put(&client, &[("a", "1"), ("z", "2")]).await;
    cluster.unlocked().await;
    let mut txn = begin_pessimistic(&client).await;
    calls(&cluster);
    let values = txn.lock_all_for_update(&["a", "b", "y", "z"].map(b), LONG).await;
    assert_eq!(values, Ok(vec![Some(b("1")), None, None, Some(b("2"))]));
    assert_eq!(calls(&cluster), [(Call::KvPessimisticLock, 2), (Call::Tso, 2)]);
    let mut other = begin(&client).await;
    other.put(b("y"), b("other"));
    assert_eq!(conflict(other).await, (b("y"), ConflictReason::Held));
    txn.put(b("z"), b("3"));
    committed(txn).await;
    client.close().await;
    assert!(cluster.locks().is_empty());
}

#[tokio::test(start_paused = true)]
async fn keys_that_others_hold_are_waited_for_one_by_one() {
    let cluster = small_cluster().await;
    let client = client(&cluster).await;
    let mut holder = begin_pessimistic(&client).await;
    holder.lock_for_update(b"b", LONG).await.unwrap();
    let mut txn = begin_pessimistic(&client).await;
    let keys = ["a", "b", "c"].map(b);
    assert!(matches!(txn.lock_all_for_update(&keys, Duration::ZERO).await, Err(Error::Locked { .. })));
    holder.put(b("b"), b("1"));
    let (locked, ()) =
        tokio::join!(txn.lock_all_for_update(&keys, LONG), async { _ = committed(holder).await });
    assert_eq!(locked, Ok(vec![None, Some(b("1")), None]));
}

#[tokio::test(start_paused = true)]
async fn all_keys_share_one_wait() {
    let cluster = small_cluster().await;
    let client = client(&cluster).await;
    let (mut first, mut second) = (begin_pessimistic(&client).await, begin_pessimistic(&client).await);
    first.lock_for_update(b"a", LONG).await.unwrap();
    second.lock_for_update(b"b", LONG).await.unwrap();
    let wait = Duration::from_secs(2);
    let mut txn = begin_pessimistic(&client).await;
    let started = tokio::time::Instant::now();
    let release = async {
        tokio::time::sleep(wait * 3 / 4).await;
        first.rollback().await;
    };
    let keys = ["a", "b"].map(b);
    let (locked, ()) = tokio::join!(txn.lock_all_for_update(&keys, wait), release);
    assert!(matches!(locked, Err(Error::Locked { .. })), "{locked:?}");
    assert!(started.elapsed() < wait * 5 / 4, "{:?}", started.elapsed());
}

#[tokio::test(start_paused = true)]
async fn busy_keys_are_waited_for_side_by_side() {
    let cluster = small_cluster().await;
    let client = client(&cluster).await;
    let mut holder = begin_pessimistic(&client).await;
    holder.lock_for_update(b"h", LONG).await.unwrap();
    let mut txn = begin_pessimistic(&client).await;
    let delay = Duration::from_millis(100);
    cluster.inject(Filter::on(Call::KvPessimisticLock), Effect::Delay(delay));
    let started = tokio::time::Instant::now();
    let keys = ["a", "b", "c", "d", "e", "f", "g", "h"].map(b);
    let release = async {
        tokio::time::sleep(delay * 3).await;
        holder.rollback().await;
    };
    let (locked, ()) = tokio::join!(txn.lock_all_for_update(&keys, LONG), release);
    assert_eq!(locked, Ok(vec![None; 8]));
    assert!(started.elapsed() < delay * 6, "{:?}", started.elapsed());
}

#[tokio::test(start_paused = true)]
async fn a_lost_reply_to_a_lock_of_many_keys_leaves_none_behind() {
    for effect in [Effect::LoseReply, Effect::LoseRequest] {
        let cluster = small_cluster().await;
        let client = client(&cluster).await;
        cluster.inject(Filter::on(Call::KvPessimisticLock).times(1), effect);
        let mut txn = begin_pessimistic(&client).await;
        assert_eq!(txn.lock_all_for_update(&["a", "b"].map(b), LONG).await, Ok(vec![None, None]));
        txn.rollback().await;
        assert!(cluster.locks().is_empty());
    }
}
