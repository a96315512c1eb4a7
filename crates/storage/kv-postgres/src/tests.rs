//! Tests on the real PostgreSQL in `BRAID_TEST_POSTGRES`, each in a schema of its own. `make test-postgres-port` starts one.

mod confirmations;
mod history;
mod open_snapshot;

use crate::{Postgres, PostgresSettings, PostgresUri, connection::Connection};
use braid_kv::{
    Conflict, ConflictReason, KeyRange, Kv, KvError, Limits, Mode, Outcome, Prefetch, ScanOptions, Timestamp,
    Transaction,
    conformance::{self, Subject},
};
use braid_types::{Random, SystemRandom};
use bytes::Bytes;
use futures::future::join_all;
use std::{collections::BTreeMap, sync::Arc, time::Duration};

const LONG: Duration = Duration::from_secs(30);

/// A new schema.
struct Place(PostgresUri);

impl Place {
    fn new() -> Self {
        let mut uri: PostgresUri =
            std::env::var("BRAID_TEST_POSTGRES").expect("BRAID_TEST_POSTGRES").parse().unwrap();
        uri.schema = format!("test_{}", hex::encode((&SystemRandom as &dyn Random).bytes::<8>()));
        Self(uri)
    }

    /// Opens the store as another process would.
    async fn open(&self) -> Postgres {
        Postgres::connect(&self.0, PostgresSettings::default(), &SystemRandom).await.unwrap()
    }

    /// Runs statements, in which `@` stands for the schema, and returns the number that the last one selects.
    async fn sql(&self, statements: &str) -> Option<u64> {
        let connection = Connection::open(&self.0, &self.0.servers[0]).await.unwrap();
        connection.write("upkeep", &statements.replace('@', &self.0.schema)).await.unwrap().number(0)
    }

    /// Moves the timestamps ahead.
    async fn pass(&self, minutes: u64) {
        self.sql(&format!(
            "select @.wait_for_turn(); \
             insert into @.turn select ts + ({minutes} * 60000::int8 << 18), written, floor, history from @.newest; \
             select @.confirm(true)"
        ))
        .await;
    }
}

async fn committed(txn: Box<dyn Transaction>) -> Timestamp {
    match txn.commit().await {
        Outcome::Committed(timestamp) => timestamp,
        other => panic!("{other:?}"),
    }
}

async fn writing(kv: &Postgres, mode: Mode, key: &'static str, value: &'static str) -> Box<dyn Transaction> {
    let mut txn = kv.begin(mode).await.unwrap();
    txn.put(key.into(), value.into());
    txn
}

async fn put(kv: &Postgres, key: &'static str, value: &'static str) -> Timestamp {
    committed(writing(kv, Mode::Optimistic, key, value).await).await
}

