//! The pull requests whose merges were checked by runs. Each is named by its number, if it has one.

use std::collections::HashMap;
use std::num::NonZeroU32;

use braid_catalog::{CheckRun, RunFilter};
use braid_policy::{Action, Permission, Resource};
use braid_types::{PullId, RepositoryName, Result};
use braid_wire::GetCheckRun;
use futures::future::try_join_all;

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
            match visible_pull(caller, &repository, run) {
                Some((_, pull)) => self.by_number(&repository, pull).await.map(Some),
                None => Ok(None),
            }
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
            let (runs, pulls): (Vec<_>, Vec<_>) =
                runs.into_iter().filter_map(|run| visible_pull(caller, &repository, run)).unzip();
            let reads: Vec<_> = pulls.into_iter().map(|pull| self.by_number(&repository, pull)).collect();
            Ok(runs.into_iter().zip(try_join_all(reads).await?).collect())
        };
        self.read(caller, call, request, handle)
    }

    /// Names a pull request by its number, if it has one.
    async fn by_number(&self, repository: &RepositoryName, id: PullId) -> Result<PullId> {
        let number = self.catalog.pull(repository, id).await?.number;
        Ok(number.and_then(NonZeroU32::new).map_or(id, PullId::from_number))
    }
}

/// Returns the ids of a run and of its pull request, if the caller may read both.
fn visible_pull(caller: &Caller, repository: &RepositoryName, run: CheckRun) -> Option<(String, PullId)> {
    let reading = Action::ReadPullRequest.on(Resource::Repository(repository.as_str()));
    let pull = run.pull.parse().ok().filter(|_| caller.principal.rights.allows(&reading))?;
    Some((visible_run(caller, repository, run)?.id, pull))
}
