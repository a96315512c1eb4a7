//! Finding the tables that a merge changes, in as few ranges as possible. The same pass notes where a file may
//! [hide a directory](crate::operation::merge::warnings::hidden_directories), and feeds the searches for moves and units.

use std::collections::BTreeSet;

use braid_boxed::boxed;
use braid_tree::{NameClashes, has_prefixes, key_after};
use braid_types::Result;
use bytes::Bytes;

use crate::model::table::{DELTA_LOG, Table, possible_logs};
use crate::model::unit::directories_around;
use crate::operation::merge::scan::Searches;
use crate::operation::merge::scan::changed_ranges::{ChangedRanges, Span, end_of, joined, meets};
use crate::operation::merge::scan::diff_pair::DiffPair;
use crate::ports::table_merge::{MergedTree, TableMerge};
use crate::ports::table_store::TABLE_ENTRIES;

/// Up to this many ranges in which the source differs from the base, all of its changes are looked at.
const FEW_RANGES: usize = 8;

/// A merge into an unchanged destination reads nothing else. So it reads those ranges only if their records have at most this many
/// bytes, or if one begins or ends with a file that a table would have.
const FEW_BYTES: u64 = 256 << 10;

/// The tables of a merge.
#[derive(Default)]
pub(super) struct Found {
    /// The paths in the Iceberg catalog that the source changed.
    pub(super) entries: Vec<String>,
    /// The directories of the Delta tables in which the source may have changed something.
    pub(super) delta: BTreeSet<String>,
    /// The directories that may have a Delta log in the destination.
    candidates: BTreeSet<String>,
    /// The names that may be a file on one side and a directory on the other.
    pub(super) clashes: BTreeSet<Bytes>,
    /// Whether the source can win a conflict, and so bring back a path that the destination deleted.
    source_may_win: bool,
}

fn delta_table_of(path: &str) -> Option<Table> {
    path.contains(DELTA_LOG).then(|| possible_logs(path).next())?
}

/// Returns the directories around a path that a Delta log may name. That leaves out markers and hidden files of other
/// formats, such as `_SUCCESS`.
fn around_data_file(path: &str) -> impl Iterator<Item = &str> {
    let name = path.rsplit('/').next().unwrap_or_default();
    let is_data = name.ends_with(".parquet") || name.starts_with(|first| !matches!(first, '_' | '.'));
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
        let is_of_table = |key: &Bytes| {
            key.ends_with(b".parquet") || delta_table_of(&String::from_utf8_lossy(key)).is_some()
        };
        spans.clone().count() <= FEW_RANGES
            && (!is_one_sided
                || self.source_bytes() <= FEW_BYTES
                || spans.flat_map(|(first, last)| [first, last]).any(is_of_table))
    }

    /// Returns whether both sides can have changed one Delta log.
    pub(super) fn may_share_a_log(&self) -> bool {
        let ours = joined(self.of_destination.concat());
        self.of_source.iter().flatten().any(|(first, last)| {
            let is_in_their_log = |key: &Bytes| {
                possible_logs(&String::from_utf8_lossy(key))
                    .any(|table| meets(&ours, table.log.as_bytes(), &end_of(&table.log)))
            };
            meets(&ours, first, last) || is_in_their_log(first) || is_in_their_log(last)
        })
    }
}

#[boxed]
impl Found {
    /// Finds the tables that the source changed.
    ///
    /// A large merge takes most ranges without reading them. If the source's branch went on from the base, so did its Delta logs, and
    /// only those matter that the destination changed too.
    pub(super) async fn new(
        merge: &TableMerge<'_>,
        changed: &ChangedRanges,
        source_may_win: bool,
        searches: &mut Searches,
    ) -> Result<Self> {
        let (mut found, [old, new]) = (Self { source_may_win, ..Self::default() }, &changed.of_source);
        let (ours, theirs) = (joined(changed.of_destination.concat()), joined(changed.of_source.concat()));
        if changed.are_few() {
            searches.fetches = changed.fetch_ahead(&**merge.ranges, |_| true);
            found.scan(merge, &[(Bytes::new(), None)], searches).await?;
            found.probe_candidates(merge).await?;
            return Ok(found);
        }
        let continues = merge.source_continues_base().await?;
        let catalog = [(Bytes::from(TABLE_ENTRIES), end_of(TABLE_ENTRIES))];
        let is_read = |span @ (first, last): &Span| {
            meets(&ours, first, last)
                || (!continues || meets(&catalog, first, last)) && changed.is_replaced(span)
        };
        searches.fetches = changed.fetch_ahead(&**merge.ranges, is_read);
        let ranges = joined(old.iter().chain(new).filter(|span| is_read(span)).cloned().collect());
        // One scan goes on over ranges that the source did not change, and so reads ahead.
        let skipped = joined(old.iter().chain(new).filter(|span| !is_read(span)).cloned().collect());
        let runs = ranges.chunk_by(|left, right| !meets(&skipped, &left.1, &right.0));
        let runs: Vec<_> =
            runs.map(|run| (run[0].0.clone(), Some(key_after(&run[run.len() - 1].1)))).collect();
        found.scan(merge, &runs, searches).await?;
        for span in new.iter().filter(|span| !ours.is_empty() && !is_read(span)) {
            found.clashes.extend(clashes_across_edges(span, &ours));
        }
        // Any other table reaches across the edge of a range.
        let edges = |spans: &[Vec<Span>; 2]| -> Vec<String> {
            let keys = spans.iter().flatten().flat_map(|(first, last)| [first, last]);
            keys.map(|key| String::from_utf8_lossy(key).into_owned()).collect()
        };
        let their_edges = edges(&changed.of_source);
        found.delta.extend(their_edges.iter().filter_map(|path| Some(delta_table_of(path)?.directory)));
        for (paths, other) in [(their_edges, ours), (edges(&changed.of_destination), theirs)] {
            if other.is_empty() {
                continue;
            }
            let directories: BTreeSet<_> = paths.iter().flat_map(|path| around_data_file(path)).collect();
            for directory in directories {
                let log = format!("{directory}{DELTA_LOG}");
                if meets(&other, log.as_bytes(), &end_of(&log)) {
                    found.add_candidate(directory);
                }
            }
        }
        found.probe_candidates(merge).await?;
        Ok(found)
    }

