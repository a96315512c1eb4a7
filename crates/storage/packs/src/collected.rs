//! Entries that only collected commits have. Logs and blame need only their paths and versions.

use braid_types::CommitId;

use crate::first_parents::FirstParents;
use crate::path_row::PathRow;
use crate::prefix_row::rows_around;
use crate::{Graph, Position, PrefixRow};

/// The commits that are left after collections.
pub(crate) struct Remaining<'a> {
    first_parents: &'a FirstParents,
    prefixes: &'a [PrefixRow],
    /// For each number of [`FirstParents`], the count of remaining commits with a smaller one.
    before: Vec<u32>,
}

impl<'a> Remaining<'a> {
    pub(crate) fn new(
        graph: &'a Graph,
        prefixes: &'a [PrefixRow],
        is_collected: impl Fn(&CommitId) -> bool,
    ) -> Self {
        let first_parents = graph.first_parents();
        let mut before = vec![0; graph.positions().len() + 1];
        for position in graph.positions().filter(|position| !is_collected(&graph.id(*position))) {
            before[first_parents.descendants(position).start as usize + 1] = 1;
        }
        for number in 1..before.len() {
            before[number] += before[number - 1];
        }
        Self { first_parents, prefixes, before }
    }

    /// Returns the number of remaining commits among a commit and its descendants by first parents.
    fn count_from(&self, position: Position) -> u32 {
        let numbers = self.first_parents.descendants(position);
        self.before[numbers.end as usize] - self.before[numbers.start as usize]
    }

    /// Returns the commits whose entries at the path of `rows` a prefix row may still yield. Those cannot be cleared there, so these
    /// commits count as remaining.
    fn origins(&self, rows: &[PathRow]) -> Vec<Position> {
        let mut around = rows_around(self.prefixes, rows[0].touch.path());
        around
            .retain(|prefix| rows.binary_search_by_key(&prefix.position, |row| row.touch.position).is_err());
        around.iter().map(|prefix| prefix.route.origin()).collect()
    }

    /// Clears the entries that no remaining commit has, in all rows of one path. An entry is cleared both where it
    /// appears and where it vanishes, so the copies of remaining commits add up as before.
    pub(crate) fn clear_entries(&self, rows: &mut [PathRow]) {
        let origins = self.origins(rows);
        let mut order: Vec<_> = rows.iter().map(|row| row.touch.position).enumerate().collect();
        order.sort_unstable_by_key(|(_, position)| self.first_parents.descendants(*position).start);
        let (mut holders, mut replaces) = (vec![0; rows.len()], vec![None; rows.len()]);
        let mut ancestors: Vec<(usize, Position)> = Vec::new();
        for (row, position) in order {
            while ancestors
                .pop_if(|(_, ancestor)| !self.first_parents.descends(position, *ancestor))
                .is_some()
            {}
            let pinned =
                origins.iter().filter(|origin| self.first_parents.descends(**origin, position)).count();
            holders[row] = self.count_from(position) + pinned as u32;
            if let Some((earlier, _)) = ancestors.last() {
                holders[*earlier] -= holders[row];
                replaces[row] = Some(*earlier);
            }
            ancestors.push((row, position));
        }
        for (number, row) in rows.iter_mut().enumerate() {
            row.clear(holders[number] == 0, replaces[number].is_some_and(|earlier| holders[earlier] == 0));
        }
    }
}
