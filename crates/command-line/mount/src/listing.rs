//! Directories, a page at a time. A page of a commit never changes, so it is kept while there is room.

use std::collections::BTreeMap;
use std::sync::{Arc, Weak};

use braid_client::Object;
use braid_resources::memory_cache::{AsyncCache, CacheBuilder};
use braid_types::{CommitId, Error, Result};
use futures::future;

use crate::directories::{Directories, Status};
use crate::read_ahead::Streak;
use crate::resources::{MountId, MountResources};
use crate::walk::{FETCHED_BYTES, WalkCredit, choose_first_directory};

/// Number of items that one request asks for.
pub(crate) const PAGE_ITEMS: usize = 1024;
/// The memory that a page takes beside its items.
pub(crate) const PAGE_BYTES: usize = 512;
/// Number of kept pages that a lookup goes through. Beyond them, a request costs less.
const SEARCHED_PAGES: usize = 128;
/// The memory that fetching a page takes: its messages, and the items that are made of them.
const PAGE_TRANSFER_BYTES: u64 = 1 << 20;

/// An entry of a directory.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Item {
    File(Arc<Object>),
    /// Its path, with the slash.
    Directory(Arc<str>),
}

#[derive(Debug)]
pub(crate) struct Page {
    pub(crate) commit: CommitId,
    /// Sorted by name.
    pub(crate) items: Vec<Item>,
    /// The name after which the next page begins.
    pub(crate) next: Option<String>,
    pub(crate) streak: Streak,
}

/// A page of a directory, by the name after which it begins.
type PageKey = (MountId, CommitId, Arc<str>, String);
type StatusKey = (MountId, CommitId, String);

/// The pages that the mounts of a process keep, and the entries that they have asked for alone.
pub(crate) struct ListingCache {
    pages: AsyncCache<PageKey, Arc<Page>, Error>,
    statuses: AsyncCache<StatusKey, Option<Arc<Status>>, Error>,
}

pub(crate) struct Listings {
    directories: Directories,
    mount: MountId,
    resources: Arc<MountResources>,
    credit: WalkCredit,
}

impl Item {
    pub(crate) fn path(&self) -> &str {
        match self {
            Self::File(object) => object.path.as_str(),
            Self::Directory(path) => path,
        }
    }

    pub(crate) fn name(&self) -> &str {
        let path = self.path().strip_suffix('/').unwrap_or(self.path());
        path.rsplit('/').next().unwrap_or_default()
    }

    pub(crate) fn bytes(&self) -> usize {
        match self {
            Self::File(object) => {
                320 + self.path().len() + object.entry.address.len() + bytes_of(&object.entry.metadata)
            }
            Self::Directory(path) => 64 + path.len(),
        }
    }
}

fn bytes_of(attributes: &BTreeMap<String, String>) -> usize {
    attributes.iter().map(|(key, value)| 64 + key.len() + value.len()).sum()
}

impl Page {
    pub(crate) fn new(commit: CommitId, mut items: Vec<Item>, has_more: bool) -> Self {
        let next = items.last().filter(|_| has_more).map(|last| last.name().to_owned());
        for item in items.extract_if(.., |item| item.name().contains('\0')) {
            tracing::warn!(path = item.path(), "left out of the mount: no local file can have this name");
        }
        Self { commit, streak: Streak::new(items.len()), items, next }
    }

    pub(crate) fn find(&self, name: &str) -> Option<usize> {
        self.items.binary_search_by(|item| item.name().cmp(name)).ok()
    }

    pub(crate) fn bytes(&self) -> usize {
        PAGE_BYTES + self.items.iter().map(Item::bytes).sum::<usize>()
    }
}

impl ListingCache {
    pub(crate) fn new(bytes: u64) -> Self {
        let pages = CacheBuilder::new(bytes - bytes / 16).lru().weigher(|_, page: &Arc<Page>| page.bytes());
        let statuses = CacheBuilder::new(bytes / 16).lru().weigher(
            |(_, _, path): &StatusKey, status: &Option<Arc<Status>>| {
                256 + path.len()
                    + status.as_ref().map_or(0, |found| found.item.bytes() + bytes_of(&found.attributes))
            },
        );
        Self { pages: pages.build_async(), statuses: statuses.build_async() }
    }
}

impl Listings {
    pub(crate) fn new(directories: Directories, mount: MountId, resources: Arc<MountResources>) -> Self {
        Self { directories, mount, resources, credit: WalkCredit::default() }
    }

