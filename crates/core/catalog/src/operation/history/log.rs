//! The commit log of a ref.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::Arc;

use braid_boxed::boxed;
use braid_kv::Snapshot;
use braid_packs::{Extent, Graph, Packs, PathSpan, PrefixRow, Rank, Touch, Versions};
use braid_tree::{Diff, RangeStore, TreeId, key_after, lookup, prefix_end};
use braid_types::{Commit, CommitId, ObjectPath, PathPrefix, RefExpression, RepositoryName, Result, Time};
use bytes::Bytes;

use crate::context::Context;
use crate::graph::{Ancestry, Commits, Walk, find_commits_between};
use crate::guards::gc::load_compared_trees;
use crate::guards::packed::{ignore_damaged_packs, open_packs};
use crate::guards::resolution::resolve;
use crate::operation::history::merge_base::find_shared_fork;
use crate::operation::history::witness_trees::load_witness_trees;
use crate::record::RepositoryRecord;
use crate::scope::{Scope, SystemScope};
use crate::transaction::commits::{ReadAhead, RepositoryCommits};
use crate::transaction::load::load_repository;
use crate::view::Reads;

/// A request for a commit log.
#[derive(Debug, Clone)]
pub struct LogRequest {
    /// The starting ref.
    pub start: RefExpression,
    /// Follow first parents only.
    pub first_parent: bool,
    /// Only commits at or after this time.
    pub since: Option<Time>,
    /// Leave out the ancestors of this commit. If the log has the commit itself, that comes last.
    pub stop_at: Option<RefExpression>,
    /// Start after this commit.
    pub after: Option<CommitId>,
    /// With paths or prefixes: only commits that changed any of them, compared with every parent that is followed.
    pub paths: Vec<ObjectPath>,
    /// See `paths`.
    pub prefixes: Vec<PathPrefix>,
}

/// A walk through history; no commit comes before its descendants.
pub struct History {
    context: Context,
    snapshot: Arc<dyn Snapshot>,
    repository: RepositoryRecord,
    ranges: Arc<dyn RangeStore>,
    request: LogRequest,
    stop_at: Option<CommitId>,
    /// The stop commit, once the walk has passed it. Commits of a lower rank may follow, and a reader may end at this one.
    held_back: Option<Candidate>,
    /// The commit up to which the walk is still skipping.
    after: Option<CommitId>,
    walk: Option<Candidates>,
    ahead: ReadAhead,
}

/// Returns up to `limit` commits that a merge of the second commit into the first would bring, each before its parents.
#[boxed]
pub async fn list_commits_between(
    context: &Context,
    repository: &RepositoryRecord,
    ends: [CommitId; 2],
    limit: usize,
) -> Result<Vec<(CommitId, Arc<Commit>)>> {
    let snapshot = context.stream_snapshot(&SystemScope).await?;
    let [onto, head] = ends;
    let fork = find_shared_fork(context, &snapshot, repository, onto, head).await?;
    find_commits_between(&RepositoryCommits::new(context, &snapshot, repository), &fork.bases, head, limit)
        .await
}

/// Returns the history that `request` selects.
#[boxed]
pub async fn open_log(
    context: &Context,
    scope: &dyn Scope,
    repository: &RepositoryName,
    request: LogRequest,
) -> Result<History> {
    let snapshot = context.stream_snapshot(scope).await?;
    let repository = load_repository(&snapshot, repository).await?;
    let start = resolve(context, scope, &snapshot, &repository, &request.start)
        .await?
        .committed(&request.start)?
        .commit;
    let stop_at = match &request.stop_at {
        Some(stop_at) => {
            Some(resolve(context, scope, &snapshot, &repository, stop_at).await?.committed(stop_at)?.commit)
        }
        None => None,
    };
    let walk = Box::pin(find_candidates(context, &snapshot, &repository, &request, start, stop_at)).await?;
    let ranges = context.ranges(&repository).await?;
    Ok(History {
        context: context.clone(),
        snapshot,
        repository,
        ranges,
        after: request.after,
        request,
        stop_at,
        held_back: None,
        ahead: walk.read_ahead(),
        walk: Some(walk),
    })
}

impl History {
    /// Returns the next commit and its id.
    pub async fn next(&mut self) -> Result<Option<(CommitId, Arc<Commit>)>> {
        while let Some((id, commit, verdict)) = self.next_candidate().await? {
            let History { context, snapshot, repository, ranges, request, after, .. } = self;
            if let Some(last) = *after {
                if last == id {
                    *after = None;
                }
                continue;
            }
            let recent = request.since.is_none_or(|since| commit.time >= since);
            let touches = Touches { context, snapshot, repository, ranges, request };
            let is_listed = match verdict {
                Verdict::Changed => recent,
                Verdict::Unchanged => false,
                Verdict::Unknown => recent && touches.any(&id, &commit).await?,
            };
            if is_listed {
                return Ok(Some((id, commit)));
            }
        }
        Ok(None)
    }

