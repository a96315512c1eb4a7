//! The rows of a list of files, for pages and diffs alike.
//!
//! A *survey* finds the columns, counts the rows, and notes how the files are written. A *scan* then reads all or some rows, in
//! *segments* of consecutive ones. A segment is read one column at a time. The *position* of a row is the number of rows before it in
//! the list, without deleted ones.

mod csv;
mod deletes;
pub(crate) mod deletion_vector;
pub(crate) mod json;
mod json_lines;
mod lines;
mod segment;
mod selection;
mod survey;
mod verbatim;

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::{Mutex, PoisonError};

pub(crate) use self::deletes::Deleted;
use self::deletes::Deletes;
pub(crate) use self::segment::{FileColumns, OnValue, Segment};
pub(crate) use self::selection::Selection;
pub(crate) use self::survey::{Extent, Survey, distinct_names};
pub(crate) use self::verbatim::{FileEnd, TextForm, VerbatimFile, VerbatimRow};
use crate::blobs::Blobs;
use crate::job::{Blob, DataFile, Field, Format, RowSet};
use crate::parquet::ParquetFile;
use crate::sentences::Sentences;
use crate::table::cell;
use crate::value::Value;

/// An error is a clause for the user.
pub(crate) type Result<T> = std::result::Result<T, String>;

/// Takes the number of rows of a segment, and the columns that its file has.
pub(crate) type OnSegment<'a> = &'a mut dyn FnMut(usize, &mut dyn FileColumns) -> Result<()>;

/// The number of files that a survey opens even if their rows are not needed.
const SURVEYED_FILES: usize = 16;
/// Ends the name of a partition's column if a file stores that column too. Engines disagree on which value counts, so both are read.
const OF_PARTITION: &str = " (partition)";

/// A list of files that has been surveyed.
pub(crate) struct Rows<'a> {
    blobs: Blobs,
    pub(crate) set: &'a RowSet,
    pub(crate) fields: Vec<Field>,
    pub(crate) survey: Survey,
    /// The number of rows that the survey saw.
    pub(crate) count: u64,
    files: Vec<SurveyedFile>,
    scan_gaps: Mutex<Sentences>,
}

struct SurveyedFile {
    /// The number of its rows that are not deleted.
    count: u64,
    deleted: Deleted,
}

impl<'a> Rows<'a> {
    /// Surveys at least the first `needed` rows.
    pub(crate) fn survey(set: &'a RowSet, blobs: Blobs, needed: u64) -> Result<Self> {
        let (mut survey, mut deletes) = (Survey::default(), Deletes::new(&blobs, &set.files));
        if let Some(file) = &set.columns_of {
            in_file(&file.blob, || survey_file(&blobs, file, Extent(0), &mut survey))?;
            survey = survey.only_columns();
        }
        let (mut files, mut count) = (Vec::new(), 0_u64);
        for file in &set.files {
            survey.is_cut |= count >= needed && files.len() >= SURVEYED_FILES;
            if survey.is_cut {
                break;
            }
            let extent = Extent(needed.saturating_sub(count));
            let stored = in_file(&file.blob, || survey_file(&blobs, file, extent, &mut survey))?;
            let deleted = deletes.of(file, stored, &mut survey)?;
            let live = stored - deleted.count();
            count = count.saturating_add(live);
            files.push(SurveyedFile { count: live, deleted });
        }
        let fields = set.schema.clone().unwrap_or_else(|| survey.fields());
        Ok(Self { blobs, set, fields, survey, count, files, scan_gaps: Mutex::default() })
    }

