//! The tables of a merge.
//!
//! The [`TableStore`] merges each Delta table and each table of the Iceberg catalog that the source changed, so that the
//! destination's table only moves forward. What it refuses is a conflict, which a choice of sides resolves for the whole table.
//!
//! A directory's *disputed* paths decide which side that is: its conflicts or, if it has none, the files in which the two logs differ,
//! or else all that differ. The choices and the strategy must name one side for all of them.

pub(super) mod discovery;
pub(super) mod disputes;
mod outcomes;

use std::collections::BTreeSet;

use braid_boxed::boxed;
use braid_packs::PathSpan;
use braid_policy::PathFilter;
use braid_tree::{Conflict, Side};
use braid_types::{BranchName, Code, Entry, Error, Result};
use bytes::Bytes;
use futures::future::try_join_all;

use self::discovery::{DiscoveredTables, changed_on_both_sides};
use self::outcomes::Outcomes;
use super::conflicts::hidden_conflict;
use super::disputes::changed_paths::span_of;
use super::scan::changed_ranges::{Reading, end_of};
use super::sides::{MergeRules, MergeSite, Sides};
use super::units::{Dispute, Unit};
use crate::model::path_set::PathSet;
use crate::model::table::{DeltaTable, asks_to_combine, literal_pattern};
use crate::ports::storage::Folder;
use crate::ports::table_merge::{FirstParents, MergedTree, TableMerge};
use crate::ports::table_store::{TABLE_ENTRIES, TableOutcome, TableStore};

/// Number of tables that are merged concurrently.
const AT_ONCE: usize = 4;

const DISPUTED_BASE: &str = "the merge bases have versions of it that cannot be combined";

/// The decisions about the tables of a merge. Each table is named by its directory, or by the path of its entry.
#[derive(Debug, Default)]
pub(crate) struct TableDecisions {
    pub(crate) outcomes: Outcomes,
    /// The directories of the Delta tables that the store was asked about.
    delta: Vec<String>,
    /// The paths in the Iceberg catalog that it was asked about.
    entries: Vec<String>,
    taken: Vec<(String, Side)>,
    refused: Vec<Refusal>,
    /// Whether the destination has changed nothing. Then it cannot be chosen: a check with `up_to_date` relies on such a merge
    /// to bring all of the source.
    is_one_sided: bool,
}

/// A table that fails the merge, even if no path conflicts.
#[derive(Debug)]
struct Refusal {
    table: String,
    disputed: Vec<Conflict>,
    cause: Cause,
}

/// Why a table has no side.
#[derive(Debug, Clone, Copy)]
enum Cause {
    /// None was chosen.
    NoChoice,
    /// None was chosen, and a choice of the source would fail too.
    UnfitSource,
    /// It is a unit, with the name of its format unless only the repository names it.
    Unit(Option<&'static str>),
}

/// How merging a table went before any side was chosen.
enum Attempt {
    /// There is no table to merge.
    Skipped,
    /// A choice names it, so it was not tried.
    Chosen,
    Made(TableOutcome),
}

struct Decider<'a> {
    merge: TableMerge<'a>,
    rules: MergeRules<'a>,
    /// The paths about which the merge bases disagree. The store cannot read a table with one.
    disputed: &'a BTreeSet<Bytes>,
    decisions: TableDecisions,
}

impl TableDecisions {
    /// Decides about Delta tables and those of the Iceberg catalog.
    #[boxed]
    pub(super) async fn new(
        site: MergeSite<'_>,
        sides: Sides,
        rules: MergeRules<'_>,
        disputed: &BTreeSet<Bytes>,
        reading: &Reading,
        found: &DiscoveredTables,
    ) -> Result<Self> {
        let Sides { trees, pick, .. } = sides;
        let parents = sides.commits.map(FirstParents::new);
        let merge = site.merge(sides, rules, &parents);
        let decisions =
            Self { is_one_sided: trees.base == trees.destination && pick.is_none(), ..Self::default() };
        let mut decider = Decider { merge, rules, disputed, decisions };
        let (merged, others) = match site.context.parts.tables.as_deref() {
            Some(store) => decider.merge_all(store, found).await?,
            None => (Vec::new(), found.delta.iter().cloned().collect()),
        };
        let chooses = rules.chooses();
        if (chooses || !others.is_empty()) && reading.changed.may_share_a_log() {
            let mut tables = changed_on_both_sides(&merge, reading).await?;
            tables.retain(|table| !merged.contains(&table.directory));
            for table in outermost(tables) {
                // Delta numbers its versions, so taking one out or putting one in leaves a gap without any conflict.
                if chooses || pick.is_some() || merge.breaks_sequence(&table).await? {
                    decider.take_by_paths(&table).await?;
                }
            }
        }
        Ok(Self { delta: merged, ..decider.decisions })
    }

