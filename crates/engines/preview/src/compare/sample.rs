//! Examples from the first rows of large data, for a diff that reaches a limit before it has counted anything.

use super::examples::Chosen;
use super::{AFTER, BEFORE, Comparison, on_both_sides};
use crate::decoder::FromDecoder;
use crate::job::DiffJob;
use crate::row_diff::{RowChange, RowDiff};
use crate::rows::{Result, Selection};

/// Less data than this is compared too fast to need a sample.
const LARGE_BYTES: u64 = 8 << 20;
/// The rows that the survey for a sample must see.
pub(super) const SURVEYED_ROWS: u64 = 1000;
/// A sample has at most this many rows of a side, and one part in [`SHARE`] of the longer side.
const MAX_ROWS: u64 = 10_000;
const SHARE: u64 = 8;

pub(super) const CAVEAT: &str = "The examples come from the first rows of each side alone. A row that is shown may have its match further on.";

pub(super) fn is_wanted(job: &DiffJob) -> bool {
    let sizes = job.before.files.iter().chain(&job.after.files).map(|file| file.blob.size);
    job.examples > 0 && sizes.fold(0, u64::saturating_add) > LARGE_BYTES
}

impl Comparison<'_> {
    /// Tells what is known of sides of which only the start was surveyed.
    pub(super) fn tell_start(&self) -> Result<()> {
        let mut diff = RowDiff { examples: self.sample()?, other_differences: Vec::new(), ..self.outline() };
        diff.not_compared
            .push("No differences were counted, and the columns are those of the first rows.".to_owned());
        diff.not_compared.extend((!diff.examples.is_empty()).then(|| CAVEAT.to_owned()));
        self.parent.tell(FromDecoder::Partial(diff));
        Ok(())
    }

    pub(super) fn sample(&self) -> Result<Vec<RowChange>> {
        let seen = self.sides.iter().filter(|side| side.survey.is_cut).map(|side| side.count).min();
        let rows =
            seen.unwrap_or(self.sides[BEFORE].count.max(self.sides[AFTER].count) / SHARE).min(MAX_ROWS);
        let fingerprints = on_both_sides(|side| {
            let (positions, mut all) = (Vec::from_iter(0..rows.min(self.sides[side].count)), Vec::new());
            self.fingerprints(side, Selection::of(&positions), false, &mut |batch| {
                all.extend_from_slice(batch);
                Ok(())
            })?;
            Ok(all.into_iter())
        })?;
        let mut matching = self.matching();
        matching.pass(fingerprints);
        matching.finish_pass(&mut RowDiff::default());
        // An inserted row pushes the match of a late row out of the sample.
        for alone in &mut matching.first.alone {
            alone.retain(|(position, _)| u64::from(*position) < rows / 2);
        }
        self.examples(&Chosen::by_position(&matching.first))
    }
}
