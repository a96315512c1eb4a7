//! The open pull requests of a branch, and what has become of their branches.

use braid_boxed::boxed;
use braid_policy::{Action, Permission, Resource};
use braid_service::extend::Permissions;
use braid_service::{Caller, Service};
use braid_types::{BranchName, Error, RepositoryName};
use braid_wire::{PullRequest, PullRequestObstacle};

use super::{authorize_branches, shown};
use crate::pulls::branches::{PullObstacle, find_pull_obstacles, scan_open_pulls};
use crate::pulls::record::PullRecord;

/// Number of the newest pull requests among which a new one looks for its twin, so that its cost does not grow with all of them.
const SEARCHED: usize = 200;

/// Asks for the open pull requests from or into a branch.
#[derive(Debug, Clone)]
pub struct ListOpenPulls {
    /// The repository.
    pub repository: RepositoryName,
    /// The branch.
    pub branch: BranchName,
}

impl Permissions for ListOpenPulls {
    fn permissions(&self) -> Vec<Permission<'_>> {
        vec![Action::ListPullRequests.on(Resource::Repository(self.repository.as_str()))]
    }
}

/// Lists the open pull requests from or into a branch, newest first, without their descriptions and obstacles.
pub(crate) async fn list_open_pulls(
    service: &Service,
    _: &Caller,
    ListOpenPulls { repository, branch }: ListOpenPulls,
) -> Result<Vec<PullRequest>, Error> {
    let found = scan_open_pulls(&service.catalog, &repository, &branch, usize::MAX).await?;
    Ok(found.into_iter().map(shown).collect::<Vec<_>>())
}

/// Warns if another pull request is open for the branches of a new one. That is made, so a failure only costs the warning.
#[boxed]
pub(super) async fn warn_of_twin(
    service: &Service,
    caller: &Caller,
    repository: &RepositoryName,
    made: &PullRecord,
) {
    let listing = Action::ListPullRequests.on(Resource::Repository(repository.as_str()));
    if !caller.principal.rights.allows(&listing) {
        return;
    }
    let open =
        scan_open_pulls(&service.catalog, repository, &made.source, SEARCHED).await.unwrap_or_default();
    let PullRecord { id, source, destination, .. } = made;
    let is_twin =
        |other: &&PullRecord| other.id != *id && other.source == *source && other.destination == *destination;
    if let Some(twin) = open.iter().find(is_twin) {
        let label = twin.label();
        caller.warnings.add(&format!("pull request {label} also proposes '{source}' for '{destination}'"));
    }
}

/// Returns pull requests with their obstacles, as far as the caller may read their branches. They may just have been written,
/// so a failure only costs the obstacles.
#[boxed]
pub(super) async fn show_with_obstacles(
    service: &Service,
    caller: &Caller,
    repository: &RepositoryName,
    pulls: Vec<PullRecord>,
) -> Vec<PullRequest> {
    let obstacles = find_pull_obstacles(&service.catalog, repository, &pulls).await.unwrap_or_else(|error| {
        tracing::warn!(%error, %repository, "cannot compare the branches of pull requests");
        vec![None; pulls.len()]
    });
    let show = |(pull, obstacle): (PullRecord, Option<PullObstacle>)| {
        let obstacle =
            obstacle.filter(|_| authorize_branches(caller, Action::ReadBranch, repository, &pull).is_ok());
        PullRequest { obstacle: obstacle.map(convert_obstacle), ..shown(pull) }
    };
    pulls.into_iter().zip(obstacles).map(show).collect()
}

fn convert_obstacle(obstacle: PullObstacle) -> PullRequestObstacle {
    match obstacle {
        PullObstacle::NothingToMerge => PullRequestObstacle::NothingToMerge,
        PullObstacle::SourceDeleted => PullRequestObstacle::SourceDeleted,
        PullObstacle::DestinationDeleted => PullRequestObstacle::DestinationDeleted,
    }
}
