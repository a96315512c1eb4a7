//! A turn is committed before it is durable, and shown only after its confirmation.

use super::*;

/// Holds up confirmations until it is dropped, as a slow disk or a lost standby would.
struct Stall {
    _connection: Connection,
}

impl Place {
    async fn stall_confirmations(&self) -> Stall {
        self.sql(
            "create function @.stall() returns trigger language plpgsql as $$ begin
               perform pg_advisory_xact_lock_shared('@.pin'::regclass::int8); return new;
             end $$;
             create trigger stall before insert on @.confirmation for each row execute function @.stall()",
        )
        .await;
        let connection = Connection::open(&self.0, &self.0.servers[0]).await.unwrap();
        let lock = format!("begin; select pg_advisory_xact_lock('{}.pin'::regclass::int8)", self.0.schema);
        connection.run("upkeep", &lock).await.unwrap();
        Stall { _connection: connection }
    }

    /// Takes a turn that puts a key, as a process that dies before its confirmation.
    async fn put_unconfirmed(&self, key: &str) {
        self.sql(&format!(
            "select from @.newest n, @.write('{{{key}}}', '{{null}}', '{{1}}', '{{p}}', '{{f}}', array[n.ts], '{{1}}', '{{7}}', array[n.ts], \
               '{{f}}', '{{}}', '{{}}', null, n.history)"
        ))
        .await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs PostgreSQL"]
async fn turns_go_on_during_a_flush_but_nothing_tells_of_them_before_it_ends() {
    let place = Place::new();
    let stores = join_all((0..3).map(|_| place.open())).await;
    let mut inserting = stores[1].begin(Mode::Optimistic).await.unwrap();
    inserting.insert("a".into(), "2".into());
    let mut holding = stores[2].begin(Mode::Pessimistic).await.unwrap();
    let stall = place.stall_confirmations().await;
    place.put_unconfirmed("a").await;
    place.put_unconfirmed("b").await;

    let conflict = tokio::spawn(inserting.commit());
    let hold = tokio::spawn(async move { holding.lock_for_update(b"b", LONG).await });
    let commit = tokio::spawn(writing(&stores[0], Mode::Optimistic, "c", "1").await.commit());
    while place.sql("select count(*) from pg_locks where objid = '@.pin'::regclass and not granted").await
        < Some(3)
    {}
    let everything = Prefetch::keys(["a".into()]).scans([(KeyRange::all(), 9)]);
    for kv in &stores {
        for state in [kv.snapshot().await, kv.snapshot_expecting(&everything).await] {
            let fetched = state.unwrap().fetch(&everything).await.unwrap();
            assert_eq!((fetched.values, fetched.pages), (vec![None], vec![Vec::new()]));
        }
    }
    assert!(!conflict.is_finished() && !hold.is_finished() && !commit.is_finished());

    drop(stall);
    assert!(matches!(conflict.await.unwrap(), Outcome::Conflict(_)));
    assert_eq!(hold.await.unwrap(), Ok(Some("1".into())));
    assert!(matches!(commit.await.unwrap(), Outcome::Committed(_)));
    assert_eq!(stores[1].snapshot().await.unwrap().fetch(&everything).await.unwrap().pages[0].len(), 3);
}

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn a_hold_reads_the_turn_of_a_process_that_died_before_its_confirmation() {
    let place = Place::new();
    let kv = place.open().await;
    let mut txn = kv.begin(Mode::Pessimistic).await.unwrap();
    place.put_unconfirmed("a").await;
    assert_eq!(txn.lock_for_update(b"a", LONG).await, Ok(Some("1".into())));
}

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn a_commit_whose_confirmation_fails_is_unknown() {
    let place = Place::new();
    let kv = place.open().await;
    place
        .sql(
            "create function @.fault() returns trigger language plpgsql as $$ begin
               if exists (select from @.base) then raise disk_full; end if; return new;
             end $$;
             create trigger fault before insert on @.confirmation for each row execute function @.fault()",
        )
        .await;
    assert!(matches!(writing(&kv, Mode::Optimistic, "a", "1").await.commit().await, Outcome::Unknown(_)));
    assert_eq!(kv.snapshot().await.unwrap().get(b"a").await, Ok(None));
    place.sql("drop trigger fault on @.confirmation").await;
    put(&kv, "b", "1").await;
    assert_eq!(kv.snapshot().await.unwrap().get(b"a").await, Ok(Some("1".into())));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs PostgreSQL"]
async fn new_connections_leave_no_session_behind_while_a_confirmation_hangs() {
    let place = Place::new();
    let _kv = place.open().await;
    let _stall = place.stall_confirmations().await;
    let hanging =
        || place.sql("select count(*) from pg_locks where objid = '@.pin'::regclass and not granted");
    while hanging().await == Some(0) {}
    let late = place.open().await;
    assert!(late.writable().is_err());
    assert_eq!(hanging().await, Some(1));
}
