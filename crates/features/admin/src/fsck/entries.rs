//! The entries of the trees that a check has visited, and the staged ones, for a check of their data.

use std::collections::{HashSet, VecDeque};
use std::sync::Arc;

use braid_boxed::boxed;
use braid_catalog::extend::{Context, load_all_branches, load_branch, staged};
use braid_kv::{KeyRange, ScanOptions};
use braid_tree::{EntryView, FileId, Metarange, RangeStore, Record, TreeError, open_range, visit_entries};
use braid_types::{BranchName, Entry, MetarangeId, Result, StagingToken};

use super::Fsck;

/// Number of staged entries that are read at once.
const ROWS: usize = 1000;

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
    /// The ref of the current tree, and its files that are left.
    reference: Arc<str>,
    files: Vec<FileId>,
    seen: HashSet<FileId>,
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
        let (reference, files, seen) = Default::default();
        Ok(EntryScan { context, ranges, trees, staged, reference, files, seen })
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
        let Some(file) = self.next_file() else { return Ok(None) };
        let entries = match self.read_file(file).await {
            Err(TreeError::Missing { .. } | TreeError::Corrupt { .. }) => Vec::new(),
            read => read?,
        };
        Ok(Some(self.batch(entries)))
    }

    fn batch(&self, entries: Vec<(String, Entry)>) -> EntryBatch {
        EntryBatch { reference: Arc::clone(&self.reference), entries }
    }

    fn next_file(&mut self) -> Option<FileId> {
        while self.files.is_empty() {
            let (tree, reference) = self.trees.pop_front()?;
            self.reference = reference;
            self.files.extend(self.seen.insert(tree.into()).then_some(FileId::from(tree)));
        }
        self.files.pop()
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

    async fn read_file(&mut self, file: FileId) -> Result<Vec<(String, Entry)>, TreeError> {
        let (bytes, mut entries) = (self.ranges.file(file).await?, Vec::new());
        match file {
            FileId::Metarange(id) => {
                let tree = Metarange::decode(&id, bytes)?;
                self.files.extend(tree.files().map(|(file, _)| file).filter(|file| self.seen.insert(*file)));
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
