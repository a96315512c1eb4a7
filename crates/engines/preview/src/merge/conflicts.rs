//! Conflicts: their names, their decisions and their list.

use std::collections::HashMap;

use xxhash_rust::xxh3::xxh3_128;

use super::columns::Deletion;
use super::index::Index;
use super::links::NumberSet;
use super::versions::Versions;
use super::{DESTINATION, SOURCE, VERSIONS, other};
use crate::job::{MergeJob, MergeSide};
use crate::row_merge::{MAX_LISTED_CONFLICTS, MergeOutcome, RowConflict, RowConflictKind, RowMerge};
use crate::rows::{Result, VerbatimRow};
use crate::table::{CELL_BYTES, cell};
use crate::value::Value;

/// The longest text that is its own label, and how much of a longer one its label shows.
const MAX_PLAIN_BYTES: usize = 1024;
const SHOWN_BYTES: usize = 100;
const DIGEST_MARK: &str = "…#";

/// A cell or a row in each version, for the user.
pub(super) type Shown = [Option<String>; 3];
/// The labels of a key and of a column.
type Subject = (Vec<String>, Option<String>);

pub(super) struct Conflicts<'a> {
    job: &'a MergeJob,
    /// The indexes of the decisions.
    decisions: HashMap<Subject, Vec<usize>>,
    is_used: Vec<bool>,
    decided: u64,
    undecided: u64,
    of_columns: Vec<RowConflict>,
    of_rows: Vec<RowConflict>,
}

impl<'a> Conflicts<'a> {
    pub(super) fn new(job: &'a MergeJob) -> Self {
        let to_label =
            |text: &String| if has_digest(text) { text.clone() } else { make_label(text.as_bytes()) };
        let mut decisions: HashMap<_, Vec<_>> = HashMap::new();
        for (index, decision) in job.decisions.iter().enumerate() {
            let subject =
                (decision.key.iter().map(to_label).collect(), decision.column.as_ref().map(to_label));
            decisions.entry(subject).or_default().push(index);
        }
        let is_used = vec![false; job.decisions.len()];
        Self {
            job,
            decisions,
            is_used,
            decided: 0,
            undecided: 0,
            of_columns: Vec::new(),
            of_rows: Vec::new(),
        }
    }

    pub(super) fn has_undecided(&self) -> bool {
        self.undecided > 0
    }

    /// Returns the side that wins a conflict. One that is not decided is recorded, and goes to the destination.
    pub(super) fn decide(
        &mut self,
        kind: RowConflictKind,
        key: &[String],
        column: Option<&str>,
        show: impl FnOnce() -> Shown,
    ) -> usize {
        let matching = self.find_decisions(key, column);
        matching.iter().for_each(|index| self.is_used[*index] = true);
        if let Some(winner) = self.choose_winner(&matching) {
            self.decided += 1;
            return winner;
        }
        self.undecided += 1;
        let limit = self.list_limit();
        let list = if key.is_empty() { &mut self.of_columns } else { &mut self.of_rows };
        if list.len() < limit {
            let [base, destination, source] = show();
            let column = column.map(str::to_owned);
            list.push(RowConflict { kind, key: key.to_vec(), column, base, destination, source });
        }
        DESTINATION
    }

    /// Returns whether the side that has kept a column would win a conflict about it.
    pub(super) fn favours_keeper(&self, deletion: &Deletion) -> bool {
        self.choose_winner(&self.find_decisions(&[], Some(&deletion.label))) == Some(deletion.keeper)
    }

    pub(super) fn decide_deletion(&mut self, deletion: &Deletion) {
        if let Some(edit) = &deletion.first_edit {
            let kind = RowConflictKind::DeletedColumn(name_side(other(deletion.keeper)));
            self.decide(kind, &[], Some(&deletion.label), || edit.clone());
        }
    }

