//! Pages of a listing, with common prefixes.

mod items;

use braid_boxed::boxed;
use braid_types::{ObjectPath, limits};
use bytes::Bytes;

use crate::{Cursor, TreeError, Wanted, key_after, prefix_end};
pub use items::{Listed, ListedItems};

/// A page with this many items will probably be full. Its buffer then grows in one step, which saves copying it.
const LONG_PAGE: usize = 64;

/// The parameters of a listing.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ListQuery {
    /// Only paths with this prefix are listed.
    pub prefix: Bytes,
    /// Paths are listed up to and including the first delimiter after the prefix, without duplicates. An
    /// empty delimiter is ignored.
    pub delimiter: Option<Bytes>,
    /// Only items (paths or common prefixes) after this one are listed.
    pub after: Option<Bytes>,
    /// Maximum number of items.
    pub limit: usize,
}

impl ListQuery {
    fn delimiter(&self) -> Option<&Bytes> {
        self.delimiter.as_ref().filter(|delimiter| !delimiter.is_empty())
    }

    #[inline]
    fn covers(&self, key: &[u8]) -> bool {
        // Comparing with an empty slice is slow on some processors.
        self.prefix.is_empty() || key.starts_with(&self.prefix)
    }

    /// Returns the length of a key's common prefix, if the key starts with the prefix and has a delimiter after it.
    #[inline]
    fn common_prefix_len(&self, key: &[u8]) -> Option<usize> {
        let delimiter = self.delimiter()?;
        let rest = key.strip_prefix(&self.prefix[..])?;
        let at = rest.windows(delimiter.len()).position(|window| window == delimiter)?;
        Some(self.prefix.len() + at + delimiter.len())
    }
}

/// A page of a listing.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ListPage {
    /// The items, in order.
    pub items: ListedItems,
    /// The `after` value for the next page; `None` if there are no more items.
    pub next_after: Option<Bytes>,
}

/// Reads one page. Paths under a common prefix are skipped by a seek.
#[boxed]
pub async fn list_page(cursor: &mut dyn Cursor, query: &ListQuery) -> Result<ListPage, TreeError> {
    let mut page = ListPage::default();
    let Some(start) = start(query).filter(|_| query.limit > 0) else {
        return Ok(page);
    };
    let start = if ObjectPath::is_shown(&start) { start } else { key_after(&start) };
    let most = (query.limit as u64).saturating_add(1);
    let listing = query.delimiter().map(|_| query.clone());
    let first = if listing.is_none() { most } else { 1 };
    cursor.expect(Wanted { end: prefix_end(&query.prefix), first, most: Some(most), listing });
    cursor.seek(&start).await?;
    let mut has_room = false;
    loop {
        cursor.take_ready(&mut |key, value| {
            let is_listed =
                page.items.len() < query.limit && query.covers(key) && query.common_prefix_len(key).is_none();
            if is_listed {
                page.items.push_record(key, value);
            }
            is_listed
        });
        if !has_room && page.items.len() >= LONG_PAGE {
            page.items.reserve_for(query.limit.min(limits::PAGE_ITEMS));
            has_room = true;
        }
        let Some(record) = cursor.next().await?.filter(|record| query.covers(&record.key)) else { break };
        if page.items.len() == query.limit {
            page.next_after = Some(Bytes::copy_from_slice(page.items.name(query.limit - 1)));
            break;
        }
        let Some(prefix) = common_prefix(&record.key, query) else {
            page.items.push_record(&record.key, record.value.as_bytes());
            continue;
        };
        page.items.push_common_prefix(&prefix);
        let Some(end) = prefix_end(&prefix) else {
            break;
        };
        cursor.seek(&end).await?;
    }
    Ok(page)
}

/// Returns the lowest key that may belong to the first item; `None` if no key can.
pub(crate) fn start(query: &ListQuery) -> Option<Bytes> {
    let Some(after) = &query.after else {
        return Some(query.prefix.clone());
    };
    let start = match common_prefix(after, query) {
        // The common prefix itself is not after `after`, and no path under it is listed on its own.
        Some(prefix) => prefix_end(&prefix)?,
        None => key_after(after),
    };
    Some(start.max(query.prefix.clone()))
}

/// Returns the common prefix of a key, if it has one.
pub(crate) fn common_prefix(key: &Bytes, query: &ListQuery) -> Option<Bytes> {
    query.common_prefix_len(key).map(|length| key.slice(..length))
}