    /// Reads the selected rows in their order.
    pub(crate) fn scan(
        &self,
        mut selection: Selection,
        on_segment: &mut dyn FnMut(&mut Segment) -> Result<()>,
    ) -> Result<()> {
        let (blobs, fields, selection) = (&self.blobs, &self.fields[..], &mut selection);
        let is_of_table = self.set.schema.is_some();
        for (file, SurveyedFile { count, deleted }) in self.set.files.iter().zip(&self.files) {
            if selection.skips(*count) {
                continue;
            }
            let on_segment: OnSegment = &mut |rows, columns| {
                on_segment(&mut Segment { rows, columns, file, fields, is_of_table, gaps: &self.scan_gaps })
            };
            let blob = &file.blob;
            in_file(blob, || match &file.format {
                Format::Parquet => {
                    ParquetFile::open(blobs, blob)?.scan(fields, deleted, selection, on_segment)
                }
                Format::Csv(options) => {
                    csv::CsvFile::open(blobs, blob, options)?.scan(fields, selection, on_segment)
                }
                Format::JsonLines(options) => {
                    json_lines::JsonFile::open(blobs, blob, options)?.scan(fields, selection, on_segment)
                }
            })?;
        }
        Ok(())
    }

    /// Returns sentences on the values that the scans so far could not decode, or found in another partition.
    pub(crate) fn scan_gaps(&self) -> Vec<String> {
        self.scan_gaps.lock().unwrap_or_else(PoisonError::into_inner).to_vec()
    }

    /// Returns the most values that a scan gives for one row.
    pub(crate) fn width(&self) -> usize {
        let is_sparse = self.set.files.iter().all(|file| matches!(file.format, Format::JsonLines(_)));
        let partitions = self.set.files.iter().map(|file| 2 * file.partition.len()).max().unwrap_or(0);
        if is_sparse { self.survey.widest_object + partitions } else { self.fields.len() }
    }

    /// Reads some fields of the rows at ascending positions. Gives an index into each of the two lists, and the value.
    /// Nulls may be left out.
    pub(crate) fn fetch(
        &self,
        positions: &[u64],
        fields: &[usize],
        on_cell: &mut dyn FnMut(usize, usize, &Value),
    ) -> Result<()> {
        let mut first = 0;
        self.scan(Selection::of(positions), &mut |segment| {
            for (column, field) in fields.iter().enumerate() {
                segment.read(*field, |row, value| on_cell(first + row, column, value))?;
            }
            first += segment.rows;
            Ok(())
        })
    }
}

/// Returns the number of rows that it saw, with deleted ones.
fn survey_file(blobs: &Blobs, file: &DataFile, extent: Extent, survey: &mut Survey) -> Result<u64> {
    let blob = &file.blob;
    survey.unseen_partitions = file.partition.iter().map(|(name, _)| name.clone()).collect();
    let rows = match &file.format {
        Format::Parquet => ParquetFile::open(blobs, blob)?.survey(survey),
        Format::Csv(options) => csv::CsvFile::open(blobs, blob, options)?.survey(&blob.name, extent, survey),
        Format::JsonLines(options) => {
            json_lines::JsonFile::open(blobs, blob, options)?.survey(&blob.name, extent, survey)
        }
    }?;
    let unseen = std::mem::take(&mut survey.unseen_partitions);
    for (name, _) in file.partition.iter().filter(|(name, _)| !unseen.contains(name)) {
        survey.column(&format!("{name}{OF_PARTITION}"), "");
    }
    file.partition.iter().for_each(|(name, _)| survey.column(name, ""));
    Ok(rows)
}

/// Names the file in an error.
pub(crate) fn in_file<T>(blob: &Blob, read: impl FnOnce() -> Result<T>) -> Result<T> {
    catch_damage(read).map_err(|cause| format!("'{}' cannot be read: {cause}", blob.name))
}

/// Returns a short error for any failure. The Parquet library panics on some kinds of damage.
pub(crate) fn catch_damage<T>(read: impl FnOnce() -> Result<T>) -> Result<T> {
    let result = catch_unwind(AssertUnwindSafe(read)).unwrap_or_else(|_| Err("it is damaged".to_owned()));
    result.map_err(|cause| cell(&cause))
}
