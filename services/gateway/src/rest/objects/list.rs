//! Listing objects.

use axum::extract::{Extension, State};
use axum::response::{IntoResponse, Response};
use braid_client::{ListItem, ListObjects, Object, gather_pages};
use braid_objects::PresignGetOptions;
use braid_types::{Code, Time};

use crate::data::{Place, URL_LIFETIME};
use crate::rest::App;
use crate::rest::caller::Caller;
use crate::rest::error::ApiError;
use crate::rest::names::{PathsQuery, ref_at};
use crate::rest::openapi::Reading;
use crate::rest::query::Query;
use crate::rest::route::Segments;
use crate::rest::view::{Listed, ObjectList, ObjectStats, Shown, object_list};

/// List objects by path.
#[utoipa::path(
    get, path = "/repositories/{repository}/refs/{ref}/objects/ls", operation_id = "listObjects",
    params(PathsQuery, ("presign" = Option<bool>, Query), ("user_metadata" = Option<bool>, Query)),
    responses((status = 200, body = ObjectList), Reading),
)]
pub(crate) async fn list(
    State(app): State<App>,
    Extension(caller): Extension<Caller>,
    Segments(segments): Segments<(String, String)>,
    query: Query,
) -> Result<Response, ApiError> {
    let (repository, reference) = ref_at(segments)?;
    let PathsQuery { prefix, after, amount, delimiter } = query.paths()?;
    let shown = Shown { metadata: query.flag_or("user_metadata", true)? };
    let presign = query.flag("presign")?;
    let request =
        ListObjects { repository, reference, prefix, delimiter, after, page_size: None, page_token: None };
    let client = &caller.client.without_generations().paging_by_name();
    let page = |size, page_token| ListObjects { page_size: Some(size), page_token, ..request.clone() };
    if !presign {
        return Ok(object_list(&client.list_objects_in_place(page(amount, None)).await?, shown)?);
    }
    let (items, more) = gather_pages(amount, |size, token| client.list_objects(page(size, token))).await?;
    let mut results = Vec::with_capacity(items.len());
    for item in items {
        results.push(match item {
            ListItem::CommonPrefix(prefix) => ObjectStats::common_prefix(prefix.to_string()),
            ListItem::Object(object) if object.entry.address.starts_with(braid_types::inline::PREFIX) => {
                match caller
                    .client
                    .get_download_url(&request.repository, &request.reference, &object.path)
                    .await
                {
                    Ok(download) => {
                        ObjectStats::of(download.object, shown).presigned(download.url, download.expires_at)
                    }
                    Err(deleted) if deleted.code() == Code::ObjectNotFound => ObjectStats::of(object, shown),
                    Err(error) => return Err(error.into()),
                }
            }
            ListItem::Object(object) => presigned(&app, object, shown).await?,
        });
    }
    Ok(Listed::new(results, more, |item: &ObjectStats| item.path.clone()).into_response())
}

async fn presigned(app: &App, object: Object, shown: Shown) -> Result<ObjectStats, ApiError> {
    let place = Place::at(&*app.parts.stores, &object.entry.address)?;
    let kind = Some(object.entry.content_type.clone()).filter(|kind| !kind.is_empty());
    let options = PresignGetOptions { content_type: kind, download_name: None };
    let signed = place.store.presign_get(&place.key, URL_LIFETIME, options).await;
    let signed = signed.map_err(|error| error.about(object.path.as_str()))?;
    Ok(ObjectStats::of(object, shown).presigned(signed.url, Time::from_seconds(signed.expires_at)))
}
