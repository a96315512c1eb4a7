//! `pr`: pull requests.

use braid_client::{
    AddComment, ApprovePullRequest, Client, CommitInfo, CompareRefs, CreatePullRequest, DeleteComment,
    HeadChange, ListApprovals, ListComments, ListConflicts, ListPullRequestChecks, ListPullRequestCommits,
    Merge, MergePullRequest, Publish, PullRequest, PullRequestFilter, PullRequestStatus, UpdatePullRequest,
};
use braid_types::{Code, CommitId, Error, RefExpression, RepositoryName};
use clap::{Args, Subcommand, ValueEnum};
use futures::StreamExt;

use super::combining::note_combined;
use super::commit::expected::{CommitName, Expectation};
use super::conflicts::failed;
use super::diff::{Diff, Listing};
use super::merge::{MergeFields, MergeOptions};
use super::show::expression;
use super::unmatched::{can_miss_unnoticed, note_unused_choices};
use crate::address::{
    BranchAddress, NamedBranch, NamedRef, NoPath, PullAddress, RefAddress, RepositoryAddress,
};
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::text::ShortId;
use crate::view::{ApprovalLine, CommentView, CommitLine, DeletedView, PullCheckLine, PullLine, PullView};

/// Arguments of `pr`.
#[derive(Debug, Args)]
pub struct Pr {
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// Create a pull request
    #[command(after_help = "Example:
  braid pr create braid://lake/experiment main --title 'Better numbers' -d 'Run 17, without the outliers'")]
    Create {
        /// Branch to merge: braid://repository/branch
        source: BranchAddress,
        /// Branch of the same repository to merge into
        destination: NamedBranch,
        /// Title
        #[arg(long, short, allow_hyphen_values = true)]
        title: String,
        /// Description
        #[arg(long, short, default_value = "", hide_default_value = true, allow_hyphen_values = true)]
        description: String,
    },
    /// List pull requests, newest first
    #[command(after_help = "Example:
  braid pr list lake --status all")]
    List {
        /// braid://repository, or just its name
        repository: RepositoryAddress,
        /// Status; merged pull requests count as closed
        #[arg(long, value_enum, default_value_t = Status::Open)]
        status: Status,
    },
    /// Show a pull request
    #[command(after_help = "Example:
  braid pr show braid://lake/12")]
    Show {
        /// braid://repository/number, or its id in place of the number
        pull_request: PullAddress,
    },
    /// Show what a pull request changes
    #[command(after_help = "Example:
  braid pr diff braid://lake/12

It names the commit whose changes it lists. To approve or merge only that commit, give it to --commit or --expect-source. For a
merged pull request, it shows the changes of the merge commit, and for a closed one those that it had then.")]
    Diff {
        /// braid://repository/number, or its id in place of the number
        pull_request: PullAddress,
        #[command(flatten)]
        listing: Listing,
    },
    /// List the commits of a pull request, newest first
    #[command(after_help = "Example:
  braid pr commits braid://lake/12")]
    Commits {
        /// braid://repository/number, or its id in place of the number
        pull_request: PullAddress,
    },
    /// Show the state of each check that a pull request must pass
    #[command(after_help = "Example:
  braid pr checks braid://lake/12

A state is passed, waiting, failed, or at_merge if only the merge decides it. The exit code does not depend on the states. To run
all checks without merging, use `braid check run --pr`.")]
    Checks {
        /// braid://repository/number, or its id in place of the number
        pull_request: PullAddress,
    },
    /// Comment on a pull request, or delete a comment of yours
    #[command(after_help = "Examples:
  braid pr comment braid://lake/12 -m 'Why is run 12 missing?'
  braid pr comment braid://lake/12 --delete 06hcaklq3n1g5o8tb2m0")]
    Comment(Commenting),
    /// List the comments on a pull request, oldest first
    #[command(after_help = "Example:
  braid pr comments braid://lake/12")]
    Comments {
        /// braid://repository/number, or its id in place of the number
        pull_request: PullAddress,
    },
    /// Change the title or description of a pull request
    #[command(after_help = "Example:
  braid pr edit braid://lake/12 --title 'Best numbers'")]
    #[command(group = clap::ArgGroup::new("change").required(true).multiple(true))]
    Edit {
        /// braid://repository/number, or its id in place of the number
        pull_request: PullAddress,
        /// New title
        #[arg(long, short, group = "change", allow_hyphen_values = true)]
        title: Option<String>,
        /// New description
        #[arg(long, short, group = "change", allow_hyphen_values = true)]
        description: Option<String>,
    },
    /// Close a pull request without merging it
    #[command(after_help = "Example:
  braid pr close braid://lake/12")]
    Close {
        /// braid://repository/number, or its id in place of the number
        pull_request: PullAddress,
    },
    /// Reopen a closed pull request
    #[command(after_help = "Example:
  braid pr reopen braid://lake/12")]
    Reopen {
        /// braid://repository/number, or its id in place of the number
        pull_request: PullAddress,
    },
    /// Approve a pull request as it is now; a new commit voids that
    #[command(after_help = "Examples:
  braid pr approve braid://lake/12
  braid pr approve braid://lake/12 --commit 3f2a91c0")]
    Approve {
        /// braid://repository/number, or its id in place of the number
        pull_request: PullAddress,
        /// Fail unless the head of its source is the commit that you reviewed
        #[arg(long, value_name = "ID")]
        commit: Option<NamedRef>,
        /// Withdraw your approval
        #[arg(long, conflicts_with = "commit")]
        withdraw: bool,
    },
    /// Merge a pull request
    #[command(after_help = "Examples:
  braid pr merge braid://lake/12 -m 'Better numbers'
  braid pr merge braid://lake/12 --strategy source-wins --dry-run
  braid pr merge braid://lake/12 --key labels.csv=id --take-row 'theirs:labels.csv#row=7#column=label'
  braid pr merge braid://lake/12 --expect-source 3f2a91c0

Paths that both branches changed are conflicts. Without --strategy they are listed, nothing is merged, the pull request stays open,
and the exit code is 1.")]
    Merge(Merging),
}

