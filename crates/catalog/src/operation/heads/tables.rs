//! Tables whose log both sides of a merge changed.
//!
//! Merged path by path, such a table would have versions of both sides, and rows that neither had. So it is
//! taken whole from one side, or the merge is refused. Its *disputed* paths decide: its conflicts or, if it
//! has none, the files in which the two logs differ. The choices and the strategy must name one side for all
//! of them. A merge that chooses no side is refused only if it would break the sequence of a Delta log.
//!
//! Before all that, tables are [combined](super::combining) where that is asked for and safe.

use std::collections::{BTreeSet, HashSet};
use std::sync::Arc;

use braid_tree::{
    Conflict, Conflicts, Diff, Metarange, Pool, RangeDescriptor, RangeStore, Side, Strategy, key_after,
    open_tree, prefix_end,
};
use braid_types::{BranchName, Code, Error, Result};
use bytes::Bytes;
use futures::try_join;

use super::combining::{Combined, Combining};
use super::merge::Sides;
use crate::choices::Choices;
use crate::path_set::PathSet;
use crate::table::{Table, TableFormat, possible_logs};
use crate::table_store::{TABLE_ENTRIES, TableMerge};

/// The decisions about the tables that both sides changed.
#[derive(Debug, Default)]
pub(crate) struct TableDecisions {
    pub(crate) combined: Combined,
    taken: Vec<(Table, Side)>,
    /// Tables without one side, with their disputed paths. In order of paths.
    refused: Vec<(Table, Vec<Conflict>)>,
}

/// The trees of a merge, to be read.
struct Trees<'a> {
    ranges: &'a Arc<dyn RangeStore>,
    pool: &'a Pool,
    sides: Sides,
}

/// The bounds of a range that the destination (0) or the source (1) changed.
struct ChangedRange {
    side: usize,
    min_key: Bytes,
    max_key: Bytes,
}

impl TableDecisions {
    /// Decides about the tables of a merge.
    pub(crate) async fn new(
        (ranges, mut combining): (&Arc<dyn RangeStore>, Combining<'_>),
        sides: Sides,
        strategy: Strategy,
        choices: &Choices,
    ) -> Result<Self> {
        let (chooses, mut decisions) = (strategy != Strategy::Refuse || !choices.is_empty(), Self::default());
        let Sides { base, destination, source, is_pick } = sides;
        if base == destination || base == source || source == destination {
            return Ok(decisions);
        }
        let Combining { context, repository, is_trial, reads, .. } = combining;
        let (pool, can_combine) = (context.pool(), context.parts.tables.is_some());
        let trees = Trees { ranges, pool, sides };
        let merge =
            TableMerge { repository, is_trial, reads, ranges, pool, trees: [base, destination, source] };
        let changed = trees.changed_ranges().await?;
        if can_combine && may_share_entries(&changed) {
            Box::pin(combining.entries(&merge, choices, &mut decisions.combined)).await?;
        }
        if !may_share_a_log(&changed) {
            return Ok(decisions);
        }
        let mut tables = trees.changed_on_both_sides().await?;
        // Delta numbers its versions, so taking one out or putting one in leaves a gap without any conflict.
        tables.retain(|table| chooses || table.format == TableFormat::Delta);
        for table in outermost(tables.clone()) {
            if can_combine
                && trees.is_for_combining(&table, choices).await?
                && Box::pin(combining.log(&merge, &table, &mut decisions.combined)).await?
            {
                tables.retain(|other| *other != table);
            }
        }
        if !(chooses || is_pick) {
            for table in std::mem::take(&mut tables) {
                tables.extend(trees.breaks_sequence(&table).await?.then_some(table));
            }
        }
        for (table, conflicts) in trees.with_conflicts(outermost(tables)).await? {
            let has_conflicts = !conflicts.is_empty();
            let disputed = if has_conflicts { conflicts } else { trees.log_differences(&table).await? };
            let mut named = disputed.iter().map(|path| side_of(&path.key, strategy, choices));
            let Some(first) = named.next() else { continue };
            match (named.all(|side| side == first), first) {
                (true, Some(side)) => decisions.taken.push((table, side)),
                // The merge reports these conflicts as any others.
                (true, None) if has_conflicts => {}
                _ => decisions.refused.push((table, disputed)),
            }
        }
        Ok(decisions)
    }

    /// Rejects the merge if a table has no side.
    pub(crate) fn check(&self, branch: &BranchName) -> Result<()> {
        let Some((table, _)) = self.refused.first() else { return Ok(()) };
        let name = if table.directory.is_empty() { "/" } else { &table.directory };
        let message = format!(
            "both sides changed the table '{name}' of branch '{branch}', and a mix of their files would be a \
             table that neither had: choose one side for all of it, by a strategy alone or by '{}' as the last \
             pattern",
            table.pattern()
        );
        Err(Error::new(Code::MergeConflict, name, message))
    }

    /// Returns the paths of the tables that are taken from a side.
    pub(crate) fn taken_from(&self, side: Side) -> PathSet {
        let taken = self.taken.iter().filter(|(_, from)| *from == side);
        PathSet::new(taken.map(|(table, _)| table.directory.as_str()))
    }

    /// Returns the disputed paths of the tables without a side, in order.
    pub(crate) fn into_refused_paths(self) -> impl Iterator<Item = Conflict> {
        self.refused.into_iter().flat_map(|(_, disputed)| disputed)
    }
}

impl Trees<'_> {
    /// Returns the ranges that each side changed, by their first keys.
    async fn changed_ranges(&self) -> Result<Vec<ChangedRange>> {
        let open = |tree| open_tree(&**self.ranges, tree);
        let (base, destination, source) =
            try_join!(open(self.sides.base), open(self.sides.destination), open(self.sides.source))?;
        let mut changed = Vec::new();
        for (side, tree) in [&destination, &source].into_iter().enumerate() {
            changed.extend(unshared(tree, &base).chain(unshared(&base, tree)).map(|range| ChangedRange {
                side,
                min_key: range.min_key.clone(),
                max_key: range.max_key.clone(),
            }));
        }
        changed.sort_by(|left, right| left.min_key.cmp(&right.min_key));
        Ok(changed)
    }

