//! What a migration will move, change and leave behind.

use std::collections::BTreeMap;

use braid_catalog::{Migration as Record, RetentionRules};
use braid_types::RepositoryName;
use serde::Serialize;

use crate::Step;
use crate::access::Wanted;
use crate::database::State;
use crate::hooks::Variables;
use crate::repository::Repository;

/// What never carries over.
const NEVER_MOVED: &str = "the logs of hooks, unfinished uploads and imports, sessions, and the dates on which repositories, groups, policies \
                           and keys were created stay behind";

/// What the operator must know, and what stops the migration.
#[derive(Debug, Default)]
pub(crate) struct Findings {
    pub(crate) notes: Vec<String>,
    pub(crate) refusals: Vec<String>,
}

/// What a migration will do. A pass decides nothing anew: it carries this out, or stops.
#[derive(Default, Serialize)]
pub struct Plan {
    #[serde(skip)]
    pub(crate) step: Step,
    pub(crate) source: String,
    pub(crate) lakefs_version: String,
    pub(crate) repositories: Vec<PlannedRepository>,
    /// The copies of repositories that lakeFS no longer has.
    #[serde(skip)]
    pub(crate) discarded: Vec<RepositoryName>,
    /// The copies that a rehearsal has opened, each with what was written to it.
    pub(crate) rehearsed: BTreeMap<String, Vec<String>>,
    /// Those of them that this pass does not replace. They would go on serving what a trial has written, without their hooks.
    #[serde(skip)]
    pub(crate) abandoned: Vec<RepositoryName>,
    /// The users to create; `None` if they stay behind, or were moved before.
    #[serde(skip)]
    pub(crate) access: Option<Wanted>,
    /// Whether lakeFS's users are in Braid after the last pass.
    #[serde(skip)]
    pub(crate) moves_users: bool,
    pub(crate) users: usize,
    pub(crate) keys: usize,
    pub(crate) groups: usize,
    pub(crate) policies: usize,
    /// When `lakefs kv dump` has written the file with these.
    pub(crate) users_dumped_at: Option<String>,
    /// What Braid's servers need in place of lakeFS's settings.
    pub(crate) settings: Vec<String>,
    /// What changes or stays behind.
    pub(crate) notes: Vec<String>,
    /// What cannot move.
    pub(crate) refusals: Vec<String>,
}

#[derive(Default, Serialize)]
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
    pub(crate) listed: Repository,
    #[serde(skip)]
    pub(crate) refusals: Vec<String>,
    #[serde(skip)]
    pub(crate) is_held_by_braid: bool,
    /// The notes name these.
    #[serde(skip)]
    pub(crate) variables: Variables,
    #[serde(skip)]
    pub(crate) outline_digest: Vec<u8>,
    #[serde(skip)]
    pub(crate) retention: Option<RetentionRules>,
    /// Its rows in lakeFS's database, as they were before anything else was read.
    #[serde(skip)]
    pub(crate) state: Option<State>,
    /// The record of its copy, if those rows prove that the copy is up to date.
    #[serde(skip)]
    pub(crate) proven: Option<Record>,
}

impl Plan {
    pub(crate) fn add(&mut self, subject: &str, findings: &Findings) {
        self.notes.extend(findings.notes.iter().map(|note| format!("{subject}{note}")));
        self.refusals.extend(findings.refusals.iter().map(|refusal| format!("{subject}{refusal}")));
    }

    pub(crate) fn finish(&mut self) {
        self.notes.push(NEVER_MOVED.to_owned());
    }

    /// Returns whether anything cannot move.
    pub fn has_refusals(&self) -> bool {
        !self.refusals.is_empty()
    }

    /// Returns whether its step can begin. Only the last pass needs every repository: the others leave out those that are refused.
    pub fn can_begin(&self) -> bool {
        let of_repositories: usize = self.repositories.iter().map(|planned| planned.refusals.len()).sum();
        !self.has_refusals()
            || (self.step != Step::LastPass
                && of_repositories == self.refusals.len()
                && self.repositories.iter().any(|planned| planned.refusals.is_empty()))
    }

    /// Returns whether it says anything that the operator has not accepted with an earlier plan.
    pub fn has_news_since(&self, earlier: &Self) -> bool {
        self.has_refusals()
            || !self.rehearsed.is_empty()
            || self.notes.iter().any(|note| !earlier.notes.contains(note))
            || self.settings != earlier.settings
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
        lines.extend(
            self.users_dumped_at.iter().map(|time| format!("They are as lakeFS had them at {time}.")),
        );
        let writes =
            self.rehearsed.iter().flat_map(|(name, writes)| writes.iter().map(move |write| (name, write)));
        let writes: Vec<_> = writes.map(|(name, write)| format!("{name}: {write}")).collect();
        for (title, items) in [
            ("Settings for Braid's servers:", &self.settings),
            ("What changes or stays behind:", &self.notes),
            ("What the rehearsal has written, and the next pass discards:", &writes),
            ("What is refused:", &self.refusals),
        ] {
            lines.extend([String::new(), title.to_owned()].into_iter().filter(|_| !items.is_empty()));
            lines.extend(items.iter().map(|item| format!("  {item}")));
        }
        lines
    }
}
