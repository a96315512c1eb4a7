//! The paths that moves, erasures, cherry-picks and squashes dispute. The base gets a value there that equals no entry, so each
//! conflicts unless both sides agree.

pub(super) mod changed_paths;
pub(crate) mod erased_data;
pub(crate) mod moves;
pub(super) mod taken_back;

use std::collections::{BTreeMap, BTreeSet};

use braid_boxed::boxed;
use braid_policy::PathFilter;
use braid_tree::Side;
use braid_types::{Code, CommitId, Error, Result};
use bytes::Bytes;

use self::moves::Move;
use self::taken_back::{Carrier, TakenBack};
use super::scan::changed_ranges::ChangedRanges;
use super::sides::{MergeSite, Sides};
use super::tables::TableDecisions;
use super::units::UnitSearch;
use super::{Decisions, Merger};
use crate::model::commit_text::EXPIRED_KEY;
use crate::operation::history::merge_base::MergeBase;

/// Maximum number of disputed paths that an error explains.
const EXPLAINED: usize = 3;

#[boxed]
impl Merger<'_> {
    /// Returns the paths that one side changed back after a cherry-pick or a squash, with that commit.
    pub(super) async fn find_taken_back(
        &self,
        site: MergeSite<'_>,
        sides: Sides,
        base: &MergeBase,
        tables: &TableDecisions,
    ) -> Result<BTreeMap<Bytes, Carrier>> {
        let trees = [sides.base, sides.destination, sides.source];
        let TakenBack { paths, unknown } = TakenBack::find(site, base, trees, tables).await?;
        unknown.filter(|_| self.is_strict).map_or(Ok(paths), |commit| Err(unknown_changes(commit)))
    }

    /// Returns the sides with the disputed paths in their base, and gives those paths to the search for units.
    pub(super) async fn add_disputes(
        &self,
        decisions: &Decisions,
        sides: Sides,
        units: &mut Option<UnitSearch>,
    ) -> Result<Sides> {
        let disputed: Vec<_> = decisions.disputed().cloned().collect();
        if disputed.is_empty() {
            return Ok(sides);
        }
        let units = match units {
            Some(units) => units,
            None => {
                let trees = [sides.base, sides.destination, sides.source];
                units.insert(UnitSearch::new(
                    &ChangedRanges::new(&*self.bases.scratch.reader(), trees, &self.bases.memory).await?,
                ))
            }
        };
        for path in &disputed {
            units.add_disputed(path);
        }
        Ok(Sides { base: self.bases.dispute(sides.base, &disputed).await?, ..sides })
    }
}

fn unknown_changes(commit: CommitId) -> Error {
    let short = commit.short();
    let message = format!(
        "the history around commit '{short}' has expired, so the merge cannot tell whether one side took back what a cherry-pick or a \
         squash brought: check the diff for files or rows that were deleted on one side, and merge with the metadata {EXPIRED_KEY}=ignore"
    );
    Error::new(Code::DataNotFound, commit.to_hex(), message)
}

impl Decisions {
    pub(super) fn disputed(&self) -> impl Iterator<Item = &Bytes> {
        self.moves.disputed.keys().chain(self.taken_back.keys()).chain(&self.reuploads.disputed)
    }

    /// Adds to a conflict why some of its paths are disputed. The bases disagree about those of `in_base`.
    pub(super) fn explain(
        &self,
        error: &Error,
        paths: &[String],
        in_base: &BTreeSet<Bytes>,
        visible: &PathFilter,
    ) -> Error {
        let reasons = paths.iter().filter_map(|path| self.reason(path, in_base, visible)).take(EXPLAINED);
        let message = reasons.fold(error.to_string(), |message, reason| format!("{message}; {reason}"));
        Error::new(error.code(), error.subject(), message)
    }

    fn reason(&self, path: &str, in_base: &BTreeSet<Bytes>, visible: &PathFilter) -> Option<String> {
        if let Some(Move { from, mover, is_removed }) = self.moves.disputed.get(path.as_bytes()) {
            let from = String::from_utf8_lossy(from);
            let from = if visible.contains(&from) { format!("'{from}'") } else { "a file".to_owned() };
            let [mover, other] = match mover {
                Side::Source => ["source", "destination"],
                Side::Dest => ["destination", "source"],
            };
            let change = if *is_removed { "deleted or moved" } else { "changed" };
            return Some(format!("the {mover} moved {from} to '{path}', and the {other} {change} it"));
        }
        if let Some(carrier) = self.taken_back.get(path.as_bytes()) {
            let (kind, commit) = match carrier {
                Carrier::Pick(commit) => ("cherry-pick", commit),
                Carrier::Squash(commit) => ("squash", commit),
            };
            return Some(format!("one side changed '{path}' back after the {kind} {}", commit.short()));
        }
        if self.reuploads.disputed.contains(path.as_bytes()) {
            return Some(format!("one side stored '{path}' again after it was erased"));
        }
        in_base.contains(path.as_bytes()).then(|| format!("the merge bases disagree about '{path}'"))
    }
}
