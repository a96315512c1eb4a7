//! Trees whose records are not entries. lakeFS dumps references as such trees.
//!
//! Their files are ordinary tree files, with labels that describe the records. Labels are part of the files'
//! ids. The writer chooses the range boundaries, since these trees need not be canonical.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::vec;

use braid_boxed::boxed;
use braid_sstable::{Cursor, Table, WriterOptions};
use braid_types::{MetarangeId, RangeId};
use bytes::Bytes;

use crate::descriptor::Child;
use crate::metarange::Encoder;
use crate::range_builder::RangeBuilder;
use crate::range_file::check_described;
use crate::{
    FileId, Metarange, MetarangeKind, Pool, RangeDescriptor, RangeStore, Record, TreeError, TreeFormat,
    open_range, verify_range,
};

const ENTITY: &str = "entity";
const SCHEMA_NAME: &str = "schema_name";
const SCHEMA_DEFINITION: &str = "schema_definition";

/// A description of a tree's records, in lakeFS's terms.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Labels {
    /// The kind of entity, such as `commit`.
    pub entity: &'static str,
    /// The full name of the protobuf message type of each record's data.
    pub schema_name: &'static str,
    /// That message's descriptor as JSON.
    pub schema_definition: &'static str,
}

impl Labels {
    fn properties(self) -> BTreeMap<String, String> {
        let labels = [
            (ENTITY, self.entity),
            (SCHEMA_NAME, self.schema_name),
            (SCHEMA_DEFINITION, self.schema_definition),
        ];
        labels.into_iter().map(|(name, value)| (name.to_owned(), value.to_owned())).collect()
    }
}

/// Writes a labelled tree record by record, with one range in memory at a time.
pub struct LabelledWriter {
    store: Arc<dyn RangeStore>,
    format: TreeFormat,
    labels: BTreeMap<String, String>,
    open: Option<RangeBuilder>,
    ranges: Vec<RangeDescriptor>,
}

impl LabelledWriter {
    /// Starts an empty tree. Its tables use lakeFS's layout, and its ranges the sizes of `format`.
    pub fn new(store: Arc<dyn RangeStore>, format: TreeFormat, labels: Labels) -> Self {
        let format = TreeFormat { table: WriterOptions::default(), ..format };
        Self { store, format, labels: labels.properties(), open: None, ranges: Vec::new() }
    }

    /// Adds a record, whose key must come after the previous one. If that fills a range, waits until the
    /// range is durable.
    ///
    /// # Errors
    /// [`TreeError::Unordered`], [`TreeError::Unwritable`], and errors of the store.
    pub async fn add(&mut self, record: &Record) -> Result<(), TreeError> {
        self.check_order(&record.key)?;
        let range =
            self.open.get_or_insert_with(|| RangeBuilder::labelled(self.format, &record.key, &self.labels));
        if range.add(&record.key, record.value.as_bytes())? {
            self.end_range().await?;
        }
        Ok(())
    }

    /// Writes the remaining records, then the metarange, even if there are no records.
    ///
    /// # Errors
    /// Errors of the store.
    #[boxed]
    pub async fn finish(mut self) -> Result<MetarangeId, TreeError> {
        self.end_range().await?;
        let ranges: Vec<_> = self.ranges.into_iter().map(Child::Range).collect();
        let (id, file) =
            Encoder::new(self.format.table).with(&ranges).finish(MetarangeKind::Flat, &self.labels);
        self.store.put_metarange(&id, file, Arc::new(Metarange::new(ranges)?)).await?;
        Ok(id)
    }

    /// Within a range, the table writer checks the order.
    fn check_order(&self, key: &Bytes) -> Result<(), TreeError> {
        match (&self.open, self.ranges.last()) {
            (None, Some(last)) if *key <= last.max_key => {
                Err(TreeError::Unordered { previous: last.max_key.clone(), key: key.clone() })
            }
            _ => Ok(()),
        }
    }

    async fn end_range(&mut self) -> Result<(), TreeError> {
        let Some(range) = self.open.take() else {
            return Ok(());
        };
        let (descriptor, file) = range.finish()?;
        self.store.put_range(&descriptor.id, file).await?;
        self.ranges.push(descriptor);
        Ok(())
    }
}

