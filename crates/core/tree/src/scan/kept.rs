//! The results of a scan of two trees, from the changes that were kept of the fold between them.

use std::ops::Range;
use std::sync::Arc;

use bytes::Bytes;

use super::Look;
use crate::run::Bounds;
use crate::{Difference, KeptChanges};

/// Number of results that are made at a time. A caller may take only a few.
const BATCH: usize = 128;

/// A search that needs nothing but the two records of each path.
pub(crate) trait LookAtChanges: Look<2> {
    /// Returns what [`look`](Look::look) finds at a path whose stored records differ.
    fn look_at(&self, change: Difference) -> Option<Self::Found>;
}

/// A position in kept changes. `L` is a search that finds `T`.
pub(super) struct KeptScan<L, T> {
    changes: Arc<KeptChanges>,
    /// The indices of the changes that are left.
    rest: Range<usize>,
    look_at: fn(&L, Difference) -> Option<T>,
}

impl<L: LookAtChanges> KeptScan<L, L::Found> {
    pub(super) fn new(changes: Arc<KeptChanges>, bounds: &Bounds) -> Self {
        Self { rest: changes.within(bounds), changes, look_at: L::look_at }
    }
}

impl<L, T> KeptScan<L, T> {
    pub(super) fn restart(&mut self, bounds: &Bounds) {
        self.rest = self.changes.within(bounds);
    }

    /// Returns the next results; none at the end.
    pub(super) fn next_batch(&mut self, look: &L) -> Vec<T> {
        let Self { changes, rest, look_at } = self;
        let mut found = Vec::with_capacity(rest.len().min(BATCH));
        found.extend(rest.filter_map(|index| look_at(look, changes.difference(index))).take(BATCH));
        found
    }

    /// Returns the key of the first change that is left.
    pub(super) fn next_key(&self) -> Option<Bytes> {
        self.rest.clone().next().map(|index| self.changes.key(index))
    }
}
