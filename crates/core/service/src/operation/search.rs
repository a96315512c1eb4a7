//! Search by path, attributes, size, time and content type.

use std::sync::atomic::{AtomicU64, Ordering};

use braid_catalog::{Object, Page, SearchRequest, search_objects};
use braid_search::Query;
use braid_types::Error;
use braid_types::erasure::ErasedData;
use braid_wire as wire;
use futures::{StreamExt, TryStreamExt, stream};

use crate::call::stream::read_size_limited_page;
use crate::convert;
use crate::data::downloads::{Downloads, READ_AHEAD, prepare_downloads};
use crate::permissions::PathVisibility;
use crate::service::Service;
use crate::service::caller::Caller;

/// Returns a page of the objects that match a query.
pub(crate) async fn search(
    service: &Service,
    caller: &Caller,
    request: wire::Search,
) -> Result<wire::SearchResults, Error> {
    search_page(service, request, caller).await
}

async fn search_page(
    service: &Service,
    asked: wire::Search,
    caller: &Caller,
) -> Result<wire::SearchResults, Error> {
    let visibility = &caller.visibility(&asked.repository, &asked.reference, &asked.prefix);
    let downloads = if asked.presign {
        let downloads = prepare_downloads(service, caller, &asked.repository, false).await?;
        Some(downloads.checking(caller, &asked.repository, &asked.reference, visibility))
    } else {
        None
    };
    let (catalog, visible, downloads) = (&service.catalog, &visibility.visible, downloads.as_ref());
    let (query, refusal) = Query::parse_search(&asked.query)?;
    let refusal = refusal.filter(|_| asked.page_token.is_none());
    let (request, total) = (
        &SearchRequest { prefix: asked.prefix, query, order: asked.order, with_total: !asked.omit_total },
        &AtomicU64::new(0),
    );
    let (repository, reference) = (&asked.repository, &asked.reference);
    let read = |page| async move {
        let (page, count) =
            search_objects(catalog, caller, visible, repository, reference, request, &page).await?;
        total.store(count.unwrap_or_default(), Ordering::Relaxed);
        let erased = &service.namespaces.erased();
        let hits = stream::iter(page.items)
            .map(|object| hit(object, visibility, erased, downloads))
            .buffered(READ_AHEAD)
            .try_collect()
            .await?;
        convert::page(Page { items: hits, next_token: page.next_token }, Ok)
    };
    let page = read_size_limited_page(
        caller.message_size(),
        convert::page_request(asked.page_size, asked.page_token),
        read,
    )
    .await?;
    if let Some(refusal) = refusal.filter(|_| page.items.is_empty() && page.next_page_token.is_none()) {
        return Err(refusal);
    }
    Ok(wire::SearchResults {
        hits: page.items,
        total: total.load(Ordering::Relaxed),
        next_page_token: page.next_page_token,
    })
}

async fn hit(
    object: Object,
    visibility: &PathVisibility,
    erased: &ErasedData,
    downloads: Option<&Downloads>,
) -> Result<wire::SearchHit, Error> {
    let Some(downloads) = downloads else {
        return Ok(wire::SearchHit {
            object: visibility.shown(convert::object(object, erased)),
            url: None,
            expires_at: None,
        });
    };
    let wire::Download { object, url, expires_at, .. } = downloads.listed(object).await?;
    let (url, expires_at) = (!url.is_empty()).then_some((url, expires_at)).unzip();
    Ok(wire::SearchHit { object, url, expires_at })
}