    async fn next_candidate(&mut self) -> Result<Option<Candidate>> {
        let History { context, snapshot, repository, stop_at, held_back, walk: slot, ahead, .. } = self;
        let commits = RepositoryCommits::new(context, snapshot, repository).continuing(ahead);
        while let Some(walk) = slot.as_mut() {
            match walk.next(&commits).await? {
                Some(stop) if Some(stop.0) == *stop_at => *held_back = Some(stop),
                Some(candidate) => return Ok(Some(candidate)),
                None => *slot = None,
            }
        }
        Ok(held_back.take())
    }
}

struct Touches<'a> {
    ranges: &'a Arc<dyn RangeStore>,
    context: &'a Context,
    snapshot: &'a Arc<dyn Snapshot>,
    repository: &'a RepositoryRecord,
    request: &'a LogRequest,
}

impl Touches<'_> {
    /// Returns whether the commit changed any of the requested paths or prefixes, compared with every parent that
    /// the log follows.
    async fn any(&self, id: &CommitId, commit: &Commit) -> Result<bool> {
        if self.request.paths.is_empty() && self.request.prefixes.is_empty() {
            return Ok(true);
        }
        let Some((tree, parents)) =
            load_compared_trees(self.context, self.snapshot, self.repository, id, commit).await?
        else {
            return Ok(false);
        };
        if parents.is_empty() {
            return self.between(None, tree).await;
        }
        for parent in parents.into_iter().take(if self.request.first_parent { 1 } else { usize::MAX }) {
            if !self.between(parent, tree).await? {
                return Ok(false);
            }
        }
        Ok(true)
    }

    async fn between(&self, before: TreeId, after: TreeId) -> Result<bool> {
        if before == after {
            return Ok(false);
        }
        for path in &self.request.paths {
            let old = lookup(&**self.ranges, before, path.as_bytes()).await?;
            let new = lookup(&**self.ranges, after, path.as_bytes()).await?;
            if old.as_ref().map(braid_tree::Record::identity)
                != new.as_ref().map(braid_tree::Record::identity)
            {
                return Ok(true);
            }
        }
        for prefix in &self.request.prefixes {
            let mut diff = Diff::new(Arc::clone(self.ranges), self.context.pool(), before, after)
                .under(prefix.as_bytes());
            if diff.next().await?.is_some() {
                return Ok(true);
            }
        }
        Ok(false)
    }
}

// Candidate commits for a log by path: all ancestors or, with packs, only those that may have changed a
// path.

/// Number of packed changes in a directory above which a walk finds the first commits faster.
const MAX_CHANGES: u64 = 2_000_000;

/// The classification of a commit by packs.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Verdict {
    /// It equals a parent at all of the paths.
    Unchanged,
    /// It must be compared with its parents.
    Unknown,
    /// It differs from each parent that the log follows, at one of the paths.
    Changed,
}

type Candidate = (CommitId, Arc<Commit>, Verdict);

enum Candidates {
    All(Walk),
    /// With the packed graph and versions if trees may be gone, by which merges are then compared.
    Chosen(BTreeMap<Rank, Verdict>, Option<Box<(Arc<Graph>, Versions)>>),
}

impl Candidates {
    fn read_ahead(&self) -> ReadAhead {
        match self {
            Self::All(_) => ReadAhead::default(),
            Self::Chosen(chosen, _) => ReadAhead::of(chosen.keys().rev().map(|(_, _, Reverse(id))| *id)),
        }
    }

    async fn next(&mut self, commits: &dyn Commits) -> Result<Option<Candidate>> {
        match self {
            Self::All(walk) => {
                Ok(walk.next(commits).await?.map(|(id, commit)| (id, commit, Verdict::Unknown)))
            }
            Self::Chosen(chosen, packed) => {
                let Some(((_, _, Reverse(id)), mut verdict)) = chosen.pop_last() else { return Ok(None) };
                if verdict == Verdict::Unknown
                    && let Some((graph, versions)) = packed.as_deref()
                    && let Some(position) = graph.position(&id)
                {
                    let differs = versions.differs_from_all_parents(position);
                    verdict = if differs { Verdict::Changed } else { Verdict::Unchanged };
                }
                Ok(Some((id, commits.commit(&id).await?, verdict)))
            }
        }
    }
}

/// Returns the candidates among `start` and its ancestors, without the ancestors of `stop_at`.
async fn find_candidates(
    context: &Context,
    reads: &dyn Reads,
    repository: &RepositoryRecord,
    request: &LogRequest,
    start: CommitId,
    stop_at: Option<CommitId>,
) -> Result<Candidates> {
    let commits = RepositoryCommits::new(context, reads, repository);
    let bases = match stop_at {
        Some(stop_at) => commits.commit(&stop_at).await?.parents.clone(),
        None => Vec::new(),
    };
    match find_packed_candidates(context, reads, repository, request, start, &bases).await? {
        Some(candidates) => Ok(candidates),
        None => Walk::excluding(&commits, &bases, start, request.first_parent).await.map(Candidates::All),
    }
}