    /// Looks at the source's changes in some intervals.
    async fn scan(
        &mut self,
        merge: &TableMerge<'_>,
        intervals: &[(Bytes, Option<Bytes>)],
        searches: &mut Searches,
    ) -> Result<()> {
        // A directory that is a candidate with all around it. Its other files can tell nothing new.
        let mut settled = None::<Bytes>;
        let mut clashes =
            NameClashes::new(merge.ranges, merge.pool, merge.trees[MergedTree::Destination as usize]);
        for (from, until) in intervals {
            let mut diff = searches.moves.changes().between(from.clone(), until.clone());
            while let Some(difference) = diff.next().await? {
                searches.moves.add(&difference).await?;
                if difference.is_relocation() {
                    continue;
                }
                searches.units.add_change(merge, &difference.key)?;
                if difference.left.is_none() || self.source_may_win && difference.right.is_some() {
                    clashes.add(difference.key.clone()).await?;
                }
                let directory_end =
                    difference.key.iter().rposition(|byte| *byte == b'/').map_or(0, |slash| slash + 1);
                if settled.as_deref() == Some(&difference.key[..directory_end]) {
                    continue;
                }
                let path = String::from_utf8_lossy(&difference.key);
                let known = self.count();
                if path.starts_with(TABLE_ENTRIES) {
                    self.entries.push(path.to_string());
                }
                if path.contains(DELTA_LOG) {
                    self.delta.extend(delta_table_of(&path).map(|table| table.directory));
                } else if difference.left.is_some() {
                    for directory in around_data_file(&path) {
                        self.add_candidate(directory);
                        settled =
                            (!path.starts_with(TABLE_ENTRIES)).then(|| difference.key.slice(..directory_end));
                    }
                }
                let longest = if path.starts_with(TABLE_ENTRIES) { path.len() } else { directory_end };
                merge.site.keep(self.count() - known, longest)?;
            }
        }
        self.clashes.extend(clashes.finish().await?);
        Ok(())
    }

    fn count(&self) -> usize {
        self.entries.len() + self.delta.len() + self.candidates.len()
    }

    fn add_candidate(&mut self, directory: &str) {
        if !self.candidates.contains(directory) {
            self.candidates.insert(directory.to_owned());
        }
    }

    /// Adds the candidates that are Delta tables in the destination.
    async fn probe_candidates(&mut self, merge: &TableMerge<'_>) -> Result<()> {
        let first_versions =
            |directory: &String| (Bytes::from([directory, DELTA_LOG, "0"].concat()), directory.clone());
        let mut logs: Vec<_> = self.candidates.difference(&self.delta).map(first_versions).collect();
        logs.sort();
        let (prefixes, directories): (Vec<_>, Vec<_>) = logs.into_iter().unzip();
        let destination = merge.trees[MergedTree::Destination as usize];
        let found = has_prefixes(&**merge.ranges, destination, &prefixes).await?;
        self.delta.extend(
            directories
                .into_iter()
                .zip(found)
                .filter_map(|(directory, has_log)| has_log.then_some(directory)),
        );
        Ok(())
    }
}

/// Finds the Delta tables whose log both sides changed. Each side's diff skips ahead to the other's, so the
/// work grows with the smaller one.
pub(super) async fn changed_on_both_sides(merge: &TableMerge<'_>) -> Result<Vec<Table>> {
    let mut pair =
        DiffPair::new([merge.diff(MergedTree::Destination), merge.diff(MergedTree::Source)]).await?;
    let mut tables = Vec::new();
    while let Some([low, high]) = pair.paths() {
        let from = match Table::of_log_file(low).filter(|table| high.starts_with(&table.log)) {
            Some(table) => {
                let end = end_of(&table.log);
                tables.push(table);
                end
            }
            None => {
                let log = possible_logs(high).next().map_or_else(|| high.to_owned(), |table| table.log);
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
