//! Metarange files: the ranges of a small tree, or one page of the levels above the ranges of a large tree.

use std::collections::BTreeMap;

use braid_sstable::{RecordHasher, Table, Writer, WriterOptions};
use braid_types::{Code, Error, MetarangeId};
use bytes::Bytes;

use crate::descriptor::{Child, Totals};
use crate::range_file::{add_labels, hashed_properties, own_properties, user_properties};
use crate::{FileId, MetarangeKind, PageDescriptor, RangeDescriptor, TreeError};

/// Size of a descriptor's stored value apart from its keys, which are slices of it: the id and the lengths.
const VALUE_FRAME_BYTES: usize = 90;

/// A decoded metarange file: descriptors of non-overlapping ranges, or of pages, in key order. [`Ranges`](crate::Ranges) reads a
/// tree's ranges in either case.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Metarange {
    children: Vec<Child>,
    totals: Totals,
}

impl Metarange {
    /// Takes descriptors of one level, in key order.
    pub(crate) fn new(mut children: Vec<Child>) -> Result<Self, Error> {
        let too_large =
            || Error::new(Code::LimitExceeded, "tree", "the ranges together are larger than any tree");
        children.shrink_to_fit();
        Ok(Self { totals: Totals::of(&children).ok_or_else(too_large)?, children })
    }

    /// Decodes a file and checks all of it: that its records hash to `id`, and that they are in order.
    ///
    /// # Errors
    /// [`TreeError::Corrupt`].
    pub fn decode(id: &MetarangeId, file: Bytes) -> Result<Self, TreeError> {
        let (children, found) =
            read(MetarangeKind::of(id), file).map_err(|what| TreeError::corrupt(*id, what))?;
        if found != *id {
            return Err(TreeError::corrupt(*id, format!("its records hash to '{found}'")));
        }
        Self::new(children).map_err(|error| TreeError::corrupt(*id, error.to_string()))
    }

    /// Returns the files that this one lists, each with its first key. They are ranges, or pages that list further files.
    pub fn files(&self) -> impl Iterator<Item = (FileId, &Bytes)> {
        self.children.iter().map(|child| (child.file(), child.min_key()))
    }

    pub(crate) fn children(&self) -> &[Child] {
        &self.children
    }

    /// Returns a descriptor of a file of level 0.
    pub(crate) fn range(&self, index: usize) -> Option<&RangeDescriptor> {
        self.children.get(index).map(|child| child.range().expect("the file has level 0"))
    }

    #[cfg(test)]
    pub(crate) fn ranges(&self) -> Vec<RangeDescriptor> {
        (0..).map_while(|index| self.range(index).cloned()).collect()
    }

    /// Returns whether it lists pages.
    pub(crate) fn has_pages(&self) -> bool {
        matches!(self.children.first(), Some(Child::Page(_)))
    }

    /// Returns the index of the first child that may hold `key` or a later key; the number of children if there is none.
    pub(crate) fn position(&self, key: &[u8]) -> usize {
        self.children.partition_point(|child| child.max_key() < key)
    }

    /// Returns the only child that may hold `key`.
    pub(crate) fn covering(&self, key: &[u8]) -> Option<&Child> {
        self.children.get(self.position(key)).filter(|child| child.min_key() <= key)
    }

    /// Returns its descriptor as the page `id`; `None` if it is empty.
    pub(crate) fn describe(&self, id: MetarangeId) -> Option<PageDescriptor> {
        let (min_key, max_key) =
            (self.children.first()?.min_key().clone(), self.children.last()?.max_key().clone());
        Some(PageDescriptor { min_key, max_key, id, totals: self.totals, children: self.children.len() })
    }

    /// Returns the number of ranges below it.
    pub fn range_count(&self) -> usize {
        self.totals.ranges
    }

    /// Returns the number of records in those ranges.
    pub fn count(&self) -> u64 {
        self.totals.count
    }

    /// Returns the size of all their keys and values, in bytes.
    pub fn size(&self) -> u64 {
        self.totals.size
    }

    /// Returns the approximate size in memory, in bytes.
    pub fn memory_bytes(&self) -> usize {
        let keys: usize =
            self.children.iter().map(|child| child.min_key().len() + child.max_key().len()).sum();
        keys + self.children.len() * (size_of::<Child>() + VALUE_FRAME_BYTES)
    }
}

/// Writes a metarange file from descriptors in key order.
pub(crate) struct Encoder {
    writer: Writer,
    hasher: RecordHasher,
    first_key: Option<Bytes>,
    last_key: Option<Bytes>,
}

impl Encoder {
    pub(crate) fn new(options: WriterOptions) -> Self {
        Self { writer: Writer::new(options), hasher: RecordHasher::new(), first_key: None, last_key: None }
    }

    pub(crate) fn with(mut self, children: &[Child]) -> Self {
        for child in children {
            let value = child.encode();
            self.hasher.add(child.max_key(), value.as_bytes());
            self.writer
                .add(child.max_key(), value.as_bytes())
                .expect("keys of ranges ascend, and descriptors are within the limits of records");
        }
        self.first_key = self.first_key.or(children.first().map(Child::max_key).cloned());
        self.last_key = children.last().map(Child::max_key).cloned().or(self.last_key);
        self
    }

