//! Removing rows, and keeping old states. Rows go in portions, so that nobody waits for long.

use crate::{
    connection::Values,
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
    let (schema, at) = (&database.schema, stamp(timestamp));
    let kept = database.upkeep(|history| format!("select {schema}.keep({history}, '{at}')")).await?;
    if kept.text(0) == Some("t") { Ok(()) } else { Err(KvError::SnapshotExpired { timestamp }) }
}

/// Deletes the rows that no state within the retention needs.
pub(crate) async fn collect_garbage(database: &Database, retention: Duration) -> Result<(), KvError> {
    let (schema, retention) = (&database.schema, retention.as_millis());
    let turn = database
        .upkeep(|history| format!("select floor, ts from {schema}.raise_floor({history}, {retention})"))
        .await?;
    let (floor, newest) = turn.number(0).zip(turn.number(1)).ok_or_else(malformed)?;
    let mut last = format!("0, {}", literal(""));
    loop {
        let statement = format!(
            "select last_ts, encode(last_key, 'hex') from {schema}.collect({floor}, {PORTION}, {last})"
        );
        let reached = delete(database, &statement).await?;
        let Some((timestamp, key)) = reached.number(0).zip(reached.text(1)) else { break };
        last = format!("{timestamp}, {}", literal(key));
    }
    for (table, end) in [("mark", floor), ("hold", floor), ("turn", newest), ("confirmation", newest)] {
        delete_before(database, table, end).await?;
    }
    Ok(())
}

/// Deletes the rows of a table whose timestamp is less than `end`.
async fn delete_before(database: &Database, table: &str, end: u64) -> Result<(), KvError> {
    let (schema, mut reached) = (&database.schema, 0);
    loop {
        let statement = format!(
            "with gone as (delete from {schema}.{table} where ctid = any(array(select ctid from {schema}.{table} \
             where ts > 0 and ts >= {reached} and ts < {end} order by ts limit {PORTION})) returning ts) select count(*), max(ts) from gone"
        );
        let gone = delete(database, &statement).await?;
        match gone.number(1) {
            Some(last) if gone.number(0) == Some(PORTION) => reached = last,
            _ => return Ok(()),
        }
    }
}

/// Runs a statement that deletes rows. A store that has gone back may need them again.
async fn delete(database: &Database, statement: &str) -> Result<Values, KvError> {
    let schema = &database.schema;
    database
        .upkeep(|history| {
            format!("do $$ begin perform {schema}.check_history({history}); end $$; {BY_INDEX} {statement}")
        })
        .await
}

/// Deletes the keys of a range. Their versions are out of reach then, and go with the garbage.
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
                "with portion as materialized (select key from {schema}.base where key >= {low} and key < {high}{tails} \
                 order by key limit {PORTION}), gone as (delete from {schema}.base where key = any(array(select key from portion))) \
                 select encode(key, 'hex') from portion order by key offset {PORTION} - 1"
            );
            match delete(database, &statement).await?.text(0) {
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
