//! Reads of keys, of the beginnings of ranges, and of the newest timestamp. Those that arrive while others are in flight share the
//! next statement, whatever state each of them reads. What several of them ask for is read once.

use crate::{
    database::{Database, Head},
    keys::{self, Segment},
};
use braid_kv::{Fetched, KeyRange, KvError, Prefetch, Timestamp};
use bytes::Bytes;
use parking_lot::Mutex;
use std::{
    collections::{HashMap, VecDeque},
    hash::Hash,
    sync::Arc,
};
use tokio::{sync::oneshot, task::yield_now};
use tokio_postgres::{Row, types::Type};

/// The number of shared statements in flight. With more, each has fewer reads, and a statement costs more than a key.
const IN_FLIGHT: usize = 2;

/// The number of keys after which a statement takes no more reads. A read with more keys has a statement of its own.
const SHARED_KEYS: usize = 512;

/// The number of keys that a range counts as.
const KEYS_OF_RANGE: usize = 16;

type Answer = Result<(Head, Fetched), KvError>;

struct Read {
    /// `None` for the newest state.
    timestamp: Option<Timestamp>,
    keys: Vec<Bytes>,
    /// Each with its limit.
    ranges: Vec<(Segment, usize)>,
    answer: oneshot::Sender<Answer>,
}

