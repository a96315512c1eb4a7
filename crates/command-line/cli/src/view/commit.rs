//! Commits.

use std::collections::BTreeMap;
use std::fmt;

use braid_client::CommitInfo;
use braid_types::{BranchName, RepositoryName};
use serde::Serialize;

use super::RunView;
use crate::text::{Plain, WholeSeconds, fit_id};

/// A commit, in full.
#[derive(Serialize)]
pub(crate) struct CommitView {
    id: String,
    parents: Vec<String>,
    metarange_id: String,
    committer: String,
    message: String,
    metadata: BTreeMap<String, String>,
    created_at: String,
    generation: u32,
    version: i32,
    /// Present only if the commit's data is not durable yet.
    #[serde(skip_serializing_if = "Option::is_none")]
    durable: Option<bool>,
    /// The runs that checked it as it was made.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    checks: Vec<RunView>,
}

impl CommitView {
    pub(crate) fn with_checks(self, checks: Vec<RunView>) -> Self {
        Self { checks, ..self }
    }

    pub(crate) fn with_durability(self, is_durable: bool) -> Self {
        Self { durable: (!is_durable).then_some(false), ..self }
    }
}

impl From<CommitInfo> for CommitView {
    fn from(info: CommitInfo) -> Self {
        let commit = info.commit;
        Self {
            id: info.id.to_hex(),
            parents: commit.parents.iter().map(braid_types::CommitId::to_hex).collect(),
            metarange_id: commit.metarange.map(|id| id.to_hex()).unwrap_or_default(),
            committer: commit.committer,
            message: commit.message,
            metadata: commit.metadata,
            created_at: commit.time.to_string(),
            generation: commit.generation,
            version: commit.version,
            durable: None,
            checks: Vec::new(),
        }
    }
}

impl fmt::Display for CommitView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "commit {}", self.id)?;
        if self.parents.len() > 1 {
            let parents: Vec<_> = self.parents.iter().map(|id| fit_id(id, f)).collect();
            writeln!(f, "merge:     {}", parents.join(" "))?;
        }
        writeln!(f, "committer: {}", Plain(&self.committer))?;
        writeln!(f, "date:      {}", WholeSeconds(&self.created_at))?;
        for (key, value) in &self.metadata {
            writeln!(f, "metadata:  {} = {}", Plain(key), Plain(value))?;
        }
        for verdict in self.checks.iter().flat_map(RunView::verdicts) {
            writeln!(f, "check:     {verdict}")?;
        }
        if self.durable == Some(false) {
            writeln!(
                f,
                "durable:   not yet; its data is in S3 Express, the copy to the durable bucket follows"
            )?;
        }
        writeln!(f)?;
        for line in self.message.lines() {
            writeln!(f, "    {}", Plain(line))?;
        }
        Ok(())
    }
}

/// A newly created commit.
#[derive(Serialize)]
pub(crate) struct CommitLine {
    #[serde(flatten)]
    commit: CommitView,
    #[serde(flatten)]
    branch: Option<CommittedTo>,
}

#[derive(Serialize)]
struct CommittedTo {
    repository: String,
    branch: String,
}

impl CommitLine {
    /// Names the branch that has got the commit.
    pub(crate) fn on(self, repository: &RepositoryName, branch: &BranchName) -> Self {
        Self {
            branch: Some(CommittedTo { repository: repository.to_string(), branch: branch.to_string() }),
            ..self
        }
    }
}

impl From<CommitInfo> for CommitLine {
    fn from(info: CommitInfo) -> Self {
        Self { commit: info.into(), branch: None }
    }
}

impl fmt::Display for CommitLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let id = fit_id(&self.commit.id, f);
        write!(f, "{id} {}", Plain(self.commit.message.lines().next().unwrap_or_default()))?;
        match &self.branch {
            Some(CommittedTo { repository, branch }) => write!(f, " (braid://{repository}/{branch})"),
            None => Ok(()),
        }
    }
}