#[derive(Debug, Clone, Copy, ValueEnum)]
enum Status {
    /// Open
    Open,
    /// Closed or merged
    Closed,
    /// All
    All,
}

#[derive(Debug, Args)]
struct Merging {
    /// braid://repository/number, or its id in place of the number
    pull_request: PullAddress,

    #[command(flatten)]
    options: MergeOptions,

    /// Create a commit without the source as a parent
    #[arg(long)]
    squash: bool,
}

impl Pr {
    pub(crate) async fn run(self, session: Session<'_>) -> Result<Exit, Failure> {
        match self.action {
            Action::Create { source, destination, title, description } => {
                let (repository, source) = (source.repository, source.reference);
                let destination = destination.within(&repository)?;
                let request = CreatePullRequest { repository, title, description, source, destination };
                report(session.client.create_pull_request(request).await?, session).await
            }
            Action::List { repository, status } => list(&repository, status.into(), session).await,
            Action::Show { pull_request } => show(&pull_request, session).await,
            Action::Diff { pull_request, listing } => Box::pin(diff(pull_request, listing, session)).await,
            Action::Commits { pull_request } => Box::pin(commits(pull_request, session)).await,
            Action::Checks { pull_request } => Box::pin(checks(pull_request, session)).await,
            Action::Comment(commenting) => Box::pin(commenting.run(session)).await,
            Action::Comments { pull_request } => Box::pin(comments(pull_request, session)).await,
            Action::Edit { pull_request, title, description } => {
                update(UpdatePullRequest { title, description, ..nothing(pull_request) }, session).await
            }
            Action::Close { pull_request } => {
                let status = Some(PullRequestStatus::Closed);
                update(UpdatePullRequest { status, ..nothing(pull_request) }, session).await
            }
            Action::Reopen { pull_request } => {
                let status = Some(PullRequestStatus::Open);
                update(UpdatePullRequest { status, ..nothing(pull_request) }, session).await
            }
            Action::Approve { pull_request, commit, withdraw } => {
                let commit = NamedRef::optional(commit, &pull_request.repository)?;
                approve(pull_request, commit, withdraw, session).await
            }
            Action::Merge(merging) => Box::pin(merging.run(session)).await,
        }
    }
}

impl From<Status> for PullRequestFilter {
    fn from(status: Status) -> Self {
        match status {
            Status::Open => Self::Open,
            Status::Closed => Self::Closed,
            Status::All => Self::All,
        }
    }
}

async fn list(
    repository: &RepositoryAddress,
    filter: PullRequestFilter,
    session: Session<'_>,
) -> Result<Exit, Failure> {
    let mut pulls = session.client.pull_requests(&repository.0, filter);
    while let Some(pull) = pulls.next().await {
        session.console.show_row(&PullLine::from(pull?)).await?;
    }
    Ok(Exit::Done)
}

