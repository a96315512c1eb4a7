//! The page of a pull request: its commits, changes, comments, approvals and checks.

use askama::Template;
use braid_metadata::{ReviewRequests, Service};
use braid_policy::Action;
use braid_types::{CommitId, DiffMode, Error, PullId, RefExpression, Result};
use braid_wire::{
    AddComment, Approval, ApprovePullRequest, Comment, CommitInfo, DeleteComment, GetCommit, GetPullRequest,
    GetRepository, ListApprovals, ListComments, ListPullRequestChecks, ListPullRequestCommits, PullRequest,
    PullRequestCheck, PullRequestCommits, PullRequestObstacle, PullRequestStatus, UpdatePullRequest,
};

use super::changes::ChangeList;
use super::checks::Verdicts;
use super::merge::{MergeForm, Proposal};
use super::pinned::redirect_to_commit;
use super::pulls;
use crate::browse::preview::compute;
use crate::fields::invalid;
use crate::format::{When, counted, short, with_short_ids};
use crate::link::Link;
use crate::place::{CommitLine, by_id};
use crate::problem::{capitalized, in_words};
use crate::review::changes::Sides;
use crate::review::commit;
use crate::review::pinned::{Pinned, warn_of_uncommitted};
use crate::shown_state::digest_of;
use crate::visit::{Answer, Visit, redirect, when_allowed};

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

// What the buttons of a pull request do, except for its merge.

/// Returns the state for the forms that edit, close or reopen a pull request.
fn state_of(pull: &PullRequest) -> String {
    digest_of(&(pull.status, &pull.title, &pull.description))
}

pub(crate) async fn change(visit: &Visit) -> Answer {
    let (repository, id, form) = (visit.repository().clone(), visit.query.parsed("id")?, &visit.form);
    match form.get("do") {
        "comment" => comment(visit, id).await?,
        "delete-comment" => {
            let asked = DeleteComment::new(repository, id, visit.shown_state()?.to_owned());
            visit.call(Service::delete_comment, asked).await?;
        }
        "approve" => approve(visit, id, false).await?,
        "withdraw" => approve(visit, id, true).await?,
        "close" => update(visit, id, Some(PullRequestStatus::Closed), None).await?,
        "reopen" => update(visit, id, Some(PullRequestStatus::Open), None).await?,
        "edit" => {
            let texts = (form.required("title", "a title")?, form.text("description"));
            update(visit, id, None, Some(texts)).await?;
        }
        other => return Err(invalid(format!("a pull request has no action '{other}'"))),
    }
    Ok(redirect(&visit.link("pull").with("id", id).with("head", visit.query.get("head"))))
}

async fn comment(visit: &Visit, id: PullId) -> Result<()> {
    let asked = AddComment::new(visit.repository().clone(), id, visit.form.text("text"));
    visit.call(Service::add_comment, asked).await.map(drop)
}

/// Approves the commit that the page has shown, or withdraws that approval, and then posts the comment if one was typed. In this
/// order, a second try repeats no comment.
async fn approve(visit: &Visit, id: PullId, withdraws: bool) -> Result<()> {
    let mut asked = ApprovePullRequest::new(visit.repository().clone(), id);
    (asked.commit_id, asked.withdraw) = (Some(visit.shown_state()?.parse()?), withdraws);
    visit.call(Service::approve_pull_request, asked).await?;
    if visit.form.text("text").is_empty() {
        return Ok(());
    }
    let done = if withdraws { "withdrawn" } else { "saved" };
    comment(visit, id).await.map_err(|error| {
        let message = format!("your approval was {done}, but posting the comment failed: {error}");
        Error::new(error.code(), error.subject(), message)
    })
}

/// `texts` are the new title and the new description.
async fn update(
    visit: &Visit,
    id: PullId,
    status: Option<PullRequestStatus>,
    texts: Option<(String, String)>,
) -> Result<()> {
    let repository = visit.repository().clone();
    let now =
        visit.call(Service::get_pull_request, GetPullRequest { repository: repository.clone(), id }).await?;
    visit.check_state(&state_of(&now), "this pull request")?;
    let (title, description) = texts.unzip();
    let asked = UpdatePullRequest { repository, id, title, description, status };
    visit.call(Service::update_pull_request, asked).await.map(drop)
}

// The list of a pull request's commits.

/// Maximum number of commits in a list that is not folded.
const UNFOLDED: usize = 5;

#[derive(Template)]
#[template(path = "pull_commits.html")]
struct CommitList {
    count: String,
    /// Each with whether the user has approved it.
    lines: Vec<(CommitLine, bool)>,
    is_folded: bool,
    /// The history of the source, if commits are left out.
    more: Option<Link>,
}

