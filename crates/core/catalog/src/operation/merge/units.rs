//! The units of a merge.
//!
//! Merged path by path, a table that is neither Delta's nor Iceberg's would get a state that neither side had. So it is a
//! [unit](crate::model::unit): changes on both sides conflict, and a choice of sides takes it whole, with any tables inside it.

use std::cmp::Ordering;
use std::collections::{BTreeMap, BTreeSet};

use braid_boxed::boxed;
use braid_tree::{Conflict, Cursor, Diff, Difference, Side, Span, Wanted, has_prefixes, key_after};
use braid_types::Result;
use bytes::Bytes;
use futures::try_join;

use super::sides::{MergeRules, MergeSite, Sides};
use super::tables::TableDecisions;
use crate::model::table::DELTA_LOG;
use crate::model::unit::{Log, UNIT_FORMATS, UnitFormat, UnitPatterns, directories_around};
use crate::operation::merge::scan::changed_ranges::{Reading, end_of, joined, meets};
use crate::operation::merge::tables::disputes::{NAMED_PATHS, differ};
use crate::ports::table_merge::{FirstParents, MergedTree, TableMerge, Trees};

impl TableDecisions {
    /// Decides about the units. The base of `sides` has all disputes, so that a disputed path counts as a change of both sides.
    #[boxed]
    pub(super) async fn decide_units(
        &mut self,
        site: MergeSite<'_>,
        sides: Sides,
        rules: MergeRules<'_>,
        search: &UnitSearch,
    ) -> Result<()> {
        let parents = sides.commits.map(FirstParents::new);
        let merge = site.merge(sides, rules, &parents);
        let mut outer = None::<String>;
        for unit in search.finish(&merge).await? {
            let is_nested = outer.as_ref().is_some_and(|outer| unit.directory.starts_with(outer));
            if is_nested || self.side_around(&unit.directory).is_some() {
                continue;
            }
            if let Some(dispute) = Dispute::about(site, sides.trees, &unit, rules).await? {
                if dispute.side.is_none() {
                    site.memory.keep(1, dispute.paths.iter().map(Conflict::memory_bytes).sum())?;
                }
                self.decide_unit(&unit, dispute);
            }
            outer = Some(unit.directory);
        }
        Ok(())
    }
}

// Comparing what the two sides of a merge did to a unit.

/// The paths by which a choice of sides names a unit.
#[derive(Default)]
pub(crate) struct Dispute {
    /// The first of them.
    pub(crate) paths: Vec<Conflict>,
    /// The side that the choices and the strategy name for all of them.
    pub(crate) side: Option<Side>,
}

/// The changes of both sides to the files of a unit.
#[derive(Default)]
struct UnitChanges {
    conflicts: Dispute,
    /// The files that only one side changed, in the logs and elsewhere.
    in_logs: Dispute,
    elsewhere: Dispute,
    /// Whether the destination has a change of its own, and whether the source has.
    has_own: [bool; 2],
    share_a_write: bool,
    share_a_deletion: bool,
}

impl Dispute {
    fn add(&mut self, path: Conflict, rules: MergeRules<'_>) {
        if self.paths.is_empty() {
            self.side = rules.side_of(&path.key);
        } else {
            self.side = self.side.filter(|side| rules.side_of(&path.key) == Some(*side));
        }
        if self.paths.len() < NAMED_PATHS {
            self.paths.push(path);
        }
    }

    /// Returns `None` if a merge by path gives the unit as one side has it, and loses no change of the other.
    #[boxed]
    pub(crate) async fn about(
        site: MergeSite<'_>,
        trees: Trees,
        unit: &Unit,
        rules: MergeRules<'_>,
    ) -> Result<Option<Self>> {
        let mut diffs = [trees.destination, trees.source]
            .map(|side| site.changes(trees.base, side).under(unit.directory.as_bytes()));
        let mut ours = next_file(site, &mut diffs[0]).await?;
        if ours.is_none() {
            return Ok(None);
        }
        let mut theirs = next_file(site, &mut diffs[1]).await?;
        if theirs.is_none() {
            return Ok(None);
        }
        let mut changes = UnitChanges::default();
        loop {
            let order = match (&ours, &theirs) {
                (None, None) => return Ok(changes.into_dispute()),
                (Some(_), None) => Ordering::Less,
                (None, Some(_)) => Ordering::Greater,
                (Some(ours), Some(theirs)) => ours.key.cmp(&theirs.key),
            };
            changes.add([ours.take_if(|_| order.is_le()), theirs.take_if(|_| order.is_ge())], unit, rules);
            if order.is_le() {
                ours = next_file(site, &mut diffs[0]).await?;
            }
            if order.is_ge() {
                theirs = next_file(site, &mut diffs[1]).await?;
            }
        }
    }
}

