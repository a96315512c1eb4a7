//! The doubts of a merge: paths at which the plain three-way result may not be what the user wants.
//!
//! A doubt is a guess. Nothing in the trees tells a move from a copy and a deletion, or a rewrite from unrelated changes. So a
//! doubt only refuses a merge or warns of it, as [`Rules::overrules_doubt`](crate::operation::merge::sides::MergeRules::overrules_doubt) decides.

pub(super) mod hidden_directories;
pub(super) mod moves;

use std::collections::BTreeMap;

use braid_policy::PathFilter;
use braid_tree::{Diff, Difference, Side, has_prefixes};
use braid_types::Result;
use braid_types::partition::{Rewrite, is_data_file, parent_of};
use bytes::Bytes;

use self::moves::{LeftBehind, Moves};
use super::scan::changed_ranges::end_of;
use super::sides::MergeSite;
use super::tables::discovery::DiscoveredTables;
use crate::model::table::literal_pattern;
use crate::ports::table_merge::Trees;

/// Why a path is in doubt.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Doubt {
    /// One side seems to have moved a file there, which the other has changed, or no longer has.
    Move { from: Bytes, mover: Side, is_removed: bool },
    /// Both sides have rewritten its directory, whose rows the merge would double.
    Rewrite,
    /// It is the file `name` of one side, or in the other side's directory of that name.
    HiddenDirectory { name: Bytes },
}

pub(super) type Doubts = BTreeMap<Bytes, Doubt>;

/// Returns a clause about a path in doubt, and the patterns for which one side must be chosen. Neither names a hidden path.
pub(super) fn describe(doubts: &Doubts, path: &str, visible: &PathFilter) -> Option<(String, Vec<String>)> {
    let (from, mover, is_removed) = match doubts.get(path.as_bytes())? {
        Doubt::Move { from, mover, is_removed } => (from, mover, is_removed),
        Doubt::Rewrite => return Some(describe_rewrite(path)),
        Doubt::HiddenDirectory { name } => {
            return Some(describe_hidden_directory(&String::from_utf8_lossy(name), path, visible));
        }
    };
    let is_same_file = |doubt: &Doubt| matches!(doubt, Doubt::Move { from: other, .. } if other == from);
    let paths =
        doubts.iter().filter(|(_, doubt)| is_same_file(doubt)).map(|(path, _)| String::from_utf8_lossy(path));
    let paths: Vec<_> = paths.filter(|path| visible.contains(path)).collect();
    let from = String::from_utf8_lossy(from);
    // The changed file conflicts at its old path too.
    let old_path = (!*is_removed && visible.contains(&from)).then_some(&from);
    let patterns = paths.iter().chain(old_path).map(|path| literal_pattern(path)).collect();
    let from = if visible.contains(&from) { format!("'{from}'") } else { "a file".to_owned() };
    let [mover, other] =
        if *mover == Side::Source { ["source", "destination"] } else { ["destination", "source"] };
    let change = if *is_removed { "deleted or moved" } else { "changed" };
    let text = match &paths[..] {
        [one, second] => format!("it looks as if both sides moved {from}, to '{one}' and to '{second}'"),
        _ => format!("it looks as if the {mover} moved {from} to '{path}', and the {other} {change} it"),
    };
    Some((text, patterns))
}

fn describe_rewrite(path: &str) -> (String, Vec<String>) {
    let (directory, pattern) = match parent_of(path) {
        "" => ("/", "*".to_owned()),
        directory => (directory, literal_pattern(directory) + "*"),
    };
    (
        format!("both sides rewrote '{directory}', and the new files of both may double its rows"),
        vec![pattern],
    )
}

fn describe_hidden_directory(name: &str, path: &str, visible: &PathFilter) -> (String, Vec<String>) {
    let (file, patterns) = match visible.contains(name) {
        true => (format!("the file '{name}'"), vec![literal_pattern(name), literal_pattern(name) + "/"]),
        false => ("a file".to_owned(), vec![literal_pattern(path)]),
    };
    (
        format!("{file} of one side hides the other's directory of that name from Hadoop, fsspec and mounts"),
        patterns,
    )
}

/// Returns the doubts about moves and rewrites, and the files that stay in moved directories.
#[braid_boxed::boxed]
pub(super) async fn list_doubts(
    site: MergeSite<'_>,
    trees: Trees,
    Moves { mut doubts, left_behind, mut removed_by_both }: Moves,
    tables: &DiscoveredTables,
) -> Result<(Doubts, Vec<LeftBehind>)> {
    // The log of a Delta table says which of its files count.
    removed_by_both.retain(|directory, _| !tables.is_in_delta_table(directory));
    for tree in [trees.destination, trees.source] {
        let directories: Vec<_> = removed_by_both.keys().cloned().map(Bytes::from).collect();
        let mut has_files = has_prefixes(&**site.ranges, tree, &directories).await?.into_iter();
        removed_by_both.retain(|_, _| has_files.next() == Some(true));
    }
    for (directory, rewrite) in removed_by_both {
        // All differences in data are in doubt, so that a choice of sides gives exactly the rows of that side.
        let mut differing = Files::new(site.diff(trees.destination, trees.source), &directory);
        let mut paths = Vec::new();
        while let Some(file) = differing.next().await? {
            if rewrite.covers(&String::from_utf8_lossy(&file.key)) {
                site.memory.keep(1, file.key.len())?;
                paths.push(Bytes::copy_from_slice(&file.key));
            }
        }
        if !paths.is_empty() && is_rewritten(site, trees, &directory, rewrite, &paths).await? {
            paths.into_iter().for_each(|path| _ = doubts.entry(path).or_insert(Doubt::Rewrite));
        }
    }
    Ok((doubts, left_behind))
}

async fn is_rewritten(
    site: MergeSite<'_>,
    trees: Trees,
    directory: &str,
    mut rewrite: Rewrite,
    differing: &[Bytes],
) -> Result<bool> {
    for (side, tree) in [trees.destination, trees.source].into_iter().enumerate() {
        let mut changes = Files::new(site.diff(trees.base, tree), directory);
        while let Some(change) = changes.next().await? {
            rewrite.has_own_file[side] |=
                change.left.is_none() && differing.binary_search(&change.key).is_ok();
            rewrite.removed_files[side] += usize::from(change.right.is_none());
        }
    }
    let mut former = Files::new(site.diff(None, trees.base), directory);
    while rewrite.is_suspected() && former.next().await?.is_some() && !rewrite.is_of_table {
        rewrite.former_files += 1;
    }
    Ok(rewrite.is_suspected())
}

/// The differences of the data files in one directory, without its subdirectories.
struct Files {
    diff: Diff,
    start: usize,
}

impl Files {
    fn new(diff: Diff, directory: &str) -> Self {
        Self { diff: diff.under(directory.as_bytes()), start: directory.len() }
    }

    async fn next(&mut self) -> Result<Option<Difference>> {
        while let Some(found) = self.diff.next().await? {
            match found.key[self.start..].iter().position(|byte| *byte == b'/') {
                Some(slash) => self.diff.seek(&end_of(&found.key[..=self.start + slash])),
                None if is_data_file(&String::from_utf8_lossy(&found.key)) => return Ok(Some(found)),
                None => {}
            }
        }
        Ok(None)
    }
}
