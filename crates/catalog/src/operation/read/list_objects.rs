//! Object listings of one snapshot, in pages or as a cursor.

use std::sync::Arc;

use braid_kv::Snapshot;
use braid_tree::{Cursor, EntryView, ListQuery, Listed, list_page};
use braid_types::{ObjectPath, PathPrefix, RefExpression, RepositoryName, Result};
use bytes::Bytes;

use crate::context::Context;
use crate::load::load_repository;
use crate::page::{Page, PageRequest, PageStart};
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
        path: &'a str,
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

impl ObjectCursor {
    /// Returns at most `limit` further items; empty at the end.
    pub async fn next_items(&mut self, limit: usize) -> Result<Vec<Listing>> {
        self.next_converted(limit, listing).await
    }

    /// As [`next_items`](Self::next_items), for a caller that needs no copies of them.
    pub async fn map_next_items<T>(
        &mut self,
        limit: usize,
        mut convert: impl FnMut(ListingView<'_>) -> Result<T>,
    ) -> Result<Vec<T>> {
        self.next_converted(limit, |listed, namespace| convert(view(listed, namespace)?)).await
    }

    async fn next_converted<T>(
        &mut self,
        limit: usize,
        mut convert: impl FnMut(&Listed, &Arc<str>) -> Result<T>,
    ) -> Result<Vec<T>> {
        if self.done {
            return Ok(Vec::new());
        }
        self.query.limit = limit;
        let page = list_page(&mut *self.cursor, &self.query).await?;
        match page.next_after {
            Some(after) => self.query.after = Some(after),
            None => self.done = true,
        }
        let mut items = Vec::with_capacity(page.items.len());
        for listed in &page.items {
            items.push(convert(listed, &self.namespace)?);
        }
        Ok(items)
    }
}

impl Context {
    /// Returns one page of the objects at `reference`.
    pub async fn list_objects(
        &self,
        repository: &RepositoryName,
        reference: &RefExpression,
        list: &ListRequest,
        page: &PageRequest,
    ) -> Result<Page<Listing>> {
        self.converted_page(repository, reference, list, page, listing).await
    }

    /// As [`list_objects`](Self::list_objects), for a caller that needs no copies of the items.
    pub async fn map_objects<T>(
        &self,
        repository: &RepositoryName,
        reference: &RefExpression,
        list: &ListRequest,
        page: &PageRequest,
        mut convert: impl FnMut(ListingView<'_>) -> Result<T>,
    ) -> Result<Page<T>> {
        self.converted_page(repository, reference, list, page, |listed, namespace| {
            convert(view(listed, namespace)?)
        })
        .await
    }

    async fn converted_page<T>(
        &self,
        repository: &RepositoryName,
        reference: &RefExpression,
        list: &ListRequest,
        page: &PageRequest,
        convert: impl FnMut(&Listed, &Arc<str>) -> Result<T>,
    ) -> Result<Page<T>> {
        let scope = [
            "objects",
            repository.as_str(),
            reference.text(),
            list.prefix.as_str(),
            &list.delimiter,
            &list.after,
        ];
        let start = PageStart::open(self, page, &scope).await?;
        let mut cursor = self.cursor_in(Arc::clone(&start.snapshot), repository, reference, list).await?;
        if let Some(after) = &start.after {
            cursor.query.after = Some(Bytes::copy_from_slice(after));
        }
        let items = cursor.next_converted(page.limit(), convert).await?;
        let next_token = match &cursor.query.after {
            Some(after) if !cursor.done => start.token_after(after),
            _ => String::new(),
        };
        Ok(Page { items, next_token })
    }

    /// Returns a cursor over all objects at `reference`, from one snapshot.
    pub async fn object_cursor(
        &self,
        repository: &RepositoryName,
        reference: &RefExpression,
        list: &ListRequest,
    ) -> Result<ObjectCursor> {
        self.cursor_in(self.snapshot().await?, repository, reference, list).await
    }

    pub(crate) async fn cursor_in(
        &self,
        snapshot: Arc<dyn Snapshot>,
        repository: &RepositoryName,
        reference: &RefExpression,
        list: &ListRequest,
    ) -> Result<ObjectCursor> {
        let repository = load_repository(&snapshot, repository).await?;
        let view = self.view(&snapshot, &repository, reference).await?;
        let given = |text: &str| (!text.is_empty()).then(|| Bytes::copy_from_slice(text.as_bytes()));
        let query = ListQuery {
            prefix: Bytes::copy_from_slice(list.prefix.as_bytes()),
            delimiter: given(&list.delimiter),
            after: given(&list.after),
            limit: 0,
        };
        let cursor = view.cursor(&snapshot);
        let namespace = repository.storage_namespace;
        Ok(ObjectCursor { cursor, query, namespace, done: false, _snapshot: snapshot })
    }
}

fn listing(listed: &Listed, namespace: &Arc<str>) -> Result<Listing> {
    match listed {
        Listed::Record(record) => Object::from_record(record, namespace).map(Listing::Object),
        Listed::CommonPrefix(prefix) => Ok(Listing::CommonPrefix(common_prefix(prefix))),
    }
}

#[inline]
fn view<'a>(listed: &'a Listed, namespace: &'a str) -> Result<ListingView<'a>> {
    Ok(match listed {
        Listed::Record(record) => ListingView::Object {
            path: ObjectPath::text_of_key(&record.key)?,
            entry: record.entry_view()?,
            namespace,
        },
        Listed::CommonPrefix(prefix) => ListingView::CommonPrefix(common_prefix(prefix)),
    })
}

/// A common prefix ends at a delimiter, which is UTF-8 between whole characters of a path.
fn common_prefix(prefix: &[u8]) -> String {
    String::from_utf8_lossy(prefix).into_owned()
}