async fn show(at: &PullAddress, session: Session<'_>) -> Result<Exit, Failure> {
    let found = session.client.get_pull_request(&at.repository, at.reference).await?;
    let approvals =
        session.client.list_approvals(ListApprovals::new(at.repository.clone(), at.reference)).await?;
    let proposal = Box::pin(proposal(&at.repository, &found, &session.client)).await?;
    let mut view = PullView::from(found).with_approvals(approvals);
    if let Some((head, has_hidden_changes)) = proposal {
        view = view.with_proposal(head, has_hidden_changes);
    }
    session.console.show(&view).await?;
    Ok(Exit::Done)
}

/// Returns the head of an open pull request's source, and whether it has changes that the user may not read. Returns `None` if
/// the branches cannot be compared.
async fn proposal(
    repository: &RepositoryName,
    pull: &PullRequest,
    client: &Client,
) -> Result<Option<(Option<CommitId>, bool)>, Error> {
    if pull.status != PullRequestStatus::Open {
        return Ok(None);
    }
    let source = RefExpression::parse(pull.source.as_str())?;
    let destination = RefExpression::parse(pull.destination.as_str())?;
    match client.compare_refs(CompareRefs::new(repository.clone(), source, destination)).await {
        Ok(found) => Ok(Some((Some(found.source_commit_id), found.has_hidden_changes))),
        Err(error) if error.code() == Code::PermissionDenied => Ok(Some((None, true))),
        Err(error) if error.is_retryable() => Err(error),
        Err(_) => Ok(None),
    }
}

/// Compares by commit ids, so that the changes are those of the commit that it names.
async fn diff(at: PullAddress, listing: Listing, session: Session<'_>) -> Result<Exit, Failure> {
    let (client, repository) = (&session.client, at.repository);
    let pull = client.get_pull_request(&repository, at.reference).await?;
    let closed = Box::pin(heads_at_closing(client, &repository, &pull)).await?;
    let (reference, changed) = match (pull.merged_commit_id, closed) {
        (Some(merged), _) => {
            session.console.note(format_args!("it was merged in commit {}", ShortId(&merged)));
            (RefExpression::parse(&format!("{merged}~1"))?, merged)
        }
        (None, Some([onto, head])) => {
            session.console.note(format_args!("it was closed at commit {}", ShortId(&head)));
            (expression(&onto)?, head)
        }
        (None, None) => {
            let head = client.get_branch(&repository, &pull.source).await?.commit_id;
            let onto = client.get_branch(&repository, &pull.destination).await?.commit_id;
            let (source, destination) = (&pull.source, &pull.destination);
            session
                .console
                .note(format_args!("comparing '{source}' with its merge base with '{destination}'"));
            session.console.note(format_args!("'{source}' is at commit {}", ShortId(&head)));
            (expression(&onto)?, head)
        }
    };
    let left = RefAddress { repository, reference, path: NoPath };
    Box::pin(Diff::of_merge(left, expression(&changed)?, listing).run(session)).await
}

async fn approve(
    at: PullAddress,
    commit: Option<RefExpression>,
    withdraw: bool,
    session: Session<'_>,
) -> Result<Exit, Failure> {
    let mut request = ApprovePullRequest::new(at.repository, at.reference);
    request.withdraw = withdraw;
    if let Some(commit) = commit {
        let id = match commit.text().parse::<CommitName>() {
            Ok(name) => name.resolve(&session.client, &request.repository).await?,
            Err(_) => session.client.get_commit(&request.repository, &commit).await?.id,
        };
        request.commit_id = Some(id);
    }
    for approval in session.client.approve_pull_request(request).await? {
        session.console.report(&ApprovalLine::from(approval)).await?;
    }
    Ok(Exit::Done)
}

/// Returns an empty update of a pull request.
fn nothing(at: PullAddress) -> UpdatePullRequest {
    let (repository, id) = (at.repository, at.reference);
    UpdatePullRequest { repository, id, title: None, description: None, status: None }
}

async fn update(request: UpdatePullRequest, session: Session<'_>) -> Result<Exit, Failure> {
    report(session.client.update_pull_request(request).await?, session).await
}

async fn report(pull: PullRequest, session: Session<'_>) -> Result<Exit, Failure> {
    session.console.report(&PullView::from(pull)).await?;
    Ok(Exit::Done)
}

