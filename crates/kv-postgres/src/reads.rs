//! Reads of keys and of the newest timestamp. Those that arrive while others are in flight share the next statement, whatever
//! state each of them reads.

use crate::{
    database::{Database, Head},
    keys,
};
use braid_kv::{KvError, Timestamp};
use bytes::Bytes;
use parking_lot::Mutex;
use std::{collections::VecDeque, sync::Arc};
use tokio::sync::oneshot;
use tokio_postgres::{Row, types::Type};

/// The number of shared statements in flight. With more, each has fewer reads, and a statement costs more than a key.
const IN_FLIGHT: usize = 2;

/// The number of keys after which a statement takes no more reads. A read with more keys has a statement of its own.
const SHARED_KEYS: usize = 512;

type Answer = Result<(Head, Vec<Option<Bytes>>), KvError>;

struct Read {
    timestamp: Timestamp,
    keys: Vec<Bytes>,
    answer: oneshot::Sender<Answer>,
}

#[derive(Default)]
struct Queue {
    waiting: VecDeque<Read>,
    senders: usize,
}

/// The waiting reads of a store. Clones share them.
#[derive(Clone)]
pub(crate) struct Reads {
    database: Arc<Database>,
    queue: Arc<Mutex<Queue>>,
}

impl Reads {
    pub(crate) fn new(database: Arc<Database>) -> Self {
        Self { database, queue: Arc::default() }
    }

    /// Returns the head, from a statement that is sent after the call.
    pub(crate) async fn head(&self) -> Result<Head, KvError> {
        Ok(self.read(Timestamp::default(), &[]).await?.0)
    }

    /// Returns the values of keys at a timestamp.
    pub(crate) async fn values(
        &self,
        timestamp: Timestamp,
        keys: &[Bytes],
    ) -> Result<Vec<Option<Bytes>>, KvError> {
        let (head, values) = self.read(timestamp, keys).await?;
        head.check(timestamp).map(|()| values)
    }

    /// Statements run in tasks of their own, so that a caller who gives up does not cost a connection.
    async fn read(&self, timestamp: Timestamp, keys: &[Bytes]) -> Answer {
        let (answer, answered) = oneshot::channel();
        let read = Read { timestamp, keys: keys.iter().map(keys::stored).collect(), answer };
        if read.keys.len() > SHARED_KEYS {
            let reads = self.clone();
            tokio::spawn(async move { reads.send(vec![read]).await });
        } else {
            let mut queue = self.queue.lock();
            queue.waiting.push_back(read);
            if queue.senders < IN_FLIGHT {
                queue.senders += 1;
                tokio::spawn(self.clone().send_waiting());
            }
        }
        answered.await.unwrap_or(Err(KvError::Closed))
    }

    async fn send_waiting(self) {
        while let Some(reads) = self.next_reads() {
            self.send(reads).await;
        }
    }

    /// Takes the reads of the next statement. If there are none, the caller is no longer a sender.
    fn next_reads(&self) -> Option<Vec<Read>> {
        let (mut queue, mut reads, mut keys) = (self.queue.lock(), Vec::new(), 0);
        while keys < SHARED_KEYS
            && let Some(read) = queue.waiting.pop_front()
        {
            if !read.answer.is_closed() {
                keys += read.keys.len();
                reads.push(read);
            }
        }
        if reads.is_empty() {
            queue.senders -= 1;
            return None;
        }
        Some(reads)
    }

    async fn send(&self, reads: Vec<Read>) {
        let keys: Vec<&[u8]> = reads.iter().flat_map(|read| read.keys.iter().map(|key| &key[..])).collect();
        let stamps: Vec<i64> =
            reads.iter().flat_map(|read| read.keys.iter().map(|_| stamp(read.timestamp))).collect();
        let statement = format!("select * from {}.read($1, $2)", self.database.schema);
        let answered = self
            .database
            .read("read", &statement, &[(&keys, Type::BYTEA_ARRAY), (&stamps, Type::INT8_ARRAY)])
            .await;
        let mut first = 0;
        for read in reads {
            let own = first..first + read.keys.len();
            first = own.end;
            let answer = answered.as_ref().map_err(KvError::clone).and_then(|(head, rows)| {
                let rows = rows.get(own).ok_or_else(malformed)?;
                Ok((*head, rows.iter().map(|row| bytes(row, 1)).collect::<Result<_, _>>()?))
            });
            // The caller may have given up.
            let _ = read.answer.send(answer);
        }
    }
}

/// Returns a timestamp as the database has it. One that is too large for that was never issued, and reads nothing.
pub(crate) fn stamp(timestamp: Timestamp) -> i64 {
    u64::from(timestamp).cast_signed()
}

/// Returns a column of the type `bytea`.
pub(crate) fn bytes(row: &Row, column: usize) -> Result<Option<Bytes>, KvError> {
    Ok(row.try_get::<_, Option<&[u8]>>(column).map_err(|_| malformed())?.map(Bytes::copy_from_slice))
}

pub(crate) fn malformed() -> KvError {
    KvError::Corrupted {
        what: "a function in Braid's schema has returned something else than it should".to_owned(),
    }
}
