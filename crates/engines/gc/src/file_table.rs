//! The ledger's rows for the files of trees. Live trees and condemned files are in memory, and other counts are looked up.

use std::collections::{HashMap, HashSet};
use std::mem::take;

use braid_boxed::boxed;
use braid_tree::{FileId, MetarangeKind};
use braid_types::{Code, Error, MetarangeId, RangeId, Result};
use prost::Message;

use crate::counts::{CountsWriter, checked_count};
use crate::manifest::{RowList, Shard};
use crate::run::{Cursor, LedgerFiles, Lookup, Merged, Row, RunWriter};

#[derive(Clone, PartialEq, Message)]
pub(crate) struct FileRow {
    #[prost(bytes = "vec", tag = "1")]
    id: Vec<u8>,
    #[prost(bool, tag = "2")]
    is_metarange: bool,
    /// For a range or a page, the number of live files that list it. For the top of a tree, 1 if it is live.
    #[prost(int64, tag = "3")]
    pub(crate) references: i64,
    #[prost(uint64, tag = "4")]
    pub(crate) bytes: u64,
    #[prost(int64, optional, tag = "5")]
    pub(crate) condemned: Option<i64>,
}

impl FileRow {
    pub(crate) fn new(file: FileId, references: i64) -> Self {
        Self {
            id: file.as_bytes().to_vec(),
            is_metarange: file.kind().is_some(),
            references,
            ..Self::default()
        }
    }

    fn file(&self) -> FileId {
        let id = self.id.first_chunk().copied().unwrap_or_default();
        if self.is_metarange { MetarangeId::from_bytes(id).into() } else { RangeId::from_bytes(id).into() }
    }
}

impl Row for FileRow {
    type Key = [u8; 33];

    fn key(&self) -> Self::Key {
        key_of(self.file())
    }

    fn references(&self) -> i64 {
        self.references
    }

    fn add(&mut self, other: Self) {
        self.references += other.references;
    }
}

/// The tops of trees come first, then pages, then ranges.
fn key_of(file: FileId) -> [u8; 33] {
    let mut key = [file.kind().map_or(2, |kind| u8::from(!kind.is_tree())); 33];
    key[1..].copy_from_slice(file.as_bytes());
    key
}

fn as_tree(file: FileId) -> Option<MetarangeId> {
    match file {
        FileId::Metarange(id) if MetarangeKind::of(&id).is_tree() => Some(id),
        _ => None,
    }
}

/// A file without references.
#[derive(Clone, Copy)]
pub(crate) struct DeadFile {
    pub(crate) since: i64,
    pub(crate) bytes: u64,
}

#[boxed]
pub(crate) async fn read_condemned(files: &LedgerFiles, list: &RowList) -> Result<HashMap<FileId, DeadFile>> {
    let mut rows = Merged::<FileRow>::scan(&files.store, list.run.as_slice());
    let mut condemned = HashMap::new();
    while let Some(row) = rows.next().await? {
        condemned.extend(row.condemned.map(|since| (row.file(), DeadFile { since, bytes: row.bytes })));
    }
    Ok(condemned)
}

#[boxed]
pub(crate) async fn write_condemned(
    files: &LedgerFiles,
    condemned: &HashMap<FileId, DeadFile>,
) -> Result<RowList> {
    let mut sorted: Vec<_> = condemned.iter().collect();
    sorted.sort_unstable_by_key(|(file, _)| key_of(**file));
    let mut output = files.output();
    let mut writer = RunWriter::new();
    let mut list = RowList::default();
    for (file, dead) in sorted {
        let row = FileRow { bytes: dead.bytes, condemned: Some(dead.since), ..FileRow::new(*file, 0) };
        list.note(row.condemned, row.bytes);
        writer.push(&mut output, row).await?;
    }
    list.run = writer.finish(&mut output).await?;
    output.flush().await?;
    Ok(list)
}

/// The rows of files during an update.
pub(crate) struct FileTable {
    files: LedgerFiles,
    stored: Shard,
    /// The changes of counts that are in no run yet.
    differences: HashMap<FileId, i64>,
    pub(crate) live_trees: HashSet<MetarangeId>,
    condemned: HashMap<FileId, DeadFile>,
    has_changed_condemned: bool,
}