/// A record, and the file that it is in.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LabelledRecord {
    /// The file.
    pub range: RangeId,
    /// The record.
    pub record: Record,
}

/// Reads a labelled tree in key order, with one file in memory at a time. Each file is read from durable
/// storage, and its hash is verified before any of its records is returned.
pub struct LabelledReader {
    store: Arc<dyn RangeStore>,
    pool: Pool,
    count: u64,
    ranges: vec::IntoIter<RangeDescriptor>,
    open: Option<(RangeId, Cursor)>,
}

impl LabelledReader {
    /// Opens the tree with this id. Its records must be of the kind `entity`.
    ///
    /// # Errors
    /// [`TreeError::Corrupt`], also if its records are of another kind; [`TreeError::Missing`]; errors of the
    /// store.
    #[boxed]
    pub async fn open(
        store: Arc<dyn RangeStore>,
        pool: Pool,
        id: MetarangeId,
        entity: &str,
    ) -> Result<Self, TreeError> {
        let file = store.file(id.into()).await?;
        let metarange = Metarange::decode(&id, file.clone())?;
        check_entity(id, file, entity)?;
        let ranges: Option<Vec<_>> =
            metarange.children().iter().map(|child| child.range().cloned()).collect();
        let ranges = ranges.ok_or_else(|| TreeError::corrupt(id, "a tree with labels cannot have pages"))?;
        let (count, ranges) = (metarange.count(), ranges.into_iter());
        Ok(Self { store, pool, count, ranges, open: None })
    }

    /// Returns the number of records.
    pub fn count(&self) -> u64 {
        self.count
    }

    /// Returns the next record.
    ///
    /// # Errors
    /// [`TreeError::Corrupt`], [`TreeError::Missing`], [`TreeError::Malformed`], and errors of the store. Do
    /// not call again after an error.
    pub async fn next(&mut self) -> Result<Option<LabelledRecord>, TreeError> {
        loop {
            if let Some((range, cursor)) = &mut self.open {
                let range = *range;
                let found = cursor.next().map_err(|corruption| TreeError::corruption(range, &corruption))?;
                if let Some((key, value)) = found {
                    let (key, value) = (Bytes::copy_from_slice(key), Bytes::copy_from_slice(value));
                    return Ok(Some(LabelledRecord { range, record: Record::from_stored(key, value)? }));
                }
            }
            let Some(described) = self.ranges.next() else {
                self.open = None;
                return Ok(None);
            };
            self.open = Some((described.id, self.read(described).await?.cursor()));
        }
    }

    async fn read(&self, described: RangeDescriptor) -> Result<Table, TreeError> {
        let file = self.store.file(FileId::Range(described.id)).await?;
        let opened = move || {
            let table = open_range(&described.id, file)?;
            check_described(&described, table.index())?;
            verify_range(&described.id, &table)?;
            Ok(table)
        };
        self.pool.run(opened).await
    }
}

/// Ranges need no such check: the metarange refers to them by hashes that cover their labels.
fn check_entity(id: MetarangeId, file: Bytes, expected: &str) -> Result<(), TreeError> {
    let table = Table::open(file).map_err(|corruption| TreeError::corruption(id, &corruption))?;
    let found = table.properties().get(ENTITY).map(|entity| String::from_utf8_lossy(entity));
    match found.as_deref() {
        Some(found) if found == expected => Ok(()),
        Some(found) => Err(TreeError::corrupt(id, format!("its records are '{found}', not '{expected}'"))),
        None => Err(TreeError::corrupt(id, format!("it does not say that its records are '{expected}'"))),
    }
}

/// Identifies the file named `id` from its content; `None` if it has labels or is not a tree file.
pub fn identify_unlabelled(id: [u8; 32], file: Bytes) -> Option<FileId> {
    let table = Table::open(file).ok().filter(|table| !table.properties().contains_key(ENTITY))?;
    match std::str::from_utf8(table.properties().get("type")?).ok()? {
        kind if kind == MetarangeKind::Flat.file_type() => Some(MetarangeId::from_bytes(id).into()),
        crate::range_file::KIND => Some(RangeId::from_bytes(id).into()),
        _ => None,
    }
}
