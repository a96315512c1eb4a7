//! Stores that do not list in byte order.
//!
//! Some stores list a directory before the names that begin like it: `a/1` before `a.csv`. Pages that start
//! after an address would then skip objects. So every page is checked, and after the first one that is out
//! of order the import begins again, on whole listings that are sorted in memory. A page that does not advance at all arrives as
//! [`Code::Corrupt`].

use std::sync::Arc;

use braid_boxed::boxed;
use braid_catalog::{ImportSource, ImportStore, Importable, InventoryStore};
use braid_types::{Code, Error, Result};
use futures::future::try_join_all;

/// Maximum number of objects that are sorted for one import. Each takes about 200 bytes of memory.
const MAX_SORTED: usize = 5_000_000;
/// Number of objects in a page of a sorted listing.
const PAGE: usize = 1000;

/// The subject of the error about a listing that is out of order.
const UNORDERED: &str = "order of a listing";

/// A store whose pages are in byte order, or fail.
pub(super) struct OrderedStore {
    inner: Arc<dyn ImportStore>,
    /// The objects of all sources, if they were listed ahead.
    sorted: Option<Vec<Importable>>,
}

impl OrderedStore {
    /// Passes on the pages of a store.
    pub(super) fn checking(inner: &Arc<dyn ImportStore>) -> Self {
        Self { inner: Arc::clone(inner), sorted: None }
    }

    /// Lists all sources, and serves pages from memory.
    pub(super) async fn sorting(inner: &Arc<dyn ImportStore>, sources: &[ImportSource]) -> Result<Self> {
        let mut sorted = Vec::new();
        for source in sources {
            let ImportSource::Prefix { uri, .. } = source else { continue };
            sorted.append(&mut inner.list_all(uri).await?);
            if sorted.len() > MAX_SORTED {
                let message = format!(
                    "the store of '{uri}' does not list in order, so an import can have at most {MAX_SORTED} \
                     objects: import its directories one by one"
                );
                return Err(Error::new(Code::LimitExceeded, uri, message));
            }
        }
        sorted.sort_unstable_by(|left, right| left.address.cmp(&right.address));
        sorted.dedup_by(|left, right| left.address == right.address);
        Ok(Self { sorted: Some(sorted), ..Self::checking(inner) })
    }
}

#[boxed]
impl ImportStore for OrderedStore {
    fn check(&self, namespace: &str, source: &ImportSource) -> Result<()> {
        self.inner.check(namespace, source)
    }

    async fn list(&self, uri: &str, after: Option<&str>) -> Result<Vec<Importable>> {
        if let Some(sorted) = &self.sorted {
            let first =
                sorted.partition_point(|object| *object.address < *uri || Some(&*object.address) <= after);
            let objects = sorted[first..].iter().take_while(|object| object.address.starts_with(uri));
            return Ok(objects.take(PAGE).cloned().collect());
        }
        let page = self.inner.list(uri, after).await.map_err(|error| listing_error(error, uri))?;
        let addresses = after.into_iter().chain(page.iter().map(|object| object.address.as_str()));
        if addresses.is_sorted_by(|left, right| left < right) { Ok(page) } else { Err(unordered(uri)) }
    }

    async fn list_all(&self, uri: &str) -> Result<Vec<Importable>> {
        self.inner.list_all(uri).await
    }

    async fn first(&self, uri: &str, after: Option<&str>) -> Result<Option<String>> {
        match self.inner.first(uri, after).await.map_err(|error| listing_error(error, uri))? {
            Some(first) if Some(first.as_str()) <= after => Err(unordered(uri)),
            first => Ok(first),
        }
    }

    fn can_seek(&self, uri: &str) -> bool {
        self.sorted.is_none() && self.inner.can_seek(uri)
    }

    fn inventories(&self) -> Option<&dyn InventoryStore> {
        self.inner.inventories()
    }

    async fn find(&self, uri: &str) -> Result<Importable> {
        self.inner.find(uri).await
    }
}

/// Checks that a listing which begins after an address skips nothing. One that begins after `a.csv` must still reach `a/1`, and no
/// page would show that it does not.
pub(super) async fn check_start(store: &dyn ImportStore, uri: &str, after: &str) -> Result<()> {
    if !store.can_seek(uri) {
        return Ok(());
    }
    let ends = (uri.len()..after.len()).filter(|end| after.as_bytes()[*end] < b'/');
    let checks: Vec<_> = ends.map(|end| check_directory(store, &after[..end])).collect();
    try_join_all(checks).await.map(drop)
}

/// Checks that the directory `name`, if it exists, is listed after the names that begin like it and sort before it.
async fn check_directory(store: &dyn ImportStore, name: &str) -> Result<()> {
    let directory = format!("{name}/");
    if name.ends_with('/') || store.first(&directory, None).await?.is_none() {
        return Ok(());
    }
    match store.first(name, Some(&format!("{name}.{}", char::MAX))).await? {
        Some(next) if next.starts_with(&directory) => Ok(()),
        _ => Err(unordered(name)),
    }
}

pub(super) fn is_unordered(error: &Error) -> bool {
    error.subject() == UNORDERED
}

fn unordered(uri: &str) -> Error {
    Error::new(Code::Internal, UNORDERED, format!("the store lists '{uri}' out of order"))
}

fn listing_error(error: Error, uri: &str) -> Error {
    if error.code() == Code::Corrupt { unordered(uri) } else { error }
}
