//! Object listings of one snapshot, in pages or as a cursor.

use std::borrow::Cow;
use std::sync::Arc;

use braid_boxed::boxed;
use braid_kv::Snapshot;
use braid_policy::PathFilter;
use braid_tree::{Cursor, EntryView, ListQuery, Listed, ListedItems, list_page};
use braid_types::{ObjectPath, PathPrefix, RefExpression, RepositoryName, Result};
use bytes::Bytes;

use super::open::{OpenRef, RefRead};
use super::stat::ObjectLookup;
use crate::context::Context;
use crate::context::shared_reads::Arrival;
use crate::model::restriction::visible_only;
use crate::operation::read::open::{open_ref, open_streamed_ref};
use crate::scope::Scope;
use crate::transaction::page::{Page, PagePosition, PageRequest};
use crate::view::Object;

/// A request to list objects.
#[derive(Debug, Clone, Default)]
pub struct ListRequest {
    /// Only paths that begin with it.
    pub prefix: PathPrefix,
    /// Paths that contain it after the prefix are grouped into one common prefix; empty for none.
    pub delimiter: String,
    /// Only paths after it; empty for all.
    pub after: String,
    /// When the request [arrived](Context::note_arrival), if it has waited since. Any state that was read after that can answer it.
    pub arrival: Option<Arrival>,
}

/// One item of a listing.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Listing {
    /// An object.
    Object(Object),
    /// A prefix that several paths share, up to and including the delimiter.
    CommonPrefix(String),
}

/// One item of a listing, read in place.
#[derive(Debug)]
pub enum ListingView<'a> {
    /// An object.
    Object {
        /// Its path.
        path: Cow<'a, str>,
        /// Its entry.
        entry: EntryView<'a>,
        /// As [`Object::namespace`].
        namespace: &'a str,
    },
    /// A prefix that several paths share, up to and including the delimiter.
    CommonPrefix(String),
}

/// A cursor over all items of a listing, in order, from one snapshot.
pub struct ObjectCursor {
    cursor: Box<dyn Cursor>,
    query: ListQuery,
    namespace: Arc<str>,
    done: bool,
    // Keeps the cursor's snapshot alive.
    _snapshot: Arc<dyn Snapshot>,
}

/// Consecutive items of a listing, in their stored form.
#[derive(Debug)]
pub struct StoredListings {
    items: ListedItems,
    namespace: Arc<str>,
}

impl StoredListings {
    /// Returns the number of items.
    pub fn count(&self) -> usize {
        self.items.len()
    }

    /// Reads an item in place. `index` must be less than [`count`](Self::count). Reuse `buffer` for all items.
    #[inline]
    pub fn view<'a>(&'a self, index: usize, buffer: &'a mut Vec<u8>) -> Result<ListingView<'a>> {
        if let Some((path, entry)) = self.items.valid_object(index, buffer) {
            return Ok(ListingView::Object { path: path.into(), entry, namespace: &self.namespace });
        }
        let name = self.items.name(index);
        Ok(match self.items.entry_view(index)? {
            Some(entry) => {
                ListingView::Object { path: ObjectPath::text_of_key(name), entry, namespace: &self.namespace }
            }
            None => ListingView::CommonPrefix(common_prefix(name)),
        })
    }

    fn decode(self) -> Result<Vec<Listing>> {
        let listing = |listed: &Listed| match listed {
            Listed::Record(record) => Object::from_record(record, &self.namespace).map(Listing::Object),
            Listed::CommonPrefix(prefix) => Ok(Listing::CommonPrefix(common_prefix(prefix))),
        };
        self.items.into_vec().iter().map(listing).collect()
    }
}

impl ObjectCursor {
    /// Returns at most `limit` further items; empty at the end.
    #[boxed]
    pub async fn next_items(&mut self, limit: usize) -> Result<Vec<Listing>> {
        self.next_stored(limit).await?.decode()
    }

