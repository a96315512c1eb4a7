//! Pages of a listing, with common prefixes.

use braid_boxed::boxed;
use braid_stopwatch::Part;
use braid_types::{ObjectPath, limits};
use bytes::Bytes;

use crate::{Cursor, EntryView, Record, TreeError, Wanted, key_after, prefix_end, value};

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
    let _activity = Part::Trees.begin();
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

// The items of a page of a listing.

/// Few items are larger than this.
const USUAL_ITEM_BYTES: usize = 512;

/// One item of a listing.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Listed {
    /// A path.
    Record(Record),
    /// All paths with this prefix.
    CommonPrefix(Bytes),
}

impl Listed {
    /// Returns the item's name: the path or the common prefix.
    pub fn name(&self) -> &Bytes {
        match self {
            Self::Record(record) => &record.key,
            Self::CommonPrefix(prefix) => prefix,
        }
    }
}

/// Items in order, copied into one buffer: counting references to each key and value would take longer.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ListedItems {
    /// The name of each item, and then its value.
    bytes: Vec<u8>,
    spans: Vec<Span>,
}

/// Offsets of one item in the buffer. The value of a common prefix is empty, which that of a record never is.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Span {
    name: usize,
    value: usize,
    end: usize,
}

impl ListedItems {
    /// Returns the number of items.
    pub fn len(&self) -> usize {
        self.spans.len()
    }

    /// Returns whether there are no items.
    pub fn is_empty(&self) -> bool {
        self.spans.is_empty()
    }

    /// Returns the path or the common prefix at `index`, which must be less than [`len`](Self::len).
    #[inline]
    pub fn name(&self, index: usize) -> &[u8] {
        let span = self.spans[index];
        &self.bytes[span.name..span.value]
    }

    /// Reads the entry at `index` in place; `None` for a common prefix.
    ///
    /// # Errors
    /// [`TreeError::Malformed`] if the data is not an entry.
    #[inline]
    pub fn entry_view(&self, index: usize) -> Result<Option<EntryView<'_>>, TreeError> {
        let span = self.spans[index];
        if span.value == span.end {
            return Ok(None);
        }
        let entry = value::data(&self.bytes[span.value..span.end]).and_then(EntryView::parse);
        let key = || Bytes::copy_from_slice(self.name(index));
        entry.map(Some).map_err(|reason| TreeError::Malformed { key: key(), reason })
    }

    /// Reads the path and the entry at `index`, faster than [`entry_view`](Self::entry_view). Their strings are in `buffer`. Returns
    /// `None` for a common prefix, and for anything invalid.
    #[inline]
    pub fn valid_object<'a>(
        &'a self,
        index: usize,
        buffer: &'a mut Vec<u8>,
    ) -> Option<(&'a str, EntryView<'a>)> {
        let span = self.spans[index];
        let data = value::data(&self.bytes[span.value..span.end]).ok()?;
        EntryView::parse_with_path(&self.bytes[span.name..span.value], data, buffer)
    }

    /// Returns the items, which share one buffer.
    pub fn into_vec(self) -> Vec<Listed> {
        let bytes = Bytes::from(self.bytes);
        let listed = |span: Span| {
            let name = bytes.slice(span.name..span.value);
            if span.value == span.end {
                return Listed::CommonPrefix(name);
            }
            let record = Record::from_stored(name, bytes.slice(span.value..span.end));
            Listed::Record(record.expect("cursors return only values that are well framed"))
        };
        self.spans.into_iter().map(listed).collect()
    }

    /// Adds a record whose value is well framed.
    #[inline]
    fn push_record(&mut self, key: &[u8], value: &[u8]) {
        let name = self.bytes.len();
        self.bytes.extend_from_slice(key);
        self.bytes.extend_from_slice(value);
        self.spans.push(Span { name, value: name + key.len(), end: self.bytes.len() });
    }

    /// Makes room for `count` items in all, a little larger than those so far.
    fn reserve_for(&mut self, count: usize) {
        let more = count.saturating_sub(self.len());
        let average = self.bytes.len() / self.len().max(1);
        self.bytes.reserve(more * (average + average / 16).min(USUAL_ITEM_BYTES));
        self.spans.reserve(more);
    }

    fn push_common_prefix(&mut self, prefix: &[u8]) {
        self.push_record(prefix, &[]);
    }
}
