//! The content of an import, and its destinations.

use std::sync::Arc;

use braid_catalog::extend::{Layer, View, build_graft_layer, scan_rows, staged};
use braid_kv::Snapshot;
use braid_tree::{Diff, Pool, RangeStore, TreeId, Value, prefix_end};
use braid_types::{IdentityHasher, PathPrefix, Result, StagingToken};
use bytes::Bytes;
use futures::{StreamExt, TryStreamExt, stream};

use super::gather::ImportDestinations;

/// Number of concurrent path lookups.
const LOOKS: usize = 16;

/// The content of an import.
#[derive(Debug, Clone)]
pub(super) struct ImportContent {
    /// The objects, keyed by destination path.
    pub(super) tree: TreeId,
    /// Their number.
    pub(super) objects: u64,
    /// Directories that are replaced with the tree's content.
    pub(super) replaced: Vec<PathPrefix>,
    /// Objects of the tree outside those directories.
    pub(super) beside: Vec<(Bytes, Value)>,
}

impl ImportContent {
    pub(super) async fn new(
        ranges: &dyn RangeStore,
        tree: TreeId,
        objects: u64,
        places: ImportDestinations,
    ) -> Result<Self> {
        let mut beside = Vec::with_capacity(places.beside.len());
        for path in places.beside {
            let record = braid_tree::lookup(ranges, tree, &path).await?;
            beside.push((path, record.expect("what was just written is there").value));
        }
        Ok(Self { tree, objects, replaced: places.replaced, beside })
    }

    /// Returns the same import with the entries of another tree, which has the same paths.
    pub(super) async fn with_tree(&self, ranges: &dyn RangeStore, tree: TreeId) -> Result<Self> {
        let beside = self.beside.iter().map(|(path, _)| path.clone()).collect();
        Self::new(ranges, tree, self.objects, ImportDestinations { replaced: self.replaced.clone(), beside })
            .await
    }

    pub(super) fn layers(&self) -> Vec<Layer> {
        self.replaced.iter().map(|prefix| build_graft_layer(prefix, self.tree)).collect()
    }

    /// Counts the objects that a view has at the destinations.
    pub(super) async fn count_replaced(&self, view: &View, snapshot: &Arc<dyn Snapshot>) -> Result<u64> {
        let mut count = 0;
        for prefix in &self.replaced {
            count += view.count(snapshot, prefix.as_bytes()).await?;
        }
        let looks: Vec<_> = self.beside.iter().map(|(path, _)| view.get(snapshot, path)).collect();
        let mut found = stream::iter(looks).buffer_unordered(LOOKS);
        while let Some(found) = found.next().await {
            count += u64::from(found?.is_some());
        }
        Ok(count)
    }

    /// Returns a digest of the rows that a staged layer has at the destinations.
    pub(super) async fn digest_staged(
        &self,
        snapshot: &Arc<dyn Snapshot>,
        token: &StagingToken,
    ) -> Result<[u8; 32]> {
        let mut hasher = IdentityHasher::new();
        for prefix in &self.replaced {
            let end = prefix_end(prefix.as_bytes());
            let mut rows =
                scan_rows(snapshot, staged::range_between(token, prefix.as_bytes(), end.as_deref()));
            while let Some((key, row)) = rows.try_next().await? {
                hasher = hasher.bytes(&key).bytes(&row);
            }
        }
        let keys: Vec<_> = self.beside.iter().map(|(path, _)| staged::key(token, path)).collect();
        for row in snapshot.get_many(&keys).await? {
            hasher = hasher.bytes(&row.unwrap_or_default());
        }
        Ok(hasher.finish())
    }

    /// Returns whether two trees differ at the destinations, or at paths that begin like those of single objects.
    pub(super) async fn differs_in(
        &self,
        ranges: &Arc<dyn RangeStore>,
        pool: &Pool,
        [left, right]: [TreeId; 2],
    ) -> Result<bool> {
        if left == right {
            return Ok(false);
        }
        let mut places: Vec<&[u8]> = self.replaced.iter().map(PathPrefix::as_bytes).collect();
        places.extend(self.beside.iter().map(|(path, _)| &path[..]));
        for place in places {
            if Diff::with_relocations(Arc::clone(ranges), pool, left, right)
                .under(place)
                .next()
                .await?
                .is_some()
            {
                return Ok(true);
            }
        }
        Ok(false)
    }
}
