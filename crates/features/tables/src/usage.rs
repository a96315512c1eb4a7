//! The storage usage under a prefix, and what Iceberg tables add to it. Their data files are in no tree.

use braid_boxed::boxed;
use braid_catalog::extend::{DirectoryUsages, PrefixUsage, measure_usage, measure_usage_by_directory};
use braid_catalog::{ListRequest, Listing, open_object_cursor};
use braid_policy::PathFilter;
use braid_service::extend::{convert, stream_items};
use braid_service::{Caller, Service};
use braid_tables::ENTRIES;
use braid_types::{Error, PathPrefix, RefExpression, RepositoryName, Result};
use braid_wire::{self as wire, Usage};
use futures::{Stream, TryStreamExt, stream};

use crate::contents::is_table;
use crate::files::get_table_files;
use crate::named_files::unless_unreadable;

/// Number of entries that are listed at once.
const PAGE: usize = 1000;

/// The paths of tables in order, each with the size of the files in its current snapshot.
#[derive(Default)]
pub(crate) struct TableBytes(Vec<(String, u64)>);

impl TableBytes {
    /// Adds the tables under a prefix to the usage of the objects there.
    pub(crate) fn added_to(&self, usage: Usage, prefix: &PathPrefix) -> Usage {
        let first = self.0.partition_point(|(path, _)| path.as_str() < prefix.as_str());
        let tables = self.0[first..].iter().take_while(|(path, _)| path.starts_with(prefix.as_str()));
        Usage { bytes: tables.fold(usage.bytes, |sum, (_, bytes)| sum.saturating_add(*bytes)), ..usage }
    }
}

/// Returns the sizes of the visible tables under a prefix. A table that records no size and cannot be read is left out.
#[boxed]
pub(crate) async fn measure_tables(
    service: &Service,
    caller: &Caller,
    repository: &RepositoryName,
    reference: &RefExpression,
    prefix: &PathPrefix,
    visible: &PathFilter,
) -> Result<TableBytes> {
    let prefix = match prefix.as_str() {
        outer if ENTRIES.starts_with(outer) => PathPrefix::new(ENTRIES)?,
        inner if inner.starts_with(ENTRIES) => prefix.clone(),
        _ => return Ok(TableBytes::default()),
    };
    let list = ListRequest { prefix, delimiter: String::new(), after: String::new(), arrival: None };
    let mut cursor =
        open_object_cursor(&service.catalog, caller, visible, repository, reference, &list).await?;
    let mut tables = Vec::new();
    loop {
        let items = cursor.next_items(PAGE).await?;
        if items.is_empty() {
            return Ok(TableBytes(tables));
        }
        for item in items {
            if let Listing::Object(object) = item
                && is_table(&object)
                && let Some(size) = unless_unreadable(get_table_files(service).size(&object).await)?
            {
                tables.push((object.path.into(), size.bytes));
            }
        }
    }
}

/// Returns the storage usage under a prefix.
pub(crate) async fn get_usage(
    service: &Service,
    caller: &Caller,
    request: wire::GetUsage,
) -> Result<Usage, Error> {
    let visibility = caller.visibility(&request.repository, &request.reference, &request.prefix);
    let tables = measure_tables(
        service,
        caller,
        &request.repository,
        &request.reference,
        &request.prefix,
        &visibility.visible,
    )
    .await?;
    let usage = measure_usage(
        &service.catalog,
        caller,
        &visibility.visible,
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
    let visibility = caller.visibility(&request.repository, &request.reference, &request.prefix);
    let delimiter = request.delimiter.unwrap_or_default();
    let tables = measure_tables(
        service,
        caller,
        &request.repository,
        &request.reference,
        &request.prefix,
        &visibility.visible,
    )
    .await?;
    let usages = measure_usage_by_directory(
        &service.catalog,
        caller,
        &visibility.visible,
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
    let batches = stream_items(usages, async |mut usages| {
        let items = usages.next_items().await?;
        Ok(if items.is_empty() { None } else { Some((items, usages)) })
    });
    let one = |of: PrefixUsage| Ok(wire::PrefixUsage { prefix: of.prefix, usage: convert::usage(of.usage) });
    batches.map_ok(move |items| stream::iter(items.into_iter().map(one))).try_flatten()
}
