//! What a migration will move, change and leave behind.

use braid_types::RepositoryName;
use serde::Serialize;

use crate::hooks::Variables;

/// What never carries over.
const NEVER_MOVED: &str = "the logs of hooks, unfinished uploads and imports, sessions, and the dates on which repositories, groups, policies \
                           and keys were created stay behind";

/// What the operator must know, and what stops the migration.
#[derive(Debug, Default)]
pub(crate) struct Findings {
    pub(crate) notes: Vec<String>,
    pub(crate) refusals: Vec<String>,
}

/// What a migration will do.
#[derive(Debug, Default, Serialize)]
pub struct Plan {
    pub(crate) source: String,
    pub(crate) lakefs_version: String,
    pub(crate) repositories: Vec<PlannedRepository>,
    /// The copies of repositories that lakeFS no longer has.
    #[serde(skip)]
    pub(crate) discarded: Vec<RepositoryName>,
    /// Whether an earlier migration has moved users.
    #[serde(skip)]
    pub(crate) has_moved_users: bool,
    pub(crate) users: usize,
    pub(crate) keys: usize,
    pub(crate) groups: usize,
    pub(crate) policies: usize,
    /// What changes or stays behind.
    pub notes: Vec<String>,
    /// What keeps the migration from beginning.
    pub refusals: Vec<String>,
}

#[derive(Debug, Default, Serialize)]
pub(crate) struct PlannedRepository {
    pub(crate) name: String,
    /// In Braid's form.
    pub(crate) storage_namespace: String,
    pub(crate) branches: usize,
    pub(crate) tags: usize,
    /// They are not counted while lakeFS's writers wait.
    pub(crate) uncommitted_changes: Option<usize>,
    pub(crate) pull_requests: usize,
    #[serde(skip)]
    pub(crate) is_held_by_braid: bool,
    /// The notes name these.
    #[serde(skip)]
    pub(crate) variables: Variables,
}

impl Plan {
    pub(crate) fn add(&mut self, subject: &str, findings: &Findings) {
        self.notes.extend(findings.notes.iter().map(|note| format!("{subject}{note}")));
        self.refusals.extend(findings.refusals.iter().map(|refusal| format!("{subject}{refusal}")));
    }

    pub(crate) fn finish(&mut self) {
        self.notes.push(NEVER_MOVED.to_owned());
    }

    /// Returns the plan as text.
    pub fn lines(&self) -> Vec<String> {
        let Self { source, lakefs_version, users, keys, groups, policies, .. } = self;
        let width =
            self.repositories.iter().map(|planned| planned.name.len()).fold("repository".len(), usize::max);
        let mut lines = vec![
            format!("Plan for lakeFS {lakefs_version} at {source}"),
            String::new(),
            format!("{:width$}  branches    tags  uncommitted  pull requests", "repository"),
        ];
        for PlannedRepository { name, branches, tags, uncommitted_changes, pull_requests, .. } in
            &self.repositories
        {
            let changes = uncommitted_changes.map_or("-".to_owned(), |count| count.to_string());
            lines.push(format!("{name:width$}  {branches:8}  {tags:6}  {changes:>11}  {pull_requests:13}"));
        }
        lines.extend([
            String::new(),
            format!("users: {users}, keys: {keys}, groups: {groups}, policies: {policies}"),
        ]);
        for (title, items) in
            [("What changes or stays behind:", &self.notes), ("What is refused:", &self.refusals)]
        {
            lines.extend([String::new(), title.to_owned()].into_iter().filter(|_| !items.is_empty()));
            lines.extend(items.iter().map(|item| format!("  {item}")));
        }
        lines
    }
}