    /// As [`next_items`](Self::next_items), for a caller that needs no copies of them.
    #[boxed]
    pub async fn next_stored(&mut self, limit: usize) -> Result<StoredListings> {
        let namespace = Arc::clone(&self.namespace);
        if self.done {
            return Ok(StoredListings { items: ListedItems::default(), namespace });
        }
        self.query.limit = limit;
        let page = list_page(&mut *self.cursor, &self.query).await?;
        match page.next_after {
            Some(after) => self.query.after = Some(after),
            None => self.done = true,
        }
        Ok(StoredListings { items: page.items, namespace })
    }
}

/// Returns one page of the objects at `reference`.
#[boxed]
pub async fn list_objects(
    context: &Context,
    scope: &dyn Scope,
    visible: &PathFilter,
    repository: &RepositoryName,
    reference: &RefExpression,
    list: &ListRequest,
    page: &PageRequest,
) -> Result<Page<Listing>> {
    let (items, next_token) =
        list_stored_objects(context, scope, visible, repository, reference, list, page).await?;
    Ok(Page { items: items.decode()?, next_token })
}

/// As [`list_objects`], for a caller that needs no copies. Returns the items and [`Page::next_token`].
#[boxed]
pub async fn list_stored_objects(
    context: &Context,
    scope: &dyn Scope,
    visible: &PathFilter,
    repository: &RepositoryName,
    reference: &RefExpression,
    list: &ListRequest,
    page: &PageRequest,
) -> Result<(StoredListings, String)> {
    let extent = [
        "objects",
        repository.as_str(),
        reference.text(),
        list.prefix.as_str(),
        &list.delimiter,
        &list.after,
    ];
    let mut position = PagePosition::of(context, page, &extent).await?;
    let (listed, after) =
        (Some(list.prefix.as_bytes()), position.after.as_deref().unwrap_or(list.after.as_bytes()));
    let open = open_ref(
        context,
        scope,
        RefRead { repository, reference, paths: &[], listed, after, arrival: list.arrival },
        position.pinned.take(),
    )
    .await?;
    let mut cursor = build_object_cursor(visible, &open, list);
    let start = position.start_in(open.snapshot);
    if let Some(after) = &start.after {
        cursor.query.after = Some(Bytes::copy_from_slice(after));
    }
    let items = cursor.next_stored(page.limit()).await?;
    let next_token = match &cursor.query.after {
        Some(after) if !cursor.done => start.token_after(after),
        _ => String::new(),
    };
    Ok((items, next_token))
}

/// Returns a cursor over all objects at `reference`, from one snapshot.
#[boxed]
pub async fn open_object_cursor(
    context: &Context,
    scope: &dyn Scope,
    visible: &PathFilter,
    repository: &RepositoryName,
    reference: &RefExpression,
    list: &ListRequest,
) -> Result<ObjectCursor> {
    let (listed, after) = (Some(list.prefix.as_bytes()), list.after.as_bytes());
    let open = open_streamed_ref(
        context,
        scope,
        RefRead { repository, reference, paths: &[], listed, after, arrival: list.arrival },
    )
    .await?;
    Ok(build_object_cursor(visible, &open, list))
}

/// Returns a cursor over the objects of a state that is already open.
pub fn open_object_cursor_in(
    visible: &PathFilter,
    lookup: &ObjectLookup,
    list: &ListRequest,
) -> ObjectCursor {
    build_object_cursor(visible, &lookup.open, list)
}

pub(super) fn build_object_cursor(visible: &PathFilter, open: &OpenRef, list: &ListRequest) -> ObjectCursor {
    let given = |text: &str| (!text.is_empty()).then(|| Bytes::copy_from_slice(text.as_bytes()));
    let query = ListQuery {
        prefix: Bytes::copy_from_slice(list.prefix.as_bytes()),
        delimiter: given(&list.delimiter),
        after: given(&list.after),
        limit: 0,
    };
    let cursor = visible_only(open.view.cursor_under(&open.snapshot, list.prefix.as_bytes()), visible);
    let namespace = Arc::clone(&open.repository.storage_namespace);
    ObjectCursor { cursor, query, namespace, done: false, _snapshot: Arc::clone(&open.snapshot) }
}

/// A common prefix ends at a delimiter, which is UTF-8 between whole characters of a path.
fn common_prefix(prefix: &[u8]) -> String {
    String::from_utf8_lossy(prefix).into_owned()
}