    /// Takes a unit from the side of its dispute, or refuses it. That overrules all that was decided inside it.
    pub(super) fn decide_unit(&mut self, Unit { directory, format }: &Unit, dispute: Dispute) {
        self.outcomes.forget(directory);
        self.taken.retain(|(table, _)| !table.starts_with(directory));
        self.refused.retain(|refusal| !refusal.table.starts_with(directory));
        match dispute.side {
            Some(side) => self.taken.push((directory.clone(), side)),
            None => self.refuse(directory, dispute.paths, Cause::Unit(format.map(|format| format.name))),
        }
    }

    /// Returns whether a path belongs to a table that tells from its own history what was taken back.
    pub(super) fn covers(&self, path: &str) -> bool {
        path.starts_with(TABLE_ENTRIES)
            || DeltaTable::of_log_file(path).is_some()
            || self.delta.iter().any(|directory| path.starts_with(directory))
    }

    /// Returns the directories of all tables and units in which a path may conflict.
    pub(super) fn list_directories(&self, found: &DiscoveredTables) -> BTreeSet<String> {
        let taken = self.taken.iter().map(|(table, _)| table);
        let refused = self.refused.iter().map(|refusal| &refusal.table);
        found.delta.iter().chain(taken).chain(refused).cloned().chain([TABLE_ENTRIES.to_owned()]).collect()
    }

    /// Returns the logs of the tables that the store was asked about, in order. For a table of the Iceberg catalog, that is its entry.
    pub(super) fn logs(&self) -> Vec<PathSpan> {
        let delta = self.delta.iter().map(|directory| DeltaTable::delta(directory).log);
        let delta = delta.map(|log| PathSpan { end: Some(end_of(&log)), start: log.into() });
        let mut logs: Vec<_> =
            delta.chain(self.entries.iter().map(|path| span_of(path.as_bytes()))).collect();
        logs.sort_by(|left, right| left.start.cmp(&right.start));
        logs
    }

    /// Rejects the merge if a table has no side. The error names it only if the caller may see it.
    pub(crate) fn check(&self, branch: &BranchName, visible: &PathFilter) -> Result<()> {
        let Some(Refusal { table, cause, .. }) = self.refused.first() else { return Ok(()) };
        if !(table.is_empty()
            || if table.ends_with('/') { visible.shows_directory(table) } else { visible.contains(table) })
        {
            return Err(hidden_conflict(branch));
        }
        let name = if table.is_empty() { "/" } else { table };
        let how = format!("by a strategy alone or by '{}' as the last pattern", literal_pattern(table));
        let choice = |lost| {
            format!("choosing one side for all of it, {how}, drops the {lost} that only the other side has")
        };
        let redo = "to keep both changes, repeat one of them on top of the other";
        let way_out = match cause {
            Cause::Unit(Some(_)) => {
                format!(
                    "both sides changed it, and such tables are never combined; {redo}; {}",
                    choice("rows")
                )
            }
            Cause::Unit(None) => {
                format!(
                    "both sides changed it, and the repository names it as a unit; {redo}; {}",
                    choice("changes")
                )
            }
            _ if self.is_one_sided => "change the table in the source, and merge again".to_owned(),
            Cause::NoChoice => choice("rows"),
            Cause::UnfitSource => format!(
                "choosing the destination for all of it, {how}, drops the rows that only the source has"
            ),
        };
        let kind = match cause {
            Cause::Unit(Some(format)) => format!("{format} table"),
            Cause::Unit(None) => "directory".to_owned(),
            Cause::NoChoice | Cause::UnfitSource => "table".to_owned(),
        };
        let message = format!("the {kind} '{name}' conflicts on branch '{branch}': {way_out}");
        Err(self.outcomes.explain(&Error::new(Code::MergeConflict, name, message), |named| named == name))
    }

    /// Returns the directories that are taken from a side.
    pub(crate) fn taken_from(&self, side: Side) -> PathSet {
        PathSet::new(
            self.tables_from(side).into_iter().filter(|table| table.is_empty() || table.ends_with('/')),
        )
    }

    /// Returns the tables for which a side was chosen.
    pub(crate) fn tables_from(&self, side: Side) -> Vec<&str> {
        self.taken.iter().filter(|(_, from)| *from == side).map(|(table, _)| table.as_str()).collect()
    }

    /// Returns the disputed paths of the tables without a side, in order.
    pub(crate) fn into_refused_paths(self) -> Vec<Conflict> {
        let mut paths: Vec<_> = self.refused.into_iter().flat_map(|refusal| refusal.disputed).collect();
        paths.sort_by(|left, right| left.key.cmp(&right.key));
        paths.dedup_by(|left, right| left.key == right.key);
        paths
    }

