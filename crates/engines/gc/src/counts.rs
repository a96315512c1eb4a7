//! Reference counts as runs of differences, oldest first. A key's count is the sum of its rows in all of them.

use braid_files::damaged;
use braid_types::Result;

use crate::run::{LedgerFiles, Merged, Output, Row, Run, RunWriter};

/// A new run takes in the runs that are at most this many times as long. So the number of runs, and the number of times
/// that a row is written, grow with the logarithm of the rows.
const GROWTH: u64 = 4;

/// Adds a run of differences to some counts.
pub(crate) struct CountsWriter<R: Row> {
    runs: Vec<Run>,
    /// The number of runs that stay as they are.
    kept: usize,
    absorbed: Merged<R>,
    writer: RunWriter<R>,
    has_changed: bool,
}

impl<R: Row> CountsWriter<R> {
    /// `rows` is an upper limit of the number of differences.
    pub(crate) fn new(files: &LedgerFiles, runs: Vec<Run>, mut rows: u64) -> Self {
        let mut kept = runs.len();
        while kept > 0 && runs[kept - 1].rows <= GROWTH * rows {
            kept -= 1;
            rows += runs[kept].rows;
        }
        let absorbed = Merged::scan(&files.store, &runs[kept..]);
        Self { runs, kept, absorbed, writer: RunWriter::new(), has_changed: false }
    }

    /// Adds a difference. Keys must ascend.
    pub(crate) async fn push(&mut self, output: &mut Output, mut difference: R) -> Result<()> {
        self.has_changed = true;
        let key = difference.key();
        while let Some(row) = self.absorbed.next_up_to(Some(key)).await? {
            match row.key() == key {
                true => difference.add(row),
                false => self.write(output, row).await?,
            }
        }
        self.write(output, difference).await
    }

    /// Above other runs, a difference of 0 may still tell where an object is.
    async fn write(&mut self, output: &mut Output, row: R) -> Result<()> {
        if self.kept == 0 && checked_count(row.references())? == 0 {
            return Ok(());
        }
        self.writer.push(output, row).await
    }

    /// Returns the new counts.
    pub(crate) async fn finish(mut self, output: &mut Output) -> Result<Vec<Run>> {
        if self.has_changed {
            while let Some(row) = self.absorbed.next().await? {
                self.write(output, row).await?;
            }
            let run = self.writer.finish(output).await?;
            self.runs.truncate(self.kept);
            self.runs.extend(run);
        }
        Ok(self.runs)
    }
}

/// A count below 0 proves that references were lost. That is damage, after which all are counted again.
pub(crate) fn checked_count(references: i64) -> Result<i64> {
    match references {
        0.. => Ok(references),
        _ => Err(damaged("*.zst", "the ledger has a negative count")),
    }
}
