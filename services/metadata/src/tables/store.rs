//! What the catalog asks about tables in merges and collections.

use std::collections::BTreeMap;

use braid_boxed::boxed;
use braid_catalog::{
    Combination, Folder, MergedTree, TableFile, TableFileKind, TableGarbage, TableMerge, TableStore,
};
use braid_objects::{ObjectError, PutOptions};
use braid_tables::iceberg::{self, Combined, Metadata};
use braid_tables::{Kind, delta};
use braid_types::{COMBINED_KEY, Code, Entry, Error, Result};
use bytes::Bytes;
use futures::future::{try_join, try_join_all};
use futures::try_join;
use percent_encoding::percent_decode_str;
use serde::{Deserialize, Serialize};

use super::files::{TableFiles, kind_of};
use crate::storage::namespaces::Location;
use crate::storage::store_error::store_error;
use crate::uploads::whole_address;

/// The list of garbage, beside the folders of tables, and its version.
const GARBAGE: &str = "_braid/tables/garbage.json";
const GARBAGE_FORMAT: u32 = 1;

/// Number of files that are written concurrently.
const WRITTEN_AT_ONCE: usize = 32;

#[derive(Serialize, Deserialize)]
struct StoredGarbage<T> {
    format: u32,
    files: T,
}

/// Returns the tables that a commit with this metadata combined: paths of entries, and directories of Delta tables.
pub fn combined_tables(metadata: &BTreeMap<String, String>) -> Vec<String> {
    metadata.get(COMBINED_KEY).and_then(|list| serde_json::from_str(list).ok()).unwrap_or_default()
}

/// Returns whether an error is about a table's files, so that a retry would meet it again.
fn is_in_files(error: &Error) -> bool {
    use Code::*;
    matches!(error.code(), MergeConflict | InvalidArgument | LimitExceeded | DataNotFound | UnsupportedFormat)
}

fn or_refused(outcome: Result<Combination>) -> Result<Combination> {
    outcome.or_else(|error| {
        if is_in_files(&error) { Ok(Combination::Refused(error.to_string())) } else { Err(error) }
    })
}

/// The files and the trees of one merge.
struct Merging<'a> {
    files: &'a TableFiles,
    merge: &'a TableMerge<'a>,
    namespace: &'a str,
}

#[boxed]
impl iceberg::Files for Merging<'_> {
    async fn read(&self, uri: &str) -> Result<Bytes> {
        self.files.read(self.namespace, uri).await
    }
}

fn tree(side: delta::Side) -> MergedTree {
    match side {
        delta::Side::Base => MergedTree::Base,
        delta::Side::Destination => MergedTree::Destination,
        delta::Side::Source => MergedTree::Source,
    }
}

#[boxed]
impl delta::Trees for Merging<'_> {
    async fn entry(&self, side: delta::Side, path: &str) -> Result<Option<Entry>> {
        self.merge.entry(tree(side), path).await
    }

    async fn changes(
        &self,
        side: delta::Side,
        prefix: &str,
        limit: usize,
    ) -> Result<Vec<(String, [Option<Entry>; 2])>> {
        self.merge.changes(tree(side), prefix, limit).await
    }

    async fn read(&self, entry: &Entry) -> Result<Bytes> {
        self.files.read_object(self.namespace, self.merge.storage_history().await?, entry).await
    }
}

impl<'a> Merging<'a> {
    fn new(files: &'a TableFiles, merge: &'a TableMerge<'a>) -> Self {
        Self { files, merge, namespace: &merge.repository.storage_namespace }
    }

