//! Directories, a page at a time. A page of a commit never changes, so it is kept while there is room.

use std::sync::Arc;

use braid_client::{ListItem, Object};
use braid_memory_cache::{AsyncCache, CacheBuilder};
use braid_types::{CommitId, Error, Result};

use crate::read_ahead::Streak;
use crate::source::Source;

/// Number of items that one request asks for.
const PAGE_ITEMS: u32 = 1000;
/// Size of the pages that are kept.
const CACHE_BYTES: u64 = 256 << 20;

/// An entry of a directory.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Item {
    File(Arc<Object>),
    /// Its path, with the slash.
    Directory(Arc<str>),
}

#[derive(Debug, Default)]
pub(crate) struct Page {
    /// Sorted by path.
    pub(crate) items: Vec<Item>,
    /// The object that has the directory's attributes.
    pub(crate) marker: Option<Object>,
    pub(crate) next: Option<Position>,
    pub(crate) streak: Streak,
}

/// Where a page begins.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub(crate) struct Position {
    after: String,
    /// The files before it whose names a directory after it can still have.
    files: Vec<String>,
}

pub(crate) struct Listings {
    source: Source,
    pages: AsyncCache<(CommitId, Arc<str>, Position), Arc<Page>, Error>,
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
}

impl Page {
    /// Leaves out what a file system cannot have: odd names, and a directory beside a file of its name.
    fn new(directory: &str, mut position: Position, listed: Vec<ListItem>, has_more: bool) -> Self {
        let mut page = Self::default();
        for listed in listed {
            let item = match listed {
                ListItem::Object(object) if object.path.as_str() == directory => {
                    directory.clone_into(&mut position.after);
                    page.marker = Some(object);
                    continue;
                }
                ListItem::Object(object) => Item::File(Arc::new(object)),
                ListItem::CommonPrefix(path) => Item::Directory(path.as_str().into()),
            };
            let (path, name) = (item.path(), item.name());
            path.clone_into(&mut position.after);
            position.files.retain(|file| path.starts_with(file.as_str()));
            if matches!(name, "" | "." | "..") || name.contains('\0') {
                tracing::warn!(path, "left out of the mount: no file can have this name");
            } else if position.files.iter().any(|file| path.strip_suffix('/') == Some(file)) {
                tracing::warn!(path, "left out of the mount: a file has the same name");
            } else {
                position.files.extend(matches!(item, Item::File(_)).then(|| path.to_owned()));
                page.items.push(item);
            }
        }
        Self { next: has_more.then_some(position), ..page }
    }

    pub(crate) fn find(&self, path: &str) -> Option<usize> {
        self.items.binary_search_by(|item| item.path().cmp(path)).ok()
    }

    fn bytes(&self) -> usize {
        let bytes = |item: &Item| match item {
            Item::File(object) => {
                let attributes =
                    object.entry.metadata.iter().map(|(key, value)| 64 + key.len() + value.len());
                320 + item.path().len() + object.entry.address.len() + attributes.sum::<usize>()
            }
            Item::Directory(path) => 64 + path.len(),
        };
        512 + self.items.iter().map(bytes).sum::<usize>()
    }
}

impl Listings {
    pub(crate) fn new(source: Source) -> Self {
        let pages = CacheBuilder::new(CACHE_BYTES).lru();
        Self { source, pages: pages.weigher(|_, page: &Arc<Page>| page.bytes()).build_async() }
    }

    pub(crate) async fn page(
        &self,
        commit: CommitId,
        directory: &Arc<str>,
        position: Position,
    ) -> Result<Arc<Page>> {
        let key = (commit, Arc::clone(directory), position.clone());
        let load = async {
            let listed = self.source.list(commit, directory, &position.after, PAGE_ITEMS).await?;
            let has_more = listed.next_page_token.is_some() && !listed.items.is_empty();
            Ok(Arc::new(Page::new(directory, position, listed.items, has_more)))
        };
        self.pages.try_get_with(&key, load).await
    }

    /// Returns an entry with its page. One beyond the first page is asked for alone, so a large directory is not listed.
    pub(crate) async fn find(
        &self,
        commit: CommitId,
        directory: &Arc<str>,
        name: &str,
    ) -> Result<Option<(Item, Option<Arc<Page>>)>> {
        let page = self.page(commit, directory, Position::default()).await?;
        let (file, below) = (format!("{directory}{name}"), format!("{directory}{name}/"));
        if let Some(index) = page.find(&file).or_else(|| page.find(&below)) {
            return Ok(Some((page.items[index].clone(), Some(page))));
        }
        if page.next.as_ref().is_none_or(|next| below <= next.after) {
            return Ok(None);
        }
        if let Some(object) = self.source.stat(commit, &file).await? {
            return Ok(Some((Item::File(Arc::new(object)), None)));
        }
        let exists = !self.source.list(commit, &below, "", 1).await?.items.is_empty();
        Ok(exists.then(|| (Item::Directory(below.into()), None)))
    }
}

#[cfg(test)]
pub(crate) mod tests {
    use braid_types::{AddressType, Entry, ObjectPath, PathPrefix, Time};

    use super::*;

    pub(crate) fn object(path: &str, generation: u64) -> Object {
        let (address, checksum, content_type, metadata) = Default::default();
        let entry = Entry {
            address,
            address_type: AddressType::Full,
            size: 1,
            checksum,
            content_type,
            metadata,
            mtime: Time::default(),
        };
        Object { path: ObjectPath::new(path).unwrap(), entry, generation }
    }

    fn page(position: Position, paths: &[&str]) -> Page {
        let item = |path: &&str| match path.ends_with('/') && *path != "d/" {
            true => ListItem::CommonPrefix(PathPrefix::new(*path).unwrap()),
            false => ListItem::Object(object(path, 1)),
        };
        Page::new("d/", position, paths.iter().map(item).collect(), true)
    }

    #[test]
    fn no_name_appears_twice_even_across_pages_and_none_is_odd() {
        let first = page(Position::default(), &["d/", "d/.", "d/../", "d//", "d/a", "d/a.txt"]);
        let second = page(first.next.clone().unwrap(), &["d/a/", "d/b\0", "d/b/"]);
        let names: Vec<_> = first.items.iter().chain(&second.items).map(Item::name).collect();
        assert_eq!((names, first.marker.is_some()), (vec!["a", "a.txt", "b"], true));
    }
}
