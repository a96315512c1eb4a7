//! The diff of rows and cells.
//!
//! 1. Both sides are surveyed, and their columns are paired.
//! 2. A *pass* reads both sides at once, and reduces each row to a *fingerprint*. Equal ones cancel, and the rest are paired by key.
//! 3. The changed rows are read again to count their changed cells, and the first rows of each kind to show them. Rows that
//!    differ only in spelling are shown last.
//!
//! Rows belong to *partitions* by the hash of their key. A pass that runs out of memory leaves partitions to the next one. Only whole
//! partitions are counted, so the counts are exact for the rows that they cover.

mod cells;
mod columns;
mod examples;
mod fingerprints;
mod matching;
mod sample;
mod statistics;
mod storage;
mod tally;
mod unpaired;

use std::cell::Cell;
use std::panic::resume_unwind;
use std::sync::Arc;
use std::sync::mpsc::sync_channel;
use std::thread::{self, ScopedJoinHandle};

use self::columns::Pairing;
use self::examples::Chosen;
use self::fingerprints::{BATCH_ROWS, Fingerprint};
use self::matching::{MAX_ROWS, Matching};
use self::statistics::Statistics;
use self::tally::Tally;
use crate::blobs::{Blobs, MAX_READ_BYTES, SMALL_FILE_BYTES};
use crate::decoder::{FromDecoder, Parent};
use crate::job::DiffJob;
use crate::row_diff::{Progress, RowDiff};
use crate::rows::{Result, Rows, Selection};
use crate::sentences::counted;

/// The indexes of the sides in each pair.
const BEFORE: usize = 0;
const AFTER: usize = 1;
/// A side's buffer of bytes and its queue of fingerprints each take one part in this many of the memory.
const BUFFER_SHARE: u64 = 64;
/// The rows between reports of progress.
const PROGRESS_ROWS: u64 = 1 << 19;

struct Comparison<'a> {
    job: &'a DiffJob,
    parent: &'a dyn Parent,
    sides: [Rows<'a>; 2],
    columns: Vec<Pairing>,
}

pub(crate) fn compare(job: &DiffJob, parent: &Arc<dyn Parent>) -> Result<RowDiff> {
    let read_ahead = (job.memory_bytes / BUFFER_SHARE).clamp(SMALL_FILE_BYTES, MAX_READ_BYTES);
    let survey = |needed| {
        on_both_sides(|side| {
            Rows::survey([&job.before, &job.after][side], Blobs::new(parent, read_ahead), needed)
        })
    };
    let mut sides = survey(if sample::is_wanted(job) { sample::SURVEYED_ROWS } else { u64::MAX })?;
    let mut is_start_told = false;
    if sides.iter().any(|side| side.survey.is_cut) {
        // A key column that the first rows lack may still come.
        if let Ok(start) = Comparison::new(job, parent.as_ref(), sides) {
            start.tell_start()?;
            is_start_told = true;
        }
        sides = survey(u64::MAX)?;
    }
    Comparison::new(job, parent.as_ref(), sides)?.run(is_start_told)
}