    async fn iceberg(&self, entries: [Option<Entry>; 3]) -> Result<Combination> {
        let refused = |reason: &str| Ok(Combination::Refused(reason.to_owned()));
        let (base, ours, theirs) = match &entries {
            [Some(base), Some(ours), Some(theirs)] => (base, ours, theirs),
            [None, ..] => return refused("both sides created it"),
            _ => return refused("one side dropped or renamed it"),
        };
        let kinds = [base, ours, theirs].map(kind_of);
        let Some((kind, folder)) = kinds[0].as_ref().filter(|_| kinds.iter().all(|kind| *kind == kinds[0]))
        else {
            return refused("one side replaced it");
        };
        let read = |entry| self.files.metadata(self.namespace, *kind, entry);
        let versions = try_join!(read(base), read(ours), read(theirs))?;
        let (stamp, uri) = (self.files.stamp(), whole_address(self.namespace, &ours.address));
        let combined = iceberg::combine(self, [&versions.0, &versions.1, &versions.2], &uri, &stamp).await?;
        let attributes = |entry| versions.1.attributes(Some(entry));
        if ![attributes(base), attributes(ours)].contains(&attributes(theirs)) {
            return refused("the source changed the attributes of its entry");
        }
        let Some(Combined { metadata, files }) = combined.filter(|_| !self.merge.is_trial) else {
            return Ok(Combination::Kept);
        };
        let written = self.files.write_metadata((self.namespace, folder), &metadata, Some(ours));
        Ok(Combination::Replaced(try_join(written, self.write_all(files)).await?.0))
    }

    async fn write_all(&self, files: Vec<(String, Vec<u8>)>) -> Result<()> {
        let files: Vec<_> = files.into_iter().map(|(uri, file)| (uri, Bytes::from(file))).collect();
        for files in files.chunks(WRITTEN_AT_ONCE) {
            let writes: Vec<_> =
                files.iter().map(|(uri, file)| self.files.write(self.namespace, uri, file.clone())).collect();
            try_join_all(writes).await?;
        }
        Ok(())
    }

    async fn delta(&self, directory: &str) -> Result<Combination> {
        match delta::combine(self, directory, &self.files.stamp()).await?.filter(|_| !self.merge.is_trial) {
            Some((name, file)) => {
                Ok(Combination::Extended(name, self.files.upload(self.namespace, file.into()).await?))
            }
            None => Ok(Combination::Kept),
        }
    }
}

/// Returns the URIs in a file, with the kinds of their files.
fn uris_in(kind: TableFileKind, file: &[u8]) -> Result<Vec<(String, TableFileKind)>> {
    use TableFileKind::{Data, Manifest, ManifestList};
    Ok(match kind {
        TableFileKind::Metadata => {
            let metadata =
                Metadata::parse(Kind::Table, file).or_else(|_| Metadata::parse(Kind::View, file))?;
            let Some(table) = metadata.table() else { return Ok(Vec::new()) };
            let lists = table.manifest_lists().map(|uri| (uri.to_owned(), ManifestList));
            lists.chain(table.statistics_files().map(|uri| (uri.to_owned(), Data))).collect()
        }
        ManifestList => iceberg::manifests(file)?.into_iter().map(|uri| (uri, Manifest)).collect(),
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
    async fn combine_entries(
        &self,
        merge: &TableMerge<'_>,
        entries: [Option<Entry>; 3],
    ) -> Result<Combination> {
        or_refused(Merging::new(self, merge).iceberg(entries).await)
    }

    async fn combine_logs(&self, merge: &TableMerge<'_>, directory: &str) -> Result<Combination> {
        or_refused(Merging::new(self, merge).delta(directory).await)
    }

    async fn references(&self, namespace: &str, file: &TableFile) -> Result<Option<Vec<TableFile>>> {
        match self.fetch(namespace, &file.key).await.and_then(|content| uris_in(file.kind, &content)) {
            Ok(uris) => Ok(Some(uris.iter().flat_map(|(uri, kind)| files_at(uri, *kind)).collect())),
            Err(error) if is_in_files(&error) => Ok(None),
            Err(error) => Err(error),
        }
    }

    async fn garbage(&self, namespace: &str) -> Result<TableGarbage> {
        let Location { store, key } = self.locate(namespace, GARBAGE)?;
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
        let Location { store, key } = self.locate(namespace, GARBAGE)?;
        let file = serde_json::to_vec(&StoredGarbage { format: GARBAGE_FORMAT, files: garbage })
            .expect("its keys are text");
        store
            .put(&key, file.into(), PutOptions::default())
            .await
            .map(drop)
            .map_err(|error| store_error(&error, GARBAGE))
    }
}
