//! The three logs of a merge, and how far they are the same.

use std::ops::RangeInclusive;
use std::sync::OnceLock;

use braid_boxed::boxed;
use braid_types::{Entry, Error, Result};
use serde_json::Value;

use super::log::{Log, Object, READ_AT_ONCE, Tree, is_same};
use super::replay::{ALL, Action, NO_FILE, Replay, Selection};
use super::state::State;
use super::version::Version;
use crate::error::about;

/// One of the three trees of a merge.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Side {
    /// The merge base.
    Base,
    /// The branch that is merged into.
    Destination,
    /// What is merged.
    Source,
}

/// A path with its entries in the base and in a side.
pub type PathChange = (String, [Option<Entry>; 2]);

/// Reads the trees of a merge.
#[boxed]
pub trait Trees: Sync {
    /// Returns the tree of a side as it was that many commits ago. It is empty if the commit is out of reach.
    fn tree(&self, side: Side, commits_ago: usize) -> Box<dyn Tree + '_>;

    /// Returns, in order, up to `limit` paths with a prefix that differ between the base and a side.
    async fn changes(&self, side: Side, prefix: &str, limit: usize) -> Result<Vec<PathChange>>;

    /// Returns those of the source's changes that delete or replace an object.
    async fn losses(&self, prefix: &str, limit: usize) -> Result<Vec<PathChange>>;
}

/// The log of one side.
pub(super) struct SideLog<'a> {
    pub(super) log: Log<'a>,
    trees: &'a dyn Trees,
    side: Side,
    state: OnceLock<State>,
}

impl<'a> SideLog<'a> {
    pub(super) fn new(trees: &'a dyn Trees, side: Side, log: Log<'a>) -> Self {
        Self { log, trees, side, state: OnceLock::new() }
    }

