//! The workers that have cached data. One that has left the cluster may still have it on its disk.

use std::time::Duration;

use braid_boxed::boxed;
use braid_catalog::extend::{Context, ErasedKey, Row, finish, repeat_if_unknown, retry, scan_all};
use braid_types::{Result, Time};
use bytes::Bytes;
use prost::Message;

/// Covers the time between two notes on a worker, and the difference of clocks.
const MARGIN: Duration = Duration::from_secs(1800);

#[derive(Clone, PartialEq, Message)]
struct CachingWorker {
    #[prost(string, tag = "1")]
    name: String,
    /// In Unix seconds.
    #[prost(int64, tag = "2")]
    seen: i64,
}

impl Row for CachingWorker {
    const WHAT: &str = "record of a worker";
}

/// Notes that these workers cache data now. Repeat it at least every 15 minutes while they do.
#[boxed]
pub(crate) async fn note_caching_workers(context: &Context, names: &[String]) -> Result<()> {
    retry(context, || async {
        let mut txn = context.begin().await?;
        for name in names {
            let worker = CachingWorker { name: name.clone(), seen: context.now().seconds };
            txn.put(ErasedKey::Worker.key(name.as_bytes(), &[]), worker.to_row());
        }
        repeat_if_unknown(finish(txn, CachingWorker::WHAT).await)
    })
    .await
}

/// Returns the workers that may have cached what was uploaded at a time.
#[boxed]
pub(crate) async fn list_caching_workers(context: &Context, since: Time) -> Result<Vec<String>> {
    let decode = |_: &Bytes, row: &Bytes| CachingWorker::from_row(row);
    let mut all = scan_all(&context.snapshot().await?, ErasedKey::Worker.range(&[]), decode).await?;
    all.retain(|worker| Time::from_seconds(worker.seen).plus(MARGIN) >= since);
    Ok(all.into_iter().map(|worker| worker.name).collect())
}