/// Returns the commits up to `head`, or all.
async fn load(visit: &Visit, pull: &PullRequest, head: Option<CommitId>) -> Result<PullRequestCommits> {
    for branch in [&pull.source, &pull.destination] {
        if !visit.may_on_ref(Action::ReadBranch, branch.as_str()) {
            return Err(invalid(format!("you may not read the history of '{branch}'")));
        }
    }
    let mut asked = ListPullRequestCommits::new(visit.repository().clone(), pull.id);
    asked.commit_id = head;
    visit.call(Service::list_pull_request_commits, asked).await
}

impl CommitList {
    fn new(visit: &Visit, found: &PullRequestCommits, approved: Option<CommitId>) -> Self {
        let count = counted(found.commits.len() as u64, "commit");
        let lines =
            found.commits.iter().map(|commit| (visit.commit_line(commit), Some(commit.id) == approved));
        Self {
            count: if found.has_more { format!("More than {count}") } else { count },
            lines: lines.collect(),
            is_folded: !(1..=UNFOLDED).contains(&found.commits.len()),
            more: found.has_more.then(|| visit.link("commits").with("ref", found.source_commit_id)),
        }
    }
}

// The description of a pull request, and its comments.

struct Post {
    user: String,
    when: When,
    /// HTML that is safe.
    html: String,
    /// The id of a comment that the user may delete.
    own: Option<String>,
}

async fn posts(visit: &Visit, pull: &PullRequest, may_review: bool) -> Result<Vec<Post>> {
    let mut comments = vec![Comment::new("", &pull.author, &pull.description, pull.created_at, false)];
    let mut asked = ListComments::new(visit.repository().clone(), pull.id);
    loop {
        let page = visit.call(Service::list_comments, asked.clone()).await?;
        comments.extend(page.items);
        asked.page_token = page.next_page_token;
        if asked.page_token.is_none() {
            break;
        }
    }
    let rendered =
        compute(|| comments.into_iter().map(|comment| (render(&comment.text), comment)).collect::<Vec<_>>());
    let post = |(html, Comment { id, user, created_at, is_own, .. })| Post {
        user,
        when: visit.when(created_at),
        html,
        own: (may_review && is_own).then_some(id),
    };
    Ok(rendered.await?.into_iter().map(post).collect())
}

fn render(text: &str) -> String {
    let page = |target, address: &str| {
        Link::given(address).filter(|_| target == braid_preview::Target::Link).map(|link| link.to_string())
    };
    let Some(braid_preview::Prose { html, left_out }) = braid_preview::markdown(text, &page) else {
        return "<p>This text is too complex to be shown.</p>".to_owned();
    };
    let Some(left_out) = left_out else { return html };
    let mut remark = String::new();
    braid_preview::escape(&left_out, &mut remark).expect("a string takes any text");
    format!("<p class=\"muted\" role=\"note\">{remark}</p>{html}")
}

// The checks that the merge of a pull request must pass, each with its state.

#[derive(Template)]
#[template(path = "pull_checks.html")]
struct RequiredChecks {
    /// An error says why there are none.
    rows: Result<Vec<Row>, String>,
}

struct Row {
    name: String,
    state: String,
    detail: String,
    run: Option<Link>,
}

impl RequiredChecks {
    /// Returns the states for the commit that the page shows.
    async fn of(visit: &Visit, pull: &PullRequest, shown: CommitId) -> Result<Self> {
        let asked = ListPullRequestChecks::new(visit.repository().clone(), pull.id);
        let may_read = visit.may_in_repository(Action::GetBranchProtectionRules);
        let found = when_allowed(may_read, || visit.call(Service::list_pull_request_checks, asked)).await;
        let rows = in_words(found)?.and_then(|found| match found {
            None => Err("You may not read which checks are required.".to_owned()),
            Some(found) if found.checks.is_empty() => {
                Err(format!("No check is required for {}.", pull.destination))
            }
            Some(found) if found.source_commit_id != shown => {
                Err("Required checks are shown with the newest commit.".to_owned())
            }
            Some(found) => Ok(found.checks.into_iter().map(|check| Row::new(visit, check)).collect()),
        });
        Ok(Self { rows })
    }

    /// Returns whether a check is waiting or has failed.
    fn hold_merge(&self) -> bool {
        self.rows.iter().flatten().any(|row| matches!(row.state.as_str(), "waiting" | "failed"))
    }
}

impl Row {
    fn new(visit: &Visit, PullRequestCheck { name, state, detail, run_id, .. }: PullRequestCheck) -> Self {
        Self {
            name,
            state: if state == "at_merge" { "runs at merge".to_owned() } else { state },
            detail: capitalized(&with_short_ids(&detail)),
            run: run_id.map(|id| visit.link("check").with("id", id)),
        }
    }
}