impl FileTable {
    #[boxed]
    pub(crate) async fn open(files: LedgerFiles, stored: Shard) -> Result<Self> {
        let cursors = stored.counts.iter().map(|run| Cursor::sparse(&files.store, run)).collect();
        let mut rows = Merged::<FileRow>::new(cursors);
        let mut live_trees = HashSet::new();
        while let Some(row) = rows.next().await?
            && let Some(tree) = as_tree(row.file())
        {
            live_trees.extend((checked_count(row.references)? > 0).then_some(tree));
        }
        let condemned = read_condemned(&files, &stored.unreferenced).await?;
        Ok(Self {
            files,
            stored,
            differences: HashMap::new(),
            live_trees,
            condemned,
            has_changed_condemned: false,
        })
    }

    /// Returns whether reading all counts costs more than reading a few pages of a tree.
    pub(crate) fn is_large(&self) -> bool {
        self.stored.counts.iter().map(|run| run.rows).sum::<u64>() > 8 * self.files.block_rows() as u64
    }

    pub(crate) fn condemned_since(&self, file: FileId) -> Option<i64> {
        self.condemned.get(&file).map(|dead| dead.since)
    }

    /// Returns the count of each of these files.
    #[boxed]
    pub(crate) async fn references(&self, mut files: Vec<FileId>) -> Result<HashMap<FileId, i64>> {
        files.sort_unstable_by_key(|file| key_of(*file));
        let mut stored = Lookup::<FileRow>::new(&self.files.store, &self.stored.counts);
        let mut counts = HashMap::with_capacity(files.len());
        for file in files {
            let count = match as_tree(file) {
                Some(tree) => i64::from(self.live_trees.contains(&tree)),
                None => {
                    let stored = stored.get(key_of(file)).await?.map_or(0, |row| row.references);
                    stored + self.differences.get(&file).copied().unwrap_or_default()
                }
            };
            counts.insert(file, checked_count(count)?);
        }
        Ok(counts)
    }

    /// Changes a file's count. `dead_since` is the current time if that leaves it without references.
    pub(crate) fn change(&mut self, file: FileId, references: i64, dead_since: Option<i64>) {
        if references != 0 {
            *self.differences.entry(file).or_default() += references;
        }
        let before = match dead_since {
            Some(since) => self.condemned.insert(file, DeadFile { since, bytes: 0 }),
            None => self.condemned.remove(&file),
        };
        self.has_changed_condemned |= dead_since.is_some() || before.is_some();
        if let Some(tree) = as_tree(file) {
            match dead_since {
                Some(_) => self.live_trees.remove(&tree),
                None => self.live_trees.insert(tree),
            };
        }
    }

    /// Records the size of a file that was read, or `None` if it is missing. Only a dead file may be.
    pub(crate) fn note_size(&mut self, file: FileId, bytes: Option<u64>) -> Result<()> {
        if let Some(dead) = self.condemned.get_mut(&file) {
            dead.bytes = bytes.unwrap_or_default();
        } else if bytes.is_none() {
            let message = format!(
                "{file} of a retained commit is missing: check the repository with `braid fsck --history`, or set rules under which the commit expires"
            );
            return Err(Error::new(Code::Corrupt, file.to_hex(), message));
        }
        Ok(())
    }

    pub(crate) async fn spill_if_full(&mut self) -> Result<()> {
        if self.differences.len() < self.files.buffered_files() { Ok(()) } else { self.spill().await }
    }

    #[boxed]
    async fn spill(&mut self) -> Result<()> {
        let mut differences: Vec<_> = take(&mut self.differences).into_iter().collect();
        differences.sort_unstable_by_key(|(file, _)| key_of(*file));
        let mut output = self.files.output();
        let mut counts = CountsWriter::new(&self.files, self.stored.counts.clone(), differences.len() as u64);
        for (file, references) in differences {
            counts.push(&mut output, FileRow::new(file, references)).await?;
        }
        self.stored.counts = counts.finish(&mut output).await?;
        output.flush().await
    }

    pub(crate) async fn finish(mut self) -> Result<Shard> {
        self.spill().await?;
        if self.has_changed_condemned {
            self.stored.unreferenced = write_condemned(&self.files, &self.condemned).await?;
        }
        Ok(self.stored)
    }
}
