//! Reading a whole range of keys.

use std::collections::BTreeMap;

use braid_boxed::boxed;
use bytes::Bytes;

use crate::{KeyRange, KvError, KvRead, ScanOptions};

/// Number of rows that one request reads.
const PAGE: usize = 1000;

/// Returns all keys and values of a range, which must fit into memory.
///
/// # Errors
/// If a page cannot be read.
#[boxed]
pub async fn scan_all(reader: &dyn KvRead, mut range: KeyRange) -> Result<BTreeMap<Bytes, Bytes>, KvError> {
    let mut rows = BTreeMap::new();
    loop {
        // Reads of the embedded store never wait, so other calls on this thread would.
        tokio::task::yield_now().await;
        let page = reader.scan(&range, ScanOptions::first(PAGE)).await?;
        let rest = page.last().filter(|_| page.len() == PAGE).map(|(last, _)| range.after(last));
        rows.extend(page);
        let Some(rest) = rest else { return Ok(rows) };
        range = rest;
    }
}
