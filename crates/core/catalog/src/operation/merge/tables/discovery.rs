//! Finding the tables that a merge changes, in as few ranges as possible. The same search notes where a file may hide a directory.

use std::collections::BTreeSet;

use braid_tree::{Difference, NameClashes, Side, Span, Strategy, has_prefixes, key_after, lookup};
use braid_types::Result;
use braid_types::partition::{is_data_file, parent_of};
use bytes::Bytes;
use futures::future::try_join_all;

use crate::model::table::{DELTA_LOG, DeltaTable, list_possible_logs};
use crate::model::unit::directories_around;
use crate::operation::merge::scan::changed_ranges::{
    ChangedRanges, Reading, Searches, end_of, is_of_table, meets,
};
use crate::operation::merge::scan::diff_pair::DiffPair;
use crate::operation::merge::sides::MergeRules;
use crate::ports::table_merge::{MergedTree, TableMerge};
use crate::ports::table_store::TABLE_ENTRIES;

/// Up to this many ranges in which the source differs from the base, all of its changes are looked at.
const FEW_RANGES: usize = 8;

/// A merge into an unchanged destination reads nothing else. So it reads those ranges only if their records have at most this many
/// bytes, or if one begins or ends with a file that a table would have.
const FEW_BYTES: u64 = 256 << 10;

/// The tables of a merge.
#[derive(Default)]
pub(crate) struct DiscoveredTables {
    /// The paths in the Iceberg catalog that the source changed.
    pub(super) entries: Vec<String>,
    /// The directories of the Delta tables in which the source may have changed something.
    pub(super) delta: BTreeSet<String>,
    /// The names that may be a file on one side and a directory on the other.
    pub(crate) clashes: BTreeSet<Bytes>,
}

/// The search for them. A large merge takes most ranges without reading them. If the source's branch went on from the base, so did
/// its Delta logs, and only those matter that the destination changed too.
pub(crate) struct TableSearch<'a> {
    merge: TableMerge<'a>,
    reading: &'a Reading,
    found: DiscoveredTables,
    /// The directories that may have a Delta log in the destination.
    candidates: BTreeSet<String>,
    /// A directory that is a candidate with all around it. Its other files can tell nothing new.
    settled: Option<String>,
    clashes: NameClashes,
    /// Whether the source can win a conflict, and so bring back a path that the destination deleted.
    source_may_win: bool,
}

fn delta_table_of(path: &str) -> Option<DeltaTable> {
    path.contains(DELTA_LOG).then(|| list_possible_logs(path).next())?
}

/// Returns the directories around a path that a Delta log may name.
fn around_data_file(path: &str) -> impl Iterator<Item = &str> {
    let is_data = is_data_file(path);
    directories_around(path).take_while(move |_| is_data)
}

/// Returns the names at which an unread range of the source may clash with the destination's changes, which are all outside of it.
/// Every key from a file `a` to a path in `a/` is `a`, or goes on with a byte up to `/`. So one edge of the range is such a key.
fn clashes_across_edges((first, last): &Span, ours: &[Span]) -> Vec<Bytes> {
    let names = |key: &Bytes| -> Vec<Bytes> {
        let ends = (1..=key.len())
            .filter(|end| key[end - 1] != b'/' && key.get(*end).is_none_or(|next| *next <= b'/'));
        ends.map(|end| key.slice(..end)).collect()
    };
    let our_files = names(first).into_iter().filter(|name| meets(ours, name, name));
    let our_directories = names(last).into_iter().filter(|name| {
        name >= first && meets(ours, &[&name[..], b"/"].concat(), &[&name[..], b"/\xff"].concat())
    });
    our_files.chain(our_directories).collect()
}

impl ChangedRanges {
    /// Returns whether it is worth looking at all changes of the source.
    fn are_few(&self) -> bool {
        let spans = self.of_source.iter().flatten();
        let is_one_sided = self.of_destination.iter().all(Vec::is_empty);
        spans.clone().count() <= FEW_RANGES
            && (!is_one_sided
                || self.source_bytes() <= FEW_BYTES
                || spans.flat_map(|(first, last)| [first, last]).any(is_of_table))
    }

