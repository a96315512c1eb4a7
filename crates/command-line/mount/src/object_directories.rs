//! Directories derived from listings of objects, where the service cannot list them: below a mounted prefix that is no directory.
//! The results are those that the service would give.

use std::collections::BTreeMap;
use std::sync::Arc;

use braid_client::{ListItem, ListObjects};
use braid_types::{CommitId, FilePath, PathPrefix, Result};

use crate::directories::Status;
use crate::listing::{Item, Page};
use crate::source::{Source, reference};

/// Number of paths that one request asks for.
const PAGE_PATHS: u32 = 1000;

/// Builds the request for a page of the entries of a directory.
pub(crate) fn build_request(
    source: &Source,
    commit: CommitId,
    prefix: &str,
    after: &str,
    count: u32,
) -> Result<ListObjects> {
    Ok(ListObjects {
        repository: source.repository.clone(),
        reference: reference(commit),
        prefix: PathPrefix::new(prefix)?,
        delimiter: Some("/".to_owned()),
        after: Some(PathPrefix::new(after)?).filter(|after| !after.is_empty()),
        page_size: Some(count),
        page_token: None,
    })
}

pub(crate) fn convert_item(listed: ListItem) -> Item {
    match listed {
        ListItem::Object(object) => Item::File(Arc::new(object)),
        ListItem::CommonPrefix(path) => Item::Directory(path.as_str().into()),
    }
}

/// Returns items in the order of their paths, and whether more follow.
async fn list(
    source: &Source,
    commit: CommitId,
    prefix: &str,
    after: &str,
    count: u32,
) -> Result<(Vec<Item>, bool)> {
    let request = build_request(source, commit, prefix, after, count)?;
    let page = Box::pin(source.patiently(|| source.client.list_objects(request.clone()))).await?;
    let has_more = page.next_page_token.is_some() && !page.items.is_empty();
    Ok((page.items.into_iter().map(convert_item).collect(), has_more))
}

pub(crate) async fn page(source: &Source, commit: CommitId, prefix: &str, after: &str) -> Result<Page> {
    let (mut named, mut last, mut has_more) = (BTreeMap::new(), [prefix, after].concat(), true);
    while has_more && named.is_empty() {
        let mut items;
        (items, has_more) = list(source, commit, prefix, &last, PAGE_PATHS).await?;
        if let Some(item) = items.last().filter(|_| has_more) {
            item.path().clone_into(&mut last);
            // The path `a.txt` comes before `a/`, but the name `a` belongs on this page.
            for end in prefix.len() + 1..last.len() {
                if last.as_bytes()[end] < b'/' {
                    items.extend(directory(source, commit, &last[..end]).await?.map(|found| found.item));
                }
            }
        }
        for item in items.into_iter().filter(|item| item.name() > after && FilePath::is_name(item.name())) {
            // A file comes first, and hides a directory of its name.
            named.entry(item.name().to_owned()).or_insert(item);
        }
    }
    Ok(Page::new(commit, named.into_values().collect(), has_more))
}

pub(crate) async fn status(source: &Source, commit: CommitId, path: &str) -> Result<Option<Status>> {
    match list(source, commit, path, "", 1).await?.0.pop() {
        Some(Item::File(object)) if object.path.as_str() == path => {
            Ok(Some(Status { attributes: object.entry.metadata.clone(), item: Item::File(object) }))
        }
        Some(_) => directory(source, commit, path).await,
        None => Ok(None),
    }
}

/// Returns the directory at a path if there are objects in it, with the attributes of its marker.
pub(crate) async fn directory(source: &Source, commit: CommitId, path: &str) -> Result<Option<Status>> {
    let prefix = [path, "/"].concat();
    let attributes = match list(source, commit, &prefix, "", 1).await?.0.pop() {
        Some(Item::File(marker)) if marker.path.as_str() == prefix => marker.entry.metadata.clone(),
        Some(_) => BTreeMap::new(),
        None => return Ok(None),
    };
    Ok(Some(Status { item: Item::Directory(prefix.into()), attributes }))
}
