//! Scanning the changes of a merge for tables, moves, units and erased data.

pub(crate) mod changed_ranges;
pub(super) mod diff_pair;

use std::sync::Arc;

use braid_tree::Fetches;
use braid_types::Result;

use self::changed_ranges::ChangedRanges;
use super::Decisions;
use super::disputes::erased_data::{ErasedRecords, Reuploads};
use super::disputes::moves::MoveSearch;
use super::sides::{MergeSite, Rules, Sides};
use super::tables::TableDecisions;
use super::units::UnitSearch;
use crate::operation::history::merge_base::MergeBase;

/// The searches that share one pass over the source's changes.
pub(super) struct Searches {
    pub(super) moves: MoveSearch,
    pub(super) units: UnitSearch,
    /// The ranges that they and the merge read.
    pub(super) fetches: Fetches,
}

/// Returns the decisions that the changes lead to, and the search for units if any change was read.
pub(super) async fn scan(
    site: MergeSite<'_>,
    sides: Sides,
    base: &MergeBase,
    rules: Rules<'_>,
) -> Result<(Decisions, Option<UnitSearch>)> {
    let MergeSite { context, ranges, memory, .. } = site;
    let brings_changes = sides.source != sides.base && sides.source != sides.destination;
    let erased = ErasedRecords::of(context, site.repository);
    let has_searches = context.parts.tables.is_some() || !erased.is_empty();
    if !brings_changes || !has_searches && sides.destination == sides.base {
        return Ok((Decisions::default(), None));
    }
    let trees = [sides.base, sides.destination, sides.source];
    let changed = Arc::new(ChangedRanges::new(&**ranges, trees, memory).await?);
    let mut reuploads = Reuploads::find(site, trees, &changed, erased.clone()).await?;
    let moves = MoveSearch::new(ranges, &context.merge_pool, trees, &changed, memory, erased);
    let mut searches = Searches { moves, units: UnitSearch::new(&changed), fetches: Fetches::default() };
    let tables = TableDecisions::new(site, sides, rules, &base.disputed, &changed, &mut searches).await?;
    // A table keeps the files that it needs, and VACUUM deletes the others.
    reuploads.disputed.retain(|path| !tables.covers(&String::from_utf8_lossy(path)));
    let decisions = Decisions {
        tables,
        moves: searches.moves.finish().await?,
        reuploads,
        _fetches: searches.fetches,
        read_bytes: changed.read_bytes(),
        ..Decisions::default()
    };
    Ok((decisions, Some(searches.units)))
}
