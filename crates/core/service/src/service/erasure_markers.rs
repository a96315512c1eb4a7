//! Keeping this process's set of erased data current.
//!
//! Whoever adds erasure markers raises the revision of permissions afterwards. Authentication reads that anyway, so a request needs no
//! further read to know that the set is current.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use braid_boxed::boxed;
use braid_catalog::{add_erasure_markers, load_erased_data, read_erasure_markers_version};
use braid_types::Result;
use braid_types::erasure::{DataId, Tombstone};
use tokio::sync::Mutex;

use crate::service::Service;

/// Tells whether this process has loaded all erasure markers.
#[derive(Default)]
pub struct LoadedErasureMarkers {
    /// The first revision of permissions that the set may not cover.
    unseen_revision: AtomicU64,
    /// The version of the set. One load at a time holds it.
    version: Mutex<Option<u64>>,
}

impl Service {
    pub(crate) fn may_lack_erasure_markers(&self) -> bool {
        self.keys.known_revision() >= self.erasure_markers.unseen_revision.load(Ordering::Acquire)
    }
}

#[boxed]
impl Service {
    /// Loads the erasure markers if they have changed, and passes them on to the workers.
    pub async fn follow_erasures(&self) -> Result<()> {
        let revision = self.keys.known_revision();
        let stored = read_erasure_markers_version(&self.catalog).await?;
        let mut version = self.erasure_markers.version.lock().await;
        if *version < Some(stored) {
            let erased =
                if stored == 0 { Arc::default() } else { Arc::new(load_erased_data(&self.catalog).await?) };
            self.namespaces.set_erased(Arc::clone(&erased));
            if let Some(cluster) = &self.cluster {
                cluster.data_workers().set_erased(erased);
            }
            *version = Some(stored);
        }
        self.erasure_markers.unseen_revision.fetch_max(revision + 1, Ordering::AcqRel);
        Ok(())
    }

    /// Stores those of the erasure markers that are new, and returns whether there were any. This process obeys them at once, and all others
    /// after the [delay](braid_auth::Keys::revision_delay).
    pub async fn publish_erasure_markers(&self, erasures: Vec<(Tombstone, Vec<DataId>)>) -> Result<bool> {
        self.follow_erasures().await?;
        let known = self.namespaces.erased();
        let mut has_added = false;
        for (tombstone, mut ids) in erasures {
            ids.retain(|id| known.get(*id).is_none());
            has_added |= !ids.is_empty();
            add_erasure_markers(&self.catalog, tombstone, &ids).await?;
        }
        // An earlier attempt may have ended before this.
        self.keys.raise_revision().await?;
        self.follow_erasures().await.map(|()| has_added)
    }
}
