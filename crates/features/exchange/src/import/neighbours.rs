//! The name of a directory as the source of an import. As a prefix, `raw` also matches `raw-private/`.

use braid_boxed::boxed;
use braid_catalog::{ImportSource, ImportStore, get_repository};
use braid_service::Service;
use braid_types::{Code, Error, RepositoryName, Result, limits};
use futures::{StreamExt, TryStreamExt, stream};

/// Number of names that are checked concurrently. The caller waits for up to three listings of each.
const CHECKS_AT_ONCE: usize = 32;

/// Refuses a prefix that is the name of a directory and matches more. A slash at its end changes the paths that objects get, so
/// only the caller can add it.
#[boxed]
pub(super) async fn refuse_neighbours(
    service: &Service,
    repository: &RepositoryName,
    sources: &[ImportSource],
) -> Result<()> {
    let names = sources.iter().filter_map(|source| match source {
        ImportSource::Prefix { uri, .. } if !uri.ends_with('/') => Some((source, uri)),
        _ => None,
    });
    // An import with more is refused anyway.
    let names: Vec<_> = names.take(limits::IMPORT_SOURCES).collect();
    if names.is_empty() {
        return Ok(());
    }
    let namespace = get_repository(&service.catalog, repository).await?.storage_namespace;
    let mut checks = Vec::new();
    for (source, name) in names {
        ImportStore::check(&*service.namespaces, &namespace, source)?;
        checks.push(refuse_neighbour(&*service.namespaces, name));
    }
    stream::iter(checks).buffered(CHECKS_AT_ONCE).try_collect().await
}

async fn refuse_neighbour(store: &dyn ImportStore, name: &str) -> Result<()> {
    let Some(neighbour) = find_neighbour(store, name).await? else { return Ok(()) };
    let message = format!(
        "'{name}' matches the directory '{name}/' and also '{neighbour}': add a slash to import only what is in \
         that directory, and import the others by their own names"
    );
    Err(Error::new(Code::InvalidArgument, name, message))
}

/// Returns an address that begins with the name of a directory, and is neither that name nor in the directory.
async fn find_neighbour(store: &dyn ImportStore, name: &str) -> Result<Option<String>> {
    let directory = format!("{name}/");
    if store.first(&directory, None).await?.is_none() {
        return Ok(None);
    }
    for after in [name.to_owned(), format!("{directory}{}", char::MAX)] {
        let next = store.first(name, Some(&after)).await?;
        if next.as_ref().is_some_and(|address| !address.starts_with(&directory)) {
            return Ok(next);
        }
    }
    Ok(None)
}
