//! Finding the [units](crate::model::unit) in which both sides of a merge may have changes.
//!
//! The *candidates* are the directories around the source's changes in which the destination has a changed range. A candidate is a
//! table if a side has changed one of its logs. So logs are sought only in changed ranges, and other ranges are not read.

use std::collections::{BTreeMap, BTreeSet};

use braid_boxed::boxed;
use braid_tree::{Cursor, Side, Span, Wanted, has_prefixes, key_after};
use braid_types::Result;
use bytes::Bytes;
use futures::try_join;

use crate::model::table::DELTA_LOG;
use crate::model::unit::{Log, UNIT_FORMATS, UnitFormat, UnitPatterns, directories_around};
use crate::operation::merge::scan::changed_ranges::{Reading, end_of, joined, meets};
use crate::ports::table_merge::{MergedTree, TableMerge};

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
