//! The record of the copies that Braid has made of data. A copy has another address, and often another checksum, so nothing else
//! tells it from an independent upload.

use std::collections::BTreeSet;

use braid_boxed::boxed;
use braid_kv::{KeyRange, ScanOptions};
use braid_packs::DataVersion;
use braid_types::erasure::{DataId, DataRef};
use braid_types::{Result, inline};
use prost::Message;

use crate::context::Context;
use crate::record::Row;
use crate::record::erasure::{ErasedKey, parse_key_fields};
use crate::transaction::attempt::{finish, repeat_if_unknown, retry};

/// Number of rows in one request.
const PAGE_ROWS: usize = 256;

/// The source or the result of a copy.
#[derive(Clone, PartialEq, Message)]
pub struct CopiedData {
    /// The storage namespace against which the address is resolved.
    #[prost(string, tag = "1")]
    pub namespace: String,
    /// Without the bytes of inline data.
    #[prost(string, tag = "2")]
    address: String,
    #[prost(uint64, tag = "3")]
    size: u64,
    #[prost(string, tag = "4")]
    checksum: String,
}

impl Row for CopiedData {
    const WHAT: &str = "record of a copy";
}

impl CopiedData {
    fn of(data: &DataRef<'_>) -> Self {
        Self {
            namespace: data.namespace.trim_end_matches('/').to_owned(),
            address: if data.is_inline() { inline::PREFIX.to_owned() } else { data.full_address() },
            size: data.size,
            checksum: data.checksum.to_owned(),
        }
    }

    /// Returns it as a version without a path.
    pub fn version(&self) -> DataVersion {
        let Self { address, size, checksum, .. } = self.clone();
        DataVersion { path: String::new(), address, size, checksum }
    }
}

/// Records that `target` gets bytes of the `sources`, so that an erasure of one of them finds it. Call it before the bytes are
/// written, and then check that no source is erased. It is idempotent.
#[boxed]
pub async fn note_copies(context: &Context, sources: &[DataRef<'_>], target: DataRef<'_>) -> Result<()> {
    let copy = target.id().0;
    let mut rows = Vec::with_capacity(2 * sources.len());
    for source in sources {
        let original = source.id().0;
        rows.push((ErasedKey::Copy.key(&original, &copy), CopiedData::of(&target).to_row()));
        rows.push((ErasedKey::Original.key(&copy, &original), CopiedData::of(source).to_row()));
    }
    for rows in rows.chunks(PAGE_ROWS) {
        let keys: Vec<_> = rows.iter().map(|(key, _)| key.clone()).collect();
        retry(context, || async {
            let mut txn = context.begin().await?;
            // The parts of one copy would otherwise conflict with each other.
            if txn.get_many(&keys).await?.contains(&None) {
                rows.iter().for_each(|(key, row)| txn.put(key.clone(), row.clone()));
            }
            repeat_if_unknown(finish(txn, CopiedData::WHAT).await)
        })
        .await?;
    }
    Ok(())
}

/// Returns the copies or the originals of some data, each after the id that it was found by and its own. The scan skips ahead to each id, so it takes no more requests than there are
/// ids or pages of rows.
#[boxed]
pub async fn copy_relatives(
    context: &Context,
    kind: ErasedKey,
    ids: &BTreeSet<DataId>,
) -> Result<Vec<(DataId, DataId, CopiedData)>> {
    let snapshot = context.snapshot().await?;
    let mut found = Vec::new();
    let Some((first, last)) = ids.first().zip(ids.last()) else { return Ok(found) };
    let mut rest = KeyRange::new(kind.key(&first.0, &[]), kind.range(&last.0).end);
    loop {
        let page = snapshot.scan(&rest, ScanOptions::first(PAGE_ROWS)).await?;
        for (key, row) in &page {
            let (own, other) = parse_key_fields(key)?;
            if ids.contains(&DataId(own)) {
                found.push((DataId(own), DataId(other), CopiedData::from_row(row)?));
            }
        }
        let Some((key, _)) = page.get(PAGE_ROWS - 1) else { return Ok(found) };
        let next = ids.range(DataId(parse_key_fields(key)?.0)..).next().unwrap_or(last);
        rest = KeyRange::new(rest.after(key).start.max(kind.key(&next.0, &[])), rest.end);
    }
}