    pub(super) fn name(&self) -> &'static str {
        match self.side {
            Side::Base => "the merge base",
            Side::Destination => "the destination",
            Side::Source => "the source",
        }
    }

    /// Returns the table without its files, which is read once.
    pub(super) async fn state_without_files(&self) -> Result<&State> {
        if let Some(state) = self.state.get() {
            return Ok(state);
        }
        let state = self.log.state_without_files().await.map_err(|error| self.about(&error))?;
        Ok(self.state.get_or_init(|| state))
    }

    /// Returns what [`Log::state_of`] does.
    pub(super) async fn state_of(
        &self,
        selection: &Selection<'_>,
        with_statistics: &Selection<'_>,
    ) -> Result<State> {
        self.log.state_of(selection, with_statistics).await.map_err(|error| self.about(&error))
    }

    /// Returns the selected files of this table and of a `later` one, in which `with_statistics` chooses those that keep all their
    /// statistics. The two mostly have the same checkpoint, which is then decoded once.
    pub(super) async fn states_with(
        &self,
        later: &SideLog<'_>,
        selection: &Selection<'_>,
        with_statistics: &Selection<'_>,
    ) -> Result<[State; 2]> {
        let (about_own, about_later) =
            (|error: Error| self.about(&error), |error: Error| later.about(&error));
        let segment = self.log.segment().await.map_err(about_own)?;
        let later_segment = later.log.segment().await.map_err(about_later)?;
        if segment.checkpoint != later_segment.checkpoint {
            return Ok([
                self.state_of(selection, NO_FILE).await?,
                later.state_of(selection, with_statistics).await?,
            ]);
        }
        let (mut own, mut of_later, budget) = (State::default(), State::default(), self.log.tree.budget());
        let mut take_own = |action: Action<'_>| own.apply(action, false, budget);
        let mut take_later = |action: Action<'_>| {
            let keeps_statistics = with_statistics(&action.key);
            of_later.apply(action, keeps_statistics, budget)
        };
        let mut first =
            Replay::begin((&self.log, &segment), ALL, selection, &mut take_own).await.map_err(about_own)?;
        let mut second = Replay::begin((&later.log, &later_segment), ALL, selection, &mut take_later)
            .await
            .map_err(about_later)?;
        let mut take = |name: &str, fields: Value| {
            first.take_stored(name, fields.clone())?;
            second.take_stored(name, fields)
        };
        let sidecars =
            self.log.read_checkpoint(&segment, ALL, selection, &mut take).await.map_err(about_own)?;
        first.finish(&self.log, &sidecars).await.map_err(about_own)?;
        second.finish(&later.log, &sidecars).await.map_err(about_later)?;
        Ok([own.checked().map_err(about_own)?, of_later.checked().map_err(about_later)?])
    }

    /// Adds the side to an error.
    pub(super) fn about(&self, error: &Error) -> Error {
        about(format_args!("in {},", self.name()), error)
    }

    /// Returns the last version that both logs have alike; `None` if there is none, or if that cannot be told any more.
    #[boxed]
    pub(super) async fn last_shared(&self, other: &Self) -> Result<Option<u64>> {
        let top = self.log.last.min(other.log.last);
        let (left, right) = (self.versions(top..=top).await?, other.versions(top..=top).await?);
        if left.iter().zip(&right).any(|((_, left), (_, right))| is_same(&left.1, &right.1)) {
            return Ok(Some(top));
        }
        let (mut shared, mut low, mut high) = (None, self.log.first.max(other.log.first), top);
        while low < high {
            let (middle, path) = (low.midpoint(high), self.log.path(low.midpoint(high)));
            match (self.log.tree.entry(&path).await?, other.log.tree.entry(&path).await?) {
                (Some(left), Some(right)) if is_same(&left, &right) => {
                    (shared, low) = (Some(middle), middle + 1);
                }
                _ => high = middle,
            }
        }
        Ok(shared)
    }

    /// Returns those of some versions that can be found. Any that were cleaned away are looked for in earlier commits.
    #[boxed]
    pub(super) async fn versions(&self, wanted: RangeInclusive<u64>) -> Result<Vec<(u64, Object)>> {
        let (first, mut found) = (*wanted.start(), self.log.versions(wanted.clone()).await?);
        loop {
            let end = found.first().map_or(wanted.end() + 1, |(version, _)| *version);
            if end <= first {
                return Ok(found);
            }
            let tree = self.trees.tree(self.side, self.commits_since_cleanup(end - 1).await?);
            let older = Log { tree: &*tree, ..self.log.clone() }.versions(first..=end - 1).await?;
            if older.is_empty() {
                return Ok(found);
            }
            found.splice(..0, older);
        }
    }

    /// Returns whether a merge or a revert has written a version after this one, or may have.
    #[boxed]
    pub(super) async fn has_merged_since(&self, version: u64) -> Result<bool> {
        let later = self.versions(version + 1..=self.log.last).await?;
        let mut has_merged = version + later.len() as u64 != self.log.last;
        for versions in later.chunks(READ_AT_ONCE) {
            if has_merged {
                break;
            }
            self.log
                .read_each(versions, &mut |_, _, file| {
                    has_merged |= Version::parse(file)?.operation.is_merged;
                    Ok(())
                })
                .await?;
        }
        Ok(has_merged)
    }

    /// Returns how many commits ago the log last reached back to a version.
    async fn commits_since_cleanup(&self, version: u64) -> Result<usize> {
        let (mut cleaned, mut reaching) = (0, None::<usize>);
        while reaching != Some(cleaned + 1) {
            let probe = reaching.map_or(2 * cleaned + 1, |reaching| reaching.midpoint(cleaned));
            let tree = self.trees.tree(self.side, probe);
            match Log::open(&*tree, self.log.directory()).await? {
                Some(log) if log.first > version => cleaned = probe,
                _ => reaching = Some(probe),
            }
        }
        Ok(cleaned + 1)
    }
}
