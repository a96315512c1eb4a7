//! The pull requests whose merges were checked by runs.

use std::collections::HashMap;

use braid_catalog::{CheckRun, RunFilter};
use braid_policy::{Action, Permission, Resource};
use braid_types::{PullId, RepositoryName};
use braid_wire::GetCheckRun;

use crate::call::{Reply, call};
use crate::convert;
use crate::features::checks::service::visible_run;
use crate::permissions::Permissions;
use crate::service::Service;
use crate::service::caller::Caller;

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

impl Service {
    /// Returns the pull request of a run, if it has one that the caller may know of.
    pub fn get_pull_of_run<'a>(
        &'a self,
        caller: &'a Caller,
        request: GetCheckRun,
    ) -> Reply<'a, Option<PullId>> {
        let call = call!(GET_CHECK_RUN, request.repository);
        let handle = move |GetCheckRun { repository, id, .. }| async move {
            let run = self.catalog.check_run(&repository, &id).await?;
            Ok(visible_pull(caller, &repository, run).map(|(_, pull)| pull))
        };
        self.read(caller, call, request, handle)
    }

    /// Returns the pull requests that the caller may know of, by the ids of their runs.
    pub fn list_pulls_of_runs<'a>(
        &'a self,
        caller: &'a Caller,
        request: ListPullsOfRuns,
    ) -> Reply<'a, HashMap<String, PullId>> {
        let call = call!(LIST_CHECK_RUNS, request.repository);
        let handle = move |ListPullsOfRuns { repository, page_size, after }| async move {
            let page = convert::page_request(Some(page_size), after);
            let runs = self.catalog.check_runs(&repository, &RunFilter::All, &page).await?.items;
            Ok(runs.into_iter().filter_map(|run| visible_pull(caller, &repository, run)).collect())
        };
        self.read(caller, call, request, handle)
    }
}

/// Returns the ids of a run and of its pull request, if the caller may read both.
fn visible_pull(caller: &Caller, repository: &RepositoryName, run: CheckRun) -> Option<(String, PullId)> {
    let reading = Action::ReadPullRequest.on(Resource::Repository(repository.as_str()));
    let pull = run.pull.parse().ok().filter(|_| caller.principal.rights.allows(&reading))?;
    Some((visible_run(caller, repository, run)?.id, pull))
}
