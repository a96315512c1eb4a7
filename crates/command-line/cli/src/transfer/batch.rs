//! The files of a folder, in batches that are looked up together, and in groups that are linked together.

use std::path::Path;

use braid_client::IN_PARTS_ABOVE;
use braid_types::limits::PAGE_ITEMS;
use braid_types::{ObjectPath, PathPrefix};
use futures::{Stream, stream};
use tokio::sync::mpsc;
use tokio::task::spawn_blocking;

use crate::transfer::report::Outcome;
use crate::transfer::walk::{WalkedEntry, walk};
use crate::transfer::{LocalFile, Omission, Selection};

/// Size in bytes at which a batch is full: none of its files is sent before all have been compared.
const BATCH_BYTES: u64 = 1 << 30;

/// Number of files at which a group is full. The server asks the store about each upload that it links, so the link of the
/// last group is a wait that nothing hides.
const GROUP_FILES: usize = 128;

/// Size in bytes at which a group is full: an upload must be linked before its intent expires.
const GROUP_BYTES: u64 = 64 << 20;

/// A file, and the path it is uploaded to.
pub(crate) struct Planned {
    pub(crate) path: ObjectPath,
    pub(crate) file: LocalFile,
}

/// Files to look up together, and the outcomes of files that failed or were skipped.
#[derive(Default)]
pub(crate) struct Batch {
    pub(crate) files: Vec<Planned>,
    pub(crate) outcomes: Vec<Outcome>,
    bytes: u64,
}

impl Batch {
    fn is_full(&self) -> bool {
        self.files.len().max(self.outcomes.len()) >= PAGE_ITEMS || self.bytes >= BATCH_BYTES
    }

    fn is_empty(&self) -> bool {
        self.files.is_empty() && self.outcomes.is_empty()
    }

    fn push(&mut self, path: ObjectPath, file: LocalFile) {
        self.bytes += file.size;
        self.files.push(Planned { path, file });
    }

    fn add(&mut self, prefix: &PathPrefix, found: WalkedEntry) {
        match found {
            WalkedEntry::Skipped { path, reason: Omission::Symlink } => {
                let reason = "it is a symlink: add --follow, or name it in .braidignore".to_owned();
                self.outcomes.push(Outcome::Failed { path, reason });
            }
            WalkedEntry::Skipped { path, reason } => {
                self.outcomes.push(Outcome::Skipped { path, reason: reason.to_string() });
            }
            WalkedEntry::Unfit { path, reason } => self.outcomes.push(Outcome::Failed { path, reason }),
            WalkedEntry::File(relative, file) => match ObjectPath::new(format!("{prefix}{relative}")) {
                Ok(path) => self.push(path, file),
                Err(error) => {
                    self.outcomes.push(Outcome::Failed { path: relative, reason: error.to_string() });
                }
            },
        }
    }
}

/// Files that are finished together.
pub(crate) enum Group {
    /// Files that need no upload.
    Settled(Vec<Outcome>),
    /// Files that are linked in one transaction.
    Small(Vec<Planned>),
    /// A file that is sent in parts.
    Large(Planned),
}

/// Divides files into groups. Large files come first, because they take longest.
pub(crate) fn groups(files: Vec<Planned>) -> Vec<Group> {
    let (large, small): (Vec<_>, Vec<_>) =
        files.into_iter().partition(|planned| planned.file.size > IN_PARTS_ABOVE);
    let mut groups: Vec<Group> = large.into_iter().map(Group::Large).collect();
    let mut bytes = 0;
    for planned in small {
        let size = planned.file.size;
        match groups.last_mut() {
            Some(Group::Small(files)) if files.len() < GROUP_FILES && bytes < GROUP_BYTES => {
                files.push(planned);
                bytes += size;
            }
            _ => {
                groups.push(Group::Small(vec![planned]));
                bytes = size;
            }
        }
    }
    groups
}

/// Returns all selected files of `folder` in batches, for paths under `prefix`.
pub(crate) fn batches(
    folder: &Path,
    selection: &Selection,
    prefix: &PathPrefix,
) -> impl Stream<Item = Batch> {
    stream::unfold(walk_in_thread(folder, selection), move |mut found| async move {
        Some((next_batch(&mut found, prefix).await?, found))
    })
}

/// Groups files, each with its own path, into batches.
pub(crate) fn batches_of(files: Vec<(ObjectPath, LocalFile)>) -> impl Iterator<Item = Batch> {
    let mut files = files.into_iter();
    std::iter::from_fn(move || {
        let mut batch = Batch::default();
        while !batch.is_full()
            && let Some((path, file)) = files.next()
        {
            batch.push(path, file);
        }
        (!batch.is_empty()).then_some(batch)
    })
}

/// Walks `folder` on a separate thread, which blocks when the channel is full and ends when the receiver is
/// dropped.
fn walk_in_thread(folder: &Path, selection: &Selection) -> mpsc::Receiver<WalkedEntry> {
    let (sender, receiver) = mpsc::channel(PAGE_ITEMS);
    let found = walk(folder, selection);
    spawn_blocking(move || {
        for found in found {
            if sender.blocking_send(found).is_err() {
                return;
            }
        }
    });
    receiver
}

async fn next_batch(found: &mut mpsc::Receiver<WalkedEntry>, prefix: &PathPrefix) -> Option<Batch> {
    let mut batch = Batch::default();
    while !batch.is_full() {
        match found.recv().await {
            Some(found) => batch.add(prefix, found),
            None if batch.is_empty() => return None,
            None => break,
        }
    }
    Some(batch)
}

#[cfg(test)]
mod tests {
    use std::path::PathBuf;

    use super::*;

    fn with(sizes: &[u64]) -> Batch {
        let mut batch = Batch::default();
        for (number, &size) in sizes.iter().enumerate() {
            let file = LocalFile { path: PathBuf::new(), size, follow: false };
            batch.add(&PathPrefix::default(), WalkedEntry::File(number.to_string(), file));
        }
        batch
    }

    #[test]
    fn a_batch_is_full_with_many_files_or_many_bytes() {
        assert!(!with(&[1; PAGE_ITEMS - 1]).is_full());
        assert!(with(&[1; PAGE_ITEMS]).is_full());
        assert!(!with(&[BATCH_BYTES - 1]).is_full());
        assert!(with(&[BATCH_BYTES - 1, 1]).is_full());
    }

    #[test]
    fn a_group_is_full_with_many_files_or_many_bytes_and_large_files_lead() {
        let lengths = |sizes: &[u64]| -> Vec<Option<usize>> {
            let length = |group| if let Group::Small(files) = group { Some(files.len()) } else { None };
            groups(with(sizes).files).into_iter().map(length).collect()
        };
        assert_eq!(lengths(&[1; GROUP_FILES + 1]), [Some(GROUP_FILES), Some(1)]);
        assert_eq!(lengths(&[GROUP_BYTES - 1, 1, 1, IN_PARTS_ABOVE + 1, 1]), [None, Some(2), Some(2)]);
    }

    #[test]
    fn failures_fill_a_batch_too() {
        let mut batch = Batch::default();
        for _ in 0..PAGE_ITEMS {
            assert!(!batch.is_full());
            batch.add(&PathPrefix::default(), WalkedEntry::Unfit { path: "p".into(), reason: "r".into() });
        }
        assert!(batch.is_full());
    }
}
