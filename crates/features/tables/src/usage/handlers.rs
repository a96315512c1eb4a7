//! The storage usage under a prefix, of objects and of tables.

use braid_catalog::extend::{DirectoryUsages, PrefixUsage, measure_usage, measure_usage_by_directory};
use braid_service::extend::{convert, items_of};
use braid_service::{Caller, Service};
use braid_types::Error;
use braid_wire as wire;
use futures::{Stream, TryStreamExt, stream};

use crate::usage::measure_tables;

/// Returns the storage usage under a prefix.
pub(crate) async fn get_usage(
    service: &Service,
    caller: &Caller,
    request: wire::GetUsage,
) -> Result<wire::Usage, Error> {
    let sight = caller.sight(&request.repository, &request.reference, &request.prefix);
    let tables = measure_tables(
        service,
        caller,
        &request.repository,
        &request.reference,
        &request.prefix,
        &sight.visible,
    )
    .await?;
    let usage = measure_usage(
        &service.catalog,
        caller,
        &sight.visible,
        &request.repository,
        &request.reference,
        &request.prefix,
    )
    .await?;
    Ok(tables.added_to(convert::usage(usage), &request.prefix))
}

/// Streams the usage under each common prefix, and then the total.
pub(crate) async fn stream_usage(
    service: &Service,
    caller: &Caller,
    request: wire::StreamUsage,
) -> Result<impl Stream<Item = Result<wire::PrefixUsage, Error>> + Send + use<>, Error> {
    let sight = caller.sight(&request.repository, &request.reference, &request.prefix);
    let delimiter = request.delimiter.unwrap_or_default();
    let tables = measure_tables(
        service,
        caller,
        &request.repository,
        &request.reference,
        &request.prefix,
        &sight.visible,
    )
    .await?;
    let usages = measure_usage_by_directory(
        &service.catalog,
        caller,
        &sight.visible,
        &request.repository,
        &request.reference,
        &request.prefix,
        &delimiter,
    )
    .await?;
    Ok(prefixes(usages)
        .map_ok(move |of| wire::PrefixUsage { usage: tables.added_to(of.usage, &of.prefix), ..of }))
}

fn prefixes(usages: DirectoryUsages) -> impl Stream<Item = Result<wire::PrefixUsage, Error>> + Send {
    let batches = items_of(usages, async |mut usages| {
        let items = usages.next_items().await?;
        Ok(if items.is_empty() { None } else { Some((items, usages)) })
    });
    let one = |of: PrefixUsage| Ok(wire::PrefixUsage { prefix: of.prefix, usage: convert::usage(of.usage) });
    batches.map_ok(move |items| stream::iter(items.into_iter().map(one))).try_flatten()
}
