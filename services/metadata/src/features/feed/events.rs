//! Conversion of events to wire types.

use std::sync::Arc;

use braid_catalog::{Catalog, RepositoryRecord, WatchRequest, watch_events};
use braid_types::{ObjectPath, Result};
use braid_wire::Event;
use futures::stream::{self, BoxStream};
use futures::{StreamExt, TryStreamExt};

use crate::convert;
use crate::storage::namespaces::Namespaces;

/// Watches a repository.
pub(crate) async fn events(
    catalog: &Catalog,
    namespaces: Arc<Namespaces>,
    repository: RepositoryRecord,
    request: WatchRequest,
) -> Result<BoxStream<'static, Result<Event>>> {
    let namespace = Arc::clone(&repository.storage_namespace);
    let events = Box::pin(watch_events(catalog, repository, request))
        .await?
        .map_ok(|page| stream::iter(page).map(Ok))
        .try_flatten();
    let resolve = move |event: braid_types::Event| {
        let path = ObjectPath::existing(&event.path).ok();
        event.map(|entry| Some(convert::entry(path.clone()?, entry, &namespace, &namespaces.erased())))
    };
    Ok(events.map_ok(resolve).boxed())
}
