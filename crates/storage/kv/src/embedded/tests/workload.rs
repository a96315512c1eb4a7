//! A workload whose transaction outcomes can be verified from the store's content.

use super::*;
use crate::ScanOptions;
use bytes::Bytes;
use tokio::task::JoinSet;

const WRITERS: usize = 3;
const TURNS: usize = 6;
/// Number of keys that one transaction writes atomically.
const KEYS: usize = 3;

/// The reported outcome of a transaction.
#[derive(Debug)]
pub(super) struct ReportedOutcome {
    name: String,
    outcome: Outcome,
}

/// Runs concurrent writers until each has finished or has had a transaction refused. Each round on a store
/// needs its own number.
pub(super) async fn run(store: &Embedded, round: usize) -> Vec<ReportedOutcome> {
    let mut writers = JoinSet::new();
    for writer in 0..WRITERS {
        writers.spawn(write(store.clone(), round, writer));
    }
    writers.join_all().await.into_iter().flatten().collect()
}

async fn write(store: Embedded, round: usize, writer: usize) -> Vec<ReportedOutcome> {
    let mut told = Vec::new();
    for turn in 0..TURNS {
        let Ok(mut txn) = store.begin(Mode::Optimistic).await else { break };
        let name = format!("{round}-{writer}-{turn}");
        for key in 0..KEYS {
            txn.put(key_of(&name, key), Bytes::from(vec![b'v'; 700]));
        }
        // Every writer writes this one too, so that some conflict.
        if turn % 3 == 0 {
            txn.put(Bytes::from_static(b"shared"), Bytes::from(name.clone()));
        }
        let outcome = txn.commit().await;
        told.push(ReportedOutcome { name, outcome });
    }
    told
}

fn key_of(name: &str, key: usize) -> Bytes {
    Bytes::from(format!("{name}/{key}"))
}

/// Checks the store's content against the outcomes reported to its writers.
pub(super) async fn check(store: &Embedded, told: &[ReportedOutcome]) -> Result<(), String> {
    let snapshot = store.snapshot().await.map_err(|error| error.to_string())?;
    for ReportedOutcome { name, outcome } in told {
        let range = KeyRange::prefix(format!("{name}/").as_bytes());
        let found =
            snapshot.scan(&range, ScanOptions::first(9)).await.map_err(|error| error.to_string())?.len();
        let right = match outcome {
            Outcome::Committed(timestamp) => found == KEYS && *timestamp <= snapshot.timestamp(),
            Outcome::Unknown(_) => found == KEYS || found == 0,
            Outcome::Conflict(_) | Outcome::Refused(_) => found == 0,
        };
        if !right {
            return Err(format!("'{name}' was told {outcome:?}, and {found} of its {KEYS} keys are there"));
        }
    }
    Ok(())
}

/// Asserts that the store accepts new transactions, with timestamps above all earlier ones.
pub(super) async fn assert_writable(store: &Embedded, told: &[ReportedOutcome]) {
    let mut txn = store.begin(Mode::Optimistic).await.unwrap();
    txn.put(Bytes::from_static(b"shared"), Bytes::from_static(b"after"));
    let Outcome::Committed(after) = txn.commit().await else { panic!("the store was opened again") };
    for ReportedOutcome { outcome, .. } in told {
        assert!(
            !matches!(outcome, Outcome::Committed(before) if *before >= after),
            "{outcome:?}, then {after}"
        );
    }
}

/// Returns whether any transaction had a matching outcome.
pub(super) fn any(told: &[ReportedOutcome], matching: impl Fn(&Outcome) -> bool) -> bool {
    told.iter().any(|told| matching(&told.outcome))
}
