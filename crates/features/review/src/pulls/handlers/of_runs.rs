//! The pull requests whose merges were checked by runs. Each is named by its number, if it has one.

use std::collections::HashMap;
use std::num::NonZeroU32;

use braid_catalog::extend::CheckRun;
use braid_policy::{Action, Permission, Resource};
use braid_service::extend::{Permissions, convert};
use braid_service::{Caller, Service};
use braid_types::{PullId, RepositoryName, Result};
use braid_wire::GetCheckRun;
use futures::future::try_join_all;

use crate::checks::handlers::visible_run;
use crate::checks::stored_runs::{RunFilter, load_check_run, scan_check_runs};
use crate::pulls::get_pull;

/// Asks for the pull requests of a page of all runs of a repository.
#[derive(Debug, Clone)]
pub struct ListPullsOfRuns {
    /// The repository.
    pub repository: RepositoryName,
    /// Number of runs.
    pub page_size: u32,
    /// The id of the run after which the page begins.
    pub after: Option<String>,
}

impl Permissions for ListPullsOfRuns {
    fn permissions(&self) -> Vec<Permission<'_>> {
        vec![Action::ReadAction.on(Resource::Repository(self.repository.as_str()))]
    }
}

/// Returns the pull request of a run, if it has one that the caller may know of.
pub(crate) async fn get_pull_of_run(
    service: &Service,
    caller: &Caller,
    GetCheckRun { repository, id, .. }: GetCheckRun,
) -> Result<Option<PullId>> {
    let run = load_check_run(&service.catalog, &repository, &id).await?;
    match visible_pull(caller, &repository, run) {
        Some((_, pull)) => name_by_number(service, &repository, pull).await.map(Some),
        None => Ok(None),
    }
}

/// Returns the pull requests that the caller may know of, by the ids of their runs.
pub(crate) async fn list_pulls_of_runs(
    service: &Service,
    caller: &Caller,
    ListPullsOfRuns { repository, page_size, after }: ListPullsOfRuns,
) -> Result<HashMap<String, PullId>> {
    let page = convert::page_request(Some(page_size), after);
    let runs = scan_check_runs(&service.catalog, &repository, &RunFilter::All, &page).await?.items;
    let (runs, pulls): (Vec<_>, Vec<_>) =
        runs.into_iter().filter_map(|run| visible_pull(caller, &repository, run)).unzip();
    let reads: Vec<_> = pulls.into_iter().map(|pull| name_by_number(service, &repository, pull)).collect();
    Ok(runs.into_iter().zip(try_join_all(reads).await?).collect())
}

/// Names a pull request by its number, if it has one.
async fn name_by_number(service: &Service, repository: &RepositoryName, id: PullId) -> Result<PullId> {
    let number = get_pull(&service.catalog, repository, id).await?.number;
    Ok(number.and_then(NonZeroU32::new).map_or(id, PullId::from_number))
}

/// Returns the ids of a run and of its pull request, if the caller may read both.
fn visible_pull(caller: &Caller, repository: &RepositoryName, run: CheckRun) -> Option<(String, PullId)> {
    let reading = Action::ReadPullRequest.on(Resource::Repository(repository.as_str()));
    let pull = run.pull.parse().ok().filter(|_| caller.principal.rights.allows(&reading))?;
    Some((visible_run(caller, repository, run)?.id, pull))
}
