//! Reading all records of a file: the actions of a checkpoint, the rows of an inventory, or the elements of a schema.

use std::collections::HashSet;
use std::ops::Range;
use std::sync::Arc;

use parquet::file::metadata::RowGroupMetaData;
use parquet::schema::types::Type;

use super::elements::fields_of;
use super::leaf::{self, Leaf, byte_range};
use super::shape::Shape;
use super::values::Meaning;
use super::{ParquetFile, damaged, schema_elements};
use crate::batches::{Batches, Deliver};
use crate::blobs::{Blobs, Reader};
use crate::decoder::Parent;
use crate::job::{Blob, Contents};
use crate::rows::{Result, catch_damage};

/// What each open column reads at once.
const READ_AHEAD_BYTES: u64 = 1 << 20;
/// Number of rows that are decoded at once. Each value keeps its whole page in memory.
const ROWS_AT_ONCE: u64 = 256;

/// A field of the records, with its open leaves in one row group.
pub(super) struct OpenField<'a> {
    pub(super) shape: &'a Shape,
    pub(super) leaves: Vec<Box<dyn Leaf>>,
}

/// Reads the blob 0.
pub(crate) fn send_records(
    contents: &Contents,
    size: u64,
    parent: &Arc<dyn Parent>,
    deliver: &mut Deliver<'_>,
) -> Result<()> {
    let (blobs, blob) = (Blobs::new(parent, READ_AHEAD_BYTES), Blob { size, ..Blob::default() });
    let open = || -> Result<ParquetFile> {
        let file = ParquetFile::open(&blobs, &blob)?;
        file.refuse_unknown_codecs()?;
        refuse_repeated_names(file.metadata.file_metadata().schema())?;
        Ok(file)
    };
    let mut batches = Batches::new(size, deliver);
    catch_damage(|| match contents {
        Contents::Checkpoint(wanted) => open()?.send_actions(wanted, &mut batches),
        Contents::Inventory => open()?.send_inventory(&mut batches),
        Contents::Footer => {
            let elements = schema_elements(&blobs.open(&blob).range(0, size).map_err(damaged)?)?;
            elements
                .iter()
                .try_for_each(|element| batches.push(element, element.name.len() + element.annotation.len()))
        }
    })?;
    batches.finish()
}

/// Readers would disagree on which of two such fields counts.
fn refuse_repeated_names(field: &Type) -> Result<()> {
    let mut names = HashSet::new();
    for child in fields_of(field) {
        if !names.insert(child.name()) {
            return Err(format!("it has two fields named '{}'", child.name()));
        }
        refuse_repeated_names(child)?;
    }
    Ok(())
}

impl ParquetFile {
    /// Loads some fields of a row group, a few rows at a time, and calls `on_rows` with them and the number of those rows.
    /// Values are plain: numbers and bytes, whatever the schema says that they stand for.
    pub(super) fn load_rows(
        &self,
        group: &RowGroupMetaData,
        shapes: &[&Shape],
        on_rows: &mut dyn FnMut(&[OpenField], usize) -> Result<()>,
    ) -> Result<()> {
        let rows = u64::try_from(group.num_rows()).map_err(damaged)?;
        let mut leaves = shapes.iter().flat_map(|shape| shape.leaves.clone());
        if let Some(leaf) = leaves.clone().find(|leaf| self.encrypted_leaves.contains(leaf)) {
            return Err(format!("its column '{}' is encrypted", group.column(leaf).column_path().string()));
        }
        // The columns of an empty group may have no place in the file.
        if rows == 0 && leaves.all(|leaf| group.column(leaf).num_values() == 0) {
            return Ok(());
        }
        let reader = self.fetch_columns(group, shapes)?;
        let open =
            |index| leaf::open(&reader, group.column(index), rows as usize, Meaning::Plain, READ_AHEAD_BYTES);
        let mut fields = Vec::new();
        for shape in shapes {
            fields.push(OpenField { shape, leaves: shape.leaves.clone().map(open).collect::<Result<_>>()? });
        }
        for first in (0..rows).step_by(ROWS_AT_ONCE as usize) {
            let run = first..rows.min(first + ROWS_AT_ONCE);
            for leaf in fields.iter_mut().flat_map(|field| &mut field.leaves) {
                leaf.load(std::slice::from_ref(&run))?;
            }
            on_rows(&fields, (run.end - first) as usize)?;
        }
        // Readers that go by the columns would see more rows.
        for leaf in fields.iter_mut().flat_map(|field| &mut field.leaves) {
            if !leaf.has_ended()? {
                return Err(damaged("a column has more rows than its row group"));
            }
        }
        Ok(())
    }

    /// Returns a reader that has the columns of these fields, if they are small enough for one request.
    fn fetch_columns(&self, group: &RowGroupMetaData, shapes: &[&Shape]) -> Result<Reader> {
        let leaves = shapes.iter().flat_map(|shape| shape.leaves.clone());
        let ranges = leaves.filter_map(|index| byte_range(group.column(index)));
        let all: Range<u64> =
            ranges.reduce(|a, b| a.start.min(b.start)..a.end.max(b.end)).unwrap_or_default();
        let reader = self.reader.fork(all.end - all.start, all.end);
        reader.prefetch(all).map_err(|error| error.to_string())?;
        Ok(reader)
    }
}
