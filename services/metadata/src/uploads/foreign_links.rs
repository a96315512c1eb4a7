//! Links to external objects: a path refers in place to an object that is already in a bucket.
//!
//! This is an import of one object, with a checksum supplied by the caller: the store's checksum of a
//! multipart object is a hash of hashes, and callers may have a better one.

use braid_catalog::{ImportSource, ImportStore, RequestContext, StagedOperation};
use braid_types::erasure::DataRef;
use braid_types::integrity::{Found, Recorded, Verdict, looks_like_etag};
use braid_types::{AddressType, Code, Entry, Error, ObjectPath, Time, blob_url};
use braid_wire::{LinkObject, Object};

use crate::service::Service;
use crate::uploads::{check_new_path, mismatch, write_condition};

impl Service {
    /// Stages an object from another bucket, or from elsewhere in the repository's bucket.
    pub(crate) async fn link_foreign(&self, asked: LinkObject, by: &RequestContext) -> Result<Object, Error> {
        check_new_path(&asked.path)?;
        let record = self.catalog.repository_for_request(&asked.repository, by).await?;
        let (path, uri) = (asked.path, asked.physical_address);
        let condition = write_condition(&path, asked.if_absent, asked.if_etag.as_deref(), None)?;
        let address = blob_url::in_entry(uri.clone());
        let claimed = DataRef {
            namespace: &record.storage_namespace,
            ..DataRef::at(&address, asked.size, &asked.checksum)
        };
        self.refuse_erased_address(&path, claimed)?;
        let source = ImportSource::Object { uri: uri.clone(), destination: path.clone() };
        ImportStore::check(&*self.namespaces, &record.storage_namespace, &source)?;
        self.catalog.announce_link(&record, &uri).await?;
        let (found, etag) = match self.namespaces.find_for(&uri, &asked.checksum).await {
            Ok(found) => found,
            Err(error) if error.code() == Code::DataNotFound => {
                return Err(mismatch(path.as_str(), &format!("there is no object '{uri}'")));
            }
            Err(error) => return Err(error),
        };
        self.refuse_erased_address(&path, DataRef { checksum: &found.etag, ..claimed })?;
        if found.size != asked.size {
            let reason = format!("'{uri}' has {} bytes, the link says {}", found.size, asked.size);
            return Err(mismatch(path.as_str(), &reason));
        }
        let entry = Entry {
            address,
            address_type: AddressType::Full,
            size: found.size,
            checksum: asked.checksum,
            content_type: asked.content_type,
            metadata: asked.metadata,
            mtime: asked.mtime.unwrap_or(found.mtime),
        };
        entry.check(path.as_str())?;
        refuse_unreadable(&path, &entry, etag, found.mtime)?;
        let operation = StagedOperation::Put { path, entry, condition };
        self.catalog.stage_in(&record, &asked.branch, std::slice::from_ref(&operation), by).await?;
        Ok(self.staged(operation, &record.storage_namespace).expect("a put stages an object"))
    }
}

/// Refuses a link that readers would take for a replaced file at once. With S3's ETags, released versions accept any link.
fn refuse_unreadable(path: &ObjectPath, entry: &Entry, etag: String, written: Time) -> Result<(), Error> {
    let found = Found { size: entry.size, etag, has_opaque_etag: true, modified: Some(written.seconds) };
    if looks_like_etag(&found.etag) || Recorded::of(entry, "").judge(&found) != Verdict::Other {
        return Ok(());
    }
    let reason = format!(
        "'{}' has the ETag '{}' and was written at {written}, so it would be taken for a replaced file: give that ETag as \
         the checksum, or a later time",
        entry.address, found.etag
    );
    Err(mismatch(path.as_str(), &reason))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_link_that_could_never_be_read_is_refused() {
        let link = |checksum: &str, second| {
            let entry = Entry {
                address: "s3://source/a".to_owned(),
                address_type: AddressType::Full,
                size: 1,
                checksum: checksum.to_owned(),
                content_type: String::new(),
                metadata: std::collections::BTreeMap::new(),
                mtime: Time::from_seconds(second),
            };
            refuse_unreadable(
                &ObjectPath::new("a").unwrap(),
                &entry,
                "0x8D".to_owned(),
                Time::from_seconds(5),
            )
        };
        assert_eq!([link("0x8D", 1), link("claimed", 5)], [Ok(()), Ok(())]);
        assert_eq!(link("claimed", 1).unwrap_err().code(), Code::UploadMismatch);
    }
}
