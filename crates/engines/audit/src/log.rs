//! Writing records.

use std::collections::VecDeque;
use std::sync::Arc;

use braid_boxed::boxed;
use braid_kv::{Kv, Mode, Outcome, Transaction};
use braid_types::{Clock, Code, Error, Random};
use bytes::Bytes;
use parking_lot::Mutex;
use prost::Message;

use crate::keys;
use crate::record::{self, BATCH_MICROS, Record};

/// Size at which a batch takes no more records, and number of targets in one record.
const BATCH_BYTES: usize = 512 << 10;
const RECORD_TARGETS: usize = 200;

/// Number of batches written in one transaction.
const WRITTEN_AT_ONCE: usize = 8;

/// Maximum number of records of unknown callers between two writes.
const ANONYMOUS_RECORDS: usize = 100;

/// Decides what is dropped first when records cannot be written as fast as they come.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Priority {
    /// A caller that was not authenticated.
    Anonymous,
    /// A read or a refusal.
    Low,
    /// A change.
    High,
}

/// The audit log of an installation, and the records of this process that are not written yet.
pub struct AuditLog {
    pub(crate) kv: Arc<dyn Kv>,
    pub(crate) clock: Arc<dyn Clock>,
    pub(crate) random: Arc<dyn Random>,
    pending: Mutex<Pending>,
    /// Batches that have their keys, so that writing one again adds nothing. Held while writing.
    unwritten: tokio::sync::Mutex<VecDeque<(Bytes, Bytes)>>,
}

#[derive(Default)]
struct Pending {
    records: Vec<Record>,
    bytes: usize,
    anonymous: usize,
}

impl AuditLog {
    /// Opens the log in `kv`.
    pub fn new(kv: Arc<dyn Kv>, random: Arc<dyn Random>) -> Self {
        let clock = kv.clock();
        Self { kv, clock, random, pending: Mutex::default(), unwritten: tokio::sync::Mutex::default() }
    }

    /// Adds a record with the present time. It is written by the next [`flush`](Self::flush).
    pub fn add(&self, mut record: Record, priority: Priority) {
        record.micros = record::micros(self.clock.now());
        let (bytes, mut pending) = (record.encoded_len(), self.pending.lock());
        let has_room = match priority {
            Priority::Anonymous => pending.anonymous < ANONYMOUS_RECORDS,
            Priority::Low => pending.bytes < 16 << 20,
            Priority::High => pending.bytes < 128 << 20,
        };
        if !has_room {
            return metrics::counter!("braid_audit_records_dropped_total").increment(1);
        }
        pending.bytes += bytes;
        pending.anonymous += usize::from(priority == Priority::Anonymous);
        if record.targets.len() <= RECORD_TARGETS {
            return pending.records.push(record);
        }
        let targets = std::mem::take(&mut record.targets);
        record.is_split = true;
        let parts =
            targets.chunks(RECORD_TARGETS).map(|part| Record { targets: part.to_vec(), ..record.clone() });
        pending.records.extend(parts);
    }

    /// Writes all records that were added. After an error they are kept for the next call.
    #[boxed]
    pub async fn flush(&self) -> Result<(), Error> {
        let mut unwritten = self.unwritten.lock().await;
        self.write(&mut unwritten).await?;
        let pending = std::mem::take(&mut *self.pending.lock());
        *unwritten = self.batches(pending.records);
        self.write(&mut unwritten).await
    }

    fn batches(&self, mut records: Vec<Record>) -> VecDeque<(Bytes, Bytes)> {
        records.sort_by_key(|record| record.micros);
        let (mut records, mut batches) = (records.into_iter().peekable(), VecDeque::new());
        while let Some(first) = records.next() {
            let (mut bytes, mut newest, end) =
                (first.encoded_len(), first.micros, first.micros + BATCH_MICROS);
            let mut batch = vec![first];
            while let Some(next) = records.next_if(|next| bytes < BATCH_BYTES && next.micros <= end) {
                (bytes, newest) = (bytes + next.encoded_len(), next.micros);
                batch.push(next);
            }
            let id = keys::batch_id(newest, u64::from_be_bytes(self.random.bytes()));
            batches.push_back((keys::batch(id), record::encode(batch)));
        }
        batches
    }

    async fn write(&self, batches: &mut VecDeque<(Bytes, Bytes)>) -> Result<(), Error> {
        while !batches.is_empty() {
            let (mut txn, count) =
                (self.kv.begin(Mode::Optimistic).await?, batches.len().min(WRITTEN_AT_ONCE));
            batches.iter().take(count).for_each(|(key, value)| txn.put(key.clone(), value.clone()));
            written(txn.commit().await)?;
            batches.drain(..count);
        }
        Ok(())
    }
}

/// Commits work that any process may do. Returns `false` if another came first.
pub(crate) async fn commit_if_first(txn: Box<dyn Transaction>) -> Result<bool, Error> {
    match txn.commit().await {
        Outcome::Conflict(_) => Ok(false),
        outcome => written(outcome).map(|()| true),
    }
}

fn written(outcome: Outcome) -> Result<(), Error> {
    let reason = match outcome {
        Outcome::Committed(_) => return Ok(()),
        Outcome::Refused(error) => return Err(error.into()),
        Outcome::Conflict(conflict) => conflict.to_string(),
        Outcome::Unknown(reason) => reason,
    };
    Err(Error::new(Code::Unavailable, "audit log", format!("the audit log cannot be written: {reason}")))
}
