//! The commits, checks and comments of a pull request.

use braid_client::{
    AddComment, Client, DeleteComment, ListComments, ListPullRequestChecks, ListPullRequestCommits,
    PullRequest, PullRequestStatus,
};
use braid_types::{CommitId, Error, RepositoryName};
use clap::Args;
use futures::StreamExt;

use crate::address::PullAddress;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::view::{CommentView, CommitLine, DeletedView, PullCheckLine};

#[derive(Debug, Args)]
pub(super) struct Commenting {
    /// braid://repository/number, or its id in place of the number
    pull_request: PullAddress,

    /// Text of the comment, in Markdown
    #[arg(long, short, allow_hyphen_values = true, required_unless_present = "delete")]
    message: Option<String>,

    /// Delete this comment instead
    #[arg(long, value_name = "ID", allow_hyphen_values = true, conflicts_with = "message")]
    delete: Option<String>,
}

impl Commenting {
    pub(super) async fn run(self, session: Session<'_>) -> Result<Exit, Failure> {
        let (repository, pull) = (self.pull_request.repository, self.pull_request.reference);
        if let Some(id) = self.delete {
            session.client.delete_comment(DeleteComment::new(repository, pull, id.clone())).await?;
            session.console.report(&DeletedView { deleted: id }).await?;
        } else {
            let request = AddComment::new(repository, pull, self.message.unwrap_or_default());
            let comment = session.client.add_comment(request).await?;
            session.console.report(&CommentView::from(comment)).await?;
        }
        Ok(Exit::Done)
    }
}

pub(super) async fn comments(at: PullAddress, session: Session<'_>) -> Result<Exit, Failure> {
    let mut comments = session.client.comments(ListComments::new(at.repository, at.reference));
    while let Some(comment) = comments.next().await {
        session.console.show(&CommentView::from(comment?)).await?;
    }
    Ok(Exit::Done)
}

pub(super) async fn commits(at: PullAddress, session: Session<'_>) -> Result<Exit, Failure> {
    let request = ListPullRequestCommits::new(at.repository.clone(), at.reference);
    let found = session.client.list_pull_request_commits(request).await?;
    if found.is_unrecorded {
        session
            .console
            .note("its commits were not recorded when it was closed, so these are the present ones");
    }
    if found.has_more {
        let (repository, head) = (at.repository, found.source_commit_id);
        session.console.note(format_args!(
            "older commits are left out: `braid log braid://{repository}/{head}` has them"
        ));
    }
    for commit in found.commits {
        session.console.show(&CommitLine::from(commit)).await?;
    }
    Ok(Exit::Done)
}

pub(super) async fn checks(at: PullAddress, session: Session<'_>) -> Result<Exit, Failure> {
    let request = ListPullRequestChecks::new(at.repository, at.reference);
    let found = session.client.list_pull_request_checks(request).await?;
    if found.checks.is_empty() {
        session.console.note("its destination requires no check");
    }
    for check in found.checks {
        session.console.show(&PullCheckLine::new(check, found.source_commit_id)).await?;
    }
    Ok(Exit::Done)
}

/// Returns the heads of the destination and of the source when a pull request was closed; `None` if it is not closed, or the
/// server does not know them.
pub(super) async fn heads_at_closing(
    client: &Client,
    repository: &RepositoryName,
    pull: &PullRequest,
) -> Result<Option<[CommitId; 2]>, Error> {
    if pull.status != PullRequestStatus::Closed {
        return Ok(None);
    }
    let found =
        client.list_pull_request_commits(ListPullRequestCommits::new(repository.clone(), pull.id)).await?;
    Ok((!found.is_unrecorded).then_some([found.destination_commit_id, found.source_commit_id]))
}
