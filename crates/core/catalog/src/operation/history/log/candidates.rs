//! Candidate commits for a log by path: all ancestors or, with packs, only those that may have changed a
//! path.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::Arc;

use braid_packs::{Extent, Graph, Packs, PathSpan, PrefixRow, Rank, Touch, Versions};
use braid_tree::{key_after, prefix_end};
use braid_types::{Commit, CommitId, Result};
use bytes::Bytes;

use super::LogRequest;
use crate::context::Context;
use crate::graph::{Ancestry, Commits, Walk};
use crate::guards::packed::{ignore_damaged_packs, open_packs};
use crate::operation::history::witness_trees::load_witness_trees;
use crate::record::RepositoryRecord;
use crate::transaction::commits::{ReadAhead, RepositoryCommits};
use crate::view::Reads;

/// Number of packed changes in a directory above which a walk finds the first commits faster.
const MOST_CHANGES: u64 = 2_000_000;

/// The classification of a commit by packs.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Verdict {
    /// It equals a parent at all of the paths.
    Unchanged,
    /// It must be compared with its parents.
    Unknown,
    /// It differs from each parent that the log follows, at one of the paths.
    Changed,
}

pub(super) type Candidate = (CommitId, Arc<Commit>, Verdict);

pub(super) enum Candidates {
    All(Walk),
    /// With the packed graph and versions if trees may be gone, by which merges are then compared.
    Chosen(BTreeMap<Rank, Verdict>, Option<Box<(Arc<Graph>, Versions)>>),
}

impl Candidates {
    pub(super) fn read_ahead(&self) -> ReadAhead {
        match self {
            Self::All(_) => ReadAhead::default(),
            Self::Chosen(chosen, _) => ReadAhead::of(chosen.keys().rev().map(|(_, _, Reverse(id))| *id)),
        }
    }

    pub(super) async fn next(&mut self, commits: &dyn Commits) -> Result<Option<Candidate>> {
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
pub(super) async fn find_candidates(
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
    if has_all_trees && spans.iter().map(|span| packs.least_changes(span)).sum::<u64>() > MOST_CHANGES {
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
