//! Pull requests.

use std::fmt;

use braid_client::{
    Approval, Comment, PullRequest, PullRequestCheck, PullRequestObstacle, PullRequestStatus,
};
use braid_types::CommitId;
use serde::Serialize;

use super::ApprovalLine;
use crate::columns::{TableCell, TableRow};
use crate::text::{Plain, WholeSeconds, fit_id};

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

    fn format_obstacle(&self) -> String {
        self.obstacle.map(|obstacle| format!(" ({})", obstacle.replace('_', " "))).unwrap_or_default()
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
        writeln!(f, "created: {}", WholeSeconds(&self.created_at))?;
        write!(f, "status:  {}{}", self.status, self.format_obstacle())?;
        if let Some(at) = &self.closed_at {
            write!(f, " {}", WholeSeconds(at))?;
        }
        if let Some(commit) = &self.merged_commit_id {
            let commit = fit_id(commit, f);
            write!(f, "\ncommit:  {commit}")?;
        }
        if let Some(head) = &self.source_commit_id {
            // It stays whole, because approvals and merges are tied to it.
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

impl TableRow for PullLine {
    fn list_cells(&self) -> Vec<TableCell> {
        let Self(pull) = self;
        vec![
            TableCell::new("ID", pull.label()).padded(4),
            TableCell::new("STATUS", pull.status).padded(6),
            TableCell::new("MERGES", format!("{} into {}", pull.source, pull.destination)),
            TableCell::new("TITLE", format!("{}{}", pull.title, pull.format_obstacle())),
        ]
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
        write!(f, "{}  {}  {}", self.id, WholeSeconds(&self.created_at), Plain(&self.user))?;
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

impl TableRow for PullCheckLine {
    fn list_cells(&self) -> Vec<TableCell> {
        let separator = if self.detail.is_empty() { "" } else { ": " };
        let run = self.run_id.as_ref().map(|run| format!(" (run {run})")).unwrap_or_default();
        vec![
            TableCell::new("STATE", &self.state).padded(8),
            TableCell::new("CHECK", format!("{}{separator}{}{run}", self.name, self.detail)),
        ]
    }
}
