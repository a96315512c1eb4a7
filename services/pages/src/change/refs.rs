//! Branches and tags: listing and creating them.

use askama::Template;
use braid_metadata::Service;
use braid_policy::{Action, RefFact, Relation, Resource};
use braid_types::{CommitId, Result, Time};
use braid_wire::{CreateBranch, CreateTag, GetCommit, GetRepository, ListTags, Repository};
use futures::future::try_join_all;

use crate::format::When;
use crate::link::Link;
use crate::place::{CommitLine, by_id};
use crate::visit::{Answer, Pager, ROWS, Visit, done, when_allowed};

/// What differs between the two pages.
struct Kind {
    noun: &'static str,
    title: &'static str,
    create: Action,
    delete: Action,
    /// What such a ref is for.
    purpose: &'static str,
    /// The labels and the names of the pages that show the past of such refs.
    history: &'static [(&'static str, &'static str)],
    has_activity: bool,
}

const BRANCH: Kind = Kind {
    noun: "branch",
    title: "Branches",
    create: Action::CreateBranch,
    delete: Action::DeleteBranch,
    purpose: "A branch is a version that you can change without disturbing anyone. It copies no data.",
    history: &[("Deleted branches", "deleted-branches"), ("Reflog", "reflog")],
    has_activity: true,
};
const TAG: Kind = Kind {
    noun: "tag",
    title: "Tags",
    create: Action::CreateTag,
    delete: Action::DeleteTag,
    purpose: "A tag gives a commit a name that never moves, such as the data that a model was trained on.",
    history: &[("Reflog", "reflog")],
    has_activity: false,
};

#[derive(Template)]
#[template(path = "refs.html")]
struct Page<'a> {
    kind: &'a Kind,
    action: Link,
    filter: String,
    /// The ref that a new one starts at, if the user may create one.
    source: Option<String>,
    rows: Vec<Row>,
    history: Vec<(&'static str, Link)>,
    pager: Pager,
}

/// A branch or a tag, as the service lists it.
struct Listed {
    name: String,
    commit: CommitId,
    last_activity: Option<Time>,
}

struct Row {
    name: String,
    link: Link,
    is_default: bool,
    commit: Option<CommitLine>,
    last_activity: Option<When>,
    reflog: Option<Link>,
    compare: Option<Link>,
    delete: Option<Link>,
}

pub(crate) async fn branches(visit: &Visit) -> Answer {
    let asked = visit.branch_list(&visit.query.text("q"), visit.query.optional_text("after"), ROWS + 1);
    let branches = visit.call(Service::list_branches, asked).await?.items.into_iter().map(|branch| Listed {
        name: branch.name.to_string(),
        commit: branch.commit_id,
        last_activity: branch.last_activity,
    });
    page(visit, &BRANCH, branches.collect()).await
}

pub(crate) async fn tags(visit: &Visit) -> Answer {
    let (repository, prefix, after) =
        (visit.repository().clone(), visit.query.text("q"), visit.query.optional_text("after"));
    let asked = ListTags { repository, prefix, page_size: Some(ROWS as u32 + 1), page_token: None, after };
    let tags = visit.call(Service::list_tags, asked).await?.items.into_iter();
    let tags =
        tags.map(|tag| Listed { name: tag.name.to_string(), commit: tag.commit_id, last_activity: None });
    page(visit, &TAG, tags.collect()).await
}

async fn page(visit: &Visit, kind: &Kind, mut refs: Vec<Listed>) -> Answer {
    let repository =
        visit.call(Service::get_repository, GetRepository { repository: visit.repository().clone() }).await?;
    let pager = visit.cut(&mut refs, |listed| listed.name.clone());
    let rows: Vec<_> = refs.into_iter().map(|listed| row(visit, &repository, kind, listed)).collect();
    let may_create =
        !repository.read_only && visit.may(kind.create, Resource::SomeRef(repository.name.as_str()));
    let source = may_create
        .then(|| visit.query.optional_text("ref").unwrap_or_else(|| repository.default_branch.to_string()));
    let (action, filter) = (visit.link(visit.route.name), visit.query.text("q"));
    let may_read = visit.may(Action::ReadBranch, Resource::SomeRef(repository.name.as_str()));
    let history =
        kind.history.iter().filter(|_| may_read).map(|(label, page)| (*label, visit.link(page))).collect();
    visit.page(
        kind.title,
        &Page { kind, action, filter, source, rows: try_join_all(rows).await?, history, pager },
    )
}

async fn row(
    visit: &Visit,
    repository: &Repository,
    kind: &Kind,
    Listed { name, commit, last_activity }: Listed,
) -> Result<Row> {
    visit.read_like(commit, &name);
    let asked = GetCommit { repository: repository.name.clone(), reference: by_id(commit) };
    let may_read = visit.may_on_ref(Action::ReadCommit, &commit.to_hex());
    let (state, from_branch) = (commit, if kind.has_activity { name.as_str() } else { "" });
    let commit = when_allowed(may_read, || visit.call(Service::get_commit, asked)).await?;
    let is_default = name == repository.default_branch.as_str();
    let may_delete = !is_default && !repository.read_only && may_delete_if_own(visit, kind.delete, &name);
    Ok(Row {
        link: visit.link("").with("ref", &name),
        commit: commit.map(|commit| {
            let link = visit.commit_link(&commit.id).map(|link| link.with("branch", from_branch));
            CommitLine { link, ..visit.commit_line(&commit) }
        }),
        last_activity: last_activity.map(|time| visit.when(time)),
        reflog: visit.may_on_ref(Action::ReadBranch, &name).then(|| visit.link("reflog").with("name", &name)),
        compare: (!is_default).then(|| visit.link("compare").with("ref", &name)),
        delete: may_delete
            .then(|| visit.link(&format!("delete-{}", kind.noun)).with("name", &name).with("state", state)),
        is_default,
        name,
    })
}

/// Returns whether the user may delete a ref, at least after having created it. Only the service knows who did.
fn may_delete_if_own(visit: &Visit, action: Action, name: &str) -> bool {
    let repository = visit.repository().as_str();
    let own = RefFact {
        repository: repository.to_owned(),
        name: name.to_owned(),
        relation: Relation::CreatedByCaller,
    };
    visit.service.caller.principal.rights.assuming(own).allows(&action.on(Resource::Ref(repository, name)))
}

pub(crate) async fn create_branch(visit: &Visit) -> Answer {
    let (name, source) = (visit.form.parsed("name")?, visit.form.parsed("source")?);
    let asked = CreateBranch { repository: visit.repository().clone(), name, source, hidden: false };
    let branch = visit.call(Service::create_branch, asked).await?;
    done(&visit.link("").with("ref", branch.name), "created")
}

pub(crate) async fn create_tag(visit: &Visit) -> Answer {
    let (name, reference) = (visit.form.parsed("name")?, visit.form.parsed("source")?);
    visit
        .call(Service::create_tag, CreateTag { repository: visit.repository().clone(), name, reference })
        .await?;
    done(&visit.link("tags"), "created")
}
