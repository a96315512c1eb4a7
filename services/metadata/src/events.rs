//! Conversion of events to wire types.

use std::sync::Arc;

use braid_auth::{Keys, Principal};
use braid_catalog::{Catalog, RepositoryRecord, WatchRequest};
use braid_types::{ObjectPath, Result};
use braid_wire::{Event, Object};
use futures::stream::{self, BoxStream};
use futures::{Stream, StreamExt, TryStreamExt};

/// Watches a repository.
pub(crate) async fn events(
    catalog: &Catalog,
    repository: RepositoryRecord,
    request: WatchRequest,
) -> Result<BoxStream<'static, Result<Event>>> {
    let namespace = Arc::clone(&repository.storage_namespace);
    let events = Box::pin(catalog.watch(repository, request))
        .await?
        .map_ok(|page| stream::iter(page).map(Ok))
        .try_flatten();
    let resolve = move |event: braid_types::Event| {
        let path = ObjectPath::existing(&event.path).ok();
        event.map(|entry| Some(Object::resolved(path.clone()?, entry, &namespace)))
    };
    Ok(events.map_ok(resolve).boxed())
}

/// Ends a watch with an error once the caller's access key is deleted. Checkpoints make that happen in a quiet repository too.
pub(crate) fn while_authenticated(
    mut events: BoxStream<'static, Result<Event>>,
    keys: Arc<Keys>,
    caller: Principal,
) -> impl Stream<Item = Result<Event>> + Send {
    async_stream::try_stream! {
        while let Some(event) = events.try_next().await? {
            keys.confirm(&caller).await?;
            yield event;
        }
    }
}
