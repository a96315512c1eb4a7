//! A page of the rows of a list of files.

use std::sync::Arc;

use crate::blobs::{Blobs, MAX_READ_BYTES, MIN_READ_BYTES};
use crate::decoder::{FromDecoder, Parent};
use crate::dialect::Dialect;
use crate::job::{Format, PageJob};
use crate::parquet::ParquetFile;
use crate::rows::{Result, Rows, Survey, in_file};
use crate::sentences::counted;
use crate::table::{CELLS_BYTES, Column, Table, cell, cells_bytes};

/// Maximum number of columns in the schema, and in the rows.
const LISTED_COLUMNS: usize = 2000;
const SHOWN_COLUMNS: usize = 100;
const MAX_ROWS: usize = 1000;

pub(crate) fn page(job: &PageJob, parent: &Arc<dyn Parent>) -> Result<Table> {
    // A far page has much to pass, so it asks for more at once.
    let blobs = Blobs::new(parent, job.offset.saturating_mul(4).clamp(MIN_READ_BYTES, MAX_READ_BYTES));
    let end = job.offset.saturating_add(job.limit.min(MAX_ROWS) as u64);
    let rows = Rows::survey(&job.rows, blobs.clone(), end.saturating_add(1))?;
    let mut table = describe(&rows, &blobs)?;
    parent.tell(FromDecoder::Schema(table.clone()));

    let fields: Vec<_> = (0..rows.fields.len().min(SHOWN_COLUMNS)).collect();
    if fields.len() < rows.fields.len() {
        table.notes.push(format!("The rows show only the first {SHOWN_COLUMNS} columns."));
    }
    let positions: Vec<_> = (job.offset..end.min(rows.count)).collect();
    table.header = fields.iter().map(|field| cell(&rows.fields[*field].name)).collect();
    // CSV has no nulls to tell from empty cells.
    let null = (!rows.survey.dialects.is_empty()).then(String::new);
    table.rows = vec![vec![null.clone(); fields.len()]; positions.len()];
    rows.fetch(&positions, &fields, &mut |row, column, value| {
        table.rows[row][column] = value.to_cell().or_else(|| null.clone());
    })?;
    table.notes.extend(rows.scan_gaps());
    let mut bytes = 0;
    table.rows.retain(|row| {
        bytes += cells_bytes(row);
        bytes <= CELLS_BYTES
    });
    table.has_more = job.offset + (table.rows.len() as u64) < rows.count;
    Ok(table)
}

/// Returns the table without its rows.
fn describe(rows: &Rows, blobs: &Blobs) -> Result<Table> {
    let (count, columns) = match (&rows.set.files[..], &rows.set.schema) {
        ([file], None)
            if file.format == Format::Parquet && file.partition.is_empty() && file.deletes.is_empty() =>
        {
            in_file(&file.blob, || {
                let file = ParquetFile::open(blobs, &file.blob)?;
                Ok((file.leaves().len(), file.leaves().take(LISTED_COLUMNS).collect()))
            })?
        }
        _ => (rows.fields.len(), rows.fields.iter().take(LISTED_COLUMNS).map(Column::of).collect()),
    };
    let survey = &rows.survey;
    let mut notes = [survey.gaps.to_vec(), survey.warnings.to_vec()].concat();
    let listed = if count == rows.fields.len() { "columns" } else { "fields" };
    notes.extend(
        (count > LISTED_COLUMNS).then(|| format!("Only {LISTED_COLUMNS} of {count} {listed} are listed.")),
    );
    Ok(Table {
        columns,
        column_count: rows.fields.len() as u64,
        row_count: (!survey.is_cut).then_some(rows.count),
        options: survey.options.clone().unwrap_or_default(),
        facts: facts(survey, rows.set.files.len()),
        notes,
        ..Table::default()
    })
}

fn facts(survey: &Survey, files: usize) -> Vec<String> {
    let mut facts = survey.dialects.values().next().map(Dialect::facts).unwrap_or_default();
    match survey.totals.get("row groups") {
        _ if files != 1 => facts.push(counted(files as u64, "file")),
        groups => facts.extend(groups.map(|groups| counted(*groups, "row group"))),
    }
    let found =
        ["encoding", "compression"].into_iter().filter_map(|aspect| survey.storage.get(aspect)).flatten();
    facts.extend(found.filter(|how| !["UTF-8", "none"].contains(&how.as_str())).cloned());
    facts
}
