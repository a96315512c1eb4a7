//! The garbage below a tree file that could not be deleted. It stays, so that any tree that can be opened is complete.

use std::collections::HashSet;

use braid_gc::{Address, Progress};
use braid_tree::{FileId, TreeError, visit_entries};
use braid_types::Result;

use crate::job::LeasedCollection;

/// Number of addresses that fit into memory. With more, all objects stay.
const MAX_ADDRESSES: usize = 1_000_000;

#[derive(Default)]
pub(super) struct KeptFiles {
    files: HashSet<FileId>,
    addresses: HashSet<Address>,
}

impl KeptFiles {
    pub(super) fn has_file(&self, file: &FileId) -> bool {
        self.files.contains(file)
    }

    pub(super) fn has_object(&self, address: &str) -> bool {
        self.has_all_objects()
            || (!self.addresses.is_empty()
                && Address::parse(address).is_some_and(|(_, address)| self.addresses.contains(&address)))
    }

    fn has_all_objects(&self) -> bool {
        self.addresses.len() >= MAX_ADDRESSES
    }

    /// Keeps what a file names. The sweep goes from the top down, so it calls this for each of those that are due in turn.
    pub(super) async fn add_contents(&mut self, job: &LeasedCollection<'_>, file: FileId) -> Result<()> {
        let ranges = job.context.ranges(&job.repository).await?;
        let read = async {
            match file {
                FileId::Metarange(id) => {
                    self.files.extend(ranges.metarange(&id).await?.files().map(|(child, _)| child));
                }
                FileId::Range(_) if self.has_all_objects() => {}
                FileId::Range(id) => {
                    let table = ranges.range(&id).await?;
                    let scan = move || {
                        let mut found = Vec::new();
                        visit_entries(&id, &table, |_, entry| {
                            found.extend(Address::parse(entry.address).map(|(_, address)| address));
                        })
                        .map(|()| found)
                    };
                    self.addresses.extend(job.context.pool().run(scan).await?);
                }
            }
            Ok(())
        };
        match read.await {
            Ok(()) | Err(TreeError::Missing { .. } | TreeError::Corrupt { .. }) => job.step(1).await,
            Err(error) => Err(error.into()),
        }
    }
}
