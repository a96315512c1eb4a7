//! What erased data means for commits and merges.
//!
//! Trees take an erased object and a readable one with equal content for one version, but readers do not. So a merge never replaces the
//! readable data with the erased data, and an upload over erased data conflicts with a deletion or another change, as new content would.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use braid_tree::{Diff, Difference, EntryView, Record, Value};
use braid_types::Result;
use braid_types::erasure::{DataRef, ErasedData, Tombstone};
use bytes::Bytes;

use crate::context::Context;
use crate::operation::merge::sides::MergeSite;
use crate::ports::table_merge::Trees;
use crate::record::RepositoryRecord;

/// Tells which records of one repository have erased data.
#[derive(Debug, Clone, Default)]
pub struct ErasedRecords {
    erased: Arc<ErasedData>,
    namespace: Arc<str>,
}

impl ErasedRecords {
    /// Takes this process's current set of erased data, if any of it can concern the repository.
    pub fn of(context: &Context, repository: &RepositoryRecord) -> Self {
        let (erased, namespace) = (context.parts.storage.erased_data(), &repository.storage_namespace);
        if erased.concerns(namespace) {
            Self { erased, namespace: Arc::clone(namespace) }
        } else {
            Self::default()
        }
    }

    /// Returns whether no record of the repository can have erased data.
    pub fn is_empty(&self) -> bool {
        self.erased.is_empty()
    }

    /// Returns whether readers notice a difference: it is one of content, or only one of its sides is erased.
    pub(crate) fn is_noticed(&self, found: &Difference) -> bool {
        !found.is_relocation() || self.contains(found.left.as_ref()) != self.contains(found.right.as_ref())
    }

    /// Returns whether a difference counts as a change in a merge: it is one of content, or stores erased data again.
    pub(crate) fn is_change(&self, found: &Difference) -> bool {
        !found.is_relocation() || self.is_restored(found.left.as_ref(), found.right.as_ref())
    }

    /// Returns the next such difference.
    pub(crate) async fn next_change(&self, diff: &mut Diff) -> Result<Option<Difference>> {
        loop {
            match diff.next().await? {
                Some(found) if !self.is_change(&found) => {}
                next => return Ok(next),
            }
        }
    }

    /// Returns whether `new` has readable data that equals the erased data of `old`.
    pub(crate) fn is_restored(&self, old: Option<&Record>, new: Option<&Record>) -> bool {
        self.contains(old) && !self.contains(new) && have_equal_data(old, new)
    }

    fn contains(&self, record: Option<&Record>) -> bool {
        self.find(record).is_some()
    }

    pub(crate) fn find(&self, record: Option<&Record>) -> Option<Tombstone> {
        let EntryView { address_type, address, size, checksum, .. } = entry(record)?;
        self.erased.find(DataRef { namespace: &self.namespace, address_type, address, size, checksum })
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
    /// Here one side has stored erased data again, and the other has deleted or replaced it.
    pub(crate) disputed: BTreeSet<Bytes>,
    /// Here one side has erased data, and the other this readable value, whose address the merge keeps.
    pub(crate) readable: BTreeMap<Bytes, Value>,
}

impl Reuploads {
    /// Takes a difference from the base to the source, and what the destination has at its path.
    pub(crate) fn add(
        &mut self,
        site: MergeSite<'_>,
        change: &Difference,
        ours: Option<&Record>,
    ) -> Result<()> {
        let (base, theirs) = (change.left.as_ref(), change.right.as_ref());
        for (one, other) in [(ours, theirs), (theirs, ours)] {
            if site.erased().is_restored(base, one) && !have_equal_data(one, other) {
                site.memory.keep(1, change.key.len())?;
                self.disputed.insert(Bytes::copy_from_slice(&change.key));
            } else if other != base && site.erased().is_restored(other, one) {
                one.map_or(Ok(()), |readable| self.prefer(site, readable))?;
            }
        }
        Ok(())
    }

    /// Adds the paths at which the destination went back to erased data. A branch may, but no base goes before another.
    pub(crate) async fn add_losses_of_destination(
        &mut self,
        site: MergeSite<'_>,
        trees: Trees,
    ) -> Result<()> {
        let pool = &site.context.merge_pool;
        let mut diff = Diff::of_relocations(Arc::clone(site.ranges), pool, trees.base, trees.destination);
        while !site.erased().is_empty()
            && let Some(Difference { left: Some(readable), right, .. }) = diff.next().await?
        {
            if site.erased().is_restored(right.as_ref(), Some(&readable))
                && !self.readable.contains_key(&readable.key)
            {
                self.prefer(site, &readable)?;
            }
        }
        Ok(())
    }

    fn prefer(&mut self, site: MergeSite<'_>, readable: &Record) -> Result<()> {
        let [key, value] =
            [&readable.key, readable.value.as_bytes()].map(|bytes| Bytes::copy_from_slice(bytes));
        site.memory.keep(1, key.len() + value.len())?;
        let copy = Record::from_stored(key, value)?;
        self.readable.insert(copy.key, copy.value);
        Ok(())
    }
}
