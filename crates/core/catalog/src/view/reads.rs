//! Reading records, in a snapshot or in a transaction.

use std::sync::Arc;

use braid_boxed::boxed;
use braid_kv::{KeyRange, KvError, ScanOptions, Snapshot, Transaction};
use braid_types::Error;
use bytes::Bytes;
use futures::TryStreamExt;
use futures::future::BoxFuture;
use futures::stream::BoxStream;

/// A reader of one state of the store.
#[boxed]
pub trait Reads: Send + Sync {
    /// Returns the value of a key; `None` if there is no such row.
    async fn get(&self, key: &[u8]) -> Result<Option<Bytes>, KvError>;
    /// Returns the value of each key, in the order of the keys.
    async fn get_many(&self, keys: &[Bytes]) -> Result<Vec<Option<Bytes>>, KvError>;
    /// Returns the keys and values in a range, in the order and up to the limit of `options`.
    async fn scan(&self, range: &KeyRange, options: ScanOptions) -> Result<Vec<(Bytes, Bytes)>, KvError>;
}

/// Implements [`Reads`] by returning the store's own futures, which costs no allocation.
macro_rules! impl_reads {
    ($reader:ty) => {
        impl Reads for $reader {
            fn get<'a>(&'a self, key: &'a [u8]) -> BoxFuture<'a, Result<Option<Bytes>, KvError>> {
                (**self).get(key)
            }

            fn get_many<'a>(
                &'a self,
                keys: &'a [Bytes],
            ) -> BoxFuture<'a, Result<Vec<Option<Bytes>>, KvError>> {
                (**self).get_many(keys)
            }

            fn scan<'a>(
                &'a self,
                range: &'a KeyRange,
                options: ScanOptions,
            ) -> BoxFuture<'a, Result<Vec<(Bytes, Bytes)>, KvError>> {
                (**self).scan(range, options)
            }
        }
    };
}
pub(crate) use impl_reads;

impl_reads!(Arc<dyn Snapshot>);
impl_reads!(Box<dyn Transaction>);

/// Number of rows read in one request.
const PAGE: usize = 1_000;

/// Returns all rows of a range, read page by page.
pub fn scan_rows(reads: &dyn Reads, mut range: KeyRange) -> BoxStream<'_, Result<(Bytes, Bytes), KvError>> {
    Box::pin(async_stream::try_stream! {
        loop {
            let page = reads.scan(&range, ScanOptions::first(PAGE)).await?;
            let rest = page.get(PAGE - 1).map(|(last, _)| range.after(last));
            for row in page {
                yield row;
            }
            let Some(rest) = rest else { break };
            range = rest;
        }
    })
}

/// Applies `decode` to each key and value of a range, and returns the results.
pub async fn scan_all<T>(
    reads: &dyn Reads,
    range: KeyRange,
    decode: impl Fn(&Bytes, &Bytes) -> Result<T, Error>,
) -> Result<Vec<T>, Error> {
    let (mut rows, mut all) = (scan_rows(reads, range), Vec::new());
    while let Some((key, row)) = rows.try_next().await? {
        all.push(decode(&key, &row)?);
    }
    Ok(all)
}