    /// Returns the id and the file. Labels are part of the id.
    pub(crate) fn finish(
        self,
        kind: MetarangeKind,
        labels: &BTreeMap<String, String>,
    ) -> (MetarangeId, Bytes) {
        let Self { writer, hasher, first_key, last_key } = self;
        let (name, first, last) =
            (kind.file_type(), first_key.unwrap_or_default(), last_key.unwrap_or_default());
        let mut properties = user_properties(&name, &first, &last, writer.count(), writer.raw_bytes());
        add_labels(&mut properties, labels);
        let file = writer.finish(&properties).expect("properties are short");
        (kind.id(hasher.finish(&own_properties(&name, labels))), file.into())
    }
}

/// Encodes a flat metarange.
#[cfg(test)]
pub(crate) fn encode(ranges: &[RangeDescriptor], options: WriterOptions) -> (MetarangeId, Bytes) {
    let children: Vec<_> = ranges.iter().cloned().map(Child::Range).collect();
    Encoder::new(options).with(&children).finish(MetarangeKind::Flat, &BTreeMap::new())
}

/// Returns the descriptors in a file of this kind, and the id that they give it.
pub(crate) fn read(kind: MetarangeKind, file: Bytes) -> Result<(Vec<Child>, MetarangeId), String> {
    let table = Table::open(file).map_err(|corruption| corruption.to_string())?;
    let properties = hashed_properties(table.properties(), &kind.file_type())?;
    let mut hasher = RecordHasher::new();
    let mut children: Vec<Child> = Vec::new();
    let mut cursor = table.cursor();
    while let Some((key, value)) = cursor.next().map_err(|corruption| corruption.to_string())? {
        hasher.add(key, value);
        let child = Child::decode(kind.level(), key, value)
            .map_err(|what| format!("range up to '{}': {what}", key.escape_ascii()))?;
        if children.last().is_some_and(|previous| previous.max_key() >= child.min_key()) {
            return Err(format!("range up to '{}' overlaps the one before it", key.escape_ascii()));
        }
        children.push(child);
    }
    Ok((children, kind.id(hasher.finish(&properties))))
}

#[cfg(test)]
mod tests {
    use braid_types::RangeId;

    use super::*;

    fn range(min_key: &'static str, max_key: &'static str, count: u64) -> RangeDescriptor {
        let id = RangeId::from_bytes([count as u8; 32]);
        let (min_key, max_key) = (min_key.into(), max_key.into());
        RangeDescriptor { min_key, max_key, id, size: 10, count, data_bytes: None }
    }

    fn decoded(ranges: &[RangeDescriptor]) -> Result<Metarange, TreeError> {
        let (id, file) = encode(ranges, WriterOptions::default());
        Metarange::decode(&id, file)
    }

    #[test]
    fn ranges_round_trip_and_are_found_by_key() {
        let ranges = [range("b", "d", 3), range("f", "f", 1), range("g", "k", 9)];
        let metarange = decoded(&ranges).unwrap();
        assert_eq!(metarange.ranges(), ranges);
        assert_eq!((metarange.count(), metarange.size()), (13, 30));
        for (key, covering) in
            [("a", None), ("b", Some(0)), ("d", Some(0)), ("e", None), ("f", Some(1)), ("z", None)]
        {
            assert_eq!(
                metarange.covering(key.as_bytes()).and_then(Child::range),
                covering.map(|index: usize| &ranges[index]),
                "{key}"
            );
        }
    }

    #[test]
    fn bytes_of_data_are_one_more_field_that_lakefs_does_not_know() {
        let without = range("b", "d", 3);
        let with = RangeDescriptor { data_bytes: Some(300), ..without.clone() };
        let none = RangeDescriptor { data_bytes: Some(0), ..without.clone() };
        let stored = Child::Range(without.clone()).encode().data().to_vec();
        assert_eq!(stored, b"\x0a\x01b\x12\x01d\x18\x0a\x20\x03");
        assert_eq!(Child::Range(with.clone()).encode().data(), [&stored[..], b"\xc8\x3e\xac\x02"].concat());
        for ranges in [[without], [with], [none]] {
            assert_eq!(decoded(&ranges).unwrap().ranges(), ranges);
        }
    }

    #[test]
    fn ranges_that_no_fold_can_have_written_are_corruption() {
        let most = i64::MAX as u64;
        for ranges in [
            &[range("b", "d", most), range("e", "f", most), range("g", "h", most)][..],
            &[range("b", "d", 3), range("d", "e", 1)],
            &[range("b", "d", 3), range("a", "e", 1)],
            &[range("b", "a", 3)],
            &[range("b", "d", 0)],
        ] {
            assert!(matches!(decoded(ranges), Err(TreeError::Corrupt { .. })), "{ranges:?}");
        }
    }
}
