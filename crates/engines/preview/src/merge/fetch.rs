//! Reads rows in the order of the steps, from files that can only be read from their start.
//!
//! A row is *late* if a row behind it is needed earlier. When the reader passes a late row, it holds it until its *turn*. If the memory
//! is too little, it drops the rows with the latest turns, and reads the file again for them.

use std::collections::BTreeMap;

use super::links::Links;
use super::order::{Order, Step};
use super::versions::{Version, Versions};
use super::{VERSIONS, spare_memory, too_large};
use crate::job::MergeJob;
use crate::rows::{Result, VerbatimFile, VerbatimRow};

/// What the map of held rows takes beside each row.
const HELD_ROW_BYTES: usize = 40;

pub(super) struct Fetchers<'a> {
    all: [Fetcher<'a>; 3],
    turn: u32,
}

struct Fetcher<'a> {
    job: &'a MergeJob,
    version: &'a Version<'a>,
    /// It is opened for the first row that is needed.
    file: Option<VerbatimFile>,
    passes: u32,
    next_row: u32,
    row: VerbatimRow,
    turns_of_late_rows: Links,
    /// By turn, each late row that this pass has read and whose turn is before `horizon`.
    held: BTreeMap<u32, VerbatimRow>,
    held_bytes: usize,
    memory: usize,
    first_turn: u32,
    horizon: u32,
}

impl<'a> Fetchers<'a> {
    pub(super) fn new(job: &'a MergeJob, versions: &'a Versions<'a>, order: &Order) -> Result<Self> {
        let mut all = VERSIONS.map(|version| Fetcher::new(job, &versions.all[version]));
        let mut furthest = [0; 3];
        let mut turn = 0;
        let measure = |all: &[Fetcher]| {
            let late: usize = all.iter().map(|fetcher| fetcher.turns_of_late_rows.memory()).sum();
            spare_memory(job, order.memory() + late)
        };
        order.for_each_step(|step| {
            for version in VERSIONS {
                match step.rows[version] {
                    Some(row) if row < furthest[version] => {
                        all[version].turns_of_late_rows.insert(row, turn);
                        measure(&all)?;
                    }
                    Some(row) => furthest[version] = row,
                    None => {}
                }
            }
            turn += 1;
            Result::Ok(())
        })?;
        let holders = all.iter().filter(|fetcher| !fetcher.turns_of_late_rows.is_empty()).count();
        let memory = measure(&all)? / holders.max(1);
        all.iter_mut().for_each(|fetcher| fetcher.memory = memory);
        Ok(Self { all, turn: 0 })
    }

    /// It must be given each step, in order.
    pub(super) fn fetch(&mut self, step: &Step) -> Result<[Option<&VerbatimRow>; 3]> {
        let mut rows = [None; 3];
        for (version, fetcher) in self.all.iter_mut().enumerate() {
            if let Some(row) = step.rows[version] {
                rows[version] = Some(fetcher.fetch(row, self.turn)?);
            }
        }
        self.turn += 1;
        Ok(rows)
    }
}

impl<'a> Fetcher<'a> {
    fn new(job: &'a MergeJob, version: &'a Version<'a>) -> Self {
        Self {
            job,
            version,
            file: None,
            passes: 0,
            next_row: 0,
            row: VerbatimRow::default(),
            turns_of_late_rows: Links::default(),
            held: BTreeMap::new(),
            held_bytes: 0,
            memory: 0,
            first_turn: 0,
            horizon: u32::MAX,
        }
    }

    fn fetch(&mut self, wanted: u32, turn: u32) -> Result<&VerbatimRow> {
        if let Some(first) = self.held.first_entry().filter(|first| *first.key() == turn) {
            self.row = first.remove();
            self.held_bytes -= self.row.memory() + HELD_ROW_BYTES;
            return Ok(&self.row);
        }
        if self.file.is_none() || wanted < self.next_row {
            self.begin_pass(turn)?;
        }
        while self.next_row <= wanted {
            let is_read = self.file.as_mut().map_or(Ok(false), |file| file.read(&mut self.row));
            if !is_read.map_err(|cause| self.version.blame(&cause))? {
                return Err(self.version.blame("the rows have changed during the merge"));
            }
            let late = self.turns_of_late_rows.get(self.next_row);
            if let Some(late) = late.filter(|late| turn < *late && *late < self.horizon) {
                self.hold_row(late);
            }
            self.next_row += 1;
        }
        Ok(&self.row)
    }

    fn begin_pass(&mut self, turn: u32) -> Result<()> {
        if self.passes >= self.job.max_passes.max(1) {
            return Err(too_large(self.job));
        }
        // Rows far beyond the span of the last pass would only be held and dropped.
        let span = self.horizon - self.first_turn;
        self.horizon = turn.saturating_add(span).saturating_add(span.div_ceil(4));
        self.first_turn = turn;
        self.passes += 1;
        self.next_row = 0;
        self.file = None;
        self.file = self.version.open()?;
        Ok(())
    }

    fn hold_row(&mut self, turn: u32) {
        self.held_bytes += self.row.memory() + HELD_ROW_BYTES;
        self.held.insert(turn, self.row.clone());
        while self.held_bytes > self.memory
            && let Some((latest, row)) = self.held.pop_last()
        {
            self.held_bytes -= row.memory() + HELD_ROW_BYTES;
            self.horizon = latest;
        }
    }
}