    pub(crate) async fn page(
        &self,
        commit: CommitId,
        directory: &Arc<str>,
        after: &str,
    ) -> Result<Arc<Page>> {
        let load = async {
            let _reservation = self.resources.transfers.reserve(self.mount, PAGE_TRANSFER_BYTES).await;
            Box::pin(self.directories.page(commit, directory, after)).await.map(Arc::new)
        };
        let key = (self.mount, commit, Arc::clone(directory), after.to_owned());
        self.resources.listings.pages.try_get_with(&key, load).await
    }

    /// Notes that a program begins to list a directory, which is an item of `listed_in`. If that looks like a walk, and the
    /// directory is not kept, this fetches it together with its neighbours and all that is in them, as far as one request goes.
    pub(crate) async fn fetch_ahead(&self, commit: CommitId, directory: &Arc<str>, listed_in: &Weak<Page>) {
        self.credit.note_listing();
        let Some(parent) = self.directories.find_parent(directory) else { return };
        if self.is_kept(commit, directory) || !self.credit.try_take() {
            return;
        }
        let memory = self.resources.transfers.reserve_spare(self.mount, PAGE_TRANSFER_BYTES + FETCHED_BYTES);
        let Some(_reservation) = memory else { return };
        let listed_in = listed_in.upgrade();
        let name = directory[parent.len()..].trim_end_matches('/');
        let earlier = listed_in.as_ref().and_then(|page| page.items.get(..page.find(name)?));
        let first =
            choose_first_directory(directory, earlier.unwrap_or_default(), |path| self.is_kept(commit, path));
        // After a failure, the directory is asked for alone, and the program gets the error of that request.
        let Ok(fetched) = Box::pin(self.directories.list_subtrees(commit, parent, &first)).await else {
            return;
        };
        self.credit.refund(&fetched);
        for (path, page) in fetched.pages {
            let key = (self.mount, commit, path, String::new());
            self.resources.listings.pages.try_get_with(&key, future::ok(Arc::new(page))).await.ok();
        }
    }

    fn is_kept(&self, commit: CommitId, directory: &Arc<str>) -> bool {
        self.resources.listings.pages.contains_key(&(
            self.mount,
            commit,
            Arc::clone(directory),
            String::new(),
        ))
    }

    pub(crate) async fn status(&self, commit: CommitId, path: &str) -> Result<Option<Arc<Status>>> {
        let load = async { Ok(Box::pin(self.directories.status(commit, path)).await?.map(Arc::new)) };
        self.resources.listings.statuses.try_get_with(&(self.mount, commit, path.to_owned()), load).await
    }

    /// Returns an entry with its page. One beyond the pages that are kept is asked for alone, so a large directory is not listed.
    pub(crate) async fn find(
        &self,
        commit: CommitId,
        directory: &Arc<str>,
        name: &str,
    ) -> Result<Option<(Item, Option<Arc<Page>>)>> {
        let mut page = self.page(commit, directory, "").await?;
        for _ in 0..SEARCHED_PAGES {
            let Some(after) = page.next.clone().filter(|after| name > after.as_str()) else {
                return Ok(page.find(name).map(|index| (page.items[index].clone(), Some(page))));
            };
            let key = (self.mount, commit, Arc::clone(directory), after);
            let Some(next) = self.resources.listings.pages.get(&key).await else { break };
            page = next;
        }
        let status = self.status(commit, &format!("{directory}{name}")).await?;
        Ok(status.map(|found| (found.item.clone(), None)))
    }
}

#[cfg(test)]
pub(crate) mod tests {
    use braid_types::{AddressType, ChecksumSource, Entry, ObjectPath, Time};

    use super::*;

    pub(crate) fn object(path: &str, generation: u64) -> Object {
        let (address, checksum, content_type, metadata) = Default::default();
        let entry = Entry {
            address,
            address_type: AddressType::Full,
            size: 1,
            checksum,
            checksum_source: ChecksumSource::Unknown,
            content_type,
            metadata,
            mtime: Time::default(),
        };
        Object { path: ObjectPath::new(path).unwrap(), entry, generation }
    }

    #[test]
    fn a_name_with_a_zero_byte_is_left_out_but_can_end_a_page() {
        let file = |path| Item::File(Arc::new(object(path, 1)));
        let items = vec![Item::Directory("d/a/".into()), file("d/a.txt"), file("d/b\0")];
        let page = Page::new(CommitId::from_bytes([0; 32]), items, true);
        assert_eq!(["a", "a.txt", "b\0"].map(|name| page.find(name)), [Some(0), Some(1), None]);
        assert_eq!(page.next.as_deref(), Some("b\0"));
    }
}
