//! The entries of the trees that a check has visited, and the staged ones, for a check of their data.

use std::collections::{HashSet, VecDeque};
use std::sync::Arc;

use braid_boxed::boxed;
use braid_catalog::extend::{Context, load_all_branches, load_branch, staged};
use braid_kv::{KeyRange, ScanOptions};
use braid_tree::{EntryView, FileId, Metarange, RangeStore, Record, TreeError, open_range, visit_entries};
use braid_types::{BranchName, Entry, MetarangeId, Result, StagingToken};
use bytes::Bytes;
use futures::future::join_all;

use super::Fsck;

/// Number of staged entries that are read at once.
const ROWS: usize = 1000;
/// Number of files that are read concurrently.
const FILES_AT_ONCE: usize = 16;

/// The branches whose uncommitted changes belong to a check.
pub(super) enum Uncommitted {
    None,
    Of(BranchName),
    OfAllBranches,
}

/// Reads entries in batches. Each range is read once. Staged entries are not read in one snapshot, so those that are committed
/// meanwhile may be missed.
pub struct EntryScan {
    context: Context,
    ranges: Arc<dyn RangeStore>,
    /// The trees that are left, each with its ref.
    trees: VecDeque<(MetarangeId, Arc<str>)>,
    /// The staged rows that are left, each with their branch.
    staged: Vec<(StagingToken, KeyRange, Arc<str>)>,
    /// The ref of the current batch.
    reference: Arc<str>,
    /// The files that are left of the current trees, each with its ref.
    files: VecDeque<(FileId, Arc<str>)>,
    fetched: VecDeque<FetchedFile>,
    seen: HashSet<FileId>,
}

/// A file of a tree that was read ahead.
struct FetchedFile {
    id: FileId,
    reference: Arc<str>,
    bytes: Result<Bytes, TreeError>,
}

/// Some entries of one ref.
pub struct EntryBatch {
    /// The name of a branch or a tag, or the id of a commit. Others may have the same entries.
    pub reference: Arc<str>,
    /// Paths with their entries; possibly none.
    pub entries: Vec<(String, Entry)>,
}

impl Fsck {
    /// Returns the entries of all trees that this check has visited, and of the uncommitted changes of its branches. Call it once,
    /// after [`Self::next`] has ended.
    #[boxed]
    pub async fn entries(&mut self) -> Result<EntryScan> {
        let context = self.records.context.clone();
        let repository = &self.records.repository;
        let snapshot = context.snapshot().await?;
        let branches = match &self.uncommitted {
            Uncommitted::None => Vec::new(),
            Uncommitted::Of(name) => vec![(name.clone(), load_branch(&snapshot, repository, name).await?)],
            Uncommitted::OfAllBranches => load_all_branches(&snapshot, &repository.id).await?,
        };
        let mut trees = VecDeque::from(self.trees.take_visited());
        let mut staged = Vec::new();
        for (name, branch) in branches {
            let name: Arc<str> = name.as_str().into();
            trees.extend(branch.layer_trees().map(|tree| (tree, Arc::clone(&name))));
            staged.extend(
                branch.tokens().into_iter().map(|token| (token, staged::range(&token), Arc::clone(&name))),
            );
        }
        let ranges = context.ranges(repository).await?;
        let (reference, files, fetched, seen) = Default::default();
        Ok(EntryScan { context, ranges, trees, staged, reference, files, fetched, seen })
    }
}

impl EntryScan {
    /// Returns more entries; `None` at the end. Skips damaged trees, which the check has reported.
    #[boxed]
    pub async fn next_batch(&mut self) -> Result<Option<EntryBatch>> {
        if let Some((token, range, reference)) = self.staged.pop() {
            self.reference = reference;
            let entries = self.read_staged(token, &range).await?;
            return Ok(Some(self.batch(entries)));
        }
        if self.fetched.is_empty() {
            self.fetch_files().await;
        }
        let Some(FetchedFile { id, reference, bytes }) = self.fetched.pop_front() else { return Ok(None) };
        self.reference = reference;
        let entries = match bytes.and_then(|bytes| self.decode_file(id, bytes)) {
            Err(TreeError::Missing { .. } | TreeError::Corrupt { .. }) => Vec::new(),
            read => read?,
        };
        Ok(Some(self.batch(entries)))
    }

    fn batch(&self, entries: Vec<(String, Entry)>) -> EntryBatch {
        EntryBatch { reference: Arc::clone(&self.reference), entries }
    }

    fn queue_file(&mut self, file: FileId, reference: Arc<str>) {
        if self.seen.insert(file) {
            self.files.push_back((file, reference));
        }
    }

    /// Reads the next files of the current trees, or else the first files of the next trees.
    async fn fetch_files(&mut self) {
        let needs_trees = self.files.is_empty();
        while needs_trees
            && self.files.len() < FILES_AT_ONCE
            && let Some((tree, reference)) = self.trees.pop_front()
        {
            self.queue_file(tree.into(), reference);
        }
        let count = self.files.len().min(FILES_AT_ONCE);
        let files: Vec<_> = self.files.drain(..count).collect();
        let reads: Vec<_> = files.iter().map(|(id, _)| self.ranges.file(*id)).collect();
        let read = join_all(reads).await;
        for ((id, reference), bytes) in files.into_iter().zip(read) {
            self.fetched.push_back(FetchedFile { id, reference, bytes });
        }
    }

    async fn read_staged(&mut self, token: StagingToken, range: &KeyRange) -> Result<Vec<(String, Entry)>> {
        let rows = self.context.snapshot().await?.scan(range, ScanOptions::first(ROWS)).await?;
        let rest = rows.get(ROWS - 1).map(|(last, _)| range.after(last));
        self.staged.extend(rest.map(|rest| (token, rest, Arc::clone(&self.reference))));
        let mut entries = Vec::new();
        for (key, row) in rows {
            if let Some(value) = staged::decode(&row)? {
                let record = Record { key: staged::parse_key(&token, &key)?, value };
                entries.push(owned(&record.key, &record.entry_view()?));
            }
        }
        Ok(entries)
    }

    fn decode_file(&mut self, file: FileId, bytes: Bytes) -> Result<Vec<(String, Entry)>, TreeError> {
        let mut entries = Vec::new();
        match file {
            FileId::Metarange(id) => {
                let tree = Metarange::decode(&id, bytes)?;
                for (listed, _) in tree.files() {
                    self.queue_file(listed, Arc::clone(&self.reference));
                }
            }
            FileId::Range(id) => {
                visit_entries(&id, &open_range(&id, bytes)?, |path, entry| entries.push(owned(path, entry)))?;
            }
        }
        Ok(entries)
    }
}

fn owned(path: &[u8], entry: &EntryView<'_>) -> (String, Entry) {
    (String::from_utf8_lossy(path).into_owned(), entry.to_entry())
}