    /// Returns whether it is a Delta table whose logs have different versions, and that no choice names.
    async fn is_for_combining(&self, table: &Table, choices: &Choices) -> Result<bool> {
        if table.format != TableFormat::Delta {
            return Ok(false);
        }
        let differences = self.log_differences(table).await?;
        let is_chosen = |path: &Conflict| side_of(&path.key, Strategy::Refuse, choices).is_some();
        Ok(differences.iter().any(|path| table.delta_version(&path.key).is_some())
            && !differences.iter().any(is_chosen))
    }

    /// Returns whether one side added a version to a Delta log whose predecessor the other side replaced or
    /// deleted. That follows an earlier choice of sides, and is no conflict of paths.
    async fn breaks_sequence(&self, table: &Table) -> Result<bool> {
        let (mut added, mut replaced) = <([BTreeSet<u64>; 2], [BTreeSet<u64>; 2])>::default();
        for (side, tree) in [self.sides.destination, self.sides.source].into_iter().enumerate() {
            let diff = Diff::new(Arc::clone(self.ranges), self.pool, self.sides.base, tree);
            let mut diff = diff.under(table.log.as_bytes());
            while let Some(difference) = diff.next().await? {
                let versions = if difference.left.is_none() { &mut added } else { &mut replaced };
                versions[side].extend(table.delta_version(&difference.key));
            }
        }
        Ok((0..2).any(|side| {
            replaced[1 - side].iter().any(|version| added[side].contains(&version.saturating_add(1)))
        }))
    }

    /// Finds the tables whose log both sides changed. Each side's diff skips ahead to the other's, so the
    /// work grows with the smaller one.
    async fn changed_on_both_sides(&self) -> Result<Vec<Table>> {
        let diff = |side| Diff::new(Arc::clone(self.ranges), self.pool, self.sides.base, side);
        let (mut diffs, mut tables) = ([diff(self.sides.destination), diff(self.sides.source)], Vec::new());
        let mut paths = [next_from(&mut diffs[0], b"").await?, next_from(&mut diffs[1], b"").await?];
        while let [Some(left), Some(right)] = &paths {
            let (behind, low, high) = if left <= right { (0, left, right) } else { (1, right, left) };
            let from = match Table::of_log_file(low).filter(|table| high.starts_with(&table.log)) {
                Some(table) => {
                    let end = prefix_end(table.log.as_bytes()).expect("a directory ends in a slash");
                    tables.push(table);
                    end
                }
                None => {
                    let log = possible_logs(high).next().map_or_else(|| high.clone(), |table| table.log);
                    key_after(low.as_bytes()).max(Bytes::from(log))
                }
            };
            paths[behind] = next_from(&mut diffs[behind], &from).await?;
        }
        Ok(tables)
    }