// Which commits the page of a pull request compares.

struct Scope {
    sides: Sides,
    /// The address of these changes, without a folder.
    root: Link,
    /// An error says why they cannot be shown.
    commits: Result<CommitList, String>,
    /// `None` unless it is open.
    pinned: Option<Pinned>,
    since: Option<SinceApproval>,
    /// Says which state of a closed one is shown.
    note: Option<String>,
}

/// The user has approved another commit than the one that is shown.
struct SinceApproval {
    approved: String,
    /// Whether only the changes since then are listed.
    is_shown: bool,
    /// If not, the merge base may have moved, and equal files can then mean another change of the destination.
    is_linear: bool,
    /// The other of the two lists.
    other: Link,
}

impl Scope {
    /// `approved` is the commit that the user has approved.
    async fn of(visit: &Visit, pull: &PullRequest, approved: Option<CommitId>, page: Link) -> Result<Self> {
        match pull.merged_commit_id {
            Some(merge) => Self::merged(visit, pull, approved, page, merge).await,
            None if pull.status == PullRequestStatus::Closed => {
                Self::closed(visit, pull, approved, page).await
            }
            None => Self::open(visit, pull, approved, page).await,
        }
    }

    async fn open(visit: &Visit, pull: &PullRequest, approved: Option<CommitId>, page: Link) -> Result<Self> {
        let source: RefExpression = pull.source.as_str().parse()?;
        let destination: RefExpression = pull.destination.as_str().parse()?;
        let (onto, newest) = (visit.head(&destination).await?, visit.head(&source).await?);
        let pinned = Pinned::new(visit, &source, newest, visit.query.optional("head")?, &page);
        warn_of_uncommitted(visit, &source, newest).await?;
        let found = in_words(load(visit, pull, Some(pinned.commit)).await)?;
        let is_linear = found.as_ref().is_ok_and(|found| only_adds_to(approved, &found.commits));
        let commits = found.map(|found| CommitList::new(visit, &found, approved));

        // An address can ask for the changes since the approval, but cannot name that commit and so hide others.
        let is_shown = visit.query.has("since");
        let earlier =
            approved.filter(|id| ![pinned.commit, newest].contains(id) && (is_shown || pinned.is_newest()));
        let whole = page.with("head", pinned.commit);
        let part = whole.with("since", "approval");
        let (sides, root, other) = match earlier.filter(|_| is_shown) {
            Some(earlier) => (pinned.sides(earlier, DiffMode::TwoDot), part, whole),
            None => (pinned.sides(onto, DiffMode::ThreeDot), whole, part),
        };
        let since = earlier.map(|id| SinceApproval { approved: short(&id), is_shown, is_linear, other });
        Ok(Self { sides, root, commits, pinned: Some(pinned), since, note: None })
    }

    async fn closed(
        visit: &Visit,
        pull: &PullRequest,
        approved: Option<CommitId>,
        root: Link,
    ) -> Result<Self> {
        let found = load(visit, pull, None).await?;
        let (onto, head) = (found.destination_commit_id, found.source_commit_id);
        visit.read_like(onto, pull.destination.as_str());
        visit.read_like(head, pull.source.as_str());
        let when = match found.is_unrecorded {
            true => "as it is now. Its commit was not recorded when the pull request was closed",
            false => "as it was when the pull request was closed",
        };
        Ok(Self {
            sides: Sides::between(onto, head, DiffMode::ThreeDot),
            root,
            commits: Ok(CommitList::new(visit, &found, approved)),
            pinned: None,
            since: None,
            note: Some(format!("This shows {} at commit {}, {when}.", pull.source, short(&head))),
        })
    }

    async fn merged(
        visit: &Visit,
        pull: &PullRequest,
        approved: Option<CommitId>,
        root: Link,
        merge: CommitId,
    ) -> Result<Self> {
        let asked = GetCommit { repository: visit.repository().clone(), reference: by_id(merge) };
        let merge = visit.call(Service::get_commit, asked).await?;
        let sides = commit::sides(&merge).ok_or_else(|| invalid("the merge has no parent"))?;
        let found = in_words(load(visit, pull, None).await)?;
        let commits = found.map(|found| CommitList::new(visit, &found, approved));
        Ok(Self { sides, root, commits, pinned: None, since: None, note: None })
    }
}

/// Returns whether the commits, newest first, lead to the approved one without a merge.
fn only_adds_to(approved: Option<CommitId>, commits: &[CommitInfo]) -> bool {
    let place = commits.iter().position(|one| Some(one.id) == approved);
    place.is_some_and(|place| commits[..place].iter().all(|newer| newer.commit.parents.len() == 1))
}
