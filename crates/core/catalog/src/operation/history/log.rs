//! The commit log of a ref.

mod candidates;

use std::sync::Arc;

use braid_boxed::boxed;
use braid_kv::Snapshot;
use braid_tree::{Diff, RangeStore, TreeId, lookup};
use braid_types::{Commit, CommitId, ObjectPath, PathPrefix, RefExpression, RepositoryName, Result, Time};

use self::candidates::{Candidate, Candidates, Verdict};
use crate::context::Context;
use crate::graph::between;
use crate::guards::gc::load_compared_trees;
use crate::guards::resolution::resolve;
use crate::operation::history::log::candidates::find_candidates;
use crate::operation::history::merge_base::find_shared_fork;
use crate::record::RepositoryRecord;
use crate::scope::{Scope, SystemScope};
use crate::transaction::commits::{ReadAhead, RepositoryCommits};
use crate::transaction::load::load_repository;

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
    between(&RepositoryCommits::new(context, &snapshot, repository), &fork.bases, head, limit).await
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
