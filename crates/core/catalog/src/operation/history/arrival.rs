//! When a version of an object *arrived* on a line of first parents: by a merge, a cherry-pick, a revert or an import. These keep
//! the object's own time, so a tool that compares times would miss them.
//!
//! Only changes of the path since the object's own time count. Packs have most of them, and the trees of newer commits the rest.

use std::cmp::Reverse;

use braid_boxed::boxed;
use braid_packs::{Extent, Packs, PathSpan, Position, PrefixRow, STRATEGY_KEY, Touch, version_of};
use braid_tree::{RangeStore, Record, key_after, lookup};
use braid_types::{Code, Commit, CommitId, Entry, IdentityHasher, RefExpression, Result, Time, inline};
use bytes::Bytes;
use futures::{StreamExt, TryStreamExt, stream};

use crate::context::Context;
use crate::graph::Commits;
use crate::guards::gc::is_collected;
use crate::guards::packed::open_packs;
use crate::model::commit_text::ORIGIN_KEY;
use crate::operation::history::witness_trees::load_witness_trees;
use crate::ports::data_store::DataStore;
use crate::record::RepositoryRecord;
use crate::transaction::commits::RepositoryCommits;
use crate::view::Reads;

/// Number of commits whose trees are read concurrently.
const LOOKUPS: usize = 32;

/// An object as a reader has found it at a ref.
#[derive(Clone, Copy)]
pub(crate) struct ObjectAt<'a> {
    pub(crate) repository: &'a RepositoryRecord,
    pub(crate) reference: &'a RefExpression,
    pub(crate) head: CommitId,
    pub(crate) path: &'a str,
    pub(crate) entry: &'a Entry,
}

/// A commit that differs from its first parent at the path.
struct ChangingCommit {
    id: CommitId,
    seconds: i64,
    version: Option<i64>,
}

/// Why a walk over unpacked commits ended.
enum End {
    Root,
    /// It has reached the head of an earlier search.
    Known,
    Packed(Position),
    /// It has reached its limit, at a commit of this time.
    Limit(i64),
}

struct Search<'a> {
    context: &'a Context,
    reads: &'a dyn Reads,
    ranges: &'a dyn RangeStore,
    object: ObjectAt<'a>,
    is_imported: bool,
}

/// Returns the later of an object's own time and its arrival. Commits have whole seconds, so an arrival is rounded up.
#[boxed]
pub(crate) async fn find_arrival_time(
    context: &Context,
    object: ObjectAt<'_>,
    store: &dyn DataStore,
) -> Result<Time> {
    let ObjectAt { repository, reference, head, path, entry } = object;
    let name = IdentityHasher::new().strings(&[reference.text(), path]).finish();
    let key = (repository.id, name, entry.generation());
    let known = context.arrivals.get(&key);
    if let Some((_, time)) = known.filter(|(at, _)| *at == head) {
        return Ok(time);
    }
    let is_imported = entry.address_type.is_whole(&entry.address)
        && !entry.address.starts_with(inline::PREFIX)
        && !store.own_places(&repository.storage_namespace)?.iter().any(|own| entry.address.starts_with(own));
    let (snapshot, ranges) = (context.snapshot().await?, context.ranges(repository).await?);
    let search = Search { context, reads: &snapshot, ranges: &*ranges, object, is_imported };
    let time = match search.with_packs(known).await? {
        Some(time) => time,
        None => search.run(None, known).await?,
    };
    context.arrivals.insert(key, (head, time));
    Ok(time)
}

