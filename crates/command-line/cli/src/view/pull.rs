//! Pull requests.

use std::fmt;

use braid_client::{
    Approval, Comment, PullRequest, PullRequestCheck, PullRequestObstacle, PullRequestStatus,
};
use braid_types::CommitId;
use serde::Serialize;

use super::ApprovalLine;
use crate::text::Plain;

/// A pull request, in full.
#[derive(Serialize)]
pub(crate) struct PullView {
    id: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    number: Option<u32>,
    title: String,
    description: String,
    author: String,
    source: String,
    destination: String,
    status: &'static str,
    #[serde(skip_serializing_if = "Option::is_none")]
    obstacle: Option<&'static str>,
    created_at: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    closed_at: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    merged_commit_id: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    source_commit_id: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    has_hidden_changes: Option<bool>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    approvals: Vec<ApprovalLine>,
}

impl PullView {
    /// Adds the head of the source, if the user may know it, and whether it changes paths that the user may not read.
    pub(crate) fn with_proposal(self, head: Option<CommitId>, has_hidden_changes: bool) -> Self {
        Self {
            source_commit_id: head.map(|id| id.to_hex()),
            has_hidden_changes: Some(has_hidden_changes),
            ..self
        }
    }

    /// Returns `#12`, or the id if there is no number.
    fn label(&self) -> String {
        self.number.map_or_else(|| self.id.clone(), |number| format!("#{number}"))
    }

    fn write_obstacle(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.obstacle.map_or(Ok(()), |obstacle| write!(f, " ({})", obstacle.replace('_', " ")))
    }

    pub(crate) fn with_approvals(self, approvals: Vec<Approval>) -> Self {
        Self { approvals: approvals.into_iter().map(ApprovalLine::from).collect(), ..self }
    }
}

impl From<PullRequest> for PullView {
    fn from(pull: PullRequest) -> Self {
        Self {
            id: pull.id.to_string(),
            number: pull.number,
            title: pull.title,
            description: pull.description,
            author: pull.author,
            source: pull.source.to_string(),
            destination: pull.destination.to_string(),
            status: match pull.status {
                PullRequestStatus::Open => "open",
                PullRequestStatus::Closed => "closed",
                PullRequestStatus::Merged => "merged",
            },
            obstacle: pull.obstacle.map(|obstacle| match obstacle {
                PullRequestObstacle::NothingToMerge => "nothing_to_merge",
                PullRequestObstacle::SourceDeleted => "source_deleted",
                PullRequestObstacle::DestinationDeleted => "destination_deleted",
            }),
            created_at: pull.created_at.to_string(),
            closed_at: pull.closed_at.map(|time| time.to_string()),
            merged_commit_id: pull.merged_commit_id.map(|id| id.to_hex()),
            source_commit_id: None,
            has_hidden_changes: None,
            approvals: Vec::new(),
        }
    }
}

impl fmt::Display for PullView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "pull request {}", self.label())?;
        if self.number.is_some() {
            writeln!(f, "id:      {}", self.id)?;
        }
        writeln!(f, "title:   {}", Plain(&self.title))?;
        writeln!(f, "merges:  {} into {}", self.source, self.destination)?;
        writeln!(f, "author:  {}", Plain(&self.author))?;
        writeln!(f, "created: {}", self.created_at)?;
        write!(f, "status:  {}", self.status)?;
        self.write_obstacle(f)?;
        if let Some(at) = &self.closed_at {
            write!(f, " {at}")?;
        }
        if let Some(commit) = &self.merged_commit_id {
            write!(f, "\ncommit:  {commit}")?;
        }
        if let Some(head) = &self.source_commit_id {
            write!(f, "\nsource:  {head}")?;
        }
        if self.has_hidden_changes == Some(true) {
            write!(f, "\nhidden:  you may not read all that it changes")?;
        }
        for approval in &self.approvals {
            write!(f, "\nreview:  {approval}")?;
        }
        if !self.description.is_empty() {
            writeln!(f)?;
        }
        for line in self.description.lines() {
            write!(f, "\n    {}", Plain(line))?;
        }
        Ok(())
    }
}

/// A pull request, on one line.
#[derive(Serialize)]
#[serde(transparent)]
pub(crate) struct PullLine(PullView);

impl From<PullRequest> for PullLine {
    fn from(pull: PullRequest) -> Self {
        Self(pull.into())
    }
}

impl fmt::Display for PullLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self(pull) = self;
        let (source, destination) = (&pull.source, &pull.destination);
        write!(
            f,
            "{:<4}  {:<6}  {source} into {destination}  {}",
            pull.label(),
            pull.status,
            Plain(&pull.title)
        )?;
        pull.write_obstacle(f)
    }
}

/// A comment on a pull request.
#[derive(Serialize)]
pub(crate) struct CommentView {
    id: String,
    user: String,
    text: String,
    created_at: String,
    is_own: bool,
}

impl From<Comment> for CommentView {
    fn from(Comment { id, user, text, created_at, is_own, .. }: Comment) -> Self {
        Self { id, user, text, created_at: created_at.to_string(), is_own }
    }
}

impl fmt::Display for CommentView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}  {}  {}", self.id, self.created_at, Plain(&self.user))?;
        self.text.lines().try_for_each(|line| write!(f, "\n    {}", Plain(line)))
    }
}

/// The state of a check before the merge.
#[derive(Serialize)]
pub(crate) struct PullCheckLine {
    name: String,
    state: String,
    detail: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    run_id: Option<String>,
    source_commit_id: String,
}

impl PullCheckLine {
    pub(crate) fn new(
        PullRequestCheck { name, state, detail, run_id, .. }: PullRequestCheck,
        head: CommitId,
    ) -> Self {
        Self { name, state, detail, run_id, source_commit_id: head.to_hex() }
    }
}

impl fmt::Display for PullCheckLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:<8}  {}", self.state, Plain(&self.name))?;
        if !self.detail.is_empty() {
            write!(f, ": {}", Plain(&self.detail))?;
        }
        self.run_id.iter().try_for_each(|run| write!(f, " (run {run})"))
    }
}
