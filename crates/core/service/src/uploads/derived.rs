//! Data that this process derives from other objects, for a commit that it makes itself.
//!
//! It is treated as an upload that is not linked yet: GC keeps it for the time of grace, and deletes it unless a commit has it by
//! then. It is also recorded as a copy of its originals, so that an erasure of one of them reaches it.

use std::collections::BTreeMap;
use std::sync::atomic::Ordering;

use braid_boxed::boxed;
use braid_catalog::RepositoryRecord;
use braid_objects::{PutOptions, Source};
use braid_types::erasure::DataRef;
use braid_types::{ChecksumSource, Entry, Result, inline};
use bytes::Bytes;
use futures::TryStreamExt;
use md5::{Digest, Md5};

use super::choose_address;
use super::pending::counted;
use crate::data::{BucketLocation, CopySources, ObjectData};
use crate::service::Service;
use crate::storage::namespaces::{resolve_upload_address, upload_address_type};

/// Nothing is written or recorded before there are more bytes than this, or all of them.
const BUFFERED_BYTES: usize = 1 << 20;

/// Stores the data for `path`, inline if the repository would, and returns its entry without attributes.
///
/// # Errors
/// Those of the store, and `data_not_found` if one of the `originals` is erased before the data is complete.
#[boxed]
pub async fn write_derived_object(
    service: &Service,
    repository: &RepositoryRecord,
    path: &str,
    content_type: &str,
    originals: &[ObjectData],
    data: Source,
) -> Result<Entry> {
    let mut data = data.measured(BUFFERED_BYTES).await;
    let namespace = &repository.storage_namespace;
    let is_empty = data.length() == Some(0);
    let sources = CopySources::new(originals.iter().filter(|_| !is_empty))?;
    for original in originals {
        original.check_before_copies().await.map_err(|error| error.about(path))?;
    }
    let build_entry = |address: String, size: u64, checksum: String| Entry {
        address_type: upload_address_type(&address),
        address,
        size,
        checksum,
        checksum_source: ChecksumSource::Unknown,
        content_type: content_type.to_owned(),
        metadata: BTreeMap::new(),
        mtime: service.clock.now().whole_seconds(),
    };
    if data.length().is_some_and(|size| repository.options.is_inline(size)) {
        let chunks: Vec<Bytes> =
            data.into_chunks_for(path).try_collect().await.map_err(|error| error.about(path))?;
        let bytes = chunks.concat();
        let entry =
            build_entry(inline::address(&bytes), bytes.len() as u64, hex::encode(Md5::digest(&bytes)));
        // Inline data is known by its bytes, so erased ones are readable again only in the bucket.
        if service.namespaces.erased().find(DataRef::of(namespace, &entry)).is_none() {
            sources.note(service, &repository.name, DataRef::of(namespace, &entry)).await?;
            return Ok(entry);
        }
        data = Bytes::from(bytes).into();
    }
    let opened = service.namespaces.open(namespace)?;
    let address = choose_address(service, repository, &opened).await?;
    let location = BucketLocation::at(&*service.stores, &resolve_upload_address(namespace, &address))?;
    sources.note(service, &repository.name, DataRef::at(&location.address(), 0, "")).await?;
    let (data, size) = counted(data);
    let content_type = (!content_type.is_empty()).then(|| content_type.to_owned());
    let options = PutOptions { content_type, ..PutOptions::default() };
    let put = location.store.write(&location.key, data, options).await.map_err(|error| error.about(path))?;
    if let Err(erased) = sources.check(service).await {
        location.discard().await;
        return Err(erased);
    }
    Ok(build_entry(address, size.load(Ordering::Relaxed), put.etag))
}
