//! The page of a pull request: its commits, changes, comments, approvals and checks.

mod buttons;
mod commits;
mod conversation;
mod required;
mod scope;

use askama::Template;
use braid_metadata::{ReviewRequests, Service};
use braid_policy::Action;
use braid_types::{CommitId, RefExpression, Result};
use braid_wire::{
    Approval, GetPullRequest, GetRepository, ListApprovals, PullRequest, PullRequestObstacle,
    PullRequestStatus,
};

use self::buttons::state_of;
use self::conversation::{Post, posts};
use self::required::RequiredChecks;
use self::scope::Scope;
use super::changes::ChangeList;
use super::checks::Verdicts;
use super::merge::{MergeForm, Proposal};
use super::pinned::redirect_to_commit;
use super::pulls;
use crate::link::Link;
use crate::problem::in_words;
use crate::visit::{Answer, Visit, when_allowed};

pub(crate) use self::buttons::change;

#[derive(Template)]
#[template(path = "pull.html")]
struct Page<'a> {
    pull: &'a PullRequest,
    title: &'a str,
    number: Option<u32>,
    status: &'static str,
    obstacle: Option<Obstacle>,
    /// That of the forms which edit, close and reopen it.
    state: String,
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

/// Why it cannot be merged although it is open, and where to go from here.
struct Obstacle {
    badge: &'static str,
    text: String,
    label: &'static str,
    link: Link,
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
    let source: RefExpression = pull.source.as_str().parse()?;
    if let Some(head) = head_to_pin(visit, pull, &source).await? {
        return Ok(redirect_to_commit(visit, head));
    }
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
    let head =
        pinned.filter(|pinned| pinned.is_newest() && pull.obstacle.is_none()).map(|pinned| pinned.commit);
    let proposal =
        head.filter(|_| may_write && visit.may_on_ref(Action::MergeBranch, pull.destination.as_str()));
    let required = review.as_ref().ok().and_then(|review| review.required.as_ref());
    let is_held = required.is_some_and(RequiredChecks::hold_merge);
    let page = Page {
        title: pulls::title(pull),
        status: pulls::status(pull),
        obstacle: Obstacle::of(visit, pull),
        state: state_of(pull),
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
            Proposal { source, destination: pull.destination.clone(), head, onto: None, pull: Some(id) }
                .form(visit, is_held)
        }),
        pull,
        approvals,
        review,
        is_held,
        may_write,
        may_review,
    };
    visit.page(&pulls::name(pull), &page)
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

/// Returns the head of an open pull request's source, if the address names no commit yet and the user may know that one.
async fn head_to_pin(visit: &Visit, pull: &PullRequest, source: &RefExpression) -> Result<Option<CommitId>> {
    let needs_one = pull.status == PullRequestStatus::Open
        && pull.obstacle != Some(PullRequestObstacle::SourceDeleted)
        && !visit.query.has("head")
        && visit.may_on_ref(Action::ReadCommit, source.base());
    Ok(in_words(when_allowed(needs_one, || visit.head(source)).await)?.ok().flatten())
}

impl Obstacle {
    fn of(visit: &Visit, pull: &PullRequest) -> Option<Self> {
        let PullRequest { source, destination, .. } = pull;
        let (text, way) = match pull.obstacle? {
            PullRequestObstacle::NothingToMerge => (
                format!(
                    "{destination} already has all commits of {source}, so there is nothing to merge. If the branch was merged \
                     in another way, close this pull request. A new commit on {source} makes it mergeable."
                ),
                ("Compare the branches", visit.link("compare").with("base", destination).with("ref", source)),
            ),
            deleted => (
                format!(
                    "The branch {} was deleted. Restore it to merge this pull request, or close it.",
                    if deleted == PullRequestObstacle::SourceDeleted { source } else { destination }
                ),
                ("See the deleted branches", visit.link("deleted-branches")),
            ),
        };
        Some(Self { badge: pulls::obstacle(pull)?, text, label: way.0, link: way.1 })
    }
}
