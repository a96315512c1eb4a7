//! Commits of only some paths of a branch.

use std::sync::Arc;

use braid_boxed::boxed;
use braid_policy::{Coverage, PathFilter};
use braid_tree::{Cursor, RangeStore, TreeCursor, TreeId, Wanted};
use braid_types::{
    BranchName, Code, CommitId, Error, IdentityHasher, PathPrefix, RepositoryName, Result, limits,
};

use super::commit::CommitRequest;
use super::head_update::HeadUpdate;
use super::plan::{PublishPlan, StepContext};
use crate::model::commit_text::CommitText;
use crate::model::path_set::{PathSet, ends_after};
use crate::model::restriction::visible_only;
use crate::ports::checker::ChangeKind;

/// A request to commit some paths of a branch, and to leave all others uncommitted.
#[derive(Debug, Clone)]
pub struct CommitPaths {
    /// The branch and the commit's text.
    pub commit: CommitRequest,
    /// The paths: `a/` is a directory, and `a` is an object and the directory `a/`.
    pub paths: Vec<PathPrefix>,
}

#[boxed]
impl HeadUpdate for CommitPaths {
    fn branch(&self) -> Option<&BranchName> {
        self.commit.branch()
    }

    fn check(&self) -> Result<()> {
        self.commit.check()?;
        if self.paths.is_empty() || self.names().any(str::is_empty) {
            let message = "a commit of some paths needs at least one path, and none may be empty";
            return Err(Error::new(Code::InvalidArgument, "paths", message));
        }
        let (most, most_bytes) = (limits::COMMIT_PATHS, limits::COMMIT_PATHS_BYTES);
        if self.paths.len() > most || self.names().map(str::len).sum::<usize>() > most_bytes {
            let message = format!(
                "a commit can name at most {most} paths with {most_bytes} bytes in all: name their directories"
            );
            return Err(Error::new(Code::LimitExceeded, "paths", message));
        }
        Ok(())
    }

    fn identity(&self, repository: &RepositoryName) -> IdentityHasher {
        let names: Vec<&str> = self.names().collect();
        self.commit.identity(repository).string("paths").strings(&names)
    }

    async fn plan(&self, plan: &mut PublishPlan<'_>, step: StepContext<'_>) -> Result<CommitId> {
        self.commit.plan_paths(plan, step, &self.paths).await
    }

    fn kind(&self) -> ChangeKind {
        self.commit.kind()
    }

    fn text(&self) -> Option<&CommitText> {
        self.commit.text()
    }

    fn commits_layers(&self) -> bool {
        true
    }
}

impl CommitPaths {
    fn names(&self) -> impl Iterator<Item = &str> {
        self.paths.iter().map(PathPrefix::as_str)
    }
}

/// Refuses a path at which the caller may change nothing, neither an object nor in a directory.
pub(super) fn refuse_unwritable_paths(
    step: StepContext<'_>,
    branch: &BranchName,
    paths: &[PathPrefix],
) -> Result<()> {
    let Some(guard) = step.guard else { return Ok(()) };
    let limits = guard.limits(&step.repository.name, branch);
    for path in paths.iter().map(PathPrefix::as_str) {
        let directory = if path.ends_with('/') { path.to_owned() } else { format!("{path}/") };
        let is_object_allowed = limits.writable.contains(path) || limits.removable.contains(path);
        if !is_object_allowed && limits.coverage(&directory) == Coverage::None {
            return Err(guard.refusal(&step.repository.name, branch, Some(path), false));
        }
    }
    Ok(())
}

/// Rejects a path that none of the trees has, which is probably misspelled.
pub(super) async fn refuse_unknown_paths(
    branch: &BranchName,
    paths: &[PathPrefix],
    ranges: &Arc<dyn RangeStore>,
    trees: [TreeId; 2],
    visible: &PathFilter,
) -> Result<()> {
    let [mut seen, mut head] =
        trees.map(|tree| visible_only(Box::new(TreeCursor::new(Arc::clone(ranges), tree)), visible));
    for path in paths {
        let named = PathSet::new([path.as_str()]);
        if !has_any(&mut *seen, &named).await? && !has_any(&mut *head, &named).await? {
            let message =
                format!("neither branch '{branch}' nor its head has an object or a directory '{path}'");
            return Err(Error::new(Code::ObjectNotFound, path.as_str(), message));
        }
    }
    Ok(())
}

async fn has_any(cursor: &mut dyn Cursor, paths: &PathSet) -> Result<bool> {
    for interval in paths.intervals() {
        cursor.expect(Wanted::one_before(interval.until.clone()));
        cursor.seek(interval.from.as_deref().unwrap_or_default()).await?;
        if cursor.next().await?.is_some_and(|record| ends_after(interval, &record.key)) {
            return Ok(true);
        }
    }
    Ok(false)
}
