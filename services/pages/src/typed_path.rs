//! What a path without a slash at its end means: the object if there is one, and else the folder.

use braid_metadata::Service;
use braid_policy::{Action, Resource};
use braid_types::{Code, PathPrefix, RefExpression, Result};
use braid_wire::ListObjects;

use crate::visit::{Answer, Visit, redirect};

/// The pages, beside that of an object, that show what a ref has at a path.
const PAGES: [&str; 9] = ["", "rows", "search", "blame", "commits", "archive", "as-of", "upload", "import"];

/// Answers a request. If its path can only mean a folder, it leads to the same page for that folder.
pub(crate) async fn answer(visit: &Visit) -> Answer {
    let route = visit.route;
    let is_of_path = route.method == "GET" && visit.repository.is_some();
    if is_of_path
        && PAGES.contains(&route.name)
        && let Some(folder) = folder_meant(visit).await?
    {
        return Ok(redirect(&visit.here_without(&["path"]).with("path", folder)));
    }
    let answer = (route.handler)(visit).await;
    // An object is looked for first, so that its page needs no further request.
    let is_missing = answer
        .as_ref()
        .is_err_and(|error| matches!(error.code(), Code::ObjectNotFound | Code::PermissionDenied));
    if is_of_path
        && route.name == "object"
        && is_missing
        && let Ok(Some(folder)) = folder_meant(visit).await
    {
        return Ok(redirect(&visit.link("").with("ref", visit.query.get("ref")).with("path", folder)));
    }
    answer
}

async fn folder_meant(visit: &Visit) -> Result<Option<String>> {
    let path = visit.query.get("path");
    if path.is_empty() || path.ends_with('/') {
        return Ok(None);
    }
    let reference = visit.place().await?.reference;
    Ok(is_only_folder(visit, &reference, path).await?.then(|| format!("{path}/")))
}

/// Returns whether the user sees a folder of this name, and no object.
pub(crate) async fn is_only_folder(visit: &Visit, reference: &RefExpression, name: &str) -> Result<bool> {
    Ok(first_path(visit, reference, &format!("{name}/")).await?.is_some()
        && first_path(visit, reference, name).await?.as_deref() != Some(name))
}

/// Returns the first object or folder with a prefix that the user may list.
async fn first_path(visit: &Visit, reference: &RefExpression, prefix: &str) -> Result<Option<String>> {
    let repository = visit.repository().clone();
    let may = visit.may(Action::ListObjects, Resource::Within(repository.as_str(), reference.base(), prefix));
    let Some(prefix) = PathPrefix::new(prefix).ok().filter(|_| may) else { return Ok(None) };
    let asked = ListObjects {
        repository,
        reference: reference.clone(),
        prefix,
        delimiter: Some("/".to_owned()),
        after: None,
        page_size: Some(1),
        page_token: None,
    };
    let (page, mut first) = (visit.call(Service::list_objects_in_place, asked).await?, None);
    page.items.visit(0..page.items.count().min(1), &mut |item| first = Some(item.name().to_owned()))?;
    Ok(first)
}
