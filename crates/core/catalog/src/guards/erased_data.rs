//! The ids of all erased data. They are only ever added.

use braid_boxed::boxed;
use braid_types::erasure::{DataId, ErasedData, Tombstone};
use braid_types::{ErasureId, IdentityHasher, Result, Time};
use bytes::Bytes;
use prost::Message;

use crate::context::Context;
use crate::record::Row;
use crate::record::erasure::{ErasedKey, parse_key_fields};
use crate::transaction::attempt::{finish, repeat_if_unknown, retry};
use crate::transaction::load::load_row;
use crate::view::scan_all;

/// Number of ids in one row.
const ROW_IDS: usize = 1024;
/// Number of ids in one transaction.
const TRANSACTION_IDS: usize = 128 * ROW_IDS;

#[derive(Clone, PartialEq, Message)]
struct ErasureMarkersRow {
    /// In Unix seconds.
    #[prost(int64, tag = "1")]
    time: i64,
    /// 16 bytes each.
    #[prost(bytes = "bytes", tag = "2")]
    ids: Bytes,
}

impl Row for ErasureMarkersRow {
    const WHAT: &str = "list of erased data";
}

#[derive(Clone, PartialEq, Message)]
struct ErasureMarkersVersion {
    #[prost(uint64, tag = "1")]
    number: u64,
}

impl Row for ErasureMarkersVersion {
    const WHAT: &str = "version of the erased data";
}

/// Stores that some data is erased. It is idempotent.
#[boxed]
pub async fn add_erasure_markers(context: &Context, tombstone: Tombstone, ids: &[DataId]) -> Result<()> {
    let version_key = ErasedKey::Version.key(&[], &[]);
    for ids in ids.chunks(TRANSACTION_IDS) {
        retry(context, || async {
            let mut txn = context.begin().await?;
            let version: ErasureMarkersVersion = load_row(&txn, &version_key).await?.unwrap_or_default();
            txn.put(version_key.clone(), ErasureMarkersVersion { number: version.number + 1 }.to_row());
            for ids in ids.chunks(ROW_IDS) {
                let ids = ids.iter().flat_map(|id| id.0).collect();
                let row = ErasureMarkersRow { time: tombstone.time.seconds, ids }.to_row();
                let hash = IdentityHasher::new().bytes(&row).finish();
                txn.put(ErasedKey::ErasureMarkers.key(tombstone.erasure.as_bytes(), &hash[..16]), row);
            }
            repeat_if_unknown(finish(txn, ErasureMarkersRow::WHAT).await)
        })
        .await?;
    }
    Ok(())
}

/// Returns a number that grows with the erasure markers. It is 0 while there are none.
#[boxed]
pub async fn read_erasure_markers_version(context: &Context) -> Result<u64> {
    let version =
        load_row::<ErasureMarkersVersion>(&context.snapshot().await?, &ErasedKey::Version.key(&[], &[]))
            .await?;
    Ok(version.unwrap_or_default().number)
}

/// Loads all erasure markers.
#[boxed]
pub async fn load_erased_data(context: &Context) -> Result<ErasedData> {
    let decode = |key: &Bytes, row: &Bytes| {
        let ErasureMarkersRow { time, ids } = ErasureMarkersRow::from_row(row)?;
        let tombstone = Tombstone {
            time: Time::from_seconds(time),
            erasure: ErasureId::from_bytes(parse_key_fields(key)?.0),
        };
        Ok((tombstone, ids.as_chunks().0.iter().copied().map(DataId).collect()))
    };
    Ok(ErasedData::new(
        scan_all(&context.snapshot().await?, ErasedKey::ErasureMarkers.range(&[]), decode).await?,
    ))
}
