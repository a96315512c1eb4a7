//! Pages of lists.

use std::borrow::Cow;

use axum::response::{IntoResponse, Response};
use http::header::CONTENT_TYPE;
use serde::Serialize;
use utoipa::openapi::RefOr;
use utoipa::openapi::schema::{ArrayBuilder, ObjectBuilder, Ref, Schema};
use utoipa::{PartialSchema, ToSchema};

use crate::rest::query::MAX_AMOUNT;
use crate::rest::query::PageQuery;

/// A page of a list. The next one begins after the last of its items.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub(crate) struct Listed<T> {
    pagination: Pagination,
    results: Vec<T>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, ToSchema)]
pub(super) struct Pagination {
    has_more: bool,
    next_offset: String,
    results: usize,
    max_per_page: u32,
}

impl Pagination {
    /// Describes a page whose last item has the name `last`.
    pub(super) fn new(results: usize, has_more: bool, last: Option<String>) -> Self {
        let next_offset = last.filter(|_| has_more).unwrap_or_default();
        Self { has_more, next_offset, results, max_per_page: MAX_AMOUNT }
    }
}

/// Serializes into a preallocated buffer, which is faster than [`axum::Json`] for long pages.
impl<T: Serialize> IntoResponse for Listed<T> {
    fn into_response(self) -> Response {
        let mut body = Vec::with_capacity(400 * (self.results.len() + 1));
        serde_json::to_writer(&mut body, &self).expect("a page is JSON");
        ([(CONTENT_TYPE, "application/json")], body).into_response()
    }
}

impl<T: ToSchema> PartialSchema for Listed<T> {
    fn schema() -> RefOr<Schema> {
        let results = ArrayBuilder::new().items(Ref::from_schema_name(T::name()));
        ObjectBuilder::new()
            .property("pagination", Ref::from_schema_name(Pagination::name()))
            .property("results", results)
            .required("pagination")
            .required("results")
            .into()
    }
}

/// The schema is named after its items, as in lakeFS. Refer to it by an alias in an operation's description,
/// or the item name appears twice.
impl<T: ToSchema> ToSchema for Listed<T> {
    fn name() -> Cow<'static, str> {
        format!("{}List", T::name()).into()
    }

    fn schemas(schemas: &mut Vec<(String, RefOr<Schema>)>) {
        schemas.push((Pagination::name().into(), Pagination::schema()));
        schemas.push((T::name().into(), T::schema()));
        T::schemas(schemas);
    }
}

impl<T> Listed<T> {
    /// Returns a page of all items, which are ordered by `name`.
    pub(crate) fn of_all(mut all: Vec<T>, page: &PageQuery, name: fn(&T) -> &str) -> Self {
        all.retain(|item| name(item).starts_with(&page.prefix) && Some(name(item)) > page.after.as_deref());
        let rest = all.split_off(all.len().min(page.amount as usize));
        Self::new(all, !rest.is_empty(), |item| name(item).to_owned())
    }

    /// Creates a page of items ordered by `name`; `has_more` is set if more follow.
    pub(crate) fn new(results: Vec<T>, has_more: bool, name: impl Fn(&T) -> String) -> Self {
        Self { pagination: Pagination::new(results.len(), has_more, results.last().map(name)), results }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_last_page_has_no_offset() {
        let page = |more| Listed::new(vec!["a", "b"], more, |name| (*name).to_owned()).pagination;
        assert_eq!((page(true).next_offset.as_str(), page(true).has_more), ("b", true));
        assert_eq!((page(false).next_offset.as_str(), page(false).results), ("", 2));
    }
}
