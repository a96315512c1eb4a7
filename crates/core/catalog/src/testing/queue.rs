//! The queue of a branch: batches of commits and merges, each with its own result.

use braid_tree::Strategy;
use braid_types::{CommitId, Error, Result};
use futures::future::join_all;

use crate::operation::history::log::{LogRequest, open_log};
use crate::scope::SystemScope;
use crate::testing::lake::*;

impl Lake {
    /// Branches `s0`, `s1`… at `main`, each with a commit of its own that adds a path of its name.
    pub async fn sides(&self, count: usize) -> Vec<String> {
        let names: Vec<_> = (0..count).map(|number| format!("s{number}")).collect();
        for name in &names {
            self.branch(name, "main").await;
            self.put(name, name, "1").await;
            self.commit(name).await;
        }
        names
    }

    /// Merges all of them into `main` at once.
    pub async fn merge_at_once(&self, sources: &[String]) -> Vec<Result<CommitId, Error>> {
        let merge = |source: &String| {
            let (request, by) = (self.merge_request(source, "main", Strategy::Refuse), self.by());
            async move { self.catalog.merge(&SystemScope, &repo(), &request, &by).await }
        };
        // All of them are queued before anything else runs.
        tokio::task::unconstrained(join_all(sources.iter().map(merge))).await
    }

    /// The commits from `main` back to its first one, by first parents.
    pub async fn first_parents(&self) -> Vec<CommitId> {
        let log = LogRequest {
            start: expr("main"),
            first_parent: true,
            since: None,
            stop_at: None,
            after: None,
            paths: Vec::new(),
            prefixes: Vec::new(),
        };
        let mut history = open_log(&self.catalog, &SystemScope, &repo(), log).await.unwrap();
        let mut commits = Vec::new();
        while let Some((id, _)) = history.next().await.unwrap() {
            commits.push(id);
        }
        commits
    }
}