    /// Adds the conflicts in their directories to tables, which are in order.
    async fn with_conflicts(&self, tables: Vec<Table>) -> Result<Vec<(Table, Vec<Conflict>)>> {
        let mut tables: Vec<_> = tables.into_iter().map(|table| (table, Vec::new())).collect();
        if tables.is_empty() {
            return Ok(tables);
        }
        let Sides { base, destination, source, .. } = self.sides;
        let mut conflicts = Conflicts::new(Arc::clone(self.ranges), self.pool, base, destination, source);
        while let Some(conflict) = conflicts.next().await? {
            let before = tables.partition_point(|(table, _)| table.directory.as_bytes() <= &conflict.key[..]);
            if let Some((table, found)) = tables[..before].last_mut()
                && conflict.key.starts_with(table.directory.as_bytes())
            {
                found.push(conflict);
            }
        }
        Ok(tables)
    }

    /// Returns the files in which the two logs of a table differ.
    async fn log_differences(&self, table: &Table) -> Result<Vec<Conflict>> {
        let Sides { base, destination, source, .. } = self.sides;
        let diff = Diff::new(Arc::clone(self.ranges), self.pool, destination, source);
        let (mut diff, mut found) = (diff.under(table.log.as_bytes()), Vec::new());
        while let Some(difference) = diff.next().await? {
            let base = braid_tree::lookup(&**self.ranges, base, &difference.key).await?;
            found.push(Conflict {
                key: difference.key,
                base,
                dest: difference.left,
                source: difference.right,
            });
        }
        Ok(found)
    }
}

/// Returns whether both sides can have changed one log.
fn may_share_a_log(changed: &[ChangedRange]) -> bool {
    let mut ends: [Option<&Bytes>; 2] = [None, None];
    changed.iter().any(|range| {
        ends[range.side] = ends[range.side].max(Some(&range.max_key));
        ends[1 - range.side].is_some_and(|end| {
            *end >= range.min_key
                || possible_logs(&String::from_utf8_lossy(end))
                    .any(|table| range.min_key.starts_with(table.log.as_bytes()))
        })
    })
}

/// Returns whether both sides can have changed entries of the Iceberg catalog.
fn may_share_entries(changed: &[ChangedRange]) -> bool {
    let prefix = TABLE_ENTRIES.as_bytes();
    let is_met = |range: &&ChangedRange| {
        &range.max_key[..] >= prefix && (&range.min_key[..] < prefix || range.min_key.starts_with(prefix))
    };
    (0..2).all(|side| changed.iter().filter(is_met).any(|range| range.side == side))
}

/// Returns the ranges of `tree` that `other` lacks.
fn unshared<'a>(
    tree: &'a Metarange,
    other: &Metarange,
) -> impl Iterator<Item = &'a RangeDescriptor> + use<'a> {
    let others: HashSet<_> = other.ranges().iter().map(|range| range.id).collect();
    tree.ranges().iter().filter(move |range| !others.contains(&range.id))
}

/// Returns the next path of a diff that is not before `from`.
async fn next_from(diff: &mut Diff, from: &[u8]) -> Result<Option<String>> {
    let mut next = diff.next().await?;
    // A seek can drop what was read ahead, so it is made only if needed.
    if next.as_ref().is_some_and(|next| &next.key[..] < from) {
        diff.seek(from);
        next = diff.next().await?;
    }
    Ok(next.map(|next| String::from_utf8_lossy(&next.key).into_owned()))
}

/// Sorts tables, and drops those that are inside another.
fn outermost(mut tables: Vec<Table>) -> Vec<Table> {
    tables.sort_by(|left, right| left.directory.cmp(&right.directory));
    tables.dedup_by(|inner, outer| inner.directory.starts_with(&outer.directory));
    tables
}

fn side_of(path: &[u8], strategy: Strategy, choices: &Choices) -> Option<Side> {
    choices.side(&String::from_utf8_lossy(path)).or(match strategy {
        Strategy::Refuse => None,
        Strategy::SourceWins => Some(Side::Source),
        Strategy::DestWins => Some(Side::Dest),
    })
}
