//! The index of one range. It stays compressed in memory; a query decompresses only the sections that it
//! needs.

use std::sync::Arc;

use braid_tree::RangeDescriptor;
use braid_types::{Code, Error, RangeId, Result};
use bytes::Bytes;
use prost::Message;
use xxhash_rust::xxh3::{xxh3_64, xxh3_64_with_seed};

use crate::query::{Column, Node, Query};
use crate::sections::{Numbers, PATHS, Paths, Postings, Sections};

const FORMAT: u8 = 1;

/// The index of one range.
pub struct Index(pub(crate) Sections);

/// The entries of one range that match a query.
pub struct Matches {
    pub(crate) index: Arc<Index>,
    pub(crate) marks: Vec<bool>,
}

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

    /// Finds the matching entries, except those at the sorted paths in `hidden`.
    pub fn search(self: Arc<Self>, query: &Query, hidden: &[Bytes]) -> Result<Matches> {
        let mut marks = self.evaluate(&query.root)?;
        if !hidden.is_empty() && marks.contains(&true) {
            self.zip_paths(&mut marks, |path, mark| {
                *mark = *mark && hidden.binary_search_by(|other| other[..].cmp(path)).is_err();
            })?;
        }
        Ok(Matches { index: self, marks })
    }

    fn evaluate(&self, node: &Node) -> Result<Vec<bool>> {
        let mut marks = vec![matches!(node, Node::All(_)); self.0.rows as usize];
        match node {
            Node::All(nodes) => {
                for node in nodes {
                    if marks.contains(&true) {
                        marks.iter_mut().zip(self.evaluate(node)?).for_each(|(mark, found)| *mark &= found);
                    }
                }
            }
            Node::Any(nodes) => {
                for node in nodes {
                    marks.iter_mut().zip(self.evaluate(node)?).for_each(|(mark, found)| *mark |= found);
                }
            }
            Node::Not(node) => {
                marks.iter_mut().zip(self.evaluate(node)?).for_each(|(mark, found)| *mark = !found);
            }
            Node::PathPrefix(prefix) if self.is_under(prefix.as_bytes()) => marks.fill(true),
            Node::PathPrefix(prefix) => {
                self.zip_paths(&mut marks, |path, mark| *mark = path.starts_with(prefix.as_bytes()))?;
            }
            Node::Between(column, interval) => marks
                .iter_mut()
                .zip(self.column(*column)?)
                .for_each(|(mark, value)| *mark = interval.contains(&value.into())),
            Node::Term(field, test) => {
                self.section::<Postings>(field)?.mark(test, &mut marks).ok_or_else(malformed)?;
            }
        }
        Ok(marks)
    }

    fn is_under(&self, prefix: &[u8]) -> bool {
        self.0.first_path.starts_with(prefix) && self.0.last_path.starts_with(prefix)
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
