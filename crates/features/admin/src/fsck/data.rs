//! The check that the data of entries exists in the object store, and is what they have recorded. Erased data is skipped.

use std::collections::HashSet;
use std::sync::Arc;

use braid_boxed::boxed;
use braid_cache::{DataError, StoredData};
use braid_objects::ObjectError;
use braid_service::extend::{DataLocation, Namespaces, read_recorded_integrity};
use braid_types::erasure::DataRef;
use braid_types::integrity::{Recorded, StorageHistory, is_etag_of};
use braid_types::{Entry, Result, inline};
use futures::{StreamExt, TryStreamExt, stream};

use crate::fsck::entries::{EntryBatch, EntryScan};

/// Number of objects that are looked up concurrently.
const LOOKUPS_AT_ONCE: usize = 64;
/// Number of objects that are looked up in one step.
const STEP: usize = 1024;
/// Number of the scan's batches that one step may take. That of a small commit has only a few new objects.
const BATCHES_PER_STEP: usize = 128;
/// Number of objects that are remembered as checked. Successive commits share most of theirs.
const REMEMBERED: usize = 500_000;

/// Looks up the data of a scan's entries, step by step.
pub(crate) struct DataCheck {
    namespaces: Arc<Namespaces>,
    history: StorageHistory,
    namespace: Arc<str>,
    scan: EntryScan,
    /// What is left of the scan's last batches: paths, each with its entry and its ref.
    pending: Vec<(String, Entry, Arc<str>)>,
    /// The addresses, sizes and checksums that were checked.
    seen: HashSet<(String, u64, String)>,
    /// Number of objects that were looked up.
    pub(crate) objects: u64,
}

/// An object whose data was looked up.
pub(crate) struct CheckedObject {
    pub(crate) path: String,
    pub(crate) entry: Entry,
    pub(crate) fault: Option<DataFault>,
}

/// Data that cannot be read.
pub(crate) struct DataFault {
    pub(crate) address: String,
    /// Names the path, the ref and the problem.
    pub(crate) what: String,
}

#[boxed]
impl DataCheck {
    pub(crate) fn new(
        namespaces: Arc<Namespaces>,
        history: StorageHistory,
        namespace: Arc<str>,
        scan: EntryScan,
    ) -> Self {
        Self { namespaces, history, namespace, scan, pending: Vec::new(), seen: HashSet::new(), objects: 0 }
    }

    /// Checks more objects, possibly none; `None` at the end. An outage of the store is an error, not a fault.
    pub(crate) async fn next_step(&mut self) -> Result<Option<Vec<CheckedObject>>> {
        for _ in 0..BATCHES_PER_STEP {
            if self.pending.len() >= LOOKUPS_AT_ONCE {
                break;
            }
            match self.scan.next_batch().await? {
                Some(batch) => self.add_unchecked(batch),
                None if self.pending.is_empty() => return Ok(None),
                None => break,
            }
        }
        let count = self.pending.len().min(STEP);
        let entries: Vec<_> = self.pending.drain(..count).collect();
        self.objects += count as u64;
        let lookups: Vec<_> =
            entries.into_iter().map(|(path, entry, reference)| self.check(path, entry, reference)).collect();
        stream::iter(lookups).buffered(LOOKUPS_AT_ONCE).try_collect().await.map(Some)
    }

    fn add_unchecked(&mut self, batch: EntryBatch) {
        let EntryBatch { reference, mut entries } = batch;
        if self.seen.len() > REMEMBERED {
            self.seen.clear();
        }
        let erased = self.namespaces.erased();
        entries.retain(|(_, entry)| {
            !entry.address.starts_with(inline::PREFIX)
                && erased.find(DataRef::of(&self.namespace, entry)).is_none()
                && self.seen.insert((entry.address.clone(), entry.size, entry.checksum.clone()))
        });
        self.pending.extend(entries.into_iter().map(|(path, entry)| (path, entry, Arc::clone(&reference))));
    }

    async fn check(&self, path: String, entry: Entry, reference: Arc<str>) -> Result<CheckedObject> {
        let problem = self.problem_of(&entry).await?;
        // An erasure may have overtaken the check.
        let is_erased = self.namespaces.erased().find(DataRef::of(&self.namespace, &entry)).is_some();
        let fault = problem.filter(|_| !is_erased).map(|problem| DataFault {
            address: Recorded::of(&entry, &self.namespace).address,
            what: format!("the data of '{path}' {problem} (at '{reference}')"),
        });
        Ok(CheckedObject { path, entry, fault })
    }

    async fn problem_of(&self, entry: &Entry) -> Result<Option<String>> {
        let recorded =
            read_recorded_integrity(self.history, self.namespaces.storage_map(), entry, &self.namespace);
        let checked = match self.namespaces.locate(&*self.namespaces.open(&self.namespace)?, entry) {
            Ok(location) => check_data(location, &recorded).await,
            Err(error) => return Ok(Some(format!("cannot be read: {error}"))),
        };
        checked.err().map(|error| problem(error, &recorded.address)).transpose()
    }
}

/// Describes an error that concerns one object. Any other ends the check.
fn problem(error: DataError, address: &str) -> Result<String> {
    use ObjectError::{Damaged, Denied, InvalidKey, InvalidRequest, NotFound};
    Ok(match error {
        DataError::Refused(error) => format!("cannot be used: {error}"),
        DataError::Store(NotFound { .. }) => "is missing".to_owned(),
        DataError::Store(Damaged { reason, .. }) => format!("is damaged: {reason}"),
        DataError::Store(error @ (Denied { .. } | InvalidRequest { .. } | InvalidKey { .. })) => {
            format!("cannot be read: {error}")
        }
        error @ DataError::Store(_) => return Err(error.about(address)),
    })
}

/// Accepts data that has the recorded size and ETag. Anything else is left to the rule of readers, which may read it.
async fn check_data(DataLocation { store, key }: DataLocation, recorded: &Recorded) -> Result<(), DataError> {
    let found = store.head(&key).await?;
    if found.size == recorded.size && is_etag_of(found.etag_for(&recorded.checksum), &recorded.checksum) {
        return Ok(());
    }
    StoredData::new(store, key, recorded.clone(), &recorded.address).check_before_copies().await
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_that_the_store_cannot_read_is_a_fault_of_its_object() {
        let refusal = ObjectError::InvalidKey { key: "a.".to_owned(), rule: "it ends in a dot".to_owned() };
        let said = problem(DataError::Store(refusal), "a.").unwrap();
        assert!(said.starts_with("cannot be read: ") && said.contains("it ends in a dot"), "{said}");
    }
}
