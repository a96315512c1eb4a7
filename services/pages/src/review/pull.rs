//! The page of a pull request: its commits, changes, comments, approvals and checks.

mod commits;
mod conversation;
mod required;
mod scope;

use askama::Template;
use braid_metadata::Service;
use braid_policy::Action;
use braid_types::{CommitId, Result};
use braid_wire::{
    AddComment, Approval, ApprovePullRequest, DeleteComment, GetPullRequest, GetRepository, ListApprovals,
    PullRequest, PullRequestStatus, UpdatePullRequest,
};

use self::conversation::{Post, posts};
use self::required::RequiredChecks;
use self::scope::Scope;
use super::changes::ChangeList;
use super::checks::Verdicts;
use super::merge::{MergeForm, Proposal};
use super::pulls;
use crate::fields::invalid;
use crate::link::Link;
use crate::problem::in_words;
use crate::visit::{Answer, Visit, redirect};

#[derive(Template)]
#[template(path = "pull.html")]
struct Page<'a> {
    pull: &'a PullRequest,
    number: Option<u32>,
    status: &'static str,
    action: Link,
    source: Option<Link>,
    destination: Link,
    merged: Option<Link>,
    /// The description, and then the comments.
    posts: Vec<Post>,
    approvals: Vec<Approval>,
    /// An error says why the changes cannot be shown.
    review: Result<Review, String>,
    may_write: bool,
    may_review: bool,
    /// The commit that the user can approve.
    approvable: Option<CommitId>,
    has_approved: bool,
    /// Whether the user's approval counts. If not, it can be given again.
    is_counted: bool,
    /// Whether a required check is waiting or has failed.
    is_held: bool,
    merge: Option<MergeForm>,
}

struct Review {
    scope: Scope,
    changes: ChangeList,
    /// `None` unless it is open.
    required: Option<RequiredChecks>,
    verdicts: Verdicts,
}

pub(crate) async fn show(visit: &Visit) -> Answer {
    let repository = visit.repository();
    let asked = GetPullRequest { repository: repository.clone(), id: visit.query.parsed("id")? };
    let pull = &visit.call(Service::get_pull_request, asked).await?;
    let id = pull.id;
    let here = pulls::link(visit, pull);
    let is_read_only = visit
        .call(Service::get_repository, GetRepository { repository: repository.clone() })
        .await?
        .read_only;
    let approvals = visit.call(Service::list_approvals, ListApprovals::new(repository.clone(), id)).await?;
    let approved = approvals.iter().find(|approval| approval.user == visit.user()).map(|own| own.commit_id);
    let review = in_words(review(visit, pull, approved, here.clone()).await)?;
    let may_write = !is_read_only && visit.may_in_repository(Action::WritePullRequest);
    let may_review = !is_read_only && visit.may_in_repository(Action::ReviewPullRequest);
    let pinned = review.as_ref().ok().and_then(|review| review.scope.pinned.as_ref());
    let shown = pinned.map(|pinned| pinned.commit.to_hex()).unwrap_or_default();
    let head = pinned.filter(|pinned| pinned.is_newest()).map(|pinned| pinned.commit);
    let proposal =
        head.filter(|_| may_write && visit.may_on_ref(Action::MergeBranch, pull.destination.as_str()));
    let source = pull.source.as_str().parse()?;
    let required = review.as_ref().ok().and_then(|review| review.required.as_ref());
    let is_held = required.is_some_and(RequiredChecks::hold_merge);
    let page = Page {
        status: pulls::status(pull),
        number: pull.number,
        action: here.with("head", shown),
        source: (review.is_ok() && pull.status == PullRequestStatus::Open)
            .then(|| visit.link("").with("ref", &pull.source)),
        destination: visit.link("").with("ref", &pull.destination),
        merged: pull.merged_commit_id.and_then(|id| visit.commit_link(&id)),
        posts: posts(visit, pull, may_review).await?,
        approvable: head.filter(|_| may_review && pull.author != visit.user()),
        is_counted: approvals.iter().any(|approval| approval.current && approval.user == visit.user()),
        has_approved: approved.is_some() && approved == head,
        merge: proposal.map(|head| {
            Proposal { source, destination: pull.destination.clone(), head, pull: Some(id) }
                .form(visit, is_held)
        }),
        pull,
        approvals,
        review,
        is_held,
        may_write,
        may_review,
    };
    let number = pull.number.map(|number| format!("#{number} ")).unwrap_or_default();
    visit.page(&(number + &pull.title), &page)
}

/// `approved` is the commit that the user has approved.
async fn review(visit: &Visit, pull: &PullRequest, approved: Option<CommitId>, here: Link) -> Result<Review> {
    let scope = Box::pin(Scope::of(visit, pull, approved, here)).await?;
    let required = match &scope.pinned {
        Some(pinned) => Some(RequiredChecks::of(visit, pull, pinned.commit).await?),
        None => None,
    };
    let verdicts = Verdicts::of(visit, &scope.sides.right).await?;
    let mut changes = ChangeList::of(visit, &scope.sides, scope.root.clone()).await?;
    if scope.since.as_ref().is_some_and(|since| since.is_shown) {
        changes.rename("Changes since your approval");
    }
    Ok(Review { scope, changes, required, verdicts })
}

pub(crate) async fn change(visit: &Visit) -> Answer {
    let (repository, id, form) = (visit.repository().clone(), visit.query.parsed("id")?, &visit.form);
    match form.get("do") {
        "comment" => {
            visit.call(Service::add_comment, AddComment::new(repository, id, form.text("text"))).await?;
        }
        "delete-comment" => {
            visit
                .call(Service::delete_comment, DeleteComment::new(repository, id, form.text("comment")))
                .await?;
        }
        action @ ("approve" | "withdraw") => {
            let mut approve = ApprovePullRequest::new(repository, id);
            (approve.commit_id, approve.withdraw) = (Some(form.parsed("head")?), action == "withdraw");
            visit.call(Service::approve_pull_request, approve).await?;
        }
        action @ ("close" | "reopen") => {
            let status =
                Some(if action == "close" { PullRequestStatus::Closed } else { PullRequestStatus::Open });
            visit
                .call(
                    Service::update_pull_request,
                    UpdatePullRequest { repository, id, title: None, description: None, status },
                )
                .await?;
        }
        other => return Err(invalid(format!("a pull request has no action '{other}'"))),
    }
    Ok(redirect(&visit.link("pull").with("id", id).with("head", visit.query.get("head"))))
}
