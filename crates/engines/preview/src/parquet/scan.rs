//! The rows of a Parquet file in segments.
//!
//! An open column holds its dictionary and a page. The columns of a narrow row group stay open, and its segments are short. A wide one
//! has long segments, and only one column is open at a time, so memory does not grow with the number of columns.

use std::ops::Range;

use parquet::file::metadata::{ColumnChunkMetaData, RowGroupMetaData};

use super::assembly::Assembly;
use super::leaf::{self, Leaf, byte_range};
use super::shape::{Form, Shape, find};
use super::{ParquetFile, damaged};
use crate::blobs::MIN_READ_BYTES;
use crate::job::Field;
use crate::rows::{Deleted, FileColumns, OnSegment, OnValue, Result, Selection};
use crate::value::Value;

/// The most leaves of a narrow row group.
const NARROW_LEAVES: usize = 16;
const NARROW_SEGMENT_ROWS: u64 = 1 << 14;
/// Each segment reads its columns from their start, so one covers a row group of the usual size.
const WIDE_SEGMENT_ROWS: u64 = 1 << 20;
/// The memory that a batch of one column should take, and the most that a decoded value adds to its stored size.
const BATCH_BYTES: u64 = 256 << 10;
const VALUE_BYTES: u64 = 32;

impl ParquetFile {
    pub(crate) fn scan(
        &self,
        fields: &[Field],
        deleted: &Deleted,
        selection: &mut Selection,
        on_segment: OnSegment,
    ) -> Result<()> {
        self.refuse_unknown_codecs()?;
        let fitted = |(index, field): (Option<usize>, _)| {
            let mut shape = self.members[index?].shape.clone();
            shape.fit(field);
            Some(shape)
        };
        let shapes: Vec<_> = find(&self.members, fields).into_iter().zip(fields).map(fitted).collect();
        let mut next = 0_u64;
        for metadata in self.metadata.row_groups() {
            let open = fields.iter().map(|_| Vec::new()).collect();
            let mut group = Group {
                file: self,
                metadata,
                shapes: &shapes,
                open,
                runs: Vec::new(),
                is_fetched: false,
                has_undecoded: false,
            };
            let (first, end) = (next, next.saturating_add(metadata.num_rows().try_into().map_err(damaged)?));
            while next < end && !selection.is_done() {
                let rows =
                    (end - next).min(if group.is_narrow() { NARROW_SEGMENT_ROWS } else { WIDE_SEGMENT_ROWS });
                let runs = selection.take(next..next + rows, deleted);
                group.runs = runs.into_iter().map(|run| run.start - first..run.end - first).collect();
                if !group.runs.is_empty() {
                    on_segment(row_count(&group.runs), &mut group)?;
                }
                next += rows;
            }
        }
        Ok(())
    }
}

struct Group<'a> {
    file: &'a ParquetFile,
    metadata: &'a RowGroupMetaData,
    /// For each field, its shape and its open leaves.
    shapes: &'a [Option<Shape>],
    open: Vec<Vec<Box<dyn Leaf>>>,
    /// The rows of the current segment.
    runs: Vec<Range<u64>>,
    is_fetched: bool,
    has_undecoded: bool,
}

impl Group<'_> {
    fn is_narrow(&self) -> bool {
        self.metadata.num_columns() <= NARROW_LEAVES
    }

    fn open(&mut self, shape: &Shape) -> Result<Vec<Box<dyn Leaf>>> {
        let (file, chunks) = (self.file, self.metadata.columns());
        if let Some(leaf) = file.encrypted_leaves.range(shape.leaves.clone()).next() {
            return Err(format!("its column '{}' is encrypted", chunks[*leaf].column_path().string()));
        }
        if !std::mem::replace(&mut self.is_fetched, true) {
            let all =
                chunks.iter().filter_map(byte_range).reduce(|a, b| a.start.min(b.start)..a.end.max(b.end));
            file.reader.prefetch(all.unwrap_or_default()).map_err(|error| error.to_string())?;
        }
        let at_once = if self.is_narrow() { chunks.len() } else { shape.leaves.len() };
        let (rows, ahead) =
            (self.metadata.num_rows() as usize, (2 * file.reader.ahead / at_once as u64).max(MIN_READ_BYTES));
        shape
            .leaves
            .clone()
            .map(|index| leaf::open(&file.reader, &chunks[index], rows, file.meaning(index), ahead))
            .collect()
    }

    /// Splits the segment into batches. A value keeps its whole page in memory, so skipped rows count too.
    fn batches(&self, shape: &Shape) -> Vec<Vec<Range<u64>>> {
        let size = |chunk: &ColumnChunkMetaData| {
            (chunk.num_values() as u64)
                .saturating_mul(VALUE_BYTES)
                .saturating_add(chunk.uncompressed_size() as u64)
        };
        let bytes =
            self.metadata.columns()[shape.leaves.clone()].iter().map(size).fold(1, u64::saturating_add);
        let span = (BATCH_BYTES / bytes.div_ceil(self.metadata.num_rows() as u64)).max(1);
        let (mut batches, mut batch, mut end) = (Vec::new(), Vec::new(), self.runs[0].start + span);
        for mut run in self.runs.iter().cloned() {
            while !run.is_empty() {
                if run.start >= end {
                    batches.push(std::mem::take(&mut batch));
                    end = run.start + span;
                }
                batch.push(run.start..run.end.min(end));
                run.start = end;
            }
        }
        batches.push(batch);
        batches
    }
}

impl FileColumns for Group<'_> {
    fn read(&mut self, field: usize, absent: &Value, on_value: OnValue) -> Result<()> {
        let Some(shape) = &self.shapes[field] else {
            (0..row_count(&self.runs)).for_each(|_| on_value(absent));
            return Ok(());
        };
        let mut leaves = if self.open[field].is_empty() {
            self.open(shape)?
        } else {
            std::mem::take(&mut self.open[field])
        };
        for batch in self.batches(shape) {
            leaves.iter_mut().try_for_each(|leaf| leaf.load(&batch))?;
            if matches!(shape.form, Form::Leaf) {
                leaves[0].for_each(on_value);
                continue;
            }
            let mut assembly = Assembly::new(shape, &leaves);
            let read =
                (0..row_count(&batch)).try_for_each(|_| assembly.read(shape).map(|value| on_value(&value)));
            if read.is_none() || !assembly.is_done() {
                return Err(damaged("the parts of a nested column do not fit together"));
            }
            self.has_undecoded |= assembly.has_undecoded;
        }
        if self.is_narrow() {
            self.open[field] = leaves;
        }
        Ok(())
    }

    fn take_undecoded(&mut self) -> bool {
        std::mem::take(&mut self.has_undecoded)
    }

    fn lacks(&self, field: usize) -> bool {
        self.shapes[field].is_none()
    }
}

fn row_count(runs: &[Range<u64>]) -> usize {
    runs.iter().map(|run| (run.end - run.start) as usize).sum()
}
