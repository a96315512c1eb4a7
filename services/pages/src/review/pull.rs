//! The page of a pull request: its changes, comments, approvals and checks.

use askama::Template;
use braid_metadata::{AddComment, Comment, DeleteComment, ListComments, Service, is_creator};
use braid_policy::Action;
use braid_types::{CommitId, DiffMode, RefExpression, Result, Time};
use braid_wire::{
    Approval, ApprovePullRequest, GetCommit, GetPullRequest, GetRepository, ListApprovals, PullRequest,
    PullRequestStatus, UpdatePullRequest,
};

use super::changes::ChangeList;
use super::checks::Verdicts;
use super::merge::{MergeForm, Proposal};
use super::pinned::Pinned;
use super::{commit, pulls};
use crate::browse::preview::compute;
use crate::fields::invalid;
use crate::format::When;
use crate::link::Link;
use crate::place::by_id;
use crate::problem::in_words;
use crate::visit::{Answer, Visit, redirect};

#[derive(Template)]
#[template(path = "pull.html")]
struct Page<'a> {
    pull: &'a PullRequest,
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
    merge: Option<MergeForm>,
}

struct Review {
    /// `None` once it is merged.
    pinned: Option<Pinned>,
    changes: ChangeList,
    verdicts: Verdicts,
}

struct Post {
    user: String,
    when: When,
    /// HTML that is safe.
    html: String,
    /// The id of a comment that the user may delete.
    own: Option<String>,
}

pub(crate) async fn show(visit: &Visit) -> Answer {
    let (repository, id) = (visit.repository(), visit.query.parsed("id")?);
    let pull =
        &visit.call(Service::get_pull_request, GetPullRequest { repository: repository.clone(), id }).await?;
    let is_read_only = visit
        .call(Service::get_repository, GetRepository { repository: repository.clone() })
        .await?
        .read_only;
    let approvals = visit.call(Service::list_approvals, ListApprovals::new(repository.clone(), id)).await?;
    let review = in_words(review(visit, pull).await)?;
    let may_write = !is_read_only && visit.may_in_repository(Action::WritePullRequest);
    let may_review = !is_read_only && visit.may_in_repository(Action::ReviewPullRequest);
    let pinned = review.as_ref().ok().and_then(|review| review.pinned.as_ref());
    let shown = pinned.map(|pinned| pinned.commit.to_hex()).unwrap_or_default();
    let head = pinned.filter(|pinned| pinned.is_newest()).map(|pinned| pinned.commit);
    let proposal =
        head.filter(|_| may_write && visit.may_on_ref(Action::MergeBranch, pull.destination.as_str()));
    let source = pull.source.as_str().parse()?;
    let page = Page {
        status: pulls::status(pull),
        action: visit.link("pull").with("id", id).with("head", shown),
        source: (review.is_ok() && pull.status == PullRequestStatus::Open)
            .then(|| visit.link("").with("ref", &pull.source)),
        destination: visit.link("").with("ref", &pull.destination),
        merged: pull.merged_commit_id.and_then(|id| visit.commit_link(&id)),
        posts: posts(visit, pull, may_review).await?,
        approvable: head.filter(|_| may_review && pull.author != visit.user()),
        is_counted: approvals.iter().any(|approval| approval.current && approval.user == visit.user()),
        has_approved: approvals
            .iter()
            .any(|approval| Some(approval.commit_id) == head && approval.user == visit.user()),
        merge: proposal.map(|head| {
            Proposal { source, destination: pull.destination.clone(), head, pull: Some(id) }.form(visit)
        }),
        pull,
        approvals,
        review,
        may_write,
        may_review,
    };
    visit.page(&pull.title, &page)
}

/// Returns what the source would change, or what its merge has changed.
async fn review(visit: &Visit, pull: &PullRequest) -> Result<Review> {
    let page = visit.link("pull").with("id", pull.id);
    let (pinned, sides, root) = match pull.merged_commit_id {
        Some(id) => {
            let asked = GetCommit { repository: visit.repository().clone(), reference: by_id(id) };
            let merged = visit.call(Service::get_commit, asked).await?;
            (None, commit::sides(&merged).ok_or_else(|| invalid("the merge has no parent"))?, page)
        }
        None if pull.status == PullRequestStatus::Closed => {
            return Err(invalid("the pull request is closed, and its branch may have changed since"));
        }
        None => {
            let source: RefExpression = pull.source.as_str().parse()?;
            let destination: RefExpression = pull.destination.as_str().parse()?;
            let (onto, newest) = (visit.head(&destination).await?, visit.head(&source).await?);
            let pinned = Pinned::new(visit, &source, newest, visit.query.optional("head")?, &page);
            let (sides, root) = (pinned.sides(onto, DiffMode::ThreeDot), page.with("head", pinned.commit));
            (Some(pinned), sides, root)
        }
    };
    let verdicts = Verdicts::of(visit, &sides.right).await?;
    let changes = ChangeList::of(visit, &sides, root).await?;
    Ok(Review { pinned, changes, verdicts })
}

async fn posts(visit: &Visit, pull: &PullRequest, may_review: bool) -> Result<Vec<Post>> {
    let comments = visit
        .call(Service::list_comments, ListComments { repository: visit.repository().clone(), pull: pull.id })
        .await?;
    let first = Comment {
        id: String::new(),
        user: pull.author.clone(),
        user_id: None,
        text: pull.description.clone(),
        time: pull.created_at.seconds,
    };
    let rendered = compute(|| {
        [first]
            .into_iter()
            .chain(comments)
            .map(|comment| (render(&comment.text), comment))
            .collect::<Vec<_>>()
    });
    let post = |(html, comment): (_, Comment)| {
        let is_own = is_creator(&visit.service.caller.principal, comment.creator());
        let Comment { id, user, time, .. } = comment;
        let own = (may_review && !id.is_empty() && is_own).then_some(id);
        Post { user, when: visit.when(Time::from_seconds(time)), html, own }
    };
    Ok(rendered.await?.into_iter().map(post).collect())
}

fn render(text: &str) -> String {
    let page = |target, address: &str| {
        Link::given(address).filter(|_| target == braid_preview::Target::Link).map(|link| link.to_string())
    };
    braid_preview::markdown(text, &page)
        .unwrap_or_else(|| "<p>This text is too complex to be shown.</p>".to_owned())
}

pub(crate) async fn change(visit: &Visit) -> Answer {
    let (repository, id, form) = (visit.repository().clone(), visit.query.parsed("id")?, &visit.form);
    match form.get("do") {
        "comment" => {
            visit
                .call(Service::add_comment, AddComment { repository, pull: id, text: form.text("text") })
                .await?;
        }
        "delete-comment" => {
            visit
                .call(
                    Service::delete_comment,
                    DeleteComment { repository, pull: id, id: form.text("comment") },
                )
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
