//! Reverts and rollbacks. Their page shows what would change on a branch, and its form acts only on that branch at that head.

use askama::Template;
use braid_metadata::{ReviewRequests, Service};
use braid_policy::Action;
use braid_types::{BranchName, Code, CommitId, Error, RefExpression, Result};
use braid_wire::{
    CommitInfo, ExpectedState, FindMergeBase, GetRepository, HeadChange, MergeStrategy, Preview, Publish,
    Revert, Rollback,
};

use crate::advice::{WayOut, replace_command};
use crate::fields::invalid;
use crate::format::{short, summary};
use crate::link::Link;
use crate::place::by_id;
use crate::problem::sentence;
use crate::review::changes::ChangeList;
use crate::review::commit;
use crate::visit::{Answer, Visit, done, redirect};

/// What the address asks to undo.
enum Undo {
    Revert(Box<CommitInfo>),
    Rollback {
        target: RefExpression,
        label: String,
        /// The commit that the target named when the page was first opened.
        commit: CommitId,
    },
}

#[derive(Template)]
#[template(path = "undo.html")]
struct Page<'a> {
    title: String,
    text: String,
    button: &'static str,
    /// Empty if none is suggested.
    branch: &'a str,
    /// Whether the branch certainly lacks the commit.
    is_foreign: bool,
    previewed: Option<Previewed>,
    refusal: Option<(String, Option<WayOut>)>,
    action: Link,
    back: Link,
}

struct Previewed {
    head: CommitId,
    short: String,
    changes: ChangeList,
}

pub(crate) async fn preview_revert(visit: &Visit) -> Answer {
    Undo::read_revert(visit).await?.preview(visit).await
}

pub(crate) async fn revert(visit: &Visit) -> Answer {
    Undo::read_revert(visit).await?.publish(visit, "reverted").await
}

pub(crate) async fn preview_rollback(visit: &Visit) -> Answer {
    Undo::read_rollback(visit).await?.preview(visit).await
}

pub(crate) async fn roll_back(visit: &Visit) -> Answer {
    Undo::read_rollback(visit).await?.publish(visit, "rolled-back").await
}

impl Undo {
    async fn read_revert(visit: &Visit) -> Result<Self> {
        Ok(Self::Revert(Box::new(commit::load(visit).await?)))
    }

    async fn read_rollback(visit: &Visit) -> Result<Self> {
        let place = visit.place().await?;
        let commit = visit.query.optional("source")?.unwrap_or(place.commit);
        Ok(Self::Rollback { label: place.label(), target: place.reference, commit })
    }

    async fn preview(&self, visit: &Visit) -> Answer {
        let branch = self.suggest_branch(visit).await?;
        let (mut previewed, mut refusal, mut is_foreign) = (None, None, false);
        if let Some(branch) = &branch {
            match self.list_changes(visit, branch).await {
                Ok(found) => previewed = Some(found),
                Err(error) if error.is_retryable() => return Err(error),
                Err(error) => refusal = Some(explain(visit, &error)),
            }
            is_foreign = previewed.is_some() && has_commit(visit, branch, self.commit()).await == Some(false);
        }
        let name = branch.as_ref().map_or("", BranchName::as_str);
        let (title, text, button, back) = match self {
            Self::Revert(reverted) => (
                format!("Revert {}?", short(&reverted.id)),
                format!("A new commit undoes “{}”.", summary(&reverted.commit.message)),
                "Revert",
                visit.link("commit").with("id", reverted.id),
            ),
            Self::Rollback { target, label, .. } => (
                format!("Roll back to {label}?"),
                format!("A new commit gives the whole branch the content of {label}."),
                "Roll back",
                visit.link("").with("ref", target),
            ),
        };
        let (action, back) = (self.pinned_link(visit, name), back.with("branch", name));
        let page = Page { title, text, button, branch: name, is_foreign, previewed, refusal, action, back };
        visit.page(&page.title, &page)
    }

    async fn publish(&self, visit: &Visit, notice: &str) -> Answer {
        let branch: BranchName = visit.form.required("answer", "the name of a branch")?.parse()?;
        let preview = self.link(visit, branch.as_str());
        if !visit.form.has("state") {
            return Ok(redirect(&preview));
        }
        if branch.as_str() != visit.query.get("branch") {
            return done(&preview, "other-branch");
        }
        let expected = self.expect_head(Some(visit.shown_state()?.parse()?));
        let made =
            visit.call(Service::publish, Publish::new(self.build_change(visit, &branch)?, expected)).await?;
        done(&visit.link("commit").with("id", made.id).with("branch", branch), notice)
    }

