//! What callers must know about the behaviour of buckets.

use std::time::Duration;

use braid_catalog::get_repository;
use braid_objects::Abilities;
use braid_types::RepositoryName;

use crate::service::Service;
use crate::service::caller::Caller;

/// The longest that a request waits for a bucket, only to warn about it.
const PATIENCE: Duration = Duration::from_secs(2);

const KEEPS_VERSIONS: &str = "the bucket keeps deleted objects as noncurrent versions: deleting them frees 0 bytes until a \
                              lifecycle rule of the bucket expires those versions";

impl Service {
    /// Returns whether some bucket refuses uploads without a checksum, which lakeFS's clients do not send.
    pub fn uploads_need_checksums(&self) -> bool {
        self.namespaces.buckets.need_checksums()
    }

    /// Returns what the store of `--storage` can do.
    pub fn storage_abilities(&self) -> Abilities {
        self.stores.open(&self.default_prefix).map_or(Abilities::OF_S3, |store| store.abilities())
    }
}

/// Warns the caller if deleting a repository's data frees no space.
pub async fn warn_of_versions(service: &Service, caller: &Caller, repository: &RepositoryName) {
    let keeps_versions = async {
        let record = get_repository(&service.catalog, repository).await.ok()?;
        let namespace = service.namespaces.open(&record.storage_namespace).ok()?;
        Some(namespace.prober.behaviour().await.ok()?.keeps_versions)
    };
    if tokio::time::timeout(PATIENCE, Box::pin(keeps_versions)).await == Ok(Some(true)) {
        caller.warnings.add(KEEPS_VERSIONS);
    }
}
