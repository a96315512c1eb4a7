//! Whether the files of a table allow it to be registered.

use std::collections::{BTreeSet, HashSet};

use braid_boxed::boxed;
use braid_catalog::RepositoryRecord;
use braid_catalog::extend::{TableStore, revive_table};
use braid_service::Service;
use braid_service::extend::{DataLocation, resolve_upload_address};
use braid_tables::iceberg::{self, Metadata, TableMetadata, canonical_uri};
use braid_types::{Code, Error, Result};
use bytes::Bytes;
use futures::future::try_join_all;

use crate::files::{TableFiles, get_table_files};
use crate::folder::TableFolder;
use crate::named_files::{MAX_MANIFESTS, READ_AT_ONCE, too_many_files};

/// Checks the URI of a file.
type FileCheck<'a> = dyn Fn(&str) -> Result<()> + Sync + 'a;

pub(crate) fn cannot_register_error(uri: &str, reason: &str) -> Error {
    Error::new(Code::InvalidArgument, uri, format!("'{uri}' cannot be registered: {reason}"))
}

/// Refuses a metadata file of this repository if GC has deleted one of its table's files, or may be about to.
#[boxed]
pub(crate) async fn check_not_collected(
    service: &Service,
    repository: &RepositoryRecord,
    folder: &TableFolder,
    key: &str,
    metadata: &Metadata,
) -> Result<()> {
    let namespace = &*repository.storage_namespace;
    let uri = resolve_upload_address(namespace, key);
    // A run takes a file off the list only if a table names it again, or after deleting it.
    if !get_table_files(service).garbage(namespace).await?.contains_key(key) {
        return get_table_files(service).fetch_to_register(namespace, &uri, &uri).await.map(drop);
    }
    revive_table(&service.catalog, repository, folder.name()).await?;
    let prefix = folder.uri(namespace) + "/";
    let DataLocation { store, key } = get_table_files(service).locate(namespace, &prefix)?;
    let stored = store.list_all(&key).await.map_err(|error| error.about(&prefix))?;
    let stored: HashSet<_> =
        stored.into_iter().map(|file| resolve_upload_address(namespace, &file.key)).collect();
    let check = |file: &str| match canonical_uri(file) {
        file if get_table_files(service).tombstone(namespace, &file).is_some() => Ok(()),
        file if file.starts_with(&prefix) && !stored.contains(&*file) => Err(cannot_register_error(
            &uri,
            &format!("it is garbage, and its file '{file}' has been deleted"),
        )),
        _ => Ok(()),
    };
    check(&uri)?;
    match metadata.table() {
        Some(table) => get_table_files(service).check_each_file(namespace, &uri, table, &check).await,
        None => Ok(()),
    }
}

#[boxed]
impl TableFiles {
    /// Refuses another catalog's table if its keys would not reach one of its files.
    pub(crate) async fn check_places(&self, namespace: &str, uri: &str, table: &TableMetadata) -> Result<()> {
        let check = |file: &str| {
            if table.owns(file) {
                return Ok(());
            }
            let reason = format!(
                "its file '{file}' is outside of its location and its data path: set 'write.data.path' to a prefix that has \
                 such files, or rewrite them and expire the older snapshots"
            );
            Err(cannot_register_error(uri, &reason))
        };
        self.check_each_file(namespace, uri, table, &check).await
    }

    /// Reads a file of the table whose metadata file is `uri`.
    pub(crate) async fn fetch_to_register(&self, namespace: &str, uri: &str, file: &str) -> Result<Bytes> {
        self.fetch(namespace, file).await.map_err(|error| match error.code() {
            Code::DataNotFound if file == uri => cannot_register_error(uri, "there is no such file"),
            Code::DataNotFound => cannot_register_error(uri, &format!("its file '{file}' is missing")),
            _ => error,
        })
    }

    /// Checks the files of all snapshots, each before it is read.
    async fn check_each_file(
        &self,
        namespace: &str,
        uri: &str,
        table: &TableMetadata,
        check: &FileCheck<'_>,
    ) -> Result<()> {
        table.manifest_lists().chain(table.statistics_files()).try_for_each(check)?;
        let read = |files: &[String]| {
            let owned = files.iter().filter(|file| table.owns(file)).cloned();
            let reads = owned.map(|file| async move { self.fetch_to_register(namespace, uri, &file).await });
            try_join_all(reads.collect::<Vec<_>>())
        };
        let lists: Vec<_> = table.manifest_lists().map(str::to_owned).collect();
        let mut manifests = BTreeSet::new();
        for group in lists.chunks(READ_AT_ONCE) {
            for list in read(group).await? {
                manifests.extend(iceberg::manifests(&list)?);
                if manifests.len() > MAX_MANIFESTS {
                    return Err(too_many_files(uri));
                }
            }
        }
        manifests.iter().try_for_each(|manifest| check(manifest))?;
        for group in Vec::from_iter(manifests).chunks(READ_AT_ONCE) {
            for manifest in read(group).await? {
                iceberg::data_files(&manifest)?.iter().try_for_each(|file| check(file))?;
            }
        }
        Ok(())
    }
}