impl Merging {
    async fn run(self, mut session: Session<'_>) -> Result<Exit, Failure> {
        let (repository, id) = (self.pull_request.repository, self.pull_request.reference);
        let (MergeFields { strategy, choices, message, metadata }, landing) = self.options.split()?;
        let request =
            MergePullRequest { repository, id, strategy, choices, message, metadata, squash: self.squash };
        if can_miss_unnoticed(strategy, &request.choices) {
            note_unused_choices(conflicts_of(&request, &session).await?, &mut session).await;
        }
        if landing.dry_run {
            let conflicts = conflicts_of(&request, &session).await?;
            return Box::pin(landing.preview(HeadChange::MergePullRequest(request), conflicts, session))
                .await;
        }
        let expectation = landing.expectation();
        let merged = match expectation.is_empty() {
            true => Box::pin(merge_any_state(request.clone(), &session.client)).await,
            false => Box::pin(merge_expected(request.clone(), &expectation, &session.client)).await,
        };
        match merged {
            Ok((merged, commit)) => {
                if let Some(commit) = commit {
                    note_combined(&commit, &mut session);
                }
                report(merged, session).await
            }
            Err(error) if error.code() == Code::MergeConflict => {
                let conflicts = conflicts_of(&request, &session).await?;
                Err(Box::pin(failed(error, conflicts, session)).await)
            }
            Err(error) => Err(error.into()),
        }
    }
}

/// A merged pull request, and its commit if that could be read. The merge is made, so a failure to read is not one of the command.
type Merged = (PullRequest, Option<CommitInfo>);

async fn merge_any_state(request: MergePullRequest, client: &Client) -> Result<Merged, Error> {
    let repository = request.repository.clone();
    let merged = client.merge_pull_request(request).await?;
    let commit = match merged.merged_commit_id.map(|id| expression(&id)) {
        Some(Ok(id)) => client.get_commit(&repository, &id).await.ok(),
        _ => None,
    };
    Ok((merged, commit))
}

async fn merge_expected(
    request: MergePullRequest,
    expectation: &Expectation,
    client: &Client,
) -> Result<Merged, Error> {
    let (repository, id) = (request.repository.clone(), request.id);
    let expected = expectation.resolve(client, &repository).await?;
    let mut known = client.get_pull_request(&repository, id).await?;
    let commit = client.publish(Publish::new(HeadChange::MergePullRequest(request), expected)).await?;
    known.status = PullRequestStatus::Merged;
    known.merged_commit_id = Some(commit.id);
    Ok((client.get_pull_request(&repository, id).await.unwrap_or(known), Some(commit)))
}

/// Returns the request that lists the conflicts of a pull request's merge.
async fn conflicts_of(merge: &MergePullRequest, session: &Session<'_>) -> Result<ListConflicts, Failure> {
    let pull = session.client.get_pull_request(&merge.repository, merge.id).await?;
    let merge = Merge {
        repository: merge.repository.clone(),
        source: RefExpression::parse(pull.source.as_str())?,
        destination: pull.destination,
        strategy: merge.strategy,
        message: None,
        metadata: merge.metadata.clone(),
        squash: false,
        allow_empty: false,
        choices: merge.choices.clone(),
    };
    Ok(ListConflicts::Merge(merge))
}

// The commits, checks and comments of a pull request.

#[derive(Debug, Args)]
struct Commenting {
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
    async fn run(self, session: Session<'_>) -> Result<Exit, Failure> {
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

async fn comments(at: PullAddress, session: Session<'_>) -> Result<Exit, Failure> {
    let mut comments = session.client.comments(ListComments::new(at.repository, at.reference));
    while let Some(comment) = comments.next().await {
        session.console.show(&CommentView::from(comment?)).await?;
    }
    Ok(Exit::Done)
}

async fn commits(at: PullAddress, session: Session<'_>) -> Result<Exit, Failure> {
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

async fn checks(at: PullAddress, session: Session<'_>) -> Result<Exit, Failure> {
    let request = ListPullRequestChecks::new(at.repository, at.reference);
    let found = session.client.list_pull_request_checks(request).await?;
    if found.checks.is_empty() {
        session.console.note("its destination requires no check");
    }
    for check in found.checks {
        session.console.show_row(&PullCheckLine::new(check, found.source_commit_id)).await?;
    }
    Ok(Exit::Done)
}

/// Returns the heads of the destination and of the source when a pull request was closed; `None` if it is not closed, or the
/// server does not know them.
async fn heads_at_closing(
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
