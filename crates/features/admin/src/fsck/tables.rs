//! The tables of the commits that a check has visited, for a check of their files.

use std::collections::BTreeSet;

use braid_boxed::boxed;
use braid_catalog::extend::{
    CommitFiles, DELTA_LOG, ErasedNeed, ErasedRecords, TABLE_ENTRIES, list_possible_logs, load_all_branches,
};
use braid_catalog::{Object, find_erased_needs};
use braid_feature_review::open_commit_files;
use braid_types::{BranchName, Code, CommitId, Result};

use super::Fsck;
use super::entries::Uncommitted;
use super::records::Records;

/// The tables that the check of trees has met.
#[derive(Default)]
pub(super) struct TablesMet {
    has_entries: bool,
    delta_directories: BTreeSet<String>,
}

/// The tables of a commit that differ from those of the commit that was returned before it.
pub struct CommitTables {
    /// The commit.
    pub commit: CommitId,
    /// Its objects.
    pub files: CommitFiles,
    /// Objects in the directory of the Iceberg catalog.
    pub entries: Vec<Object>,
    /// Directories that have a Delta log in this commit or in another.
    pub delta_directories: BTreeSet<String>,
}

impl TablesMet {
    pub(super) fn may_be_in_table(path: &str) -> bool {
        path.starts_with(TABLE_ENTRIES) || path.contains(DELTA_LOG)
    }

    pub(super) fn add(&mut self, path: &str) {
        self.has_entries |= path.starts_with(TABLE_ENTRIES);
        self.delta_directories.extend(list_possible_logs(path).map(|table| table.directory));
    }
}

impl Fsck {
    /// Returns the branches on which a table may need erased files.
    #[boxed]
    pub async fn branches_with_erased_data(&mut self) -> Result<Vec<BranchName>> {
        let Records { context, repository, .. } = &self.records;
        let has_any = !ErasedRecords::of(context, repository).is_empty();
        Ok(match &self.uncommitted {
            Uncommitted::Of(name) if has_any => vec![name.clone()],
            Uncommitted::OfAllBranches if has_any => {
                let branches = load_all_branches(&context.snapshot().await?, &repository.id).await?;
                branches.into_iter().map(|(name, _)| name).collect()
            }
            _ => Vec::new(),
        })
    }

    /// Returns those tables of a branch. There are none if it was deleted meanwhile, or has a damaged tree, which the check has reported.
    #[boxed]
    pub async fn erased_needs(&mut self, branch: &BranchName) -> Result<Vec<ErasedNeed>> {
        match find_erased_needs(&self.records.context, &self.records.repository.name, branch).await {
            Err(error)
                if matches!(error.code(), Code::BranchNotFound | Code::Corrupt | Code::DataNotFound) =>
            {
                Ok(Vec::new())
            }
            needs => needs,
        }
    }

    /// Returns the tables of one more commit, once [`Self::next`] has ended. Skips commits that have expired, and damaged trees,
    /// which the check has reported.
    #[boxed]
    pub async fn next_tables(&mut self) -> Result<Option<CommitTables>> {
        while (self.tables.has_entries || !self.tables.delta_directories.is_empty())
            && let Some(commit) = self.commits.pop()
        {
            match self.tables_of(commit).await {
                Err(error) if matches!(error.code(), Code::Corrupt | Code::DataNotFound) => {}
                Err(error) => return Err(error),
                Ok(tables) => {
                    self.previous = Some(tables.files.clone());
                    return Ok(Some(tables));
                }
            }
        }
        Ok(None)
    }

    async fn tables_of(&mut self, commit: CommitId) -> Result<CommitTables> {
        let files = open_commit_files(&self.records.context, &self.records.repository, Some(commit)).await?;
        let previous = self.previous.as_ref();
        let changes = |prefix: &str| {
            previous.map_or_else(|| files.list(prefix), |previous| previous.diff(&files, prefix))
        };
        let (mut diff, mut entries) = (changes(TABLE_ENTRIES), Vec::new());
        while let Some([_, entry]) = diff.next().await? {
            entries.extend(entry);
        }
        let (mut diff, mut delta_directories, mut changed) = (changes(""), BTreeSet::new(), None::<String>);
        for directory in &self.tables.delta_directories {
            if changed.as_ref().is_none_or(|path| path < directory) {
                diff.seek(directory);
                let Some([old, new]) = diff.next().await? else { break };
                changed = new.or(old).map(|object| object.path.into());
            }
            if changed.as_ref().is_some_and(|path| path.starts_with(directory)) {
                delta_directories.insert(directory.clone());
            }
        }
        Ok(CommitTables { commit, files, entries, delta_directories })
    }
}