    /// Returns whether both sides can have changed one Delta log.
    pub(super) fn may_share_a_log(&self) -> bool {
        let ours = self.spans(Side::Dest);
        self.of_source.iter().flatten().any(|(first, last)| {
            let is_in_their_log = |key: &Bytes| {
                list_possible_logs(&String::from_utf8_lossy(key))
                    .any(|table| meets(ours, table.log.as_bytes(), &end_of(&table.log)))
            };
            meets(ours, first, last) || is_in_their_log(first) || is_in_their_log(last)
        })
    }
}

/// Returns the ranges of the source that the search needs where the destination has no changes.
pub(crate) async fn searches_for_tables(merge: &TableMerge<'_>, changed: &ChangedRanges) -> Result<Searches> {
    let all = changed.are_few();
    let diverges = !all && !merge.source_continues_base().await?;
    Ok(Searches { all, replaced: diverges, new_tables: diverges })
}

impl DiscoveredTables {
    pub(crate) fn is_in_delta_table(&self, path: &str) -> bool {
        directories_around(path).any(|directory| self.delta.contains(directory))
    }
}

impl<'a> TableSearch<'a> {
    pub(crate) fn new(merge: TableMerge<'a>, reading: &'a Reading, rules: MergeRules<'_>) -> Self {
        Self {
            merge,
            reading,
            found: DiscoveredTables::default(),
            candidates: BTreeSet::new(),
            settled: None,
            clashes: NameClashes::new(merge.ranges, merge.pool, merge.trees.destination),
            source_may_win: rules.strategy == Strategy::SourceWins || !rules.choices.is_empty(),
        }
    }

    /// Takes the next of the source's changes.
    pub(crate) async fn add(&mut self, change: &Difference) -> Result<()> {
        if change.left.is_none() || self.source_may_win && change.right.is_some() {
            self.clashes.add(change.key.clone()).await?;
        }
        let path = String::from_utf8_lossy(&change.key);
        if self.settled.as_deref() == Some(parent_of(&path)) {
            return Ok(());
        }
        let (known, is_entry) = (self.count(), path.starts_with(TABLE_ENTRIES));
        self.found.entries.extend(is_entry.then(|| path.to_string()));
        if path.contains(DELTA_LOG) {
            self.found.delta.extend(delta_table_of(&path).map(|table| table.directory));
        } else if change.left.is_some() && is_data_file(&path) {
            self.candidates.extend(directories_around(&path).map(str::to_owned));
            self.settled = (!is_entry).then(|| parent_of(&path).to_owned());
        }
        self.merge.site.keep(self.count() - known, if is_entry { &path } else { parent_of(&path) }.len())
    }

    fn count(&self) -> usize {
        self.found.entries.len() + self.found.delta.len() + self.candidates.len()
    }

    /// Adds what the edges of ranges tell. Any other table reaches across one. Returns the names that may clash there.
    fn add_edges(&mut self) -> BTreeSet<Bytes> {
        let (reading, changed, mut names) = (self.reading, &self.reading.changed, BTreeSet::new());
        for span in &changed.of_source[1] {
            if !reading.is_read(span) && reading.agreement(span).is_none() {
                names.extend(clashes_across_edges(span, changed.spans(Side::Dest)));
            }
        }
        // A table that has lost files there and is not gone has the first or the last of them.
        for key in reading.dropped_in_gaps().iter().flat_map(|(first, last)| [first, last]) {
            self.candidates.extend(directories_around(&String::from_utf8_lossy(key)).map(str::to_owned));
        }
        for side in [Side::Source, Side::Dest] {
            let other = changed.spans(side.other());
            for key in reading.outline(side).flat_map(|(first, last)| [first, last]) {
                let path = String::from_utf8_lossy(key);
                self.found.delta.extend(
                    delta_table_of(&path).filter(|_| side == Side::Source).map(|table| table.directory),
                );
                for table in around_data_file(&path).filter(|_| !other.is_empty()).map(DeltaTable::delta) {
                    self.candidates.extend(
                        meets(other, table.log.as_bytes(), &end_of(&table.log)).then_some(table.directory),
                    );
                }
            }
        }
        names
    }