/// Skips the markers of directories, which are no part of a table.
async fn next_file(site: MergeSite<'_>, diff: &mut Diff) -> Result<Option<Difference>> {
    loop {
        match site.erased().next_change(diff).await? {
            Some(change) if change.key.ends_with(b"/") => {}
            next => return Ok(next),
        }
    }
}

impl UnitChanges {
    /// Takes what the destination and the source did to one path.
    fn add(&mut self, changes: [Option<Difference>; 2], unit: &Unit, rules: MergeRules<'_>) {
        let path = match changes {
            [None, None] => return,
            [Some(ours), Some(theirs)] => return self.add_shared(ours, theirs, rules),
            [Some(Difference { key, left, right, .. }), None] => {
                self.has_own[0] = true;
                Conflict { key, base: left.clone(), dest: right, source: left }
            }
            [None, Some(Difference { key, left, right, .. })] => {
                self.has_own[1] = true;
                Conflict { key, base: left.clone(), dest: left, source: right }
            }
        };
        // An upload over erased data counts as a change, but no choice can tell its two versions apart.
        if !differ(path.dest.as_ref(), path.source.as_ref()) {
            return;
        }
        let inside = String::from_utf8_lossy(&path.key[unit.directory.len()..]);
        match unit.format.is_some_and(|format| format.has_in_log(&inside)) {
            true => self.in_logs.add(path, rules),
            false => self.elsewhere.add(path, rules),
        }
    }

    fn add_shared(&mut self, ours: Difference, theirs: Difference, rules: MergeRules<'_>) {
        if differ(ours.right.as_ref(), theirs.right.as_ref()) {
            let conflict =
                Conflict { key: ours.key, base: ours.left, dest: ours.right, source: theirs.right };
            self.conflicts.add(conflict, rules);
        } else if ours.right.is_some() {
            self.share_a_write = true;
        } else {
            self.share_a_deletion = true;
        }
    }

    fn into_dispute(self) -> Option<Dispute> {
        let has_one_state = match self.has_own {
            [false, false] => true,
            [true, true] => false,
            // One side has gone on from the other's state, as after a cherry-pick. Equal deletions alone do not show that: one side may
            // have dropped the table or reverted a version, while the other compacted the same files and kept their rows.
            _ => self.share_a_write || !self.share_a_deletion,
        };
        if has_one_state && self.conflicts.paths.is_empty() {
            return None;
        }
        [self.conflicts, self.in_logs, self.elsewhere].into_iter().find(|dispute| !dispute.paths.is_empty())
    }
}

// Finding the units in which both sides of a merge may have changes.
//
// The *candidates* are the directories around the source's changes in which the destination has a changed range. A candidate is a
// table if a side has changed one of its logs. So logs are sought only in changed ranges, and other ranges are not read.

/// Number of candidates whose logs are sought together, which bounds memory.
const BATCH_CANDIDATES: usize = 4096;

const SIDES: [MergedTree; 2] = [MergedTree::Destination, MergedTree::Source];

/// A directory that is taken whole.
pub(crate) struct Unit {
    pub(crate) directory: String,
    /// `None` if only the repository names it.
    pub(crate) format: Option<&'static UnitFormat>,
}

/// The search for units, which is given the source's changes where the destination has some too.
pub(crate) struct UnitSearch {
    /// Where the destination has changes, and where any side has.
    ours: Vec<Span>,
    changed: Vec<Span>,
    candidates: BTreeSet<String>,
    /// The directory of the last change.
    last: Option<Bytes>,
}

/// A place where a log may be.
struct Probe<'a> {
    prefix: String,
    directory: &'a str,
    format: &'static UnitFormat,
    log: &'static Log,
}

/// Returns a key after all paths that begin with `prefix`. No path has the byte.
fn after_all(prefix: &str) -> Vec<u8> {
    [prefix.as_bytes(), b"\xff"].concat()
}

impl UnitSearch {
    pub(crate) fn new(reading: &Reading) -> Self {
        let changed = &reading.changed;
        let ours = changed.spans(Side::Dest).to_vec();
        let all = joined([&ours[..], changed.spans(Side::Source)].concat());
        let apart = reading.outline(Side::Source).filter(|span| !reading.is_contested(Side::Source, span));
        let mut search = Self { ours, changed: all, candidates: BTreeSet::new(), last: None };
        // A directory with changes of the destination reaches across an edge of such a range.
        for edge in apart.flat_map(|(first, last)| [first, last]) {
            search.add(edge);
        }
        search
    }

    /// Takes a path that the source has changed.
    pub(crate) fn add_change(&mut self, merge: &TableMerge<'_>, path: &Bytes) -> Result<()> {
        let known = self.candidates.len();
        self.add(path);
        merge.site.keep(self.candidates.len() - known, self.last.as_ref().map_or(0, Bytes::len))
    }

