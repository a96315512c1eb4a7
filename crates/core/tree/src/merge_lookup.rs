//! The effect of a merge on individual paths.

use std::sync::Arc;

use braid_boxed::boxed;
use bytes::Bytes;

use crate::merge_entries::merge_entries;
use crate::merge_markers::drops_marker;
use crate::record::same_content;
use crate::{Difference, RangeStore, Record, TreeCursor, TreeError, TreeId};

/// Compares individual paths of a merge's source with the base and the destination.
pub struct MergeLookup {
    base: TreeCursor,
    dest: TreeCursor,
}

impl MergeLookup {
    /// Creates a lookup for a merge into `dest` with the common ancestor `base`. Nothing is read yet.
    pub fn new(store: &Arc<dyn RangeStore>, base: TreeId, dest: TreeId) -> Self {
        let cursor = |tree| TreeCursor::new(Arc::clone(store), tree);
        Self { base: cursor(base), dest: cursor(dest) }
    }

    /// Returns the merge's change at a path where the source has `source`; `None` if the destination is
    /// unchanged. Nearby paths that are looked up in key order are read as in a scan.
    #[boxed]
    pub async fn difference(
        &mut self,
        key: &Bytes,
        source: Option<Record>,
    ) -> Result<Option<Difference>, TreeError> {
        let Some(difference) = Difference::between(self.dest.find(key).await?, source) else {
            return Ok(None);
        };
        let base = self.base.find(key).await?;
        let is = |side: &Option<Record>| same_content(base.as_ref(), side.as_ref());
        let (source_changed, dest_changed) = (!is(&difference.right), !is(&difference.left));
        let values = [&base, &difference.left, &difference.right].map(|side| Some(&side.as_ref()?.value));
        if drops_marker(key, values) {
            return Ok(difference.right.is_none().then_some(difference));
        }
        let merged = || {
            merge_entries(
                key,
                base.as_ref().map(|base| &base.value),
                &difference.left.as_ref()?.value,
                &difference.right.as_ref()?.value,
            )
        };
        Ok(source_changed
            .then_some(Difference { conflict: dest_changed && merged().is_none(), ..difference }))
    }
}
