//! The change feed as server-sent events, which lakeFS does not have.

use std::convert::Infallible;

use axum::extract::Extension;
use axum::response::sse::{self, Sse};
use axum::response::{IntoResponse, Response};
use braid_metadata::{FeedRequests, Service};
use braid_types::{Error, EventFilter, EventKind, RepositoryName};
use braid_wire::{Event, Watch, cloud_event};
use futures::{StreamExt, TryStreamExt, stream};
use http::HeaderMap;
use serde_json::json;
use utoipa_axum::routes;

use super::endpoints::Endpoints;
use super::error::ApiError;
use super::query::Query;
use crate::bound_service::BoundService;
use crate::rest::openapi::Reading;
use crate::rest::route::Names;

pub(crate) fn routes() -> Endpoints {
    Endpoints::new().routes(routes!(watch))
}

/// Watch the changes of a repository.
#[utoipa::path(
    get,
    path = "/repositories/{repository}/events",
    operation_id = "watchEvents",
    params(
        ("ref" = Option<Vec<String>>, Query),
        ("prefix" = Option<String>, Query),
        ("from" = Option<String>, Query, description = "`latest`, `earliest`, `snapshot` or a position."),
        ("list_branches" = Option<bool>, Query),
        ("until_now" = Option<bool>, Query),
        ("Last-Event-ID" = Option<String>, Header, nullable = false, description = "Takes the place of `from`."),
    ),
    responses((status = 200, content_type = "text/event-stream", body = String), Reading),
)]
async fn watch(
    Extension(service): Extension<BoundService>,
    Names(repository): Names<RepositoryName>,
    query: Query,
    headers: HeaderMap,
) -> Result<Response, ApiError> {
    let from = match headers.get("last-event-id").filter(|id| !id.is_empty()) {
        Some(id) => String::from_utf8_lossy(id.as_bytes()).parse()?,
        None => query.parsed("from")?.unwrap_or_default(),
    };
    let filter = EventFilter {
        refs: query.all("ref")?.into_iter().map(str::to_owned).collect(),
        prefix: query.paths()?.prefix,
        list_branches: query.flag("list_branches")?,
    };
    let until_now = query.flag("until_now")?;
    let request =
        Watch { repository: repository.clone(), filter: Some(filter), from, consumer: None, until_now };
    let mut events = service.stream(Service::watch, request).await?;
    // An error arrives instead of the first event, and sets the response status.
    let first = events.try_next().await?;
    let mut has_failed = false;
    let messages = stream::iter(first.map(Ok)).chain(events).map(Some).chain(stream::iter([None]));
    let messages = messages.filter_map(move |event| {
        has_failed |= matches!(event, Some(Err(_)));
        let message = match event {
            Some(event) => Some(message(&repository, event)),
            // `EventSource` connects again after every end of a response, unless its program closes it.
            None => (until_now && !has_failed).then(|| sse::Event::default().event("end").data("{}")),
        };
        std::future::ready(message.map(Ok::<_, Infallible>))
    });
    Ok(([("x-accel-buffering", "no")], Sse::new(messages)).into_response())
}

fn message(repository: &RepositoryName, event: Result<Event, Error>) -> sse::Event {
    let mut message = sse::Event::default();
    let event = match event {
        Ok(event) => event,
        Err(error) => {
            return message
                .event("failure")
                .data(json!({"code": error.code().name(), "message": error.message()}).to_string());
        }
    };
    if let Some(position) = &event.position {
        message = message.id(position.to_string());
    }
    if event.kind == EventKind::FeedCheckpoint {
        message = message.event("checkpoint");
    }
    message.data(cloud_event(repository, &event).to_string())
}
