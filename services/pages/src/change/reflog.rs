//! Where refs have been, and restoring the branches that were deleted.

use askama::Template;
use braid_metadata::Service;
use braid_policy::Action;
use braid_types::{CommitId, RefKind, Result};
use braid_wire::{GetRepository, ListReflog, ReflogEntry, RestoreBranch};

use crate::format::{When, short};
use crate::link::Link;
use crate::visit::{Answer, Pager, ROWS, Visit, done};

#[derive(Template)]
#[template(path = "reflog.html")]
struct Page {
    title: String,
    /// What the list is for.
    purpose: &'static str,
    rows: Vec<Row>,
    pager: Pager,
}

struct Row {
    name: String,
    icon: &'static str,
    /// The reflog of this ref alone.
    link: Link,
    action: String,
    user: String,
    when: When,
    /// The short id of the commit before the change, and its page.
    before: Option<(String, Option<Link>)>,
    after: Option<(String, Option<Link>)>,
    /// The head that the ref had before the change.
    former_head: Option<CommitId>,
    restore: Option<Link>,
}

pub(crate) async fn show(visit: &Visit) -> Answer {
    let mut asked = ListReflog::new(visit.repository().clone());
    asked.name = visit.query.optional_text("name");
    let title = asked.name.as_ref().map_or_else(|| "Reflog".to_owned(), |name| format!("Reflog of {name}"));
    let purpose = "The reflog records when branches and tags are created, moved and deleted. Open a commit to go back to it.";
    let page = list(visit, asked, title, purpose).await?;
    visit.page(&page.title, &page)
}

pub(crate) async fn deleted_branches(visit: &Visit) -> Answer {
    let mut asked = ListReflog::new(visit.repository().clone());
    asked.deleted_branches = true;
    let purpose = "A deleted branch can be restored at its last commit until GC expires that commit. Uncommitted changes do not come back.";
    let mut page = list(visit, asked, "Deleted branches".to_owned(), purpose).await?;
    let repository =
        visit.call(Service::get_repository, GetRepository { repository: visit.repository().clone() }).await?;
    for row in &mut page.rows {
        let may_restore = !repository.read_only && visit.may_on_ref(Action::CreateBranch, &row.name);
        row.restore = row
            .former_head
            .filter(|_| may_restore)
            .map(|head| visit.link("restore-branch").with("name", &row.name).with("state", head));
    }
    visit.page(&page.title, &page)
}

pub(crate) async fn restore_branch(visit: &Visit) -> Answer {
    let mut asked = RestoreBranch::new(visit.repository().clone(), visit.query.parsed("name")?);
    asked.if_commit_id = Some(visit.shown_state()?.parse()?);
    let branch = visit.call(Service::restore_branch, asked).await?;
    done(&visit.link("").with("ref", branch.name), "restored")
}

async fn list(visit: &Visit, mut asked: ListReflog, title: String, purpose: &'static str) -> Result<Page> {
    asked.page_size = Some(ROWS as u32);
    asked.page_token = visit.query.optional_text("after");
    let found = visit.call(Service::list_reflog, asked).await?;
    let rows = found.items.into_iter().map(|entry| row(visit, entry)).collect();
    Ok(Page { title, purpose, rows, pager: visit.pager(found.next_page_token.as_deref()) })
}

fn row(visit: &Visit, entry: ReflogEntry) -> Row {
    let is_branch = entry.kind == RefKind::Branch;
    let branch = if is_branch { entry.name.as_str() } else { "" };
    let commit = |id: CommitId| (short(&id), visit.commit_link(&id).map(|link| link.with("branch", branch)));
    Row {
        icon: if is_branch { "branch" } else { "tag" },
        link: visit.link("reflog").with("name", &entry.name),
        when: visit.when(entry.time),
        before: entry.old_commit_id.map(commit),
        after: entry.commit_id.map(commit),
        former_head: entry.old_commit_id,
        restore: None,
        name: entry.name,
        action: entry.action,
        user: entry.user,
    }
}