    /// Returns the branch that the user came from. Without one, it is the default branch if that has the commit.
    async fn suggest_branch(&self, visit: &Visit) -> Result<Option<BranchName>> {
        if let Some(branch) = visit.query.optional("branch")? {
            return Ok(Some(branch));
        }
        if matches!(self, Self::Rollback { .. })
            && let Some(origin) = visit.place().await?.origin
        {
            return Ok(Some(origin));
        }
        let asked = GetRepository { repository: visit.repository().clone() };
        let default = visit.call(Service::get_repository, asked).await?.default_branch;
        Ok((has_commit(visit, &default, self.commit()).await == Some(true)).then_some(default))
    }

    async fn list_changes(&self, visit: &Visit, branch: &BranchName) -> Result<Previewed> {
        let mut asked = Preview::new(self.build_change(visit, branch)?);
        // The links into the list's folders keep the head.
        asked.expected = Some(self.expect_head(visit.query.optional("state")?));
        let made = visit.call(Service::preview, asked).await?;
        let sides = commit::sides(&made).ok_or_else(|| invalid("the new commit has no parent"))?;
        let head = made.commit.parents[0];
        for id in [head, made.id] {
            visit.read_like(id, branch.as_str());
        }
        let root = self.pinned_link(visit, branch.as_str()).with("state", head);
        Ok(Previewed { head, short: short(&head), changes: ChangeList::of(visit, &sides, root).await? })
    }

    fn build_change(&self, visit: &Visit, branch: &BranchName) -> Result<HeadChange> {
        let (repository, branch, metadata) =
            (visit.repository().clone(), branch.clone(), visit.form.metadata()?);
        Ok(match self {
            Self::Revert(reverted) => HeadChange::Revert(Revert {
                repository,
                branch,
                reference: by_id(reverted.id),
                parent_number: (reverted.commit.parents.len() > 1).then_some(1),
                allow_empty: false,
                message: Some(format!(
                    "Revert “{}”\n\nThis undoes {}.",
                    summary(&reverted.commit.message),
                    reverted.id
                )),
                metadata,
                strategy: MergeStrategy::Refuse,
                choices: Vec::new(),
            }),
            Self::Rollback { target, .. } => {
                let mut rollback = Rollback::new(repository, branch, target.clone());
                rollback.metadata = metadata;
                HeadChange::Rollback(rollback)
            }
        })
    }

    fn expect_head(&self, head: Option<CommitId>) -> ExpectedState {
        let source = matches!(self, Self::Rollback { .. }).then(|| self.commit());
        ExpectedState::new(head, source, None::<String>)
    }

    fn commit(&self) -> CommitId {
        match self {
            Self::Revert(reverted) => reverted.id,
            Self::Rollback { commit, .. } => *commit,
        }
    }

    /// Returns its page for a branch.
    fn link(&self, visit: &Visit, branch: &str) -> Link {
        let page = match self {
            Self::Revert(reverted) => visit.link("revert").with("id", reverted.id),
            Self::Rollback { target, .. } => visit.link("rollback").with("ref", target),
        };
        page.with("branch", branch)
    }

    /// Like [`link`](Self::link), with the commit that a rollback's target names now.
    fn pinned_link(&self, visit: &Visit, branch: &str) -> Link {
        match self {
            Self::Revert(_) => self.link(visit, branch),
            Self::Rollback { commit, .. } => self.link(visit, branch).with("source", commit),
        }
    }
}

/// Returns whether a commit is in the history of a branch; `None` if the user cannot find out.
async fn has_commit(visit: &Visit, branch: &BranchName, commit: CommitId) -> Option<bool> {
    if !visit.may_on_ref(Action::ListCommits, branch.as_str()) {
        return None;
    }
    let (repository, left) = (visit.repository().clone(), branch.as_str().parse().ok()?);
    let asked = FindMergeBase { repository, left, right: by_id(commit) };
    Some(visit.call(Service::find_merge_base, asked).await.ok()?.base_commit_id == commit)
}

/// Returns why the change cannot be made, and the page that helps.
fn explain(visit: &Visit, error: &Error) -> (String, Option<WayOut>) {
    let (message, control) = replace_command(error.message(), visit.repository.as_ref());
    let changes = (error.code() == Code::DirtyBranch)
        .then(|| ("See the uncommitted changes", visit.link("changes").with("ref", error.subject())));
    (sentence(&Error::new(error.code(), error.subject(), message)), control.or(changes))
}
