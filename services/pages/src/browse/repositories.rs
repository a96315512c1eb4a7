//! The list of repositories, and creating one.

use askama::Template;
use braid_metadata::{AdminRequests, Service};
use braid_policy::{Action, Resource};
use braid_types::{RepositoryName, Result};
use braid_wire::{CreateRepository, ListJobs, ListRepositories, Repository};

use crate::format::When;
use crate::link::Link;
use crate::visit::{Answer, Pager, ROWS, Visit, done, when_allowed};

/// Number of unfinished deletions that are read.
const DELETIONS: u32 = 1000;

#[derive(Template)]
#[template(path = "repositories.html")]
struct List {
    /// One that is being deleted has no link.
    rows: Vec<(Repository, Option<Link>, When)>,
    filter: String,
    may_create: bool,
    pager: Pager,
}

#[derive(Template)]
#[template(path = "new_repository.html")]
struct Form {
    may_choose_storage: bool,
    may_import: bool,
}

pub(crate) async fn list(visit: &Visit) -> Answer {
    let (filter, after) = (visit.query.text("q").to_lowercase(), visit.query.optional_text("after"));
    let asked = ListRepositories {
        prefix: filter.clone(),
        page_size: Some(ROWS as u32 + 1),
        page_token: None,
        after,
    };
    let may_list = visit.may(Action::ListRepositories, Resource::SomeRepository);
    let page = when_allowed(may_list, || visit.call(Service::list_repositories, asked)).await?;
    let mut found = page.map(|page| page.items).unwrap_or_default();
    let pager = visit.cut(&mut found, |repository| repository.name.to_string());
    let deleted = being_deleted(visit, &found).await?;
    let row = |found: Repository| {
        let link = (!deleted.contains(&found.name)).then(|| Link::of(&found.name, ""));
        let created = visit.when(found.created_at);
        (found, link, created)
    };
    let may_create = visit.may(Action::CreateRepository, Resource::SomeRepository);
    visit
        .page("Repositories", &List { rows: found.into_iter().map(row).collect(), filter, may_create, pager })
}

/// Returns the repositories whose data is being deleted, as far as the user may see those jobs.
async fn being_deleted(visit: &Visit, listed: &[Repository]) -> Result<Vec<RepositoryName>> {
    let may_delete =
        |one: &Repository| visit.may(Action::DeleteRepository, Resource::Repository(one.name.as_str()));
    let asked = ListJobs {
        kind: Some("delete".to_owned()),
        // A repository stays marked when its job has ended.
        include_ended: true,
        page_size: Some(DELETIONS),
        ..ListJobs::default()
    };
    let jobs = when_allowed(listed.iter().any(may_delete), || visit.call(Service::list_jobs, asked)).await?;
    Ok(jobs.into_iter().flat_map(|page| page.items).filter_map(|job| job.repository).collect())
}

pub(crate) async fn form(visit: &Visit) -> Answer {
    let form = Form {
        may_choose_storage: visit.may_somewhere_in_storage(Action::AttachStorageNamespace),
        may_import: visit.may_somewhere_in_storage(Action::ImportFromStorage),
    };
    visit.page("New repository", &form)
}

pub(crate) async fn create(visit: &Visit) -> Answer {
    let form = &visit.form;
    let (name, storage_namespace) = (form.parsed("name")?, form.optional_text("storage"));
    let asked = CreateRepository { name, storage_namespace, default_branch: form.optional("branch")? };
    let repository = visit.call(Service::create_repository, asked).await?;
    if form.get("start") == "samples" {
        braid_gateway::add_samples(&visit.service, &repository)
            .await
            .map_err(braid_types::Error::that_may_have_happened)?;
    }
    done(&Link::of(&repository.name, if form.get("start") == "import" { "import" } else { "" }), "created")
}
