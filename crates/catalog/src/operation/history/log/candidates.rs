//! Candidate commits for a log by path: all ancestors or, with packs, only those that may have changed a
//! path.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::Arc;

use braid_packs::{PathSpan, Rank, Touch};
use braid_tree::{key_after, prefix_end};
use braid_types::{Commit, CommitId, Result};
use bytes::Bytes;

use super::LogRequest;
use crate::commits::RepositoryCommits;
use crate::context::Context;
use crate::graph::{Ancestry, Commits, Walk};
use crate::record::RepositoryRecord;
use crate::view::Reads;

/// Number of packed changes in a directory above which a walk finds the first commits faster.
const MOST_CHANGES: u64 = 2_000_000;

/// The classification of a commit by packs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Verdict {
    /// Its trees must be compared.
    Unknown,
    /// It differs from all its parents at one of the paths.
    Changed,
}

pub(super) enum Candidates {
    All(Walk),
    Chosen(BTreeMap<Rank, Verdict>),
}

impl Candidates {
    pub(super) async fn next(
        &mut self,
        commits: &dyn Commits,
    ) -> Result<Option<(CommitId, Arc<Commit>, Verdict)>> {
        match self {
            Self::All(walk) => {
                Ok(walk.next(commits).await?.map(|(id, commit)| (id, commit, Verdict::Unknown)))
            }
            Self::Chosen(chosen) => match chosen.pop_last() {
                Some(((_, _, Reverse(id)), verdict)) => Ok(Some((id, commits.commit(&id).await?, verdict))),
                None => Ok(None),
            },
        }
    }
}

impl Context {
    /// Returns `None` if packs do not help.
    pub(super) async fn packed_candidates(
        &self,
        reads: &dyn Reads,
        repository: &RepositoryRecord,
        request: &LogRequest,
        start: CommitId,
        stop_at: Option<CommitId>,
    ) -> Result<Option<Candidates>> {
        let spans = spans(request);
        if spans.is_empty() {
            return Ok(None);
        }
        let Some(packs) = self.open_packs(reads, repository, &spans).await else { return Ok(None) };
        if spans.iter().map(|span| packs.least_changes(span)).sum::<u64>() > MOST_CHANGES {
            return Ok(None);
        }
        let (commits, graph) = (RepositoryCommits::new(self, reads, repository.id), packs.graph());
        let ancestry = Ancestry::of(&commits, graph, start, request.first_parent).await?;
        let reached = graph.reachable(&ancestry.frontier, request.first_parent);
        // The log must visit its start and stop commits.
        let ends = [request.after, stop_at].into_iter().filter_map(|id| graph.position(&id?));
        let ends = ends.filter(|position| reached[*position as usize]).map(|position| graph.rank(position));
        let mut chosen: BTreeMap<_, _> =
            ancestry.unpacked.into_iter().chain(ends).map(|rank| (rank, Verdict::Unknown)).collect();
        // A merge that took one path from a parent may differ from that parent at another path.
        let is_one_path = request.paths.len() == 1 && request.prefixes.is_empty();
        for span in &spans {
            let visit = |touch: &Touch| {
                if reached[touch.position as usize] && !(touch.is_merged && is_one_path) {
                    let verdict = chosen.entry(graph.rank(touch.position)).or_insert(Verdict::Unknown);
                    if !touch.is_merged {
                        *verdict = Verdict::Changed;
                    }
                }
            };
            let read = packs.touches(span, visit).await;
            if self.unless_damaged(repository, packs.manifest(), read).await.is_none() {
                return Ok(None);
            }
        }
        Ok(Some(Candidates::Chosen(chosen)))
    }
}

fn spans(request: &LogRequest) -> Vec<PathSpan> {
    let span = |start: &[u8], end| PathSpan { start: Bytes::copy_from_slice(start), end };
    let paths = request.paths.iter().map(|path| span(path.as_bytes(), Some(key_after(path.as_bytes()))));
    paths
        .chain(request.prefixes.iter().map(|prefix| span(prefix.as_bytes(), prefix_end(prefix.as_bytes()))))
        .collect()
}
