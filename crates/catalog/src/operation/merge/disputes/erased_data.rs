//! What erased data means for commits and merges.
//!
//! Trees take an erased object and a readable one with equal content for one version, but readers do not. So a merge never replaces the
//! readable data with the erased data, and an upload over erased data conflicts with a deletion or another change, as new content would.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use braid_boxed::boxed;
use braid_tree::{Diff, Difference, EntryView, Record, Side, TreeCursor, TreeId, Value, key_after};
use braid_types::Result;
use braid_types::erasure::{DataRef, ErasedData};
use bytes::Bytes;

use crate::context::Context;
use crate::operation::merge::scan::changed_ranges::{ChangedRanges, Span, joined, meets};
use crate::operation::merge::sides::MergeSite;
use crate::record::RepositoryRecord;

/// Tells which records of one repository have erased data.
#[derive(Debug, Clone, Default)]
pub(crate) struct ErasedRecords {
    erased: Arc<ErasedData>,
    namespace: Arc<str>,
}

impl ErasedRecords {
    pub(crate) fn of(context: &Context, repository: &RepositoryRecord) -> Self {
        Self {
            erased: context.parts.storage.erased_data(),
            namespace: Arc::clone(&repository.storage_namespace),
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.erased.is_empty()
    }

    /// Returns whether readers notice a difference: it is one of content, or only one of its sides is erased.
    pub(crate) fn is_noticed(&self, found: &Difference) -> bool {
        !found.is_relocation() || self.contains(found.left.as_ref()) != self.contains(found.right.as_ref())
    }

    /// Returns whether `new` has readable data that equals the erased data of `old`.
    pub(crate) fn is_restored(&self, old: Option<&Record>, new: Option<&Record>) -> bool {
        self.contains(old) && !self.contains(new) && have_equal_data(old, new)
    }

    fn contains(&self, record: Option<&Record>) -> bool {
        entry(record).is_some_and(|EntryView { address_type, address, size, checksum, .. }| {
            let data = DataRef { namespace: &self.namespace, address_type, address, size, checksum };
            self.erased.find(data).is_some()
        })
    }
}

/// Returns `None` for an absent path, and for a disputed path of a merge base.
fn entry(record: Option<&Record>) -> Option<EntryView<'_>> {
    record?.entry_view().ok()
}

fn have_equal_data(one: Option<&Record>, other: Option<&Record>) -> bool {
    entry(one).zip(entry(other)).is_some_and(|(one, other)| one.to_entry().has_data_of(&other.to_entry()))
}

/// The paths of a merge at which erased data meets readable data with equal content.
#[derive(Debug, Default)]
pub(crate) struct Reuploads {
    erased: ErasedRecords,
    /// Here one side has stored erased data again, and the other has deleted or replaced it.
    pub(crate) disputed: BTreeSet<Bytes>,
    /// Here one side has erased data, and the other this readable value, whose address the merge keeps.
    pub(crate) readable: BTreeMap<Bytes, Value>,
}

#[boxed]
impl Reuploads {
    /// `trees` are the base, the destination and the source. Nothing is read if nothing is erased.
    pub(crate) async fn find(
        site: MergeSite<'_>,
        trees: [TreeId; 3],
        changed: &ChangedRanges,
        erased: ErasedRecords,
    ) -> Result<Self> {
        let mut found = Self { erased, ..Self::default() };
        if found.erased.is_empty() {
            return Ok(found);
        }
        let _fetches = changed.fetch_ahead(&**site.ranges, |span| changed.is_replaced(span));
        found.search(site, trees, Side::Source, searched_spans(changed, Side::Source)).await?;
        found.search(site, trees, Side::Dest, searched_spans(changed, Side::Dest)).await?;
        Ok(found)
    }

    /// Looks at the changes of one side that are from or to erased data.
    async fn search(
        &mut self,
        site: MergeSite<'_>,
        [base, destination, source]: [TreeId; 3],
        side: Side,
        spans: Vec<Span>,
    ) -> Result<()> {
        let [own, other] = if side == Side::Source { [source, destination] } else { [destination, source] };
        let mut other = TreeCursor::new(Arc::clone(site.ranges), other);
        for (first, last) in spans {
            let diff = Diff::with_relocations(Arc::clone(site.ranges), &site.context.merge_pool, base, own);
            let mut diff = diff.between(first, Some(key_after(&last)));
            while let Some(Difference { key, left, right, .. }) = diff.next().await? {
                if !self.erased.contains(left.as_ref()) && !self.erased.contains(right.as_ref()) {
                    continue;
                }
                let theirs = other.find(&key).await?;
                let is_other_unchanged = theirs == left;
                let [base, own, other] = [&left, &right, &theirs].map(Option::as_ref);
                if self.erased.is_restored(base, own) && !have_equal_data(own, other) {
                    site.memory.keep(1, key.len())?;
                    self.disputed.insert(Bytes::copy_from_slice(&key));
                } else if let Some(readable) = other
                    && self.erased.is_restored(own, other)
                    && (side == Side::Source || !is_other_unchanged)
                {
                    let value = readable.value.as_bytes();
                    site.memory.keep(1, key.len() + value.len())?;
                    let copy =
                        Record::from_stored(Bytes::copy_from_slice(&key), Bytes::copy_from_slice(value))?;
                    self.readable.insert(copy.key, copy.value);
                }
            }
        }
        Ok(())
    }
}

/// Returns where a side's changes can meet the other's. For the source, that is also where it can have replaced an object of the base.
fn searched_spans(changed: &ChangedRanges, side: Side) -> Vec<Span> {
    let other = if side == Side::Source { Side::Dest } else { Side::Source };
    let contested = joined(changed.of(other).concat());
    let is_searched = |span: &&Span| {
        meets(&contested, &span.0, &span.1) || side == Side::Source && changed.is_replaced(span)
    };
    joined(changed.of(side).iter().flatten().filter(is_searched).cloned().collect())
}
