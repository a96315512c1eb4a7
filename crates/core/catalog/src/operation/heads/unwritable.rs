//! Uncommitted changes that a caller may not make itself. Its commits leave them on the branch.

use braid_boxed::boxed;
use braid_policy::{Coverage, PathFilter};
use braid_tree::{Diff, TreeId, prefix_end};
use braid_types::{BranchName, Code, Error, RepositoryName, Result, limits};

use super::plan::{PublishPlan, StepContext};
use crate::context::Context;
use crate::model::restriction::ChangeCheck;
use crate::operation::layers::seal::create_sealed_layer;
use crate::operation::read::diff::diff_branch;
use crate::operation::read::differences::{DiffCursorItem, DiffQuery};
use crate::record::Layer;
use crate::record::ref_change::UnwritablePaths;
use crate::scope::Scope;
use crate::transaction::branch_state::is_clean;
use crate::transaction::load::{load_branch, load_repository};
use crate::transaction::stagers::load_stagers;

/// Maximum number of paths that are named, and of changes among which they are looked for.
const NAMED: usize = 3;
const SEARCHED: usize = 1_000;

/// What a caller is told of the uncommitted changes that it may not make.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct UnwritableChanges {
    /// The first paths that it may list.
    pub paths: Vec<String>,
    /// Whether there are others, hidden ones included.
    pub has_more: bool,
    /// Who may have staged them.
    pub users: Vec<String>,
}

impl PublishPlan<'_> {
    /// Returns where two trees differ in a way that the caller may not change the branch. A prefix that it may not change at all
    /// costs one seek.
    #[boxed]
    pub(super) async fn unwritable_paths(
        &self,
        step: StepContext<'_>,
        name: &BranchName,
        [before, after]: [TreeId; 2],
    ) -> Result<Option<UnwritablePaths>> {
        let Some(mut changes) = ChangeCheck::new(step.guard, &step.repository.name, name) else {
            return Ok(None);
        };
        let ranges = self.ranges(step.repository).await?;
        let mut diff = Diff::with_relocations(ranges, self.context.pool(), before, after);
        let mut found = UnwritablePaths::default();
        let mut bytes = 0;
        while let Some(difference) = Box::pin(diff.next()).await? {
            let verdict = changes.judge(&difference.key, difference.right.is_none());
            if !verdict.is_member {
                let place = String::from_utf8_lossy(verdict.region.unwrap_or(&difference.key)).into_owned();
                bytes += place.len();
                let places = if verdict.region.is_some() { &mut found.prefixes } else { &mut found.objects };
                places.push(place);
                if places.len() > limits::COMMIT_PATHS || bytes > limits::COMMIT_PATHS_BYTES {
                    return Err(too_scattered(name));
                }
            }
            match verdict.region.map(prefix_end) {
                Some(Some(end)) => diff.seek(&end),
                Some(None) => break,
                None => {}
            }
        }
        Ok(Some(found).filter(|found| *found != UnwritablePaths::default()))
    }
}

fn too_scattered(branch: &BranchName) -> Error {
    let message = format!(
        "branch '{branch}' has too many scattered changes that the user may not make: name the directories to commit, or let their \
         writers commit or reset them"
    );
    Error::new(Code::LimitExceeded, branch.as_str(), message)
}

/// Returns the uncommitted changes of a branch that `user`, the caller of `scope`, may not make; `None` if there are none.
#[boxed]
pub async fn find_unwritable_changes(
    context: &Context,
    scope: &dyn Scope,
    repository: &RepositoryName,
    name: &BranchName,
    user: &str,
) -> Result<Option<UnwritableChanges>> {
    let guard = scope.guard();
    let Some((guard, mut changes)) = guard.zip(ChangeCheck::new(guard, repository, name)) else {
        return Ok(None);
    };
    let snapshot = context.snapshot().await?;
    let mut branch = load_branch(&snapshot, &load_repository(&snapshot, repository).await?, name).await?;
    if is_clean(&snapshot, &branch).await? {
        return Ok(None);
    }
    let limits = guard.limits(repository, name);
    let mut found = UnwritableChanges::default();
    let mut differences =
        diff_branch(context, scope, &PathFilter::ALL, repository, name, &DiffQuery::default()).await?;
    for _ in 0..SEARCHED {
        let Some(DiffCursorItem::Path(change)) = differences.next().await? else { break };
        if changes.judge(change.path.as_bytes(), change.right.is_none()).is_member {
            continue;
        }
        if found.paths.len() < NAMED && limits.visible.contains(change.path.as_str()) {
            found.paths.push(change.path.to_string());
        } else {
            found.has_more = true;
        }
    }
    if found == UnwritableChanges::default() {
        return Ok(None);
    }
    branch.sealed.push(create_sealed_layer(context, Layer::Staged(branch.open.token)));
    let stagers = load_stagers(&snapshot, &branch.sealed).await?.into_iter();
    let others = stagers.filter(|one| one.user != user && limits.coverage(&one.directory) != Coverage::All);
    found.users = others.map(|one| one.user).collect();
    Ok(Some(found))
}