/// Returns `None` if packs do not help.
async fn find_packed_candidates(
    context: &Context,
    reads: &dyn Reads,
    repository: &RepositoryRecord,
    request: &LogRequest,
    start: CommitId,
    bases: &[CommitId],
) -> Result<Option<Candidates>> {
    let spans = spans(request);
    if spans.is_empty() {
        return Ok(None);
    }
    let (commits, has_all_trees) =
        (RepositoryCommits::new(context, reads, repository), repository.gc_epoch == 0);
    // Packs cost by the whole history of the paths, so a few new commits are compared by their trees.
    if has_all_trees && !bases.is_empty() {
        let walk = Walk::excluding(&commits, bases, start, request.first_parent).await?;
        if ends_within(walk, &commits, context.settings.short_walk).await? {
            return Ok(None);
        }
    }
    let Some(packs) = open_packs(context, reads, repository, &spans).await? else { return Ok(None) };
    if has_all_trees && spans.iter().map(|span| packs.least_changes(span)).sum::<u64>() > MAX_CHANGES {
        return Ok(None);
    }
    let graph = packs.graph();
    let mut ancestry = Ancestry::of(&commits, graph, start, request.first_parent).await?;
    let reached = graph.reachable(&ancestry.frontier, request.first_parent);
    let mut wanted = reached.clone();
    for base in bases {
        let excluded = Ancestry::of(&commits, graph, *base, false).await?;
        ancestry.unpacked.retain(|rank| !excluded.unpacked.contains(rank));
        for (is_wanted, is_excluded) in wanted.iter_mut().zip(graph.reachable(&excluded.frontier, false)) {
            *is_wanted &= !is_excluded;
        }
    }
    // The log must visit the commit after which it begins.
    let after =
        request.after.and_then(|id| graph.position(&id)).filter(|position| wanted[*position as usize]);
    let mut chosen = BTreeMap::from_iter(after.map(|position| (graph.rank(position), Verdict::Unchanged)));
    chosen.extend(ancestry.unpacked.into_iter().map(|rank| (rank, Verdict::Unknown)));
    // A merge that took one path from a parent may differ from that parent at another path.
    let compares_merges = !request.first_parent && (request.paths.len() > 1 || !request.prefixes.is_empty());
    let visit = |touch: &Touch| {
        if !touch.is_merged || request.first_parent {
            chosen.insert(graph.rank(touch.position), Verdict::Changed);
        } else if compares_merges {
            let verdict = chosen.entry(graph.rank(touch.position)).or_insert(Verdict::Unknown);
            *verdict = Verdict::Unknown.max(*verdict);
        }
    };
    let search = Search { context, repository, packs: &packs, spans: &spans, reached: &wanted };
    if !search.visit(Extent::First, visit).await? {
        return Ok(None);
    }
    let has_undecided_merge = chosen
        .iter()
        .any(|((_, _, Reverse(id)), verdict)| *verdict == Verdict::Unknown && graph.position(id).is_some());
    if has_all_trees || !has_undecided_merge {
        return Ok(Some(Candidates::Chosen(chosen, None)));
    }
    let mut versions = Versions::new(graph);
    // What a merge has is decided by excluded commits too.
    let search = Search { reached: &reached, ..search };
    let is_read = search.visit(Extent::All, |touch| versions.add(touch)).await?;
    Ok(is_read.then(|| Candidates::Chosen(chosen, Some(Box::new((Arc::clone(graph), versions))))))
}

/// Returns whether a walk has fewer commits than `steps`.
async fn ends_within(mut walk: Walk, commits: &dyn Commits, steps: u32) -> Result<bool> {
    for _ in 0..steps {
        if walk.next(commits).await?.is_none() {
            return Ok(true);
        }
    }
    Ok(false)
}

/// The packed changes that a log is about.
struct Search<'a> {
    context: &'a Context,
    repository: &'a RepositoryRecord,
    packs: &'a Packs,
    spans: &'a [PathSpan],
    /// Whether the log reaches the commit at each position.
    reached: &'a [bool],
}

impl Search<'_> {
    /// Returns `false` if the packs cannot be read, and trees have the answer.
    async fn visit(&self, extent: Extent, mut visit: impl FnMut(&Touch) + Send) -> Result<bool> {
        let Self { context, repository, packs, spans, reached } = *self;
        let trees = load_witness_trees(context, repository).await?;
        let extent = |row: &PrefixRow| if reached[row.position as usize] { extent } else { Extent::Nothing };
        for span in spans {
            let visit_reached = |touch: &Touch| {
                if reached[touch.position as usize] {
                    visit(touch);
                }
            };
            let read = packs.touches(&trees, span, &extent, visit_reached).await;
            if ignore_damaged_packs(context, repository, packs.manifest(), read).await?.is_none() {
                return Ok(false);
            }
        }
        Ok(true)
    }
}

fn spans(request: &LogRequest) -> Vec<PathSpan> {
    let span = |start: &[u8], end| PathSpan { start: Bytes::copy_from_slice(start), end };
    let paths = request.paths.iter().map(|path| span(path.as_bytes(), Some(key_after(path.as_bytes()))));
    paths
        .chain(request.prefixes.iter().map(|prefix| span(prefix.as_bytes(), prefix_end(prefix.as_bytes()))))
        .collect()
}
