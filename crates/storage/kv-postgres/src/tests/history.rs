//! Restarts and losses, as their rows show them. `tests/system/postgres` has real ones.

use super::*;

async fn goes_back(kv: &Postgres) {
    let left = async { while kv.snapshot().await.err() != Some(KvError::WentBack) {} };
    tokio::time::timeout(LONG, left).await.unwrap();
    assert!(kv.has_gone_back());
}

impl Place {
    /// Takes back all that was written after a state, as a fail-over to a standby that has got no further.
    async fn fail_over_to(&self, state: Timestamp) {
        self.sql(&format!(
            "select @.wait_for_turn(); delete from @.base where ts > {state}; delete from @.turn where ts > {state};
             delete from @.confirmation where ts > {state};
             delete from @.run; update @.history set origin = 'the former primary'"
        ))
        .await;
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn a_restart_ends_open_transactions_and_changes_only_the_lineage() {
    let place = Place::new();
    let kv = place.open().await;
    let before = kv.snapshot_at(put(&kv, "a", "1").await).await.unwrap();
    let open = writing(&kv, Mode::Optimistic, "a", "2").await;
    assert_eq!(kv.lineage(), 0);
    place.sql("delete from @.run").await;
    assert!(kv.destroy(KeyRange::all()).await.is_err_and(|error| error.is_retryable()));
    let other = place.open().await;
    while !matches!(writing(&kv, Mode::Optimistic, "b", "1").await.commit().await, Outcome::Committed(_)) {}
    assert!(is_late(&open.commit().await));
    assert_eq!(before.get(b"a").await, Ok(Some("1".into())));
    assert_ne!(kv.lineage(), 0);
    assert_eq!(other.birthmark(), kv.birthmark());
}

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn nothing_is_read_while_a_dump_is_loaded() {
    let place = Place::new();
    let kv = place.open().await;
    put(&kv, "a", "1").await;
    place.sql("delete from @.run; alter table @.version drop constraint version_pkey; alter table @.turn rename to gone").await;
    place.sql("alter view @.answer rename to question").await;
    assert!(kv.snapshot().await.is_err_and(|error| error.is_retryable()));
    place.sql("alter table @.gone rename to turn; alter view @.question rename to answer").await;
    assert!(kv.snapshot().await.is_err_and(|error| error.to_string().contains("until its dump is loaded")));
    place.sql("alter table @.version add primary key (key, ts)").await;
    assert_eq!(kv.snapshot().await.unwrap().get(b"a").await, Ok(Some("1".into())));
}

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn a_fail_over_that_loses_only_heartbeats_changes_only_the_lineage() {
    let place = Place::new();
    let kv = place.open().await;
    let last = put(&kv, "a", "1").await;
    while kv.snapshot().await.unwrap().timestamp() == last {
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    place.fail_over_to(last).await;
    let other = place.open().await;
    assert_eq!(kv.snapshot().await.unwrap().get(b"a").await, Ok(Some("1".into())));
    assert_ne!(kv.lineage(), 0);
    assert_eq!((other.lineage(), other.birthmark()), (kv.lineage(), kv.birthmark()));
}

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn every_process_notices_a_lost_commit_whoever_writes_first() {
    let place = Place::new();
    let (witness, other) = (place.open().await, place.open().await);
    let kept = put(&witness, "a", "1").await;
    let lost = put(&witness, "b", "1").await;
    let open = writing(&witness, Mode::Optimistic, "c", "1").await;
    place.fail_over_to(kept).await;
    // It writes as a new process would, before any other has looked.
    place
        .sql(
            "select @.open_history(0, null); update @.run set is_confirmed = true;
             insert into @.turn select ts + 1, ts + 1, floor, history from @.newest; select @.confirm(true)",
        )
        .await;
    assert!(!open.commit().await.may_have_happened());
    for kv in [&witness, &other] {
        goes_back(kv).await;
        assert_eq!(kv.confirm_durable().await, Err(KvError::WentBack));
    }
    let new = place.open().await;
    assert_ne!(new.birthmark(), witness.birthmark());
    assert_eq!(place.sql("select count(*) from @.history where lost = began").await, Some(1));
    let keys = ["a", "b", "c"].map(Bytes::from);
    assert_eq!(new.snapshot().await.unwrap().get_many(&keys).await.unwrap(), [Some("1".into()), None, None]);
    assert!(new.snapshot_at(lost).await.unwrap().get(b"a").await.is_err());
}
