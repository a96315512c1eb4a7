//! Reading an S3 Inventory for an import.
//!
//! Anyone can write an inventory, so it gives no access of its own. Its files must be in its [`folder_of`], for which the caller has
//! the permission, and only those rows count that a listing of the import's prefix could have returned.

use std::sync::Arc;

use braid_boxed::boxed;
use braid_catalog::{
    ImportSource, ImportStore, Importable, InventoryFile, InventoryManifest, InventoryStore,
};
use braid_decoders::{DecoderPool, Step};
use braid_objects::{ByteRange, MAX_PAGE, ObjectError, ObjectStore};
use braid_preview::{Contents, for_each_record};
use braid_resources::shares::Tenant;
use braid_tables::inventory::{Manifest, Object, ReadSpan, Row, VerifiedFile, read_csv};
use braid_types::{Code, Error, PathPrefix, Result};
use bytes::Bytes;
use futures::stream::BoxStream;
use tokio::runtime::Handle;
use tokio::sync::mpsc;

use crate::storage::audit_files::is_in_audit_log;
use crate::storage::importable::convert_source_error;
use crate::storage::namespaces::{Namespaces, has_dot_segment, parse_storage_uri, split_source};

/// Maximum size of a manifest, which has about 200 bytes for each file.
const MANIFEST_BYTES: u64 = 8 << 20;
/// The part of a sorting task's reservation that is for the pages of a Parquet file.
const PAGE_BYTES: u64 = 48 << 20;

/// Returns the folder of an inventory's configuration. AWS writes `DATE/manifest.json` and `data/` into it.
pub(crate) fn folder_of(manifest: &str) -> &str {
    let bucket_end = split_source(manifest).map_or(manifest.len(), |(_, key)| manifest.len() - key.len());
    let end = manifest.rmatch_indices('/').nth(1).map_or(0, |(slash, _)| slash + 1);
    &manifest[..end.max(bucket_end)]
}

#[boxed]
impl InventoryStore for Namespaces {
    fn check_manifest(&self, namespace: &str, manifest: &str) -> Result<()> {
        if split_source(manifest)
            .and_then(|(bucket, _)| parse_storage_uri(bucket))
            .is_ok_and(|uri| !uri.has_s3_addresses())
        {
            return Err(refusal(
                manifest,
                "Braid reads only S3 Inventory reports; import without --inventory",
            ));
        }
        if !manifest.ends_with("/manifest.json") || has_dot_segment(manifest) {
            return Err(refusal(manifest, "give the address of the inventory's manifest.json"));
        }
        [manifest, folder_of(manifest)].into_iter().try_for_each(|uri| {
            self.check(
                namespace,
                &ImportSource::Prefix { uri: uri.to_owned(), destination: PathPrefix::default() },
            )
        })
    }

    async fn manifest(&self, address: &str, uri: &str) -> Result<InventoryManifest> {
        let json = self.read_small(address).await?;
        // AWS writes the checksum last.
        let checksum = self.read_small(&format!("{}checksum", address.trim_end_matches("json"))).await?;
        let manifest = Manifest::parse(&json, &checksum).map_err(|error| refusal(address, error))?;
        let listed = &manifest.source_bucket;
        if listed != bucket_and_key(uri)?.0 {
            return Err(refusal(
                address,
                format!("it lists the bucket '{listed:.63}', and not that of '{uri}'"),
            ));
        }
        let folder = folder_of(address);
        let mut files = Vec::new();
        for file in &manifest.files {
            let named = [bucket_prefix(address)?, &file.key].concat();
            if !named.starts_with(folder) || has_dot_segment(&named) || is_in_audit_log(&named) {
                return Err(refusal(address, format!("its file '{named:.1024}' is not one of '{folder}'")));
            }
            let csv_schema = manifest.csv_schema().map(str::to_owned);
            files.push(InventoryFile { address: named, size: file.size, md5: file.md5.clone(), csv_schema });
        }
        Ok(InventoryManifest { files, created: manifest.created() })
    }

    fn objects(
        &self,
        file: &InventoryFile,
        uri: &str,
    ) -> Result<BoxStream<'static, Result<Vec<Importable>>>> {
        let (store, key) = self.bucket_of(&file.address)?;
        let (pages, mut received) = mpsc::channel(2);
        let reading = Reading {
            store,
            key: key.to_owned(),
            file: file.clone(),
            uri: uri.to_owned(),
            decoders: self.decoders.clone(),
            tenant: Tenant::current(),
            pages,
        };
        let address = file.address.clone();
        Ok(Box::pin(async_stream::try_stream! {
            reading.check_size().await?;
            let thread = tokio::task::spawn_blocking(move || reading.send_pages());
            while let Some(page) = received.recv().await {
                yield page;
            }
            let ended = thread.await.map_err(|error| refusal(&address, error))?;
            ended.map_err(|error| name_file(&address, error))?;
        }))
    }
}

impl Namespaces {
    async fn read_small(&self, address: &str) -> Result<Bytes> {
        let (store, key) = self.bucket_of(address)?;
        match store.get(key, Some(ByteRange::Span(0, MANIFEST_BYTES + 1))).await {
            Err(ObjectError::InvalidRange { .. }) => Err(refusal(address, "it is empty")),
            Ok(content) if content.len() as u64 > MANIFEST_BYTES => {
                Err(refusal(address, format!("it has more than {MANIFEST_BYTES} bytes")))
            }
            read => read.map_err(|error| file_error(&error, address)),
        }
    }
}