impl Read {
    fn weight(&self) -> usize {
        self.keys.len() + KEYS_OF_RANGE * self.ranges.len()
    }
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
        Ok(self.read(None, &[], Vec::new()).await?.0)
    }

    /// Returns the values of keys at a timestamp.
    pub(crate) async fn values(
        &self,
        timestamp: Timestamp,
        keys: &[Bytes],
    ) -> Result<Vec<Option<Bytes>>, KvError> {
        let (head, fetched) = self.read(Some(timestamp), keys, Vec::new()).await?;
        head.check(timestamp).map(|()| fetched.values)
    }

    /// Like [`head`](Self::head), with the rows of that state if one statement can read them.
    pub(crate) async fn fetch_newest(&self, rows: &Prefetch) -> Result<(Head, Option<Fetched>), KvError> {
        let Some(ranges) = self.plan_ranges(rows) else { return Ok((self.head().await?, None)) };
        let (head, fetched) = self.read(None, &rows.keys, ranges).await?;
        Ok((head, Some(fetched).filter(is_in_order)))
    }

    /// Returns the rows at a timestamp, if one statement can read them.
    pub(crate) async fn fetch_at(
        &self,
        timestamp: Timestamp,
        rows: &Prefetch,
    ) -> Result<Option<Fetched>, KvError> {
        let Some(ranges) = self.plan_ranges(rows) else { return Ok(None) };
        let (head, fetched) = self.read(Some(timestamp), &rows.keys, ranges).await?;
        head.check(timestamp).map(|()| Some(fetched).filter(is_in_order))
    }

    /// Returns `None` if there is nothing to read, if a range has a long key as a bound, or if the schema is too old for this.
    fn plan_ranges(&self, rows: &Prefetch) -> Option<Vec<(Segment, usize)>> {
        if (rows.keys.is_empty() && rows.scans.is_empty()) || self.database.is_outdated() {
            return None;
        }
        let plan = |(range, limit): &(KeyRange, usize)| {
            let [segment] = <[Segment; 1]>::try_from(Segment::all_of(range)).ok()?;
            segment.low_tail.is_none().then_some((segment, *limit))
        };
        rows.scans.iter().map(plan).collect()
    }

    /// Statements run in tasks of their own, so that a caller who gives up does not cost a connection.
    async fn read(
        &self,
        timestamp: Option<Timestamp>,
        keys: &[Bytes],
        ranges: Vec<(Segment, usize)>,
    ) -> Answer {
        let (answer, answered) = oneshot::channel();
        let read = Read { timestamp, keys: keys.iter().map(keys::stored).collect(), ranges, answer };
        if read.weight() > SHARED_KEYS {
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
        loop {
            // The tasks that are ready to run may have reads too.
            yield_now().await;
            let Some(reads) = self.next_reads() else { return };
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
                keys += read.weight();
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
        let answers = match self.run_statement(&reads).await {
            Ok((head, all)) => all.into_iter().map(|fetched| Ok((head, fetched))).collect(),
            Err(error) => Vec::from_iter(reads.iter().map(|_| Err(error.clone()))),
        };
        for (read, answer) in reads.into_iter().zip(answers) {
            // The caller may have given up.
            let _ = read.answer.send(answer);
        }
    }

    /// Returns the head, and the rows of each read.
    async fn run_statement(&self, reads: &[Read]) -> Result<(Head, Vec<Fetched>), KvError> {
        let (mut keys, mut ranges) = (Distinct::new(), Distinct::new());
        let mut places: Vec<(Vec<usize>, Vec<usize>)> = Vec::with_capacity(reads.len());
        for read in reads {
            let at = read.timestamp.map(stamp);
            let of_ranges = read.ranges.iter().map(|(Segment { low, high, .. }, limit)| {
                ranges.place((&low[..], &high[..], i64::try_from(*limit).unwrap_or(i64::MAX), at))
            });
            places.push((
                read.keys.iter().map(|key| keys.place((&key[..], at))).collect(),
                of_ranges.collect(),
            ));
        }
        let (key_list, stamps): (Vec<_>, Vec<_>) = keys.items.into_iter().unzip();
        let (lows, highs, limits, range_stamps): (Vec<_>, Vec<_>, Vec<_>, Vec<_>) =
            ranges.items.into_iter().collect();
        let parameters = [
            (&key_list as _, Type::BYTEA_ARRAY),
            (&stamps as _, Type::INT8_ARRAY),
            (&lows as _, Type::BYTEA_ARRAY),
            (&highs as _, Type::BYTEA_ARRAY),
            (&limits as _, Type::INT8_ARRAY),
            (&range_stamps as _, Type::INT8_ARRAY),
        ];
        let (arguments, count) = if lows.is_empty() { ("$1, $2", 2) } else { ("$1, $2, $3, $4, $5, $6", 6) };
        let statement = format!("select * from {}.read({arguments})", self.database.schema);
        let (head, rows) = self.database.read("read", &statement, &parameters[..count]).await?;
        let all = parse_rows(&rows, key_list.len(), lows.len())?;
        let pick = |(of_keys, of_ranges): (Vec<usize>, Vec<usize>)| Fetched {
            values: of_keys.into_iter().map(|place| all.values[place].clone()).collect(),
            pages: of_ranges.into_iter().map(|place| all.pages[place].clone()).collect(),
        };
        Ok((head, places.into_iter().map(pick).collect()))
    }
}

/// Items without repetitions, in the order in which they came first.
struct Distinct<T> {
    items: Vec<T>,
    places: HashMap<T, usize>,
}

impl<T: Copy + Eq + Hash> Distinct<T> {
    fn new() -> Self {
        Self { items: Vec::new(), places: HashMap::new() }
    }

    /// Adds an item unless it is there, and returns its index.
    fn place(&mut self, item: T) -> usize {
        *self.places.entry(item).or_insert_with(|| {
            self.items.push(item);
            self.items.len() - 1
        })
    }
}

/// Reads what the function `read` returns after its first row, for these numbers of keys and ranges.
fn parse_rows(rows: &[Row], keys: usize, ranges: usize) -> Result<Fetched, KvError> {
    let (of_keys, of_ranges) = rows.split_at_checked(keys).ok_or_else(malformed)?;
    let values = of_keys.iter().map(|row| bytes(row, 1)).collect::<Result<_, _>>()?;
    let (mut pages, mut page) = (Vec::with_capacity(ranges), Vec::new());
    for row in of_ranges {
        match bytes(row, 0)? {
            Some(key) => page.push((key, bytes(row, 1)?.ok_or_else(malformed)?)),
            None => pages.push(std::mem::take(&mut page)),
        }
    }
    if pages.len() == ranges { Ok(Fetched { values, pages }) } else { Err(malformed()) }
}

/// Returns whether no page has a [long key](keys), of which the index does not know the order.
fn is_in_order(fetched: &Fetched) -> bool {
    fetched.pages.iter().flatten().all(|(key, _)| keys::stem(key).is_none())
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
