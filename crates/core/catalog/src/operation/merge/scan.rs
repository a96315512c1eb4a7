//! The scan of a merge's changes. The ranges that the searches need are [worked out](Reading) and read once, and every search gets
//! each change. Only following a move reads more.

pub(crate) mod changed_ranges;
pub(super) mod diff_pair;

use braid_tree::{Fetches, Side, TreeCursor};
use braid_types::Result;

use self::changed_ranges::{ChangedRanges, Reading, Searches};
use super::disputes::erased_data::Reuploads;
use super::doubts::hidden_directories::doubt_hidden_directories;
use super::doubts::moves::{LeftBehind, MoveSearch};
use super::doubts::{Doubts, list_doubts};
use super::sides::{MergeRules, MergeSite, Sides};
use super::tables::discovery::{DiscoveredTables, TableSearch, searches_for_tables};
use super::units::UnitSearch;
use crate::ports::table_merge::FirstParents;

/// What the scan has found.
#[derive(Default)]
pub(super) struct Findings {
    pub(super) tables: DiscoveredTables,
    pub(super) doubts: Doubts,
    pub(super) left_behind: Vec<LeftBehind>,
    pub(super) reuploads: Reuploads,
    /// The size of the records that the merge may read.
    pub(super) read_bytes: u64,
    /// Keeps the ranges that were read in memory for the merge.
    _fetches: Fetches,
}

/// Scans the source's changes. The search for units is returned open, because disputes add to it.
#[braid_boxed::boxed]
pub(super) async fn scan(
    site: MergeSite<'_>,
    sides: Sides,
    rules: MergeRules<'_>,
) -> Result<(Findings, Reading, UnitSearch)> {
    let (trees, erased, parents) = (sides.trees, site.erased(), sides.commits.map(FirstParents::new));
    let merge = site.merge(sides, rules, &parents);
    let changed = ChangedRanges::new(&**site.ranges, trees, site.memory).await?;
    let for_tables = searches_for_tables(&merge, &changed).await?;
    let searches = Searches { replaced: for_tables.replaced || !erased.is_empty(), ..for_tables };
    let reading = Reading::new(changed, searches, trees, site.ranges, merge.pool, site.memory).await?;
    let mut tables = TableSearch::new(merge, &reading, rules);
    let (mut moves, mut units) = (MoveSearch::new(site, trees, &reading), UnitSearch::new(&reading));
    let (mut reuploads, mut destination) =
        (Reuploads::default(), TreeCursor::new(site.ranges.clone(), trees.destination));
    let fetches = reading.fetch_ahead(&**site.ranges);
    for (from, until) in reading.runs(Side::Source) {
        let mut diff = site.changes(trees.base, trees.source).between(from, Some(until));
        while let Some(change) = diff.next().await? {
            if !erased.is_empty() {
                let is_contested =
                    reading.changed.meets(Side::Dest, &(change.key.clone(), change.key.clone()));
                let ours =
                    if is_contested { destination.find(&change.key).await? } else { change.left.clone() };
                reuploads.add(site, &change, ours.as_ref())?;
            }
            if erased.is_change(&change) {
                tables.add(&change).await?;
                units.add_change(&merge, &change.key)?;
                moves.add(&change).await?;
            }
        }
    }
    let tables = tables.finish().await?;
    // Nobody can be asked about a doubt between two bases, and each side has answered it already.
    let (doubts, left_behind) = if site.is_base {
        reuploads.add_losses_of_destination(site, trees).await?;
        Default::default()
    } else {
        let (mut doubts, left_behind) = list_doubts(site, trees, moves.finish().await?, &tables).await?;
        doubt_hidden_directories(site, trees, rules, &tables.clashes, &mut doubts).await?;
        (doubts, left_behind)
    };
    let read_bytes = reading.bytes();
    Ok((Findings { tables, doubts, left_behind, reuploads, read_bytes, _fetches: fetches }, reading, units))
}
