//! The items of a page of a listing.

use bytes::Bytes;

use crate::{EntryView, Record, TreeError, value};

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
    pub(super) fn push_record(&mut self, key: &[u8], value: &[u8]) {
        let name = self.bytes.len();
        self.bytes.extend_from_slice(key);
        self.bytes.extend_from_slice(value);
        self.spans.push(Span { name, value: name + key.len(), end: self.bytes.len() });
    }

    /// Makes room for `count` items in all, a little larger than those so far.
    pub(super) fn reserve_for(&mut self, count: usize) {
        let more = count.saturating_sub(self.len());
        let average = self.bytes.len() / self.len().max(1);
        self.bytes.reserve(more * (average + average / 16).min(USUAL_ITEM_BYTES));
        self.spans.reserve(more);
    }

    pub(super) fn push_common_prefix(&mut self, prefix: &[u8]) {
        self.push_record(prefix, &[]);
    }
}
