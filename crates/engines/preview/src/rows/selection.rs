//! Which rows a scan reads.

use std::ops::Range;

use super::Deleted;

/// A cursor over the positions of rows.
pub(crate) struct Selection<'a> {
    /// The positions that are still wanted, ascending; `None` for all.
    wanted: Option<&'a [u64]>,
    next: u64,
}

impl<'a> Selection<'a> {
    pub(crate) const ALL: Self = Self { wanted: None, next: 0 };

    pub(crate) fn of(positions: &'a [u64]) -> Self {
        Self { wanted: Some(positions), next: 0 }
    }

    pub(crate) fn is_done(&self) -> bool {
        self.wanted.is_some_and(<[u64]>::is_empty)
    }

    /// Passes the next rows if none of them is wanted.
    pub(super) fn skips(&mut self, rows: u64) -> bool {
        let end = self.next.saturating_add(rows);
        let skips =
            rows == 0 || self.wanted.is_some_and(|wanted| wanted.first().is_none_or(|first| *first >= end));
        if skips {
            self.next = end;
        }
        skips
    }

    /// Passes one row, and returns whether it is wanted.
    pub(super) fn takes_next(&mut self) -> bool {
        let takes = !self.skips(1);
        if takes {
            (self.wanted, self.next) = (self.wanted.map(|wanted| &wanted[1..]), self.next + 1);
        }
        takes
    }

    /// Passes rows of a file, and returns the runs of wanted ones among them.
    pub(crate) fn take(&mut self, rows: Range<u64>, deleted: &Deleted) -> Vec<Range<u64>> {
        if !deleted.is_empty() {
            return runs(rows.filter(|row| !deleted.contains(*row) && self.takes_next()));
        }
        let first = self.next;
        self.next += rows.end - rows.start;
        let Some(wanted) = self.wanted else { return vec![rows] };
        let (now, later) = wanted.split_at(wanted.partition_point(|position| *position < self.next));
        self.wanted = Some(later);
        runs(now.iter().map(|position| position - first + rows.start))
    }
}

fn runs(rows: impl Iterator<Item = u64>) -> Vec<Range<u64>> {
    let mut runs: Vec<Range<u64>> = Vec::new();
    for row in rows {
        match runs.last_mut() {
            Some(last) if last.end == row => last.end += 1,
            _ => runs.push(row..row + 1),
        }
    }
    runs
}
