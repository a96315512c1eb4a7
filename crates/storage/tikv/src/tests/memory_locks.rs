//! Reads that encounter the in-memory locks of a commit that is not replicated yet.

use std::time::Duration;

use tokio::task::JoinHandle;

use super::support::{b, calls, client, pairs, put, small_cluster};
use crate::testing::{Call, Filter, Held, TestCluster, When};
use crate::{Client, KeyRange, ScanOptions, Snapshot};

/// Writes three keys, and holds a new value of "b" just before its replication.
async fn replicating(cluster: &TestCluster, client: &Client) -> (Held, JoinHandle<()>) {
    put(client, &[("a", "1"), ("b", "1"), ("c", "1")]).await;
    let mut decided = cluster.stop(Filter::on(Call::KvPrewrite).times(1), When::Replicating);
    let writer = client.clone();
    let writing = tokio::spawn(async move { put(&writer, &[("b", "2")]).await });
    (decided.reached().await, writing)
}

/// Resumes the commit once a read has encountered its lock, and returns the read's result.
async fn read_through<T, F>(read: impl FnOnce(Snapshot) -> F) -> (T, Vec<(Call, u64)>)
where
    T: Send + 'static,
    F: Future<Output = T> + Send + 'static,
{
    let cluster = small_cluster().await;
    let client = client(&cluster).await;
    let (commit, writing) = replicating(&cluster, &client).await;
    cluster.advance(Duration::from_secs(1));
    let snapshot = client.snapshot().await.unwrap();
    calls(&cluster);
    let mut met = cluster.stop(Filter::on(Call::KvCheckTxnStatus).times(1), When::Before);
    let reading = tokio::spawn(read(snapshot));
    let question = met.reached().await;
    commit.release();
    writing.await.unwrap();
    question.release();
    (reading.await.unwrap(), calls(&cluster))
}

#[tokio::test(start_paused = true)]
async fn a_one_phase_commit_under_way_does_not_fail_a_read_of_many_keys() {
    let (values, calls) =
        read_through(|snapshot| async move { snapshot.batch_get(&["a", "b", "c"].map(b)).await.unwrap() })
            .await;
    assert_eq!(values, ["1", "2", "1"].map(|value| Some(b(value))));
    let expected =
        [(Call::KvBatchGet, 2), (Call::KvCheckTxnStatus, 1), (Call::KvResolveLock, 1), (Call::Tso, 1)];
    assert_eq!(calls, expected);
}

#[tokio::test(start_paused = true)]
async fn a_one_phase_commit_under_way_does_not_fail_a_get() {
    let (value, _) = read_through(|snapshot| async move { snapshot.get(b"b").await }).await;
    assert_eq!(value, Ok(Some(b("2"))));
}

#[tokio::test(start_paused = true)]
async fn a_one_phase_commit_under_way_does_not_fail_a_scan() {
    for options in [ScanOptions::first(9), ScanOptions::last(9)] {
        let (read, _) =
            read_through(move |snapshot| async move { snapshot.scan(&KeyRange::all(), options).await }).await;
        let mut expected = pairs(&[("a", "1"), ("b", "2"), ("c", "1")]);
        if options.reverse {
            expected.reverse();
        }
        assert_eq!(read, Ok(expected));
    }
}

/// Since 8.5.7, stores call PD before they answer a status check.
#[tokio::test(start_paused = true)]
async fn a_commit_that_is_done_in_a_moment_is_not_asked_about() {
    let cluster = small_cluster().await;
    let client = client(&cluster).await;
    let (commit, writing) = replicating(&cluster, &client).await;
    let snapshot = client.snapshot().await.unwrap();
    calls(&cluster);
    let mut met = cluster.stop(Filter::on(Call::KvGet).times(1), When::After);
    let reading = tokio::spawn(async move { snapshot.get(b"b").await });
    let answer = met.reached().await;
    commit.release();
    writing.await.unwrap();
    answer.release();
    assert_eq!(reading.await.unwrap(), Ok(Some(b("2"))));
    assert_eq!(calls(&cluster), [(Call::KvGet, 2)]);
}

#[tokio::test(start_paused = true)]
async fn a_one_phase_commit_under_way_does_not_fail_a_search_for_old_locks() {
    let cluster = small_cluster().await;
    let client = client(&cluster).await;
    let (commit, writing) = replicating(&cluster, &client).await;
    let now = client.timestamp().await.unwrap();
    let mut met = cluster.stop(Filter::on(Call::KvScanLock).times(1), When::After);
    let sweeper = client.clone();
    let sweeping = tokio::spawn(async move { sweeper.resolve_locks(now).await });
    met.reached().await.release();
    commit.release();
    writing.await.unwrap();
    assert_eq!(sweeping.await.unwrap(), Ok(0));
}
