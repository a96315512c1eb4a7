//! The layout that processes choose for a new store.

use braid_kv::{KeyRange, Mode, Outcome, ScanOptions};
use braid_kv_tikv::TestPlace;
use braid_tikv::testing::{Call, Effect, Filter, Options, When};

use super::*;

const ON: &str = "?spread=on";
const OFF: &str = "?spread=off";

fn process(place: &TestPlace, query: &str) -> Bootstrap {
    let kv = KvConfig::Cluster(format!("{}{query}", place.uri()).parse().unwrap());
    Bootstrap::open(None, &kv, Some("5".repeat(64).parse().unwrap())).unwrap()
}

/// Starts a process, and returns how many copies it writes of a hot row, or why it refuses the store.
async fn copies(place: &TestPlace, query: &str, name: &str) -> Result<usize, String> {
    let process = process(place, query);
    let kv = process.open_kv().await.map_err(|error| error.to_string())?.kv;
    let mut txn = kv.begin(Mode::Optimistic).await.unwrap();
    txn.put([&spread_layout().copied[..1], name.as_bytes()].concat().into(), "row".into());
    assert!(matches!(txn.commit().await, Outcome::Committed(_)));
    let raw = process.connect_raw_kv().await.unwrap().kv.snapshot().await.unwrap();
    let rows = raw.scan(&KeyRange::all(), ScanOptions::first(100)).await.unwrap();
    Ok(rows.iter().filter(|(key, _)| key.ends_with(name.as_bytes())).count())
}

#[tokio::test]
async fn the_first_process_decides_and_the_other_layout_is_refused() {
    for (first, other, count, message) in
        [(ON, OFF, 8, "with spread keys"), ("", ON, 1, "without spread keys")]
    {
        let place = TestPlace::started(Options::default()).await;
        assert!(process(&place, other).connect_kv().await.is_ok(), "a check decides nothing");
        assert_eq!(copies(&place, first, "first").await, Ok(count));
        assert!(copies(&place, other, "other").await.unwrap_err().contains(message));
        assert!(process(&place, other).connect_kv().await.is_err());
        assert_eq!(copies(&place, "", "later").await, Ok(count));
    }
}

#[tokio::test]
async fn the_loser_of_a_race_follows_the_winner_or_refuses() {
    for (winner, loser, expected) in [(ON, ON, Some(8)), (ON, "", Some(8)), (ON, OFF, None), ("", ON, None)] {
        let place = TestPlace::started(Options::default()).await;
        let mut stop = place.server().unwrap().stop(Filter::on(Call::KvPrewrite).times(1), When::Before);
        let mut losing = Box::pin(copies(&place, loser, "loser"));
        let held = tokio::select! {
            held = stop.reached() => held,
            result = &mut losing => panic!("its first write was not held: {result:?}"),
        };
        process(&place, winner).open_kv().await.unwrap();
        held.release();
        assert_eq!(losing.await.ok(), expected, "{winner} before {loser}");
    }
}

#[tokio::test]
async fn a_spread_store_has_the_newest_format_even_if_a_reply_is_lost() {
    let place = TestPlace::started(Options::default()).await;
    let server = place.server().unwrap();
    server.inject(Filter::on(Call::KvPrewrite).times(1), Effect::LoseReply);
    assert_eq!(copies(&place, ON, "first").await, Ok(8));
    assert_eq!(server.value(b"Bv").unwrap()[1..5], 6u32.to_be_bytes());
}