impl Search<'_> {
    /// Returns `None` if there are no packs, or if they or the tree of a witness are damaged.
    async fn with_packs(&self, known: Option<(CommitId, Time)>) -> Result<Option<Time>> {
        let found = match open_packs(self.context, self.reads, self.object.repository, &[self.span()]).await {
            Ok(Some(packs)) => self.run(Some(&packs), known).await.map(Some),
            other => other.map(|_| None),
        };
        found.or_else(|error| if error.code() == Code::Corrupt { Ok(None) } else { Err(error) })
    }

    /// `known` is the result for a former head, which holds unless the path has changed since.
    #[boxed]
    async fn run(&self, packs: Option<&Packs>, known: Option<(CommitId, Time)>) -> Result<Time> {
        let ObjectAt { head, entry, .. } = self.object;
        // Staged changes may have been folded into a tree.
        if self.version_in(head).await? != Some(version_of(entry)) {
            return Ok(entry.mtime);
        }
        let (mut changes, end) = self.unpacked_changes(packs, known.map(|(head, _)| head)).await?;
        let mut latest_possible = None;
        match (end, packs, known) {
            (End::Known, _, Some((_, time))) if changes.is_empty() => return Ok(time),
            (End::Known, ..) => return self.run(packs, None).await,
            (End::Packed(start), Some(packs), _) => changes.extend(self.packed_changes(packs, start).await?),
            (End::Limit(seconds), ..) if seconds >= entry.mtime.seconds => {
                latest_possible = Some(changes.first().map_or(seconds, |newest| newest.seconds));
            }
            _ => {}
        }
        let seconds = self.last_arrival(&changes).await?.or(latest_possible);
        Ok(seconds.map_or(entry.mtime, |seconds| Time::from_seconds(seconds.saturating_add(1))))
    }

    /// Returns the changes in unpacked commits, newest first. An older commit does not end the walk, because it may be backdated.
    async fn unpacked_changes(
        &self,
        packs: Option<&Packs>,
        known: Option<CommitId>,
    ) -> Result<(Vec<ChangingCommit>, End)> {
        let (mut id, mut steps, mut comparisons) =
            (self.object.head, 0..self.context.settings.arrival_walk, Vec::new());
        let commits = RepositoryCommits::new(self.context, self.reads, self.object.repository);
        let end = loop {
            if known == Some(id) {
                break End::Known;
            }
            if let Some(position) = packs.and_then(|packs| packs.graph().position(&id)) {
                break End::Packed(position);
            }
            let commit = commits.commit(&id).await?;
            let (seconds, parent) = (commit.time.seconds, commit.parents.first().copied());
            if steps.next().is_none() {
                break End::Limit(seconds);
            }
            if seconds >= self.object.entry.mtime.seconds {
                comparisons.push(self.compare(id, seconds, parent));
            }
            let Some(parent) = parent else { break End::Root };
            id = parent;
        };
        let changes: Vec<_> = stream::iter(comparisons).buffered(LOOKUPS).try_collect().await?;
        Ok((changes.into_iter().flatten().collect(), end))
    }

    #[boxed]
    async fn compare(
        &self,
        id: CommitId,
        seconds: i64,
        parent: Option<CommitId>,
    ) -> Result<Option<ChangingCommit>> {
        let version = self.version_in(id).await?;
        let before = match parent {
            Some(parent) => self.version_in(parent).await?,
            None => None,
        };
        Ok((version != before).then_some(ChangingCommit { id, seconds, version }))
    }

    /// Returns the changes in a packed commit and its first parents, newest first.
    async fn packed_changes(&self, packs: &Packs, start: Position) -> Result<Vec<ChangingCommit>> {
        let (graph, mut found) = (packs.graph(), Vec::new());
        let visit = |touch: &Touch| {
            let (_, seconds, Reverse(id)) = graph.rank(touch.position);
            if seconds >= self.object.entry.mtime.seconds {
                found.push((touch.position, ChangingCommit { id, seconds, version: touch.version }));
            }
        };
        let extent = |row: &PrefixRow| match graph.rank(row.position) {
            (_, seconds, _) if seconds >= self.object.entry.mtime.seconds => Extent::First,
            _ => Extent::Nothing,
        };
        let trees = load_witness_trees(self.context, self.object.repository).await?;
        packs.touches(&trees, &self.span(), &extent, visit).await?;
        found.sort_unstable_by_key(|(position, _)| Reverse(*position));
        let mut line =
            std::iter::successors(Some(start), |at| graph.parents(*at).first().copied()).peekable();
        found.retain(|(position, _)| {
            while line.next_if(|at| at > position).is_some() {}
            line.peek() == Some(position)
        });
        Ok(found.into_iter().map(|(_, change)| change).collect())
    }

    /// Returns the time of the newest change that is an arrival. Later ones have changed only attributes.
    async fn last_arrival(&self, changes: &[ChangingCommit]) -> Result<Option<i64>> {
        for (index, change) in changes.iter().enumerate() {
            let was_overwritten = index > 0 && change.seconds == self.object.entry.mtime.seconds;
            if was_overwritten || change.version.is_none() {
                break;
            }
            let commit = self.context.load_commit(self.reads, self.object.repository, &change.id).await?;
            if self.is_imported
                || is_merge_or_pick(&commit)
                || self.is_revert(change, &changes[index + 1..]).await?
            {
                return Ok(Some(change.seconds));
            }
        }
        Ok(None)
    }

    /// Nothing marks a commit as a revert. It repeats an earlier version, or replaces data that came after the object was written.
    async fn is_revert(&self, change: &ChangingCommit, earlier: &[ChangingCommit]) -> Result<bool> {
        let entry = self.object.entry;
        if earlier.iter().any(|other| other.version == change.version) {
            return Ok(true);
        }
        let Some(last) = earlier.first().filter(|last| last.seconds > entry.mtime.seconds) else {
            return Ok(false);
        };
        Ok(last.version.is_none() || self.entry_in(last.id).await?.is_some_and(|old| !old.has_data_of(entry)))
    }

    async fn version_in(&self, id: CommitId) -> Result<Option<i64>> {
        Ok(self.entry_in(id).await?.as_ref().map(version_of))
    }

    /// A tree that was collected counts as empty.
    async fn entry_in(&self, id: CommitId) -> Result<Option<Entry>> {
        let ObjectAt { repository, path, .. } = self.object;
        let tree = self.context.load_commit(self.reads, repository, &id).await?.metarange;
        let found = lookup(self.ranges, tree, path.as_bytes()).await;
        if found.is_err() && is_collected(self.reads, repository, &id).await? {
            return Ok(None);
        }
        Ok(found?.as_ref().map(Record::entry).transpose()?)
    }

    fn span(&self) -> PathSpan {
        let path = self.object.path.as_bytes();
        PathSpan { start: Bytes::copy_from_slice(path), end: Some(key_after(path)) }
    }
}

fn is_merge_or_pick(commit: &Commit) -> bool {
    commit.parents.len() > 1
        || [STRATEGY_KEY, ORIGIN_KEY].iter().any(|key| commit.metadata.contains_key(*key))
}
