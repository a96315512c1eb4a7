//! The index of one range. It stays compressed in memory; a query decompresses only the sections that it
//! needs.

use braid_tree::RangeDescriptor;
use braid_types::{Code, Error, RangeId, Result};
use bytes::Bytes;
use prost::Message;
use xxhash_rust::xxh3::{xxh3_64, xxh3_64_with_seed};

use crate::query::{Column, Test};
use crate::sections::{Numbers, PATHS, Paths, Postings, Sections};

const FORMAT: u8 = 1;

/// The index of one range.
pub struct Index(pub(crate) Sections);

pub(crate) fn malformed() -> Error {
    Error::new(
        Code::Corrupt,
        "search index",
        "a search index is malformed: delete '_braid/search/' in the storage namespace",
    )
}

fn checksum(range: &RangeId, content: &[u8]) -> [u8; 8] {
    xxh3_64_with_seed(content, xxh3_64(range.as_bytes())).to_le_bytes()
}

impl Index {
    /// Returns the name of a range's index file.
    pub fn file_name(range: &RangeId) -> String {
        format!("{range}.v{FORMAT}")
    }

    /// Returns the content of the file.
    pub fn encode(&self, range: &RangeId) -> Bytes {
        let mut file = self.0.encode_to_vec();
        file.extend(checksum(range, &file));
        file.into()
    }

    /// Decodes a file; `None` if it is damaged or belongs to another range.
    pub fn decode(range: &RangeDescriptor, file: &[u8]) -> Option<Self> {
        let (content, _) =
            file.split_last_chunk().filter(|(content, stored)| checksum(&range.id, content) == **stored)?;
        Sections::decode(content).ok().filter(|sections| u64::from(sections.rows) == range.count).map(Self)
    }

    /// Returns the approximate size in memory.
    pub fn bytes(&self) -> usize {
        self.0.encoded_len() + 64 * self.0.by_name.len()
    }

    /// Marks the rows that have a term of `field` which passes the test.
    pub(crate) fn mark_terms(&self, field: &str, test: &Test, marks: &mut [bool]) -> Result<()> {
        self.section::<Postings>(field)?.mark(test, marks).ok_or_else(malformed)
    }

    pub(crate) fn column(&self, column: Column) -> Result<impl Iterator<Item = i64>> {
        Ok(self.section::<Numbers>(column.name())?.values())
    }

    pub(crate) fn zip_paths<T>(
        &self,
        items: impl IntoIterator<Item = T>,
        visit: impl FnMut(&[u8], T),
    ) -> Result<()> {
        self.section::<Paths>(PATHS)?.zip(items, visit).ok_or_else(malformed)
    }

    fn section<M: Message + Default>(&self, name: &str) -> Result<M> {
        let Some(compressed) = self.0.by_name.get(name) else { return Ok(M::default()) };
        zstd::decode_all(&compressed[..])
            .ok()
            .and_then(|plain| M::decode(&plain[..]).ok())
            .ok_or_else(malformed)
    }
}
