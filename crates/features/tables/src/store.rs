//! The catalog's port for tables, through which merges and collections read and write their files.
//!
//! Parsing manifests and checkpoints takes long, so merges leave the async threads here. A collection does so as a whole.

use braid_boxed::boxed;
use braid_catalog::Folder;
use braid_catalog::extend::{
    CommitFiles, RowMerge, RowOutcome, TableFile, TableFileKind, TableGarbage, TableMerge, TableOutcome,
    TableStore,
};
use braid_objects::{ObjectError, PutOptions};
use braid_preview::api::find_row_format;
use braid_service::extend::{DataLocation, build_shutdown_error, may_block, store_error};
use braid_tables::delta::table_name;
use braid_tables::iceberg::{self, Metadata};
use braid_tables::{Kind, Stamp, is_in_files, is_out_of_memory};
use braid_types::erasure::Tombstone;
use braid_types::integrity::StorageHistory;
use braid_types::{Code, Entry, Error, Result};
use percent_encoding::percent_decode_str;
use serde::{Deserialize, Serialize};

use crate::files::TableFiles;
use crate::merging::Merging;
use crate::rows::merge::merge_file_rows;

/// The list of garbage, beside the folders of tables, and its version.
const GARBAGE: &str = "_braid/tables/garbage.json";
const GARBAGE_FORMAT: u32 = 1;

#[derive(Serialize, Deserialize)]
struct StoredGarbage<T> {
    format: u32,
    files: T,
}

fn refusal(table: &str, error: Error) -> Result<TableOutcome> {
    if is_out_of_memory(&error) {
        return Err(Error::new(
            error.code(),
            table,
            format!("the table '{table}' cannot be merged: {error}"),
        ));
    }
    if is_in_files(&error) { Ok(TableOutcome::Refused(error.to_string())) } else { Err(error) }
}

/// Returns the URIs in a file, with the kinds of their files.
fn uris_in(kind: TableFileKind, file: &[u8], now: &Stamp) -> Result<Vec<(String, TableFileKind)>> {
    use TableFileKind::{CompactedList, Data, Manifest, ManifestList};
    Ok(match kind {
        TableFileKind::Metadata => {
            let metadata =
                Metadata::parse(Kind::Table, file).or_else(|_| Metadata::parse(Kind::View, file))?;
            let Some(table) = metadata.table() else { return Ok(Vec::new()) };
            let lists = table.manifest_lists().map(|uri| (uri.to_owned(), ManifestList));
            let lists = lists.chain(table.compacted_manifest_lists(now).map(|uri| (uri, CompactedList)));
            lists.chain(table.statistics_files().map(|uri| (uri.to_owned(), Data))).collect()
        }
        ManifestList => iceberg::manifests(file)?.into_iter().map(|uri| (uri, Manifest)).collect(),
        CompactedList => iceberg::manifests(file)?.into_iter().map(|uri| (uri, Data)).collect(),
        Manifest => iceberg::data_files(file)?.into_iter().map(|uri| (uri, Data)).collect(),
        Data => Vec::new(),
    })
}

/// Returns the files that a URI may stand for. Writers differ in its scheme, and in whether it is percent-encoded.
fn files_at(uri: &str, kind: TableFileKind) -> Vec<TableFile> {
    let Some(start) = uri.find(Folder::Tables.key()) else { return Vec::new() };
    let (key, decoded) = (&uri[start..], percent_decode_str(&uri[start..]).decode_utf8_lossy());
    let decoded =
        (decoded != key).then(|| TableFile { key: decoded.into_owned(), kind: TableFileKind::Data });
    [TableFile { key: key.to_owned(), kind }].into_iter().chain(decoded).collect()
}

#[boxed]
impl TableStore for TableFiles {
    async fn merge_entries(
        &self,
        merge: &TableMerge<'_>,
        path: &str,
        entries: [Option<Entry>; 3],
    ) -> Result<TableOutcome> {
        may_block(Box::pin(Merging::new(self, merge).iceberg(path, entries)))
            .await
            .or_else(|error| refusal(path, error))
    }

    async fn merge_delta(&self, merge: &TableMerge<'_>, directory: &str) -> Result<Option<TableOutcome>> {
        may_block(Box::pin(Merging::new(self, merge).delta(directory)))
            .await
            .or_else(|error| refusal(table_name(directory), error).map(Some))
    }

    fn has_mergeable_rows(&self, path: &str, content_type: &str) -> bool {
        find_row_format(path, content_type).is_some()
    }

    async fn merge_rows(&self, merge: &RowMerge) -> Result<RowOutcome> {
        let service = self.service.upgrade().ok_or_else(build_shutdown_error)?;
        merge_file_rows(&service, merge).await
    }

    async fn new_erased_need(
        &self,
        table: &str,
        trees: [&CommitFiles; 2],
        history: StorageHistory,
    ) -> Result<Option<(String, Tombstone)>> {
        may_block(self.new_need(table, trees, history)).await
    }

    async fn references(&self, namespace: &str, file: &TableFile) -> Result<Option<Vec<TableFile>>> {
        match self
            .fetch(namespace, &file.key)
            .await
            .and_then(|content| uris_in(file.kind, &content, &self.stamp()))
        {
            Ok(uris) => Ok(Some(uris.iter().flat_map(|(uri, kind)| files_at(uri, *kind)).collect())),
            Err(error) if is_in_files(&error) => {
                Ok((file.kind == TableFileKind::CompactedList).then(Vec::new))
            }
            Err(error) => Err(error),
        }
    }

    async fn garbage(&self, namespace: &str) -> Result<TableGarbage> {
        let DataLocation { store, key } = self.locate(namespace, GARBAGE)?;
        let file = match store.get(&key, None).await {
            Err(ObjectError::NotFound { .. }) => return Ok(TableGarbage::new()),
            file => file.map_err(|error| store_error(&error, GARBAGE))?,
        };
        match serde_json::from_slice(&file) {
            Ok(StoredGarbage { format: GARBAGE_FORMAT, files }) => Ok(files),
            _ => {
                let message = format!(
                    "'{GARBAGE}' is damaged or of a newer format: delete it to restart the quarantine of its files"
                );
                Err(Error::new(Code::UnsupportedFormat, GARBAGE, message))
            }
        }
    }

    async fn set_garbage(&self, namespace: &str, garbage: &TableGarbage) -> Result<()> {
        let DataLocation { store, key } = self.locate(namespace, GARBAGE)?;
        let file = serde_json::to_vec(&StoredGarbage { format: GARBAGE_FORMAT, files: garbage })
            .expect("its keys are text");
        store
            .put(&key, file.into(), PutOptions::default())
            .await
            .map(drop)
            .map_err(|error| store_error(&error, GARBAGE))
    }
}
