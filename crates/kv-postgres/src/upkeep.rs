//! Removing rows, and keeping old states. Rows go in portions, so that nobody waits for long.

use crate::{
    database::Database,
    keys::Segment,
    reads::{malformed, stamp},
};
use braid_kv::{KeyRange, KvError, Timestamp};
use std::time::Duration;

/// The number of rows that one statement deletes.
const PORTION: u64 = 2000;

/// The statistics of a table that has just grown would make the planner read all of it for each portion.
const BY_INDEX: &str =
    "set local enable_seqscan = off; set local enable_bitmapscan = off; set local jit = off;";

/// Keeps the state at a timestamp for a while.
pub(crate) async fn keep(database: &Database, timestamp: Timestamp) -> Result<(), KvError> {
    let kept = database.upkeep(&format!("select {}.keep('{}')", database.schema, stamp(timestamp))).await?;
    if kept.text(0) == Some("t") { Ok(()) } else { Err(KvError::SnapshotExpired { timestamp }) }
}

/// Deletes the versions and the marks of absent keys that no state within the retention needs.
pub(crate) async fn collect_garbage(database: &Database, retention: Duration) -> Result<(), KvError> {
    let schema = &database.schema;
    let raised = database.upkeep(&format!("select {schema}.raise_floor({})", retention.as_millis())).await?;
    let floor = raised.number(0).ok_or_else(malformed)?;
    while database.upkeep(&format!("select {schema}.forget_holds({PORTION})")).await?.number(0)
        == Some(PORTION)
    {}
    for (table, column) in [("past", "until"), ("latest", "dead")] {
        let mut reached = 0;
        loop {
            // A row that a commit has locked is about to be used again.
            let statement = format!(
                "{BY_INDEX} with gone as (delete from {schema}.{table} where ctid = any(array(select ctid from {schema}.{table} \
                 where {column} between {reached} and {floor} order by {column} limit {PORTION} for update skip locked)) \
                 returning {column}) select count(*), max({column}) from gone"
            );
            let gone = database.upkeep(&statement).await?;
            match gone.number(1) {
                Some(last) if gone.number(0) == Some(PORTION) => reached = last,
                _ => break,
            }
        }
    }
    Ok(())
}

/// Deletes the newest versions of a range. The older ones are out of reach then, and go with the garbage.
pub(crate) async fn destroy(database: &Database, range: &KeyRange) -> Result<(), KvError> {
    let schema = &database.schema;
    for segment in Segment::all_of(range) {
        let bound = |test, tail: &Option<Vec<u8>>| {
            tail.as_ref().map(|tail| format!(" and tail {test} {}", literal(&hex::encode(tail))))
        };
        let tails: String =
            [bound(">=", &segment.low_tail), bound("<", &segment.high_tail)].into_iter().flatten().collect();
        let (mut low, high) = (literal(&hex::encode(&segment.low)), literal(&hex::encode(&segment.high)));
        loop {
            let statement = format!(
                "{BY_INDEX} with portion as materialized (select key from {schema}.latest where key >= {low} and key < {high}{tails} \
                 order by key limit {PORTION}), gone as (delete from {schema}.latest where key = any(array(select key from portion))) \
                 select encode(key, 'hex') from portion order by key offset {PORTION} - 1"
            );
            match database.upkeep(&statement).await?.text(0) {
                Some(last) => low = literal(last),
                None => break,
            }
        }
    }
    Ok(())
}

fn literal(hex: &str) -> String {
    format!("$$\\x{hex}$$::bytea")
}
