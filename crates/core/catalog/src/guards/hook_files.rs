//! Files of lakeFS's hooks, in a repository whose hooks are off.
//!
//! Whoever writes, commits or restores such files there is warned. An operation *notes* them in the log, and warns
//! through its [`Scope`].

use std::collections::HashSet;
use std::sync::Arc;

use braid_boxed::boxed;
use braid_tree::{Bounds, Cursor, RangeStore, Ranges, TreeCursor, TreeId, Wanted, prefix_end};
use braid_types::{RepositoryName, Result};
use futures::future::ready;
use futures::{StreamExt, stream};

use crate::context::Context;
use crate::record::{HookMode, RepositoryRecord};
use crate::scope::Scope;
use crate::transaction::load::{load_all_branches, load_repository};

/// The directory from which lakeFS reads hooks.
const DIRECTORY: &str = "_lakefs_actions/";

/// The warning about hook files. It can be the value of a header.
pub const HOOK_FILES_WARNING: &str = "Braid does not run the hooks in _lakefs_actions/ of this repository until \
    `braid check hooks REPOSITORY on`: they check no commit or merge, and notify nobody";

/// Maximum number of branches that are searched for the warning after a restore.
const RESTORED_BRANCHES: usize = 1000;
/// Number of trees that are searched concurrently.
const LOOKS: usize = 32;

/// Returns whether an object or a directory is among the hook files.
pub(crate) fn is_hook_path(path: &str) -> bool {
    path.starts_with(DIRECTORY)
}

fn note_hook_files(scope: &dyn Scope, repository: &RepositoryName) {
    if scope.warn(HOOK_FILES_WARNING) {
        tracing::warn!(%repository, "{HOOK_FILES_WARNING}");
    }
}

/// Notes that hook files were written.
pub(crate) fn note_written_hook_files(context: &Context, scope: &dyn Scope, repository: &RepositoryName) {
    if context.known_repository(repository).is_none_or(|known| known.checks.hooks == HookMode::Off) {
        note_hook_files(scope, repository);
    }
}

/// Notes the hook files of a tree that was just committed or imported. It never fails, since the change is made.
#[boxed]
pub async fn note_hook_files_in(
    context: &Context,
    scope: &dyn Scope,
    repository: &RepositoryName,
    tree: TreeId,
) {
    let found = async {
        let known = match context.known_repository(repository) {
            Some(known) => known,
            None => Arc::new(load_repository(&context.snapshot().await?, repository).await?),
        };
        Ok(known.checks.hooks == HookMode::Off && has_hook_files(context.ranges(&known).await?, tree).await?)
    };
    note_search(scope, repository, Box::pin(found).await);
}

/// Notes the hook files of a repository's branches after a restore. It never fails, since the change is made.
#[boxed]
pub async fn note_restored_hook_files(context: &Context, scope: &dyn Scope, repository: &RepositoryRecord) {
    if repository.checks.hooks != HookMode::Off {
        return;
    }
    let found = async {
        let mut branches = load_all_branches(&context.snapshot().await?, &repository.id).await?;
        branches.sort_by_key(|(name, _)| *name != repository.default_branch);
        let trees = branches.iter().take(RESTORED_BRANCHES).map(|(_, branch)| branch.base).collect();
        find_hook_files(context, repository, trees).await
    };
    note_search(scope, &repository.name, Box::pin(found).await);
}

/// Returns whether one of a repository's trees has hook files.
#[boxed]
pub async fn find_hook_files(
    context: &Context,
    repository: &RepositoryRecord,
    mut trees: Vec<TreeId>,
) -> Result<bool> {
    let ranges = context.ranges(repository).await?;
    let mut seen = HashSet::new();
    trees.retain(|tree| seen.insert(*tree));
    let looks: Vec<_> = trees.into_iter().map(|tree| has_hook_files(ranges.clone(), tree)).collect();
    let mut found = stream::iter(looks).buffered(LOOKS).filter(|found| ready(!matches!(found, Ok(false))));
    found.next().await.unwrap_or(Ok(false))
}

fn note_search(scope: &dyn Scope, repository: &RepositoryName, found: Result<bool>) {
    match found {
        Ok(true) => note_hook_files(scope, repository),
        Ok(false) => {}
        Err(error) => tracing::warn!(%repository, %error, "cannot look for hooks in {DIRECTORY}"),
    }
}

/// Reads from a range only if it has paths on both sides of the directory's start.
pub(crate) async fn has_hook_files(ranges: Arc<dyn RangeStore>, tree: TreeId) -> Result<bool> {
    let directory = DIRECTORY.as_bytes();
    let mut found = Ranges::open(&*ranges, tree, Bounds::under(directory)).await?;
    let Some(range) = found.next(&*ranges).await? else { return Ok(false) };
    if &range.min_key[..] >= directory {
        return Ok(range.min_key.starts_with(directory));
    }
    let mut cursor = TreeCursor::new(ranges, tree);
    cursor.expect(Wanted::one_before(prefix_end(directory)));
    cursor.seek(directory).await?;
    Ok(cursor.next().await?.is_some_and(|record| record.key.starts_with(directory)))
}
