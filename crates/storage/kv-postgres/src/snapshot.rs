//! Snapshots of a PostgreSQL store.

use crate::{
    database::Database,
    keys::{self, Segment},
    reads::{Reads, bytes, malformed, stamp},
    upkeep,
};
use braid_boxed::boxed;
use braid_kv::{
    Fetched, KeyRange, KvError, KvRead, Prefetch, ScanOptions, Snapshot, Timestamp, backend::Age,
};
use braid_stopwatch::Part;
use bytes::Bytes;
use std::{sync::Arc, time::Duration};
use tokio::{sync::Mutex, time::Instant};
use tokio_postgres::types::Type;

/// Interval for renewing the pin of a held snapshot. The database keeps it for half an hour.
const RENEWAL: Duration = Duration::from_secs(60);

type Pairs = Vec<(Bytes, Bytes)>;

/// How long a snapshot can be read.
pub(crate) enum Lifetime {
    /// Until it is too old.
    Limited(Age),
    /// As long as it is read. This is the time of the last renewal.
    Held(Mutex<Instant>),
}

/// A state and its lifetime.
pub(crate) struct PostgresSnapshot {
    pub(crate) database: Arc<Database>,
    pub(crate) reads: Reads,
    pub(crate) timestamp: Timestamp,
    pub(crate) lifetime: Lifetime,
}

impl PostgresSnapshot {
    /// Fails if the snapshot has expired, and else keeps a held one.
    async fn check(&self) -> Result<(), KvError> {
        match &self.lifetime {
            Lifetime::Limited(age) => self.database.ages.check(self.timestamp, *age),
            Lifetime::Held(renewed) => {
                let mut renewed = renewed.lock().await;
                if renewed.elapsed() > RENEWAL {
                    Box::pin(upkeep::keep(&self.database, self.timestamp)).await?;
                    *renewed = Instant::now();
                }
                Ok(())
            }
        }
    }
}

#[boxed]
impl KvRead for PostgresSnapshot {
    fn timestamp(&self) -> Timestamp {
        self.timestamp
    }

    async fn get(&self, key: &[u8]) -> Result<Option<Bytes>, KvError> {
        Ok(self.get_many(&[Bytes::copy_from_slice(key)]).await?.pop().flatten())
    }

    async fn get_many(&self, keys: &[Bytes]) -> Result<Vec<Option<Bytes>>, KvError> {
        let _activity = Part::Database.begin();
        let values =
            if keys.is_empty() { Vec::new() } else { self.reads.values(self.timestamp, keys).await? };
        self.check().await.map(|()| values)
    }

    async fn scan(&self, range: &KeyRange, options: ScanOptions) -> Result<Pairs, KvError> {
        let _activity = Part::Database.begin();
        // A caller who gives up must not cost a connection.
        let scan = tokio::spawn(scan(Arc::clone(&self.database), self.timestamp, range.clone(), options));
        let pairs = scan.await.unwrap_or(Err(KvError::Closed))?;
        self.check().await.map(|()| pairs)
    }

    async fn fetch(&self, rows: &Prefetch) -> Result<Fetched, KvError> {
        let _activity = Part::Database.begin();
        match self.reads.fetch_at(self.timestamp, rows).await? {
            Some(fetched) => self.check().await.map(|()| fetched),
            None => rows.fetch_apart(self).await,
        }
    }
}

impl Snapshot for PostgresSnapshot {
    fn pin(&self) {
        if let Lifetime::Limited(age) = self.lifetime {
            self.database.ages.pin(self.timestamp, age);
        }
    }
}

/// Needs one statement, and one more for each [group of long keys](keys) that a bound or the limit cuts.
async fn scan(
    database: Arc<Database>,
    timestamp: Timestamp,
    range: KeyRange,
    options: ScanOptions,
) -> Result<Pairs, KvError> {
    let (mut segments, mut pairs) = (Segment::all_of(&range), Vec::new());
    if !options.reverse {
        segments.reverse();
    }
    while pairs.len() < options.limit
        && let Some(segment) = segments.pop()
    {
        let limit = options.limit - pairs.len();
        let mut found =
            read_segment(&database, timestamp, &segment, ScanOptions { limit, ..options }).await?;
        if segment.low_tail.is_none() {
            let last = found.get(limit - 1).map(|(key, _)| key.clone());
            if let Some(cut) = last.as_deref().and_then(keys::stem) {
                found.retain(|(key, _)| keys::stem(key) != Some(cut));
                segments.push(Segment::group(cut));
            }
            if found.iter().any(|(key, _)| keys::stem(key).is_some()) {
                found.sort_by(
                    |(one, _), (other, _)| if options.reverse { other.cmp(one) } else { one.cmp(other) },
                );
            }
        }
        pairs.append(&mut found);
    }
    Ok(pairs)
}

async fn read_segment(
    database: &Database,
    timestamp: Timestamp,
    segment: &Segment,
    options: ScanOptions,
) -> Result<Pairs, KvError> {
    let statement = format!("select * from {}.scan($1, $2, $3, $4, $5, $6, $7, $8)", database.schema);
    let (at, limit) = (stamp(timestamp), i64::try_from(options.limit).unwrap_or(i64::MAX));
    let parameters = [
        (&at as _, Type::INT8),
        (&segment.low as _, Type::BYTEA),
        (&segment.high as _, Type::BYTEA),
        (&segment.low_tail as _, Type::BYTEA),
        (&segment.high_tail as _, Type::BYTEA),
        (&limit as _, Type::INT8),
        (&options.reverse as _, Type::BOOL),
        (&options.keys_only as _, Type::BOOL),
    ];
    let (head, rows) = database.read("scan", &statement, &parameters).await?;
    head.check(timestamp)?;
    rows.iter().map(|row| bytes(row, 0)?.zip(bytes(row, 1)?).ok_or_else(malformed)).collect()
}
