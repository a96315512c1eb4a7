//! Files and directories as the service defines them, so that the mount shows the tree that its other clients see.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use braid_client::{FileStatus, GetFileStatus, ListDirectory, ListObjects};
use braid_types::{Code, CommitId, Error, FilePath, Result};
use futures::{FutureExt, TryStreamExt};

use crate::listing::{Item, PAGE_ITEMS, Page};
use crate::object_directories;
use crate::source::{Source, reference};
use crate::walk::{FETCHED_OBJECTS, Subtrees};

/// A file or a directory.
pub(crate) struct Status {
    pub(crate) item: Item,
    pub(crate) attributes: BTreeMap<String, String>,
}

pub(crate) struct Directories {
    source: Source,
    /// Whether [`object_directories`] stands in for the service.
    lists_objects: AtomicBool,
}

fn item(status: FileStatus) -> Result<Item> {
    match (status.directory, status.object) {
        (true, _) => Ok(Item::Directory((status.path + "/").into())),
        (false, Some(object)) => Ok(Item::File(Arc::new(object))),
        (false, None) => {
            let message =
                format!("invalid response from the server: the file '{}' has no object", status.path);
            Err(Error::new(Code::Internal, "server", message))
        }
    }
}

impl Directories {
    pub(crate) fn new(source: Source) -> Self {
        Self { source, lists_objects: AtomicBool::new(false) }
    }

    /// Returns whether the mounted directory exists. A prefix that is no directory for the service, such as one with the name of a
    /// file, can be mounted too.
    pub(crate) async fn open_root(&self, commit: CommitId) -> Result<bool> {
        let root = self.source.directory.as_str();
        let Some(path) = root.strip_suffix('/') else { return Ok(true) };
        if FilePath::new(root).is_ok_and(|path| !path.is_root())
            && let Some(Status { item: Item::Directory(_), .. }) = self.status(commit, path).await?
        {
            return Ok(true);
        }
        let exists = object_directories::directory(&self.source, commit, path).await?.is_some();
        self.lists_objects.fetch_or(exists, Ordering::Relaxed);
        Ok(exists)
    }

    /// Lists the names after `after`. A directory that this commit lacks is empty, but a missing commit is an error.
    pub(crate) async fn page(&self, commit: CommitId, directory: &str, after: &str) -> Result<Page> {
        if self.lists_objects.load(Ordering::Relaxed) {
            return Box::pin(object_directories::page(&self.source, commit, directory, after)).await;
        }
        let Source { client, repository, .. } = &self.source;
        let mut request =
            ListDirectory::new(repository.clone(), reference(commit), FilePath::new(directory)?, after);
        (request.limit, request.with_objects) = (PAGE_ITEMS as u32, true);
        let list = || client.list_directory(request.clone()).try_collect::<Vec<_>>().boxed();
        let listed = match self.source.patiently(list).await {
            Err(error) if error.code() == Code::ObjectNotFound => Vec::new(),
            listed => listed?,
        };
        // A directory that has become a file is listed as that file.
        let within = listed.into_iter().filter(|entry| entry.path.starts_with(directory));
        let items = within.map(item).collect::<Result<Vec<_>>>()?;
        let has_more = items.len() >= PAGE_ITEMS;
        Ok(Page::new(commit, items, has_more))
    }

    /// Returns the directory that has this one, unless that is outside of the mount.
    pub(crate) fn find_parent<'a>(&self, directory: &'a str) -> Option<&'a str> {
        let end = directory.strip_suffix('/')?.rfind('/').map_or(0, |slash| slash + 1);
        (end >= self.source.directory.as_str().len()).then(|| &directory[..end])
    }

    /// Lists the objects in `parent` from its directory `first` on, with one request. That is a guess, so it waits for no outage.
    pub(crate) async fn list_subtrees(
        &self,
        commit: CommitId,
        parent: &str,
        first: &str,
    ) -> Result<Subtrees> {
        let request =
            object_directories::build_request(&self.source, commit, parent, first, FETCHED_OBJECTS)?;
        let page = self.source.client.list_objects(ListObjects { delimiter: None, ..request }).await?;
        let has_more = page.next_page_token.is_some();
        let objects = page.items.into_iter().map(object_directories::convert_item).collect();
        Ok(Subtrees::new(commit, parent, first, objects, has_more))
    }

    /// Returns what is at a path, which has no final slash.
    pub(crate) async fn status(&self, commit: CommitId, path: &str) -> Result<Option<Status>> {
        if self.lists_objects.load(Ordering::Relaxed) {
            return Box::pin(object_directories::status(&self.source, commit, path)).await;
        }
        let Source { client, repository, .. } = &self.source;
        let mut request = GetFileStatus::new(repository.clone(), reference(commit), FilePath::new(path)?);
        request.with_objects = true;
        let mut found = match self.source.patiently(|| client.get_file_status(request.clone())).await {
            Err(error) if error.code() == Code::ObjectNotFound => return Ok(None),
            found => found?,
        };
        let attributes = std::mem::take(&mut found.attributes);
        Ok(Some(Status { item: item(found)?, attributes }))
    }
}
