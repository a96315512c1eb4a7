//! Which commits the page of a pull request compares.

use braid_metadata::Service;
use braid_types::{CommitId, DiffMode, RefExpression, Result};
use braid_wire::{CommitInfo, GetCommit, PullRequest, PullRequestStatus};

use super::commits::{self, CommitList};
use crate::fields::invalid;
use crate::format::short;
use crate::link::Link;
use crate::place::by_id;
use crate::problem::in_words;
use crate::review::changes::Sides;
use crate::review::commit;
use crate::review::pinned::{Pinned, warn_of_uncommitted};
use crate::visit::Visit;

pub(super) struct Scope {
    pub(super) sides: Sides,
    /// The address of these changes, without a folder.
    pub(super) root: Link,
    /// An error says why they cannot be shown.
    pub(super) commits: Result<CommitList, String>,
    /// `None` unless it is open.
    pub(super) pinned: Option<Pinned>,
    pub(super) since: Option<SinceApproval>,
    /// Says which state of a closed one is shown.
    pub(super) note: Option<String>,
}

/// The user has approved another commit than the one that is shown.
pub(super) struct SinceApproval {
    pub(super) approved: String,
    /// Whether only the changes since then are listed.
    pub(super) is_shown: bool,
    /// If not, the merge base may have moved, and equal files can then mean another change of the destination.
    pub(super) is_linear: bool,
    /// The other of the two lists.
    pub(super) other: Link,
}

impl Scope {
    /// `approved` is the commit that the user has approved.
    pub(super) async fn of(
        visit: &Visit,
        pull: &PullRequest,
        approved: Option<CommitId>,
        page: Link,
    ) -> Result<Self> {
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
        let found = in_words(commits::load(visit, pull, Some(pinned.commit)).await)?;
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
        let found = commits::load(visit, pull, None).await?;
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
        let found = in_words(commits::load(visit, pull, None).await)?;
        let commits = found.map(|found| CommitList::new(visit, &found, approved));
        Ok(Self { sides, root, commits, pinned: None, since: None, note: None })
    }
}

/// Returns whether the commits, newest first, lead to the approved one without a merge.
fn only_adds_to(approved: Option<CommitId>, commits: &[CommitInfo]) -> bool {
    let place = commits.iter().position(|one| Some(one.id) == approved);
    place.is_some_and(|place| commits[..place].iter().all(|newer| newer.commit.parents.len() == 1))
}