impl<'a> Comparison<'a> {
    fn new(job: &'a DiffJob, parent: &'a dyn Parent, mut sides: [Rows<'a>; 2]) -> Result<Self> {
        let columns = columns::pair(&mut sides, job)?;
        Ok(Self { job, parent, sides, columns })
    }

    fn run(&self, is_start_told: bool) -> Result<RowDiff> {
        let mut diff = self.outline();
        let counts = [diff.rows_before, diff.rows_after];
        if counts.iter().any(|count| *count > MAX_ROWS) {
            diff.not_compared
                .push(format!("No rows were compared, because a side has more than {MAX_ROWS}."));
            return Ok(diff);
        }
        if sample::is_wanted(self.job) {
            // An outline must not replace a partial result that has examples.
            if !is_start_told {
                self.tell_partial(&diff, &[]);
            }
            diff.examples = self.sample()?;
        }
        let mut matching = self.matching();
        let chosen = self.count(&mut matching, &mut diff)?;
        if diff.removed > 0 && diff.added > 0 && self.columns.iter().any(|column| column.has_spellings) {
            self.rank_unpaired(&matching, &chosen, &mut diff)?;
        }
        if diff.examples.is_empty() && !self.columns.iter().all(Pairing::is_shared) {
            diff.examples = self.examples(&Chosen::by_position(&matching.first_unchanged()))?;
        }
        self.add_caveats(&mut diff);
        matching.explain(&mut diff);
        if diff.is_same() {
            storage::explain_same_rows(&self.sides, &mut diff.other_differences);
        }
        Ok(diff)
    }

    /// Does all passes, and counts rows and cells. Returns the rows that it gave the diff as examples.
    fn count(&self, matching: &mut Matching, diff: &mut RowDiff) -> Result<Chosen> {
        let can_change = |index: &usize| self.columns[*index].is_shared() && !self.columns[*index].is_key;
        let columns: Vec<_> = (0..self.columns.len()).filter(can_change).collect();
        let mut tally = Tally::new(self.columns.len(), self.example_limit());
        let mut shown = Chosen::default();
        for pass in 1..=self.job.max_passes.max(1) {
            let sampled = (pass == 1 && !diff.examples.is_empty()).then_some(sample::CAVEAT);
            self.tell_partial(diff, &[sampled]);
            let statistics = self.pass(pass, matching)?;
            if pass == 1 {
                describe(&statistics, diff);
            }
            let changed = matching.finish_pass(diff);
            let uncounted = (!changed.is_empty()).then_some("Not all changed cells were counted.");
            self.tell_partial(diff, &[uncounted, sampled]);
            shown = Chosen::by_position(&matching.first);
            diff.examples = self.examples(&shown)?;
            self.tell_partial(diff, &[uncounted]);
            self.compare_cells(&changed, &columns, &mut tally)?;
            tally.describe(&mut diff.columns);
            diff.respelled = tally.respelled;
            if matching.is_done() {
                break;
            }
        }
        diff.notes.extend(tally.losses(&diff.columns));
        let changed = tally.first.into_iter().map(|((_, pair), respelled)| (pair, respelled)).collect();
        let ranked = Chosen { changed, alone: shown.alone.clone() };
        self.show(&ranked, &shown, diff)?;
        Ok(ranked)
    }

    fn rank_unpaired(&self, matching: &Matching, shown: &Chosen, diff: &mut RowDiff) -> Result<()> {
        let Some(alone) = matching.alone_positions() else {
            diff.notes.push(unpaired::TOO_MANY.to_owned());
            return Ok(());
        };
        self.tell_partial(diff, &[]);
        let mut ranked = shown.clone();
        self.pair_respelled(alone, diff, &mut ranked)?;
        self.show(&ranked, shown, diff)
    }

    /// Replaces the examples, unless they are these already.
    fn show(&self, chosen: &Chosen, shown: &Chosen, diff: &mut RowDiff) -> Result<()> {
        if chosen != shown {
            self.tell_partial(diff, &[]);
            diff.examples = self.examples(chosen)?;
        }
        Ok(())
    }

    fn matching(&self) -> Matching {
        Matching::new(self.memory(), self.example_limit(), self.can_match(), !self.job.key.is_empty())
    }

    /// Returns whether a row can be found on both sides. If not, all rows are removed or added.
    fn can_match(&self) -> bool {
        let has_shared_columns = self.columns.is_empty() || self.columns.iter().any(Pairing::is_shared);
        has_shared_columns && self.sides.iter().all(|side| side.count > 0)
    }

    /// Returns the memory for rows that wait for their match, and later for changed cells.
    fn memory(&self) -> usize {
        (self.job.memory_bytes / 2) as usize
    }

    /// Returns what the surveys alone tell.
    fn outline(&self) -> RowDiff {
        let mut notes = self.sentences(|side| side.survey.warnings.to_vec());
        if self.job.skipped_files > 0 {
            notes.push(format!(
                "Both sides have {} in common. The numbers of rows, nulls, minimums and maximums cover only the other files.",
                counted(self.job.skipped_files, "file")
            ));
        }
        if !self.columns.iter().all(Pairing::is_shared) {
            notes.push("Rows are compared in the columns that both sides have.".to_owned());
        }
        let mut not_compared = self.sentences(|side| side.survey.gaps.to_vec());
        if self.can_match() {
            not_compared.extend(columns::uncompared(&self.columns, &self.sides));
        }
        RowDiff {
            columns: self.columns.iter().map(|column| column.outline(&self.sides)).collect(),
            reordered: columns::are_reordered(&self.columns, &self.sides),
            rows_before: self.sides[BEFORE].count,
            rows_after: self.sides[AFTER].count,
            other_differences: storage::differences(&self.sides),
            not_compared,
            notes,
            ..RowDiff::default()
        }
    }

    /// Joins the sentences of both sides, and marks those that only one has.
    fn sentences(&self, of: fn(&Rows<'a>) -> Vec<String>) -> Vec<String> {
        let [before, after] = self.sides.each_ref().map(of);
        let old = before
            .iter()
            .map(|text| if after.contains(text) { text.clone() } else { format!("Before: {text}") });
        old.chain(after.iter().filter(|text| !before.contains(text)).map(|text| format!("After: {text}")))
            .collect()
    }

    /// Matches the rows while a thread reads each side. Returns each side's statistics by column.
    fn pass(&self, pass: u32, matching: &mut Matching) -> Result<[Vec<Statistics>; 2]> {
        let queued =
            (self.job.memory_bytes / BUFFER_SHARE) as usize / (BATCH_ROWS * size_of::<Fingerprint>());
        let read = Cell::new(0);
        let count = |rows: usize| {
            let rows = read.get() + rows as u64;
            if read.replace(rows) / PROGRESS_ROWS != rows / PROGRESS_ROWS {
                self.parent.tell(FromDecoder::Progress(Progress { pass, rows }));
            }
        };
        let [before, after] = thread::scope(|scope| {
            let [(before, old), (after, new)] = [BEFORE, AFTER].map(|side| {
                let (sender, receiver) = sync_channel(queued);
                let reader = scope.spawn(move || {
                    self.fingerprints(side, Selection::ALL, pass == 1, &mut |batch| {
                        sender.send(batch.to_vec()).map_err(|error| error.to_string())
                    })
                });
                (reader, receiver.into_iter().inspect(|batch| count(batch.len())).flatten())
            });
            matching.pass([old, new]);
            [before, after].map(join)
        });
        self.parent.tell(FromDecoder::Progress(Progress { pass, rows: read.get() }));
        Ok([before?, after?])
    }

    /// Adds what the counts and the examples so far could hide.
    fn add_caveats(&self, diff: &mut RowDiff) {
        diff.not_compared.extend(self.sentences(Rows::scan_gaps).into_iter().chain(coverage(diff)));
        diff.notes.extend(examples::look_alikes(diff));
    }

    fn tell_partial(&self, diff: &RowDiff, missing: &[Option<&str>]) {
        let mut partial = diff.clone();
        self.add_caveats(&mut partial);
        partial.not_compared.extend(missing.iter().flatten().copied().map(str::to_owned));
        self.parent.tell(FromDecoder::Partial(partial));
    }
}

fn describe(statistics: &[Vec<Statistics>; 2], diff: &mut RowDiff) {
    for (index, column) in diff.columns.iter_mut().enumerate() {
        for (described, statistics) in [&mut column.before, &mut column.after].into_iter().zip(statistics) {
            described.iter_mut().for_each(|described| statistics[index].describe(described));
        }
    }
}

/// Says how many rows the counts cover, unless they cover all.
fn coverage(diff: &RowDiff) -> Option<String> {
    let [before, after] = [diff.removed, diff.added].map(|alone| alone + diff.changed + diff.unchanged);
    (before < diff.rows_before || after < diff.rows_after).then(|| {
        format!(
            "Only {before} of {} rows before and {after} of {} rows after were compared within the limits. The counts cover those rows.",
            diff.rows_before, diff.rows_after
        )
    })
}

fn on_both_sides<T: Send>(work: impl Fn(usize) -> Result<T> + Sync) -> Result<[T; 2]> {
    thread::scope(|scope| {
        let after = scope.spawn(|| work(AFTER));
        Ok([work(BEFORE)?, join(after)?])
    })
}

fn join<T>(thread: ScopedJoinHandle<T>) -> T {
    thread.join().unwrap_or_else(|panic| resume_unwind(panic))
}
