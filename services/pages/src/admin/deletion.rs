//! Deleting a repository. Its data stays in the bucket.

use askama::Template;
use braid_metadata::Service;
use braid_types::{Code, Error, Result};
use braid_wire::{DeleteRepository, GetRepository, Repository};

use crate::fields::invalid;
use crate::link::Link;
use crate::visit::{Answer, Visit, done};

#[derive(Template)]
#[template(path = "delete_repository.html")]
struct Page {
    repository: Repository,
    action: Link,
    back: Link,
}

async fn load(visit: &Visit) -> Result<Repository> {
    visit.call(Service::get_repository, GetRepository { repository: visit.repository().clone() }).await
}

pub(crate) async fn ask(visit: &Visit) -> Answer {
    let repository = load(visit).await?;
    let action = visit.link("delete-repository").with("id", repository.id);
    visit.page("Delete the repository", &Page { repository, action, back: visit.link("settings") })
}

pub(crate) async fn delete(visit: &Visit) -> Answer {
    let name = visit.repository();
    if visit.form.text("name") != name.as_str() {
        return Err(invalid(format!("nothing was deleted: type the name '{name}' to confirm")));
    }
    if load(visit).await?.id.to_string() != visit.query.get("id") {
        let message =
            format!("nothing was deleted, because '{name}' is another repository than the page showed");
        return Err(Error::new(Code::PreconditionFailed, name.as_str(), message));
    }
    let request = DeleteRepository { force: visit.form.has("force"), ..DeleteRepository::new(name.clone()) };
    visit.call(Service::delete_repository, request).await?;
    done(&Link::top(""), "repository-deleted")
}