/// The reading of one file, on a thread of its own. It ends when its pages are not wanted any more.
#[derive(Clone)]
struct Reading {
    store: Arc<dyn ObjectStore>,
    key: String,
    file: InventoryFile,
    /// The prefix that is imported.
    uri: String,
    decoders: DecoderPool,
    tenant: Tenant,
    pages: mpsc::Sender<Vec<Importable>>,
}

impl Reading {
    async fn check_size(&self) -> Result<()> {
        let InventoryFile { address, size, .. } = &self.file;
        let found = self.store.head(&self.key).await.map_err(|error| file_error(&error, address))?.size;
        if found == *size {
            return Ok(());
        }
        Err(refusal(address, format!("it has {found} bytes, but its manifest says {size}")))
    }

    fn send_pages(&self) -> Result<()> {
        let file = VerifiedFile::open(self.clone().into_reader(), self.file.size, &self.file.md5)?;
        let send = |page| self.pages.blocking_send(page).map_err(|_| unwanted());
        let (bucket, prefix) = bucket_and_key(&self.uri)?;
        let mut page = Vec::new();
        let mut take = |row: Row| {
            if let Some(object) = row.into_current()?
                && is_listed(&object, bucket, prefix)?
            {
                let Object { key, size, etag, modified, .. } = object;
                let address = [&self.uri, &key[prefix.len()..]].concat();
                page.push(Importable { address, size, etag, content_type: String::new(), mtime: modified });
            }
            if page.len() == MAX_PAGE { send(std::mem::take(&mut page)) } else { Ok(()) }
        };
        match &self.file.csv_schema {
            Some(schema) => read_csv(&file, schema, &mut take)?,
            None => self.read_parquet(&file, &mut take)?,
        }
        send(page)
    }

    fn read_parquet(&self, file: &VerifiedFile, each: &mut dyn FnMut(Row) -> Result<()>) -> Result<()> {
        let mut records =
            self.wait_for(self.decoders.start_records(Contents::Inventory, self.file.size, PAGE_BYTES))?;
        while let Some(step) = self.wait_for(records.next_step())? {
            match step {
                Step::Read(span) => records.reply(file.read_span(span)?),
                Step::Batch(batch) => for_each_record(&batch, &mut *each)?,
            }
        }
        Ok(())
    }

    fn into_reader(self) -> ReadSpan {
        Box::new(move |span| {
            self.wait_for(async {
                let read = self.store.get(&self.key, Some(span.into())).await;
                read.map_err(|error| convert_source_error(&error, &self.file.address))
            })
        })
    }

    /// Blocks until `work` is done, or the pages are not wanted any more.
    fn wait_for<T>(&self, work: impl Future<Output = Result<T>>) -> Result<T> {
        Handle::current().block_on(self.tenant.scope(async {
            tokio::select! {
                biased;
                () = self.pages.closed() => Err(unwanted()),
                done = work => done,
            }
        }))
    }
}

/// Returns whether a listing of a prefix would show an object.
fn is_listed(object: &Object, bucket: &str, prefix: &str) -> Result<bool> {
    let key = &object.key;
    let invalid = |message: String| Err(Error::new(Code::InvalidArgument, key, message));
    if object.bucket != bucket {
        return invalid(format!("the row of '{key}' names the bucket '{}'", object.bucket));
    }
    let is_inside = key.starts_with(prefix) && !is_in_audit_log(key);
    if is_inside && has_dot_segment(key) {
        return invalid(format!(
            "the key '{key}' has a segment '.' or '..', which only a listing can import"
        ));
    }
    Ok(is_inside)
}

/// Splits an address as an inventory does, which names a bucket without a scheme.
fn bucket_and_key(address: &str) -> Result<(&str, &str)> {
    split_source(address)
        .map(|(bucket, key)| (bucket.split_once("://").map_or(bucket, |(_, name)| name), key))
}

/// Returns an address up to the slash after its bucket.
fn bucket_prefix(address: &str) -> Result<&str> {
    Ok(&address[..address.len() - split_source(address)?.1.len()])
}

fn file_error(error: &ObjectError, address: &str) -> Error {
    match error {
        ObjectError::NotFound { .. } => refusal(address, "it is missing, so the inventory is incomplete"),
        _ => convert_source_error(error, address),
    }
}

/// Names the file in an error that is about it.
fn name_file(address: &str, error: Error) -> Error {
    match error.code() {
        Code::InvalidArgument => refusal(address, error),
        Code::LimitExceeded => Error::new(Code::LimitExceeded, address, refusal(address, error).message()),
        _ => error,
    }
}

fn refusal(address: &str, reason: impl std::fmt::Display) -> Error {
    let message = format!("inventory file '{address}' is refused, and nothing was changed: {reason}");
    Error::new(Code::InvalidArgument, address, message)
}

fn unwanted() -> Error {
    Error::new(Code::ImportOver, "import", "the import has stopped reading its inventory")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_folder_of_an_inventory_is_never_wider_than_its_bucket() {
        assert_eq!(
            folder_of("s3://reports/lake/daily/2026-01-01T01-00Z/manifest.json"),
            "s3://reports/lake/daily/"
        );
        assert_eq!(folder_of("s3://reports/today/manifest.json"), "s3://reports/");
        assert_eq!(folder_of("s3://reports/manifest.json"), "s3://reports/");
    }
}
