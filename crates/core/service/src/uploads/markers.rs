//! Empty objects, for directory markers and empty files. Those of one repository share their data for a while, which spares
//! each a write to the object store.

use std::collections::BTreeMap;
use std::time::Duration;

use braid_catalog::RepositoryRecord;
use braid_objects::PutOptions;
use braid_types::{ChecksumSource, Entry, Error};
use bytes::Bytes;
use md5::{Digest, Md5};

use crate::service::Service;
use crate::storage::namespaces::{DataLocation, upload_address_type};
use crate::storage::store_error::store_error;
use crate::uploads::choose_address;

/// Time for which one is used, if an upload can be linked twice as long. Collections keep it that long.
const LIFETIME: Duration = Duration::from_secs(600);

/// Returns an empty object with the present time.
pub async fn create_marker(service: &Service, repository: &RepositoryRecord) -> Result<Entry, Error> {
    let (now, lifetime) = (service.clock.now(), LIFETIME.min(service.settings.intent_ttl / 2));
    let entry = match service.markers.0.get(&repository.id).filter(|entry| now < entry.mtime.plus(lifetime)) {
        Some(entry) => entry,
        None => {
            let entry = Box::pin(write_empty_object(service, repository)).await?;
            service.markers.0.insert(repository.id, entry.clone());
            entry
        }
    };
    Ok(Entry { mtime: now, ..entry })
}

/// Writes an empty object.
pub(crate) async fn write_empty_object(
    service: &Service,
    repository: &RepositoryRecord,
) -> Result<Entry, Error> {
    let namespace = service.namespaces.open(&repository.storage_namespace)?;
    let address = choose_address(service, repository, &namespace).await?;
    let DataLocation { store, key } = service.namespaces.locate_upload(&namespace, &address)?;
    store.put(&key, Bytes::new(), PutOptions::default()).await.map_err(|error| store_error(&error, &key))?;
    // Not the store's entity tag, which may differ each time: the markers of two branches must compare
    // equal.
    let checksum = hex::encode(Md5::digest([]));
    Ok(Entry {
        address_type: upload_address_type(&address),
        address,
        size: 0,
        checksum,
        checksum_source: ChecksumSource::Unknown,
        content_type: String::new(),
        metadata: BTreeMap::new(),
        mtime: service.clock.now().whole_seconds(),
    })
}