    /// Returns the repeated keys that the source wins. It takes a pass, if there are any.
    pub(super) fn decide_repeated_keys(&mut self, versions: &Versions, index: &Index) -> Result<NumberSet> {
        let mut seen = NumberSet::default();
        let mut of_source = NumberSet::default();
        let mut listed = HashMap::new();
        for version in VERSIONS.into_iter().filter(|_| !index.repeated.is_empty()) {
            let file = &versions.all[version];
            let Some(mut reader) = file.open()? else { continue };
            let mut row = VerbatimRow::default();
            for key in (0..index.row_counts[version]).map(|row| index.key_at(version, row)) {
                if !reader.read(&mut row).map_err(|cause| file.blame(&cause))?
                    || !index.repeated.contains(key)
                {
                    continue;
                }
                if seen.insert(key) {
                    let (labels, place) = (file.label_key(&file.split(&row)), self.of_rows.len());
                    if self.decide(RowConflictKind::RepeatedKey, &labels, None, Shown::default) == SOURCE {
                        of_source.insert(key);
                    }
                    listed.extend((place < self.of_rows.len()).then_some((key, place)));
                }
                if let Some(RowConflict { base, destination, source, .. }) =
                    listed.get(&key).map(|place| &mut self.of_rows[*place])
                {
                    append_row([base, destination, source][version], &row);
                }
            }
        }
        Ok(of_source)
    }

    pub(super) fn conclude(self, merged: MergeOutcome, notes: Vec<String>) -> RowMerge {
        let limit = self.list_limit();
        let first = self.of_columns.into_iter().chain(self.of_rows).take(limit).collect();
        let outcome = if self.undecided > 0 {
            MergeOutcome::Conflicts { total: self.undecided, first }
        } else {
            merged
        };
        let unused_decisions = (0..self.is_used.len()).filter(|index| !self.is_used[*index]).collect();
        RowMerge { outcome, decided: self.decided, unused_decisions, notes }
    }

    fn list_limit(&self) -> usize {
        self.job.listed_conflicts.min(MAX_LISTED_CONFLICTS)
    }

    /// Returns the decisions that name a conflict. The last one counts.
    fn find_decisions(&self, key: &[String], column: Option<&str>) -> Vec<usize> {
        if self.decisions.is_empty() {
            return Vec::new();
        }
        let column = column.map(str::to_owned);
        let subjects = [(Vec::new(), column.clone()), (key.to_vec(), None), (key.to_vec(), column)];
        let named = subjects.iter().filter(|(key, column)| !key.is_empty() || column.is_some());
        named.filter_map(|subject| self.decisions.get(subject)).flatten().copied().collect()
    }

    fn choose_winner(&self, matching: &[usize]) -> Option<usize> {
        let side = matching.last().map(|index| self.job.decisions[*index].side).or(self.job.fallback)?;
        Some(if side == MergeSide::Source { SOURCE } else { DESTINATION })
    }
}

pub(super) fn name_side(side: usize) -> MergeSide {
    if side == SOURCE { MergeSide::Source } else { MergeSide::Destination }
}

pub(super) fn show_row(row: &VerbatimRow) -> String {
    cell(&Value::Text(row.body().into()).to_text())
}

fn append_row(shown: &mut Option<String>, row: &VerbatimRow) {
    match shown {
        None => *shown = Some(show_row(row)),
        Some(text) if text.len() <= CELL_BYTES => *text = cell(&format!("{text}\n{}", show_row(row))),
        Some(_) => {}
    }
}

/// Returns a short text that stands for these bytes alone, and that a command line and a form can carry.
pub(super) fn make_label(bytes: &[u8]) -> String {
    match str::from_utf8(bytes) {
        Ok(text)
            if text.len() <= MAX_PLAIN_BYTES && !text.contains(char::is_control) && !has_digest(text) =>
        {
            text.to_owned()
        }
        _ => {
            let text = Value::Text(bytes.into()).to_text();
            let start = text[..text.floor_char_boundary(SHOWN_BYTES)].replace(char::is_control, " ");
            format!("{start}{DIGEST_MARK}{:032x}", xxh3_128(bytes))
        }
    }
}

fn has_digest(text: &str) -> bool {
    text.rsplit_once(DIGEST_MARK)
        .is_some_and(|(_, digest)| digest.len() == 32 && digest.bytes().all(|byte| byte.is_ascii_hexdigit()))
}