    fn refuse(&mut self, table: &str, disputed: Vec<Conflict>, cause: Cause) {
        self.refused.push(Refusal { table: table.to_owned(), disputed, cause });
    }

    /// Returns the side that was chosen for a directory around this one.
    pub(super) fn side_around(&self, directory: &str) -> Option<Side> {
        let is_around =
            |table: &str| (table.is_empty() || table.ends_with('/')) && directory.starts_with(table);
        self.taken.iter().find(|(table, _)| is_around(table)).map(|(_, side)| *side)
    }
}

#[boxed]
impl Decider<'_> {
    /// Returns the directories that are Delta tables, and those that only look so.
    async fn merge_all(
        &mut self,
        store: &dyn TableStore,
        found: &DiscoveredTables,
    ) -> Result<(Vec<String>, Vec<String>)> {
        self.decisions.entries.clone_from(&found.entries);
        let is_one_sided = self.merge.trees.base == self.merge.trees.destination;
        if self.rules.combines.is_none() && !is_one_sided && found.entries.len() + found.delta.len() > 0 {
            let metadata = self.merge.site.metadata().await?;
            self.merge.may_combine = asks_to_combine(&metadata)?.unwrap_or(false);
        }
        for paths in found.entries.chunks(AT_ONCE) {
            let attempts: Vec<_> = paths.iter().map(|path| self.try_entry(store, path)).collect();
            for (path, (entries, attempt)) in paths.iter().zip(try_join_all(attempts).await?) {
                self.decide_entry(store, path, entries, attempt).await?;
            }
        }
        let tables: Vec<_> = found.delta.iter().map(|directory| DeltaTable::delta(directory)).collect();
        let (mut merged, mut others) = (Vec::new(), Vec::new());
        for tables in tables.chunks(AT_ONCE) {
            let attempts: Vec<_> = tables.iter().map(|table| self.try_delta(store, table)).collect();
            for (table, attempt) in tables.iter().zip(try_join_all(attempts).await?) {
                if matches!(attempt, Attempt::Skipped) {
                    others.push(table.directory.clone());
                } else {
                    merged.push(table.directory.clone());
                    self.decide_delta(store, table, attempt).await?;
                }
            }
        }
        Ok((merged, others))
    }

    async fn try_entry(&self, store: &dyn TableStore, path: &str) -> Result<([Option<Entry>; 3], Attempt)> {
        let mut entries = [None, None, None];
        let is_disputed = self.disputed.contains(path.as_bytes());
        if is_disputed && self.merge.is_base {
            return Ok((entries, Attempt::Skipped));
        }
        for side in [MergedTree::Base, MergedTree::Destination, MergedTree::Source] {
            if side != MergedTree::Base || !is_disputed {
                entries[side as usize] = self.merge.entry(side, 0, path).await?;
            }
        }
        let [base, ours, theirs] = entries.each_ref().map(|entry| entry.as_ref().map(Entry::identity));
        let is_table = |entry: &Entry| entry.address.starts_with(Folder::Tables.key());
        let attempt = if ours == theirs || !entries.iter().flatten().any(is_table) {
            Attempt::Skipped
        } else if base != ours && self.rules.choices.side(path).is_some() {
            Attempt::Chosen
        } else if is_disputed {
            Attempt::Made(TableOutcome::Refused(DISPUTED_BASE.to_owned()))
        } else {
            Attempt::Made(store.merge_entries(&self.merge, path, entries.clone()).await?)
        };
        Ok((entries, attempt))
    }

    async fn decide_entry(
        &mut self,
        store: &dyn TableStore,
        path: &str,
        entries: [Option<Entry>; 3],
        attempt: Attempt,
    ) -> Result<()> {
        let ([base, ours, theirs], merge, outcomes) = (entries, self.merge, &mut self.decisions.outcomes);
        let is_conflict = base.as_ref().map(Entry::identity) != ours.as_ref().map(Entry::identity);
        let is_settled = match attempt {
            Attempt::Skipped => true,
            Attempt::Chosen => false,
            Attempt::Made(outcome) => outcomes.add(path, is_conflict.then_some(path), outcome),
        };
        if is_settled {
            return Ok(());
        }
        match self.rules.side_of(path.as_bytes()) {
            None | Some(Side::Dest) if is_conflict => return Ok(()),
            None => {}
            Some(Side::Dest) if self.decisions.is_one_sided => {}
            Some(Side::Dest) => {
                outcomes.add(path, None, TableOutcome::one_sided(vec![(path.to_owned(), ours)]));
                self.decisions.taken.push((path.to_owned(), Side::Dest));
                return Ok(());
            }
            Some(Side::Source) => {
                let outcome =
                    store.merge_entries(&merge.taking_source(), path, [ours.clone(), ours, theirs]).await?;
                if outcomes.add(path, None, outcome) {
                    return Ok(());
                }
            }
        }
        self.decisions.refuse(path, merge.differences(path, 1).await?, Cause::UnfitSource);
        Ok(())
    }

    async fn try_delta(&self, store: &dyn TableStore, table: &DeltaTable) -> Result<Attempt> {
        let directory = Bytes::from(table.directory.clone());
        if self.disputed.range(directory.clone()..).next().is_some_and(|path| path.starts_with(&directory)) {
            return Ok(Attempt::Made(match self.merge.differences(&table.directory, 1).await?.is_empty() {
                true => TableOutcome::one_sided(Vec::new()),
                false => TableOutcome::Refused(DISPUTED_BASE.to_owned()),
            }));
        }
        if self.is_chosen(table).await? {
            return Ok(Attempt::Chosen);
        }
        Ok(store.merge_delta(&self.merge, &table.directory).await?.map_or(Attempt::Skipped, Attempt::Made))
    }

    async fn decide_delta(
        &mut self,
        store: &dyn TableStore,
        table: &DeltaTable,
        attempt: Attempt,
    ) -> Result<()> {
        let (merge, mut side) = (self.merge, self.decisions.side_around(&table.directory));
        if side.is_none() {
            let disputed = (merge.trees.base != merge.trees.destination).then_some(table.log.as_str());
            if let Attempt::Made(outcome) = attempt
                && self.decisions.outcomes.add(&table.directory, disputed, outcome)
            {
                return Ok(());
            }
            side = self.choose_side(table, merge.table_differences(table).await?).await?;
        }
        if side == Some(Side::Source)
            && let Some(outcome) = store.merge_delta(&merge.taking_source(), &table.directory).await?
            && !self.decisions.outcomes.add(&table.directory, None, outcome)
        {
            self.decisions.refuse(
                &table.directory,
                merge.table_differences(table).await?,
                Cause::UnfitSource,
            );
        }
        Ok(())
    }

    /// Returns whether both sides changed the log of a Delta table, their versions differ, and a choice names one of its files.
    async fn is_chosen(&self, table: &DeltaTable) -> Result<bool> {
        for side in [MergedTree::Destination, MergedTree::Source] {
            if self.rules.choices.is_empty() || self.merge.changes(side, &table.log, 1).await?.is_empty() {
                return Ok(false);
            }
        }
        let differences = self.merge.differences(&table.log, usize::MAX).await?;
        Ok(differences.iter().any(|path| table.delta_version(&path.key).is_some())
            && differences
                .iter()
                .any(|path| self.rules.choices.side(&String::from_utf8_lossy(&path.key)).is_some()))
    }

    /// Decides about a Delta table that the store does not know.
    async fn take_by_paths(&mut self, table: &DeltaTable) -> Result<()> {
        if self.decisions.side_around(&table.directory).is_none() {
            self.choose_side(table, self.merge.differences(&table.log, usize::MAX).await?).await?;
        }
        Ok(())
    }

    /// Takes a directory from the side that its conflicts name or, if it has none, these differences. Without one it is refused.
    async fn choose_side(&mut self, table: &DeltaTable, differences: Vec<Conflict>) -> Result<Option<Side>> {
        let conflicts = self.merge.conflicts_in(table).await?;
        let has_conflicts = !conflicts.is_empty();
        let disputed = if has_conflicts { conflicts } else { differences };
        let mut named = disputed.iter().map(|path| self.rules.side_of(&path.key));
        let Some(first) = named.next() else { return Ok(None) };
        match (named.all(|side| side == first), first) {
            (true, Some(side)) if side == Side::Source || !self.decisions.is_one_sided => {
                self.decisions.taken.push((table.directory.clone(), side));
                return Ok(Some(side));
            }
            // The merge reports these conflicts as any others. Those of a table inside this one may yet be resolved.
            (true, None)
                if has_conflicts
                    && disputed.iter().any(|path| path.key.starts_with(table.log.as_bytes())) => {}
            _ => self.decisions.refuse(&table.directory, disputed, Cause::NoChoice),
        }
        Ok(None)
    }
}

/// Sorts tables, and drops those that are inside another.
fn outermost(mut tables: Vec<DeltaTable>) -> Vec<DeltaTable> {
    tables.sort_by(|left, right| left.directory.cmp(&right.directory));
    tables.dedup_by(|inner, outer| inner.directory.starts_with(&outer.directory));
    tables
}