    /// Takes a path that the source may have changed.
    fn add(&mut self, path: &Bytes) {
        let end = path.iter().rposition(|byte| *byte == b'/').map_or(0, |slash| slash + 1);
        if self.ours.is_empty() || self.last.as_deref() == Some(&path[..end]) {
            return;
        }
        self.last = Some(path.slice(..end));
        for directory in directories_around(&String::from_utf8_lossy(path)) {
            if !self.candidates.contains(directory)
                && meets(&self.ours, directory.as_bytes(), &after_all(directory))
            {
                self.candidates.insert(directory.to_owned());
            }
        }
    }

    /// Takes a path that counts as changed on both sides, whatever they have there.
    pub(crate) fn add_disputed(&mut self, path: &[u8]) {
        self.candidates.extend(directories_around(&String::from_utf8_lossy(path)).map(str::to_owned));
    }

    /// Returns the places of the candidates' logs that are in changed ranges, in order.
    fn probes<'a>(&self, candidates: &[&'a str]) -> Vec<Probe<'a>> {
        let mut probes = Vec::new();
        for &directory in candidates {
            for format in &UNIT_FORMATS {
                for log in format.logs {
                    let prefix = [directory, log.prefix].concat();
                    let end = end_of(&prefix);
                    let next = self.changed.partition_point(|span| span.1 < prefix.as_bytes());
                    if self.changed.get(next).is_some_and(|(first, _)| *first < end) {
                        probes.push(Probe { prefix, directory, format, log });
                    }
                }
            }
        }
        probes.sort_by(|left, right| left.prefix.cmp(&right.prefix));
        probes
    }
}

#[boxed]
impl UnitSearch {
    /// Returns the candidates that are units. One comes before those inside it.
    pub(crate) async fn finish(&self, merge: &TableMerge<'_>) -> Result<Vec<Unit>> {
        if self.candidates.is_empty() {
            return Ok(Vec::new());
        }
        let candidates: Vec<_> = self.candidates.iter().map(String::as_str).collect();
        let (metadata, tables) = try_join!(merge.site.metadata(), self.tables(merge, &candidates))?;
        let patterns = UnitPatterns::of(&metadata)?;
        let unit = |directory: &str| {
            let format = tables.get(directory).copied();
            (format.is_some() || patterns.names(directory))
                .then(|| Unit { directory: directory.to_owned(), format })
        };
        Ok(candidates.into_iter().filter_map(unit).collect())
    }

    async fn tables(
        &self,
        merge: &TableMerge<'_>,
        candidates: &[&str],
    ) -> Result<BTreeMap<String, &'static UnitFormat>> {
        let mut tables = BTreeMap::new();
        for batch in candidates.chunks(BATCH_CANDIDATES) {
            tables.extend(tables_at(merge, &self.probes(batch)).await?);
        }
        Ok(tables)
    }
}

async fn tables_at(
    merge: &TableMerge<'_>,
    probes: &[Probe<'_>],
) -> Result<Vec<(String, &'static UnitFormat)>> {
    let prefixes: Vec<_> = probes.iter().map(|probe| Bytes::from(probe.prefix.clone())).collect();
    let [ours, theirs] = SIDES.map(|side| has_prefixes(&**merge.ranges, merge.trees.of(side), &prefixes));
    let (ours, theirs) = try_join!(ours, theirs)?;
    let mut tables = Vec::new();
    for (at, probe) in probes.iter().enumerate() {
        if (ours[at] || theirs[at]) && is_table(merge, probe).await? {
            tables.push((probe.directory.to_owned(), probe.format));
        }
    }
    Ok(tables)
}

async fn is_table(merge: &TableMerge<'_>, probe: &Probe<'_>) -> Result<bool> {
    if !is_log_changed(merge, probe).await? {
        return Ok(false);
    }
    for log in probe.format.logs.iter().filter(|log| log.prefix != probe.log.prefix) {
        if !has_file(merge, &[probe.directory, log.prefix].concat()).await? {
            return Ok(false);
        }
    }
    Ok(!(probe.format.may_mirror_delta && has_file(merge, &[probe.directory, DELTA_LOG].concat()).await?))
}

async fn is_log_changed(merge: &TableMerge<'_>, probe: &Probe<'_>) -> Result<bool> {
    for side in SIDES {
        let mut diff = merge.diff(side).under(probe.prefix.as_bytes());
        while let Some(change) = diff.next().await? {
            if probe.log.has(&String::from_utf8_lossy(&change.key[probe.directory.len()..])) {
                return Ok(true);
            }
        }
    }
    Ok(false)
}

/// Returns whether a side has a path that goes on after `prefix`.
async fn has_file(merge: &TableMerge<'_>, prefix: &str) -> Result<bool> {
    for side in SIDES {
        let mut cursor = merge.cursor(side);
        cursor.expect(Wanted::one_before(Some(end_of(prefix))));
        cursor.seek(&key_after(prefix.as_bytes())).await?;
        if cursor.next().await?.is_some_and(|record| record.key.starts_with(prefix.as_bytes())) {
            return Ok(true);
        }
    }
    Ok(false)
}
