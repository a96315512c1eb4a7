//! Transfers between accounts, for `TRANSFER_SECONDS`. On a real cluster, stores may be killed meanwhile.

use std::collections::HashMap;

use futures::future::join_all;
use tokio::time::Instant;

use super::*;
use braid_kv::{Mode, Outcome, ScanOptions};

const ACCOUNTS: u8 = 26;
const TELLERS: u8 = 6;

fn account(number: u8) -> Bytes {
    vec![b'a', b'a' + number % ACCOUNTS].into()
}

fn balance(value: Option<Bytes>) -> i64 {
    value.map_or(0, |value| i64::from_be_bytes(value[..].try_into().unwrap()))
}

/// Moves one unit, and records that under `name`.
async fn transfer(store: &Tikv, mode: Mode, name: &Bytes, pair: [u8; 2]) -> Result<Outcome, KvError> {
    let (mut txn, mut keys) = (store.begin(mode).await?, pair.map(account));
    keys.sort();
    let values = match mode {
        Mode::Optimistic => txn.get_many(&keys).await?,
        Mode::Pessimistic => txn.lock_all_for_update(&keys, Duration::from_secs(5)).await?,
    };
    for (key, value) in keys.into_iter().zip(values) {
        let change = if key == account(pair[0]) { -1 } else { 1 };
        txn.put(key, (balance(value) + change).to_be_bytes().to_vec().into());
    }
    txn.insert(name.clone(), pair.to_vec().into());
    Ok(txn.commit().await)
}

/// Returns each transfer's name, whether it happened if that is known, and when it ended.
async fn teller(stores: &[Tikv; 2], number: u8, until: Instant) -> Vec<(Bytes, Option<bool>, Instant)> {
    let mode = if number == 0 { Mode::Pessimistic } else { Mode::Optimistic };
    let (own, other) = (&stores[usize::from(number % 2)], &stores[usize::from(1 - number % 2)]);
    let (random, mut told): (&dyn Random, _) = (&braid_types::SeededRandom::new(number.into()), Vec::new());
    while Instant::now() < until {
        let [from, step]: [u8; 2] = random.bytes();
        let pair = [from % ACCOUNTS, from % ACCOUNTS + 1 + step % (ACCOUNTS - 1)];
        let name = Bytes::from(format!("t{number}-{}", told.len()));
        let happened = match transfer(own, mode, &name, pair).await {
            Ok(Outcome::Committed(_)) => Some(true),
            Ok(Outcome::Unknown(_)) => None,
            _ => Some(false),
        };
        told.push((name.clone(), happened, Instant::now()));
        let keys: Vec<Bytes> = (0..ACCOUNTS).map(account).chain([name]).collect();
        if let Ok(mut values) = async { other.snapshot().await?.get_many(&keys).await }.await {
            let is_seen = values.pop().unwrap().is_some();
            assert!(happened.is_none_or(|happened| happened == is_seen), "{happened:?}");
            assert_eq!(values.into_iter().map(balance).sum::<i64>(), 0);
        }
    }
    told
}

#[tokio::test]
async fn balances_are_those_of_the_acknowledged_transfers() {
    let seconds = braid_test_inputs::number("TRANSFER_SECONDS", 1);
    let place = TestPlace::new().await;
    println!("accounts aa to az, transfers from t on: {}", place.uri());
    let stores = [place.open(settings(), clock()).await, place.open(settings(), clock()).await];
    let until = Instant::now() + Duration::from_secs(seconds);
    let told = join_all((0..TELLERS).map(|number| teller(&stores, number, until))).await.concat();

    let snapshot = stores[0].snapshot().await.unwrap();
    let made = snapshot.scan(&KeyRange::prefix(b"t"), ScanOptions::first(usize::MAX)).await.unwrap();
    let made: HashMap<Bytes, Bytes> = made.into_iter().collect();
    for (name, happened, _) in &told {
        assert!(happened.is_none_or(|happened| happened == made.contains_key(name)), "{name:?}");
    }
    for key in (0..ACCOUNTS).map(account) {
        let count = |side: usize| made.values().filter(|pair| account(pair[side]) == key).count();
        let expected = i64::try_from(count(1)).unwrap() - i64::try_from(count(0)).unwrap();
        assert_eq!(balance(snapshot.get(&key).await.unwrap()), expected);
    }
    let mut times: Vec<_> = told.iter().filter(|told| told.1 == Some(true)).map(|told| told.2).collect();
    times.sort();
    let pause = times.windows(2).map(|pair| pair[1] - pair[0]).max().unwrap_or_default();
    let unknown = told.iter().filter(|told| told.1.is_none()).count();
    println!("{} of {} committed, {unknown} unknown; none for {pause:?}", times.len(), told.len());
}