fn is_late(outcome: &Outcome) -> bool {
    matches!(outcome, Outcome::Refused(KvError::Unavailable { cause }) if cause.contains("lost its locks"))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs PostgreSQL"]
async fn it_conforms_to_the_port() {
    conformance::run_all(|| async {
        let limits = Limits { keys: 20_000, bytes: 16 << 20, transactions: 256, ..Limits::default() };
        let settings = PostgresSettings { limits, lanes: 4, ..PostgresSettings::default() };
        Subject::new(Arc::new(Postgres::connect(&Place::new().0, settings, &SystemRandom).await.unwrap()))
            .with_limits(limits)
    })
    .await;
}

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn processes_that_start_together_get_one_store() {
    let place = Place::new();
    let stores = join_all((0..4).map(|_| place.open())).await;
    assert!(stores.iter().all(|store| store.home() == stores[0].home()));
    assert_ne!(Place::new().open().await.home(), stores[0].home());
    place.sql("update @.head set version = 3").await;
    let error = Postgres::connect(&place.0, PostgresSettings::default(), &SystemRandom).await.unwrap_err();
    assert!(error.to_string().contains("has version 3"), "{error}");
}

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn long_keys_are_read_scanned_and_destroyed_as_in_a_map() {
    let (kv, mut random) = (Place::new().open().await, fastrand::Rng::with_seed(1));
    // Random bytes, because repeated ones would be compressed to fit the index.
    let mut stems = vec![vec![0xff; 2000]];
    stems.extend((0..2).map(|_| std::iter::repeat_with(|| random.u8(..)).take(2000).collect::<Vec<_>>()));
    let filling: Vec<_> = std::iter::repeat_with(|| random.u8(..)).take(14_000).collect();
    let key = |random: &mut fastrand::Rng| {
        let mut key = stems[random.usize(..3)][..[1, 1999, 2000, 2000, 2000][random.usize(..5)]].to_vec();
        key.extend(std::iter::repeat_n((), random.usize(..4)).map(|()| [0, 7, 0xff][random.usize(..3)]));
        key.extend(if random.u8(..8) == 0 { &filling[..] } else { &[] });
        Bytes::from(key)
    };
    let (mut model, mut states) = (BTreeMap::new(), Vec::new());
    for round in 0..120 {
        let mut txn = kv.begin(Mode::Optimistic).await.unwrap();
        for _ in 0..8 {
            let (key, value) = (key(&mut random), Bytes::from(round.to_string()));
            match random.u8(..5) {
                0 => txn.lock(key),
                1 => txn.delete(model.remove_entry(&key).map_or(key, |(key, _)| key)),
                _ => {
                    model.insert(key.clone(), value.clone());
                    txn.put(key, value);
                }
            }
        }
        committed(txn).await;
        if round % 20 == 19 {
            let range = KeyRange::new(key(&mut random), key(&mut random));
            model.retain(|key, _| !range.contains(key));
            kv.destroy(range).await.unwrap();
            states.clear();
        }
        states.push((kv.snapshot().await.unwrap(), model.clone()));
        for _ in 0..8 {
            let (snapshot, model) = &states[random.usize(..states.len())];
            let end = if random.u8(..4) == 0 { Bytes::new() } else { key(&mut random) };
            let range = KeyRange::new(key(&mut random), end);
            let options = ScanOptions { limit: random.usize(..30), reverse: random.bool(), keys_only: false };
            let mut expected: Vec<_> =
                model.clone().into_iter().filter(|(key, _)| range.contains(key)).collect();
            if options.reverse {
                expected.reverse();
            }
            expected.truncate(options.limit);
            assert!(snapshot.scan(&range, options).await.unwrap() == expected, "round {round}");
            if !options.reverse {
                let rows = Prefetch::default().scans([(range.clone(), options.limit)]);
                assert!(snapshot.fetch(&rows).await.unwrap().pages == [expected], "round {round}");
            }
            assert_eq!(snapshot.get(&range.start).await.unwrap(), model.get(&range.start).cloned());
        }
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn a_hold_keeps_other_processes_out_for_as_long_as_its_process_lives() {
    let place = Place::new();
    let (one, other) = (place.open().await, place.open().await);
    let mut holder = one.begin(Mode::Pessimistic).await.unwrap();
    holder.lock_for_update(b"b", LONG).await.unwrap();
    let mut waiter = other.begin(Mode::Pessimistic).await.unwrap();
    let (keys, waited) = (["a", "b", "c"].map(Bytes::from), Duration::from_secs(7));
    assert_eq!(
        waiter.lock_all_for_update(&keys, waited).await,
        Err(KvError::LockTimeout { key: "b".into(), waited })
    );
    for key in ["a", "b"] {
        let outcome = writing(&one, Mode::Optimistic, key, "1").await.commit().await;
        assert_eq!(outcome, Outcome::Conflict(Conflict { key: key.into(), reason: ConflictReason::Held }));
    }
    put(&one, "c", "1").await;
    one.close().await;
    assert_eq!(waiter.lock_all_for_update(&keys, LONG).await.unwrap(), [None, None, Some("1".into())]);
}

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn a_transaction_that_has_lost_a_hold_or_is_settled_cannot_commit() {
    let place = Place::new();
    let kv = place.open().await;
    let mut holder = writing(&kv, Mode::Pessimistic, "written", "1").await;
    holder.lock_for_update(b"a", LONG).await.unwrap();
    place.sql("delete from @.holder").await;
    assert!(holder.lock_for_update(b"b", LONG).await.is_err(), "that would bring the first hold back");
    assert!(is_late(&holder.commit().await));

    let old = writing(&kv, Mode::Optimistic, "written", "1").await;
    place.pass(3).await;
    let snapshot = kv.snapshot().await.unwrap();
    assert!(old.timestamp() < kv.settled(snapshot.timestamp()));
    assert!(is_late(&old.commit().await));
    assert_eq!(kv.snapshot().await.unwrap().get(b"written").await, Ok(None));
}

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn old_versions_go_unless_a_held_snapshot_needs_them() {
    let place = Place::new();
    let kv = place.open().await;
    let rows = || {
        place.sql("select (select count(*) from @.base) + (select count(*) from @.version) + (select count(*) from @.mark)")
    };
    let first = put(&kv, "a", "1").await;
    put(&kv, "a", "2").await;
    let held = kv.held_snapshot().await.unwrap();
    for value in [Some("1"), None] {
        let mut txn = writing(&kv, Mode::Optimistic, "a", "3").await;
        txn.lock("c".into());
        for key in (0..5000).map(|key| Bytes::from(format!("b{key}"))) {
            match value {
                Some(value) => txn.put(key, value.into()),
                None => txn.delete(key),
            }
        }
        committed(txn).await;
    }
    place.pass(19).await;
    kv.collect_garbage().await.unwrap();
    assert_eq!(rows().await, Some(10_006));
    place.pass(3).await;
    kv.collect_garbage().await.unwrap();
    assert_eq!(rows().await, Some(10_006), "the key is still being written");
    assert_eq!(place.sql("select count(*) from @.base where value = '1' and key = 'a'").await, Some(0));
    assert_eq!(held.get(b"a").await, Ok(Some("2".into())));
    assert_eq!(kv.held_snapshot_at(first).await.err(), Some(KvError::SnapshotExpired { timestamp: first }));

    place.sql("update @.pin set until = 0").await;
    kv.collect_garbage().await.unwrap();
    assert_eq!(rows().await, Some(1));
    assert_eq!(place.sql("select count(*) from @.hold").await, Some(0));
    assert!(
        place.sql("select (select count(*) from @.turn) + (select count(*) from @.confirmation)").await
            < Some(10)
    );
    assert_eq!(kv.snapshot().await.unwrap().get(b"a").await, Ok(Some("3".into())));
    let expired = KvError::SnapshotExpired { timestamp: held.timestamp() };
    assert_eq!(held.get(b"a").await, Err(expired.clone()));
    assert_eq!(held.scan(&KeyRange::all(), ScanOptions::first(1)).await, Err(expired));
}

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn a_commit_with_a_warning_is_unknown_and_one_with_an_error_is_refused() {
    let place = Place::new();
    let kv = place.open().await;
    place
        .sql(
            "create function @.fault() returns trigger language plpgsql as $$ begin
               if new.key = 'warned' then raise warning 'not replicated'; end if;
               if new.key = 'full' then raise disk_full; end if;
               if new.key = 'ended' then perform pg_terminate_backend(pg_backend_pid()); end if;
               return new;
             end $$;
             create trigger fault before insert on @.base for each row execute function @.fault()",
        )
        .await;
    let commit = async |key| writing(&kv, Mode::Optimistic, key, "1").await.commit().await;
    assert!(matches!(commit("warned").await, Outcome::Unknown(cause) if cause.contains("not replicated")));
    assert!(matches!(commit("full").await, Outcome::Refused(KvError::DiskFull { .. })));
    assert!(matches!(commit("ended").await, Outcome::Unknown(_)));
    assert!(matches!(commit("fine").await, Outcome::Committed(_)));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs PostgreSQL"]
async fn transfers_of_several_processes_keep_the_sum_in_every_snapshot() {
    let place = Place::new();
    let stores = join_all((0..3).map(|_| place.open())).await;
    let number = |value: &Bytes| i64::from_be_bytes(value[..].try_into().unwrap());
    let client = async |index: usize| {
        let (kv, mut random) = (&stores[index % 3], fastrand::Rng::with_seed(index as u64));
        let (mode, mut commits) = (if index < 3 { Mode::Pessimistic } else { Mode::Optimistic }, 0);
        while commits < 60 {
            let from = random.u8(..15);
            let keys = [from, random.u8(from + 1..16)].map(|account| Bytes::from(vec![account]));
            let mut txn = kv.begin(mode).await.unwrap();
            let values = match mode {
                Mode::Pessimistic => txn.lock_all_for_update(&keys, LONG).await.unwrap(),
                Mode::Optimistic => txn.get_many(&keys).await.unwrap(),
            };
            let all = txn.scan(&KeyRange::all(), ScanOptions::first(16)).await.unwrap();
            assert_eq!(all.iter().map(|(_, value)| number(value)).sum::<i64>(), 0);
            for ((key, value), amount) in keys.into_iter().zip(values).zip([-1, 1]) {
                txn.put(key, (value.as_ref().map_or(0, number) + amount).to_be_bytes().to_vec().into());
            }
            match txn.commit().await {
                Outcome::Committed(at) => {
                    assert!(stores[(index + 1) % 3].snapshot().await.unwrap().timestamp() >= at);
                    commits += 1;
                }
                Outcome::Conflict(_) if mode == Mode::Optimistic => {}
                other => panic!("{other:?}"),
            }
        }
    };
    join_all((0..9).map(client)).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs PostgreSQL"]
async fn others_write_while_a_large_transaction_commits() {
    const GATE: &str = "select pg_advisory_xact_lock('@.pin'::regclass::int8)";
    let place = Place::new();
    let (kv, other) = (place.open().await, place.open().await);
    let function = format!(
        "create function @.gate() returns trigger language plpgsql as $$ begin perform 1 from ({GATE}) g; return new; end $$"
    );
    place.sql(&format!("{function}; create trigger gate before insert on @.base for each row when (new.key = 'b9999') execute function @.gate()")).await;
    let large = async |value: &'static str| {
        let mut txn = kv.begin(Mode::Optimistic).await.unwrap();
        (0..10_000).for_each(|key| txn.put(format!("b{key:04}").into(), value.into()));
        txn
    };
    let values = async |snapshot: Arc<dyn braid_kv::Snapshot>| {
        snapshot.get_many(&["b0000".into(), "b9999".into()]).await.unwrap()
    };

    for (value, loses_holds) in [("lost", true), ("kept", false)] {
        let gate = Connection::open(&place.0, &place.0.servers[0]).await.unwrap();
        gate.run("upkeep", &format!("begin; {}", GATE.replace('@', &place.0.schema))).await.unwrap();
        let commit = tokio::spawn(large(value).await.commit());
        while place.sql("select count(*) from pg_locks where objid = '@.pin'::regclass and not granted").await
            == Some(0)
        {}
        // That is longer than the timestamps that the large transaction has left for others.
        tokio::time::sleep(Duration::from_millis(200)).await;
        let before = put(&other, "a", value).await;
        let outcome = writing(&other, Mode::Optimistic, "b0000", "other").await.commit().await;
        assert_eq!(
            outcome,
            Outcome::Conflict(Conflict { key: "b0000".into(), reason: ConflictReason::Held })
        );
        if loses_holds {
            place.sql("delete from @.holder").await;
        }
        drop(gate);
        match commit.await.unwrap() {
            Outcome::Committed(at) => assert!(!loses_holds && at > before),
            outcome => assert!(loses_holds && is_late(&outcome), "{outcome:?}"),
        }
        assert_eq!(values(other.snapshot_at(before).await.unwrap()).await, [None, None]);
        let expected = (!loses_holds).then(|| Bytes::from(value));
        assert_eq!(values(other.snapshot().await.unwrap()).await, [expected.clone(), expected]);
    }

    let overtaken = large("overtaken").await;
    put(&other, "b9999", "other").await;
    assert_eq!(
        overtaken.commit().await,
        Outcome::Conflict(Conflict { key: "b9999".into(), reason: ConflictReason::Written })
    );
    assert_eq!(values(kv.snapshot().await.unwrap()).await, [Some("kept".into()), Some("other".into())]);
}

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn a_transaction_that_begins_after_a_jump_of_the_clock_is_young() {
    let place = Place::new();
    let kv = place.open().await;
    place
        .sql("create or replace function @.clock() returns int8 language sql as $$ select (date_part('epoch', clock_timestamp()) * 1000)::int8 + 7200000 $$")
        .await;
    let txn = writing(&kv, Mode::Optimistic, "a", "1").await;
    put(&kv, "b", "1").await;
    assert_eq!(txn.get(b"b").await, Ok(None));
    committed(txn).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs PostgreSQL"]
async fn collections_beside_writers_and_destructions_keep_the_newest_state() {
    let place = Place::new();
    let (kv, mut random, mut model) = (place.open().await, fastrand::Rng::with_seed(2), BTreeMap::new());
    // This folds all that has been written, while the next transactions write the same keys again.
    let collect = async || {
        let connection = Connection::open(&place.0, &place.0.servers[0]).await.unwrap();
        let statement =
            format!("select {0}.collect((select ts from {0}.newest), 1000, 0, '')", place.0.schema);
        loop {
            connection.write("upkeep", &statement).await.unwrap();
        }
    };
    let write = async {
        for round in 0..600 {
            let mut txn = kv.begin(Mode::Optimistic).await.unwrap();
            for key in
                std::iter::repeat_with(|| Bytes::from(vec![random.u8(..12)])).take(3).collect::<Vec<_>>()
            {
                if random.u8(..3) == 0 {
                    model.remove(&key);
                    txn.delete(key);
                } else {
                    model.insert(key.clone(), Bytes::from(round.to_string()));
                    txn.put(key, round.to_string().into());
                }
            }
            committed(txn).await;
            if round % 50 == 49 {
                model.retain(|key, _| key[0] >= 4);
                kv.destroy(KeyRange::new(vec![0], vec![4])).await.unwrap();
            }
            let found = kv.snapshot().await.unwrap().scan(&KeyRange::all(), ScanOptions::first(20)).await;
            assert_eq!(BTreeMap::from_iter(found.unwrap()), model, "round {round}");
        }
    };
    tokio::select! {
        () = collect() => {}
        () = write => {}
    }
    place.pass(21).await;
    kv.collect_garbage().await.unwrap();
    let rows = place.sql("select (select count(*) from @.base) + (select count(*) from @.version)").await;
    assert_eq!(rows, Some(model.len() as u64));
}

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn a_collection_waits_for_no_writer_and_folds_no_key_that_is_being_written() {
    let place = Place::new();
    let kv = place.open().await;
    for value in ["1", "2"] {
        put(&kv, "a", value).await;
    }
    place.pass(21).await;
    let writer = Connection::open(&place.0, &place.0.servers[0]).await.unwrap();
    let portion = "begin; select from @.newest, @.write_portion('{a}', '{null}', '{3}', '{p}', '{f}', array[ts], '{1}', 1, ts, ts + 1)";
    writer.run("write", &portion.replace('@', &place.0.schema)).await.unwrap();
    kv.collect_garbage().await.unwrap();
    writer.run("write", "commit").await.unwrap();
    assert_eq!(kv.snapshot().await.unwrap().get(b"a").await, Ok(Some("3".into())));
}

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn a_hold_that_another_has_found_expired_does_not_come_back() {
    let place = Place::new();
    let (one, other) = (place.open().await, place.open().await);
    let mut holder = writing(&one, Mode::Pessimistic, "b", "1").await;
    holder.lock_for_update(b"a", LONG).await.unwrap();
    let frozen = "create function @.stay() returns trigger language plpgsql as $$ begin return null; end $$;
        update @.holder set until = 0; create trigger stay before update on @.holder for each row execute function @.stay()";
    place.sql(frozen).await;
    put(&other, "a", "1").await;
    place.sql("drop trigger stay on @.holder; update @.holder set until = @.clock() + 5000").await;
    assert!(is_late(&holder.commit().await));
}

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn idle_connections_close() {
    let mut place = Place::new();
    let mut uri = place.0.clone();
    uri.application_name.clone_from(&uri.schema);
    place.0.application_name = "observer".to_owned();
    let settings = PostgresSettings { idle_time: Duration::from_secs(2), ..PostgresSettings::default() };
    let kv = Postgres::connect(&uri, settings, &SystemRandom).await.unwrap();
    let (state, all) = (kv.snapshot().await.unwrap(), KeyRange::all());
    join_all((0..8).map(|_| state.scan(&all, ScanOptions::first(1)))).await;
    let connections = || place.sql("select count(*) from pg_stat_activity where application_name = '@'");
    assert!(connections().await > Some(1));
    let closed = async {
        while connections().await != Some(1) {
            tokio::time::sleep(Duration::from_millis(200)).await;
        }
    };
    tokio::time::timeout(LONG, closed).await.unwrap();
    assert_eq!(state.get(b"a").await, Ok(None));
}
