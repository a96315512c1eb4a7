//! What GC must leave to running imports.
//!
//! An import may take any object of its sources, even garbage. It may also write a tree file that is garbage already, since equal
//! content has the same name. But every entry that it writes has an address in its sources, so a file with any other entry is not its
//! own. That holds whatever the import does next, and the two need no locks. An import that begins during a sweep waits for it.

use std::collections::{BTreeSet, HashSet};
use std::ops::Bound;
use std::sync::Arc;

use braid_boxed::boxed;
use braid_catalog::extend::Context;
use braid_catalog::{ImportSource, RepositoryRecord};
use braid_gc::Progress;
use braid_tree::{FileId, RangeStore, TreeError, visit_entries};
use braid_types::Result;
use futures::future::try_join_all;

/// Number of files that are read concurrently.
const READS_AT_ONCE: usize = 8;

/// The addresses that some running imports may take.
#[derive(Debug, Clone, Default)]
pub(crate) struct ImportedAddresses {
    /// None begins with another, so only the last one before an address can contain it.
    prefixes: BTreeSet<String>,
    objects: HashSet<String>,
}

impl ImportedAddresses {
    pub(crate) fn add(&mut self, sources: &[ImportSource]) {
        for source in sources {
            match source {
                ImportSource::Prefix { uri, .. } if self.is_under_prefix(uri) => {}
                ImportSource::Prefix { uri, .. } => {
                    self.prefixes.retain(|inner| !inner.starts_with(uri));
                    self.prefixes.insert(uri.clone());
                }
                ImportSource::Object { uri, .. } => {
                    self.objects.insert(uri.clone());
                }
            }
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.prefixes.is_empty() && self.objects.is_empty()
    }

    pub(crate) fn contains(&self, address: &str) -> bool {
        self.is_under_prefix(address) || self.objects.contains(address)
    }

    fn is_under_prefix(&self, address: &str) -> bool {
        let mut before = self.prefixes.range::<str, _>((Bound::Unbounded, Bound::Included(address)));
        before.next_back().is_some_and(|prefix| address.starts_with(prefix))
    }
}

/// Returns those of the files that are `due` for deletion which the repository's own imports may need. Nothing below them is left
/// to be deleted, so any tree that can be opened stays complete.
#[boxed]
pub(crate) async fn find_files_of_imports(
    context: &Context,
    repository: &RepositoryRecord,
    addresses: ImportedAddresses,
    mut due: Vec<FileId>,
    progress: &dyn Progress,
) -> Result<HashSet<FileId>> {
    let ranges = context.ranges(repository).await?;
    let addresses = Arc::new(addresses);
    let mut foreign = HashSet::new();
    due.sort_by_key(FileId::kind);
    let levels = due.chunk_by(|left, right| left.kind() == right.kind());
    for files in levels.flat_map(|level| level.chunks(READS_AT_ONCE)).collect::<Vec<_>>() {
        let reads: Vec<_> = files
            .iter()
            .map(|file| has_foreign_entry(context, &*ranges, *file, &addresses, &foreign))
            .collect();
        let verdicts = try_join_all(reads).await?;
        foreign
            .extend(files.iter().zip(verdicts).filter_map(|(file, is_foreign)| is_foreign.then_some(*file)));
        progress.step(files.len() as u64).await?;
    }
    Ok(due.into_iter().filter(|file| !foreign.contains(file)).collect())
}

/// Returns whether a file is known to have an entry with another address. `foreign` are such files of the levels below.
#[boxed]
async fn has_foreign_entry(
    context: &Context,
    ranges: &dyn RangeStore,
    file: FileId,
    addresses: &Arc<ImportedAddresses>,
    foreign: &HashSet<FileId>,
) -> Result<bool> {
    let judged = async {
        match file {
            FileId::Metarange(id) => {
                Ok(ranges.metarange(&id).await?.files().any(|(child, _)| foreign.contains(&child)))
            }
            FileId::Range(id) => {
                let table = ranges.range(&id).await?;
                let addresses = Arc::clone(addresses);
                let scan = move || {
                    let mut is_foreign = false;
                    visit_entries(&id, &table, |_, entry| {
                        is_foreign |= !addresses.contains(entry.address);
                    })
                    .map(|()| is_foreign)
                };
                context.pool().run(scan).await
            }
        }
    };
    match judged.await {
        // An import may be about to write it.
        Err(TreeError::Missing { .. } | TreeError::Corrupt { .. }) => Ok(false),
        judged => Ok(judged?),
    }
}

#[cfg(test)]
mod tests {
    use braid_types::PathPrefix;
    use proptest::prelude::*;

    use super::{ImportSource, ImportedAddresses};

    proptest! {
        #[test]
        fn an_address_is_imported_if_it_begins_with_any_prefix(
            uris in prop::collection::vec("[ab]{1,3}", 0..6), address in "[ab]{1,4}",
        ) {
            let mut addresses = ImportedAddresses::default();
            for uri in &uris {
                addresses.add(&[ImportSource::Prefix { uri: uri.clone(), destination: PathPrefix::default() }]);
            }
            prop_assert_eq!(addresses.contains(&address), uris.iter().any(|uri| address.starts_with(uri)));
        }
    }
}