    /// Returns the tables, with the candidates that are Delta tables in the destination.
    pub(crate) async fn finish(mut self) -> Result<DiscoveredTables> {
        let at_edges = if self.reading.searches.all { BTreeSet::new() } else { self.add_edges() };
        let Self { merge, reading, mut found, candidates, clashes, .. } = self;
        found.clashes.extend(clashes.finish().await?);
        let first_versions =
            |directory: &String| (Bytes::from([directory, DELTA_LOG, "0"].concat()), directory.clone());
        let mut logs: Vec<_> = candidates.difference(&found.delta).map(first_versions).collect();
        logs.sort();
        let (prefixes, directories): (Vec<_>, Vec<_>) = logs.into_iter().unzip();
        let has_logs = async { Ok(has_prefixes(&**merge.ranges, merge.trees.destination, &prefixes).await?) };
        let (has_logs, files) = futures::try_join!(has_logs, keep_files(&merge, reading, at_edges))?;
        found.clashes.extend(files);
        found.delta.extend(
            directories.into_iter().zip(has_logs).filter_map(|(directory, has)| has.then_some(directory)),
        );
        Ok(found)
    }
}

/// Returns those of the names that are a file on either side. Most names at the edges of ranges are only directories.
#[braid_boxed::boxed]
async fn keep_files(merge: &TableMerge<'_>, reading: &Reading, names: BTreeSet<Bytes>) -> Result<Vec<Bytes>> {
    const LOOKUPS_AT_ONCE: usize = 128;
    let mut places = Vec::new();
    for name in names {
        if reading.changed.meets(Side::Source, &(name.clone(), name.clone())) {
            places.push((merge.trees.source, name.clone()));
        }
        places.push((merge.trees.destination, name));
    }
    let mut files = Vec::new();
    for places in places.chunks(LOOKUPS_AT_ONCE) {
        let lookups: Vec<_> =
            places.iter().map(|(tree, name)| lookup(&**merge.ranges, *tree, name)).collect();
        files.extend(
            try_join_all(lookups).await?.into_iter().flatten().map(|file| Bytes::copy_from_slice(&file.key)),
        );
    }
    Ok(files)
}

/// Finds the Delta tables whose log both sides changed. Each side's diff skips ahead to the other's, so the
/// work grows with the smaller one. Both skip to the end of a stretch in which they agree.
pub(super) async fn changed_on_both_sides(
    merge: &TableMerge<'_>,
    reading: &Reading,
) -> Result<Vec<DeltaTable>> {
    let mut pair =
        DiffPair::new([merge.diff(MergedTree::Destination), merge.diff(MergedTree::Source)]).await?;
    let mut tables = Vec::new();
    while let Some([low, high]) = pair.paths() {
        let from = match DeltaTable::of_log_file(low).filter(|table| high.starts_with(&table.log)) {
            Some(table) => {
                let end = end_of(&table.log);
                tables.push(table);
                end
            }
            None => {
                let path = Bytes::copy_from_slice(low.as_bytes());
                let agreed =
                    reading.agreement(&(path.clone(), path)).filter(|_| delta_table_of(low).is_none());
                let end = agreed.and_then(|(_, last)| str::from_utf8(last).ok());
                let next = high.max(end.unwrap_or_default());
                let log = list_possible_logs(next).next().map_or_else(|| next.to_owned(), |table| table.log);
                key_after(low.as_bytes()).max(Bytes::from(log))
            }
        };
        pair.advance(&from).await?;
    }
    Ok(tables)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_unread_range_clashes_only_with_changes_at_the_names_of_its_edges() {
        let span = |(first, last): (&'static str, &'static str)| (Bytes::from(first), Bytes::from(last));
        for (unread, ours, expected) in [
            (("t/a/1", "t/a/9"), ("t/0", "t/a"), &["t/a"][..]),
            (("t/a.csv", "t/b"), ("t/0", "t/a"), &["t/a"]),
            (("t/0", "t/a"), ("t/a/1", "t/b"), &["t/a"]),
            (("t/0", "t/a-1"), ("t/a/1", "t/b"), &["t/a"]),
            (("t/0", "t/a"), ("t/a1", "t/b"), &[]),
            (("t/b/1", "t/b/9"), ("t/0", "t/a"), &[]),
        ] {
            assert_eq!(clashes_across_edges(&span(unread), &[span(ours)]), expected, "{unread:?}");
        }
    }
}
