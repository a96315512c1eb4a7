//! Finding and listing the objects that a repository may import or link.

use std::sync::Arc;

use braid_boxed::boxed;
use braid_catalog::{Folder, ImportSource, ImportStore, Importable, InventoryStore};
use braid_objects::{MAX_PAGE, ObjectError, ObjectMeta, ObjectStore};
use braid_types::{Code, Error, Result, Time};

use crate::storage::audit_files::{is_in_audit_log, refuse_audit_log};
use crate::storage::namespaces::{Namespaces, parse_storage_uri, split_source};
use crate::storage::store_error::store_error;

#[boxed]
impl ImportStore for Namespaces {
    fn check(&self, namespace: &str, source: &ImportSource) -> Result<()> {
        let (ImportSource::Prefix { uri, .. } | ImportSource::Object { uri, .. }) = source;
        refuse_audit_log(uri)?;
        let refused = |rule: &str| {
            let message = format!("'{uri}' cannot be imported: {rule}");
            Error::new(Code::InvalidArgument, uri.clone(), message)
        };
        let (bucket, key) = split_source(uri).map_err(|_| {
            refused("it is not in a storage that this server reaches: addresses begin with 's3://bucket/', or with \
                     'https://ACCOUNT.blob.core.windows.net/CONTAINER/'")
        })?;
        self.bucket(bucket).map_err(|error| refused(error.message()))?;
        let own = parse_storage_uri(namespace)?;
        let is_object = matches!(source, ImportSource::Object { .. });
        if is_object && key.is_empty() {
            return Err(refused("it names no object"));
        }
        let is_around = !is_object && own.to_string().starts_with(uri.as_str());
        if own.relative(uri).is_some() || is_around {
            return Err(refused(&format!(
                "it overlaps the repository's own storage namespace '{namespace}'"
            )));
        }
        if uri.contains(Folder::Tables.key()) {
            return Err(refused(
                "it belongs to a table of another repository, whose collections may delete it",
            ));
        }
        Ok(())
    }

    async fn list(&self, uri: &str, after: Option<&str>) -> Result<Vec<Importable>> {
        let (store, prefix) = self.bucket_of(uri)?;
        let bucket = &uri[..uri.len() - prefix.len()];
        let mut after = after.and_then(|address| address.strip_prefix(bucket)).map(str::to_owned);
        loop {
            let page = store.list(prefix, after.as_deref(), MAX_PAGE).await;
            let mut page = page.map_err(|error| convert_source_error(&error, uri))?;
            page.items.retain(|object| !is_in_audit_log(&object.key));
            if page.items.is_empty() && page.next.is_some() {
                after = page.next;
                continue;
            }
            return readable(&*store, bucket, page.items);
        }
    }

    async fn first(&self, uri: &str, after: Option<&str>) -> Result<Option<String>> {
        let (store, prefix) = self.bucket_of(uri)?;
        let bucket = &uri[..uri.len() - prefix.len()];
        let page = store.list(prefix, after.and_then(|address| address.strip_prefix(bucket)), 1).await;
        let page = page.map_err(|error| convert_source_error(&error, uri))?;
        Ok(page.items.first().map(|object| [bucket, &object.key].concat()))
    }

    /// A directory bucket has no order, so each process would list all of it.
    fn can_seek(&self, uri: &str) -> bool {
        split_source(uri).is_ok_and(|(bucket, _)| !braid_objects::is_directory_bucket(bucket))
    }

    fn inventories(&self) -> Option<&dyn InventoryStore> {
        Some(self)
    }

    async fn list_all(&self, uri: &str) -> Result<Vec<Importable>> {
        let (store, prefix) = self.bucket_of(uri)?;
        let mut objects = store.list_all(prefix).await.map_err(|error| convert_source_error(&error, uri))?;
        objects.retain(|object| !is_in_audit_log(&object.key));
        readable(&*store, &uri[..uri.len() - prefix.len()], objects)
    }

    async fn find(&self, uri: &str) -> Result<Importable> {
        Ok(self.find_for(uri, "").await?.0)
    }
}

impl Namespaces {
    /// Looks up one object, and returns it with the tag to compare with `checksum`.
    pub(crate) async fn find_for(&self, uri: &str, checksum: &str) -> Result<(Importable, String)> {
        let (store, key) = self.bucket_of(uri)?;
        let found = store.head(key).await.map_err(|error| convert_source_error(&error, uri))?;
        let etag = found.etag_for(checksum).to_owned();
        Ok((importable(&uri[..uri.len() - key.len()], found), etag))
    }

    /// Returns the bucket and key of an address.
    pub(super) fn bucket_of<'a>(&self, uri: &'a str) -> Result<(Arc<dyn ObjectStore>, &'a str)> {
        let (bucket, key) = split_source(uri)?;
        Ok((self.bucket(bucket)?, key))
    }
}

/// Converts an error about a source that the caller named. A missing or forbidden source is not a server
/// error.
pub fn convert_source_error(error: &ObjectError, uri: &str) -> Error {
    let (code, message) = match error {
        ObjectError::NotFound { .. } => (Code::DataNotFound, format!("there is no object '{uri}'")),
        ObjectError::Denied { reason, .. } => {
            (Code::PermissionDenied, format!("this server may not read '{uri}': {reason}"))
        }
        // A bucket that does not exist, or is elsewhere.
        ObjectError::InvalidRequest { rule, .. } => {
            (Code::InvalidArgument, format!("the object store refuses to read '{uri}': {rule}"))
        }
        _ => return store_error(error, uri),
    };
    Error::new(code, uri, message)
}

/// `bucket` ends in a slash.
/// Refuses to import an object that could never be read.
fn readable(store: &dyn ObjectStore, bucket: &str, listed: Vec<ObjectMeta>) -> Result<Vec<Importable>> {
    let abilities = store.abilities();
    let checked = listed.into_iter().map(|object| match abilities.check_key(&object.key) {
        Ok(()) => Ok(importable(bucket, object)),
        Err(error) => {
            let address = [bucket, &object.key].concat();
            let message =
                format!("'{address}' cannot be imported, so rename it or import another prefix: {error}");
            Err(Error::new(Code::InvalidArgument, address, message))
        }
    });
    checked.collect()
}

fn importable(bucket: &str, object: ObjectMeta) -> Importable {
    Importable {
        address: [bucket, &object.key].concat(),
        size: object.size,
        etag: object.write_tag.unwrap_or(object.etag),
        content_type: object.content_type.unwrap_or_default(),
        mtime: Time::from_seconds(object.last_modified),
    }
}
