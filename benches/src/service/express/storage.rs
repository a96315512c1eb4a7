//! The storages that are compared.

use std::sync::Arc;

use braid_dev_s3::{DevS3, Options, Settings};
use braid_objects::{S3Buckets, StoreSet, Stores};
use braid_types::{SystemClock, SystemRandom};

/// A bucket and its name in figures.
pub(in crate::service) struct Storage {
    pub(in crate::service) name: &'static str,
    pub(in crate::service) bucket: &'static str,
    has_latency: bool,
    /// Whether a worker caches the trees in memory.
    pub(in crate::service) has_worker: bool,
}

pub(in crate::service) const FLOOR: Storage =
    Storage { name: "floor", bucket: "lake", has_latency: false, has_worker: false };
pub(in crate::service) const STANDARD: Storage =
    Storage { name: "standard", bucket: "lake", has_latency: true, has_worker: false };
/// S3 Standard with a worker that has cached the trees.
pub(in crate::service) const WORKER: Storage = Storage { name: "worker", has_worker: true, ..STANDARD };
pub(in crate::service) const EXPRESS: Storage =
    Storage { name: "express", bucket: "ranges--use1-az4--x-s3", has_latency: true, has_worker: false };

impl Storage {
    /// Starts the storage, initially without latency.
    pub(in crate::service) async fn start(&self) -> anyhow::Result<DevS3> {
        let (buckets, settings) = (vec![self.bucket.parse()?], Settings::instant());
        let options = Options { buckets, settings, ..Options::default() };
        Ok(DevS3::start(options, Arc::new(SystemClock), Arc::new(SystemRandom)).await?)
    }

    /// Returns the settings used during measurement.
    pub(in crate::service) fn settings(&self) -> Settings {
        if self.has_latency { Settings::default() } else { Settings::instant() }
    }
}

/// Returns a storage client with persistent connections.
pub(in crate::service) fn stores(s3: &DevS3) -> Arc<dyn Stores> {
    let buckets = S3Buckets::new(&s3.config(), Arc::new(SystemClock), Arc::new(SystemRandom));
    Arc::new(StoreSet::new(None, Some(Arc::new(buckets))))
}
