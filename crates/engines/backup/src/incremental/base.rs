//! Finding the parts of the base by their keys.
//!
//! This only decides how much is written. A delta gives the right rows on top of any part.

use std::collections::VecDeque;
use std::sync::Arc;

use braid_kv::KeyRange;
use braid_objects::ObjectStore;
use braid_types::Result;

use super::{Plan, Sizes};
use crate::files::{exists, optional};
use crate::index::{Index, Part};
use crate::manifest::{self, IndexRef, Manifest};

/// A position in the base, which only moves forward.
#[derive(Clone)]
pub(super) struct Base {
    place: Arc<dyn ObjectStore>,
    name: String,
    indexes: Arc<[IndexRef]>,
    /// The first index that is not loaded yet.
    next: usize,
    parts: VecDeque<Part>,
}

impl Base {
    /// Returns `None` if the plan has no base, or it is gone.
    pub(super) async fn open(plan: &Plan) -> Result<Option<Self>> {
        let Some(name) = &plan.base else { return Ok(None) };
        let manifest = Manifest::read_at(&*plan.place, &format!("{name}/{}", manifest::KEY)).await;
        Ok(optional(manifest)?.map(|manifest| Self {
            place: Arc::clone(&plan.place),
            name: name.clone(),
            indexes: manifest.indexes.into(),
            next: 0,
            parts: VecDeque::new(),
        }))
    }

    /// Returns whether its deletion has not begun.
    pub(super) async fn exists(&self) -> Result<bool> {
        exists(&*self.place, &format!("{}/{}", self.name, manifest::KEY)).await
    }

    /// Returns the keys of the next part in `range`, and the earlier part that starts at the same key.
    pub(super) async fn next_part(
        &mut self,
        range: &KeyRange,
        sizes: Sizes,
    ) -> Result<(KeyRange, Option<Part>)> {
        let first = self.peek(range, 0).await?;
        let earlier = first.filter(|part| part.start == range.start).cloned();
        let mut rows = earlier.as_ref().map_or(0, |part| part.rows);
        let mut size = earlier.as_ref().map_or(0, |part| part.size);
        let mut position = usize::from(earlier.is_some());
        while let Some(following) = self.peek(range, position).await? {
            rows += following.rows;
            size += following.size;
            if earlier.is_none() || !sizes.is_tiny(rows, size) {
                return Ok((range.before(&following.start), earlier));
            }
            position += 1;
        }
        Ok((range.clone(), earlier))
    }

    /// Returns the start of a part near the middle of `range`; `None` if no part starts in the range.
    pub(super) async fn middle(&mut self, range: &KeyRange) -> Result<Option<Vec<u8>>> {
        self.peek(range, 1).await?;
        let indexes = &self.indexes[self.next..];
        let mut starts: Vec<_> =
            indexes.iter().map(|index| &index.start).filter(|key| range.contains(key)).collect();
        if starts.is_empty() {
            starts = self.parts.iter().map(|part| &part.start).filter(|key| range.contains(key)).collect();
        }
        Ok(starts.get(starts.len() / 2).copied().cloned())
    }

    /// Returns the part at `position` among those that start in `range`. A damaged index has none.
    async fn peek(&mut self, range: &KeyRange, position: usize) -> Result<Option<&Part>> {
        self.parts.retain(|part| range.contains(&part.start));
        while self.parts.len() <= position
            && let Some(index) = self.indexes.get(self.next)
        {
            if range.contains(&index.start) || index.range().contains(&range.start) {
                let read = Index::read(&*self.place, &format!("{}/{}", self.name, index.key())).await;
                let parts = optional(read)?.unwrap_or_default().parts;
                self.parts.extend(parts.into_iter().filter(|part| range.contains(&part.start)));
            }
            self.next += 1;
        }
        Ok(self.parts.get(position))
    }
}
