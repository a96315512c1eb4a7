//! The commit of a transaction that is too large for one turn. Other writers go on meanwhile.
//!
//! 1. It holds the empty key, which Braid does not use. That keeps other large transactions out, and makes timestamps count up in
//!    steps of one. So it can choose a timestamp that nobody reaches before it commits.
//! 2. It holds all its keys, a portion in each turn. From then on, a writer of one of them conflicts, and never waits for a row.
//! 3. It checks and writes its portions in one transaction of PostgreSQL, without a turn.
//! 4. It takes a turn, makes sure that it has not lost its holds, and commits.

use crate::{
    batch::{self, Step, Verdict},
    database::{Database, Turn},
    failure::Failure,
    reads::malformed,
    transaction::Open,
};
use braid_kv::{
    Conflict, ConflictReason, KvError, Timestamp,
    backend::{LOGICAL_BITS, Wait},
};
use bytes::Bytes;
use std::time::Duration;
use tokio::time::Instant;

/// The longest wait for other large transactions.
const QUEUEING: Duration = Duration::from_secs(30);

/// The timestamps that are left for others: 26 million, which stand for 100 milliseconds.
const ROOM: u64 = 100 << LOGICAL_BITS;

pub(crate) async fn commit(database: &Database, open: &mut Open, steps: &[Step]) -> Result<Verdict, Failure> {
    let wait = |limit| Wait { begun: Instant::now(), limit };
    open.hold(&[Bytes::new()], wait(QUEUEING)).await.map_err(|error| match error {
        KvError::LockTimeout { waited, .. } => Failure::refused(KvError::Unavailable {
            cause: format!("other large transactions kept PostgreSQL busy for {waited:?}"),
        }),
        other => Failure::refused(other),
    })?;
    // The holder of a key may be waiting for its turn as a large transaction, so this one must not wait for it.
    match open
        .hold(&steps.iter().map(|step| step.key.clone()).collect::<Vec<_>>(), wait(Duration::ZERO))
        .await
    {
        Ok(_) => {}
        Err(KvError::LockTimeout { key, .. }) => {
            return Ok(Verdict::Conflict(Conflict { key, reason: ConflictReason::Held }));
        }
        Err(error) => return Err(Failure::refused(error)),
    }
    let at = Timestamp::from(u64::from(database.ages.newest()) + ROOM);
    let (connection, schema) = (database.connect().await.map_err(Failure::refused)?, &database.schema);
    let uncommitted = |failure: Failure| Failure::refused(failure.error);
    connection.begin().await.map_err(uncommitted)?;
    let mut rest = steps;
    while !rest.is_empty() {
        let portion = batch::portion(rest);
        let values = connection
            .run("write", &batch::portion_statement(schema, portion, open.owner, open.began, at))
            .await
            .map_err(uncommitted)?;
        let verdict =
            batch::verdicts_of([portion].into_iter(), &values, 0).and_then(|mut verdicts| verdicts.pop());
        let verdict = verdict.ok_or_else(|| Failure::refused(malformed()))?;
        if !matches!(verdict, Verdict::Done(_)) {
            connection.run("write", "rollback").await.map_err(uncommitted)?;
            return Ok(verdict);
        }
        rest = &rest[portion.len()..];
    }
    database.known().check().map_err(Failure::refused)?;
    let (history, age) = (database.known().history.began, database.ages.young());
    let finish =
        format!("select {schema}.finish({history}, '{}', '{}', '{at}'); commit", open.owner, open.began);
    let written = connection.run("write", &finish).await?.number(0).unwrap_or(at.into());
    database.note(Turn { history, newest: written.into(), written, is_durable: true }, age)?;
    Ok(Verdict::Done(at))
}
