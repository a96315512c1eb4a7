//! What has become of the branches of open pull requests.
//!
//! A merge of the branch or its deletion leaves a pull request open, as in lakeFS: a new commit or a restored branch makes it
//! mergeable again. So nothing of this is stored, and readers ask the branches.

use braid_boxed::boxed;
use braid_catalog::RepositoryRecord;
use braid_catalog::extend::{Context, Reads, find_fork, load_repository};
use braid_kv::ScanOptions;
use braid_types::{BranchName, RepositoryName, Result};
use futures::{StreamExt, TryStreamExt, stream};

use super::record::{self, PullRecord, PullState};
use super::{BATCH, head_of, numbers};

/// Number of pull requests whose branches are compared at once.
const COMPARED: usize = 16;

/// Why the merge of an open pull request has nothing to work with.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum PullObstacle {
    /// The destination has all commits of the source, or a squash of them.
    NothingToMerge,
    /// The source branch is gone.
    SourceDeleted,
    /// The destination branch is gone.
    DestinationDeleted,
}

/// Returns the obstacle of each pull request. Only an open one has any.
#[boxed]
pub(crate) async fn find_pull_obstacles(
    context: &Context,
    repository: &RepositoryName,
    pulls: &[PullRecord],
) -> Result<Vec<Option<PullObstacle>>> {
    if pulls.iter().all(|pull| pull.state != PullState::Open) {
        return Ok(vec![None; pulls.len()]);
    }
    let snapshot = context.snapshot().await?;
    let repository = load_repository(&snapshot, repository).await?;
    let searches: Vec<_> =
        pulls.iter().map(|pull| find_obstacle(context, &snapshot, &repository, pull)).collect();
    stream::iter(searches).buffered(COMPARED).try_collect().await
}

#[boxed]
async fn find_obstacle(
    context: &Context,
    reads: &dyn Reads,
    repository: &RepositoryRecord,
    pull: &PullRecord,
) -> Result<Option<PullObstacle>> {
    if pull.state != PullState::Open {
        return Ok(None);
    }
    let Some(head) = head_of(reads, repository, &pull.source).await? else {
        return Ok(Some(PullObstacle::SourceDeleted));
    };
    let Some(onto) = head_of(reads, repository, &pull.destination).await? else {
        return Ok(Some(PullObstacle::DestinationDeleted));
    };
    let fork =
        find_fork(context, reads, repository, [vec![onto], vec![head]], context.settings.short_walk).await?;
    Ok((fork.bases == [head] || fork.common_ancestors == [head]).then_some(PullObstacle::NothingToMerge))
}

/// Lists the open pull requests from or into a branch, newest first, without their descriptions. No index has them, so it
/// reads the `newest` pull requests of the repository.
#[boxed]
pub(crate) async fn scan_open_pulls(
    context: &Context,
    repository: &RepositoryName,
    branch: &BranchName,
    newest: usize,
) -> Result<Vec<PullRecord>> {
    let snapshot = context.snapshot().await?;
    let repository = load_repository(&snapshot, repository).await?;
    let (mut range, mut found) = (record::range(&repository.id, ""), Vec::new());
    for _ in 0..newest.div_ceil(BATCH) {
        let rows = snapshot.scan(&range, ScanOptions::first(BATCH)).await?;
        for (key, row) in &rows {
            let pull = PullRecord::decode(record::parse_key(&repository.id, key)?, row)?;
            if pull.state == PullState::Open && (pull.source == *branch || pull.destination == *branch) {
                found.push(PullRecord { description: String::new(), ..pull });
            }
        }
        let Some((last, _)) = rows.get(BATCH - 1) else { break };
        range = range.after(last);
    }
    numbers::load_numbers(&snapshot, &repository.id, &mut found).await?;
    Ok(found)
}
