//! The branches whose tables an erasure must keep readable, and the errors that name them.

use std::collections::HashSet;
use std::sync::atomic::AtomicU64;

use braid_boxed::boxed;
use braid_catalog::{
    NameFilter, Object, ObjectLookup, PageRequest, RepositoryRecord, SystemScope, list_branches,
    open_object_lookup,
};
use braid_feature_tables::get_table_files;
use braid_packs::DataVersion;
use braid_service::Service;
use braid_tables::delta::{Checkpoints, Tree};
use braid_types::erasure::{DataRef, Tombstone};
use braid_types::{BranchName, Code, Entry, Error, ObjectPath, RefExpression, Result, ShellWord};
use bytes::Bytes;

use crate::remnants::Remnant;

/// Number of objects that are listed at once.
pub(super) const PAGE: usize = 1000;

/// All branches of a repository.
#[derive(Clone, Copy)]
pub(crate) struct Branches<'a> {
    pub(super) service: &'a Service,
    pub(super) repository: &'a RepositoryRecord,
    /// The number of entries and files that were read.
    pub(super) progress: &'a AtomicU64,
    /// Whether the branches are read without their uncommitted changes.
    pub(super) only_committed: bool,
}

/// One state of a branch.
pub(super) struct Branch<'a> {
    branches: Branches<'a>,
    pub(super) name: BranchName,
    pub(super) lookup: ObjectLookup,
}

pub(super) fn cannot_erase_error(file: &str, reason: &str) -> Error {
    Error::new(Code::PreconditionFailed, file, format!("'{file}' cannot be erased: {reason}"))
}

#[boxed]
impl<'a> Branches<'a> {
    pub(crate) fn new(
        service: &'a Service,
        repository: &'a RepositoryRecord,
        progress: &'a AtomicU64,
    ) -> Self {
        Self { service, repository, progress, only_committed: false }
    }

    /// A reset, a merge or a new branch makes the last commit current again.
    pub(super) fn with_and_without_changes(&self) -> [Self; 2] {
        [false, true].map(|only_committed| Self { only_committed, ..*self })
    }

    pub(super) fn namespace(&self) -> &'a str {
        &self.repository.storage_namespace
    }

    pub(super) fn data_of<'v>(&'v self, version: &'v DataVersion) -> DataRef<'v> {
        DataRef {
            namespace: self.namespace(),
            ..DataRef::at(&version.address, version.size, &version.checksum)
        }
    }

    /// Erasing such data again harms no table, even if a revert has made it current.
    pub(super) fn is_erased(&self, version: &DataVersion) -> bool {
        self.service.namespaces.erased().find(self.data_of(version)).is_some()
    }

    /// Includes hidden branches. The default branch is the first. If only commits are read, one branch stands for all with its head.
    pub(super) async fn names(&self) -> Result<Vec<BranchName>> {
        let mut names = Vec::new();
        let mut heads = HashSet::new();
        let mut request = PageRequest::default();
        loop {
            let all = NameFilter { hidden: true, ..NameFilter::default() };
            let page = list_branches(&self.service.catalog, &self.repository.name, all, &request).await?;
            let distinct =
                page.items.into_iter().filter(|branch| !self.only_committed || heads.insert(branch.head));
            names.extend(distinct.map(|branch| branch.name));
            if page.next_token.is_empty() {
                names.sort_by_key(|name| *name != self.repository.default_branch);
                return Ok(names);
            }
            request.token = page.next_token;
        }
    }

    /// Returns `None` for a branch that was deleted meanwhile.
    pub(super) async fn open(&self, name: &BranchName) -> Result<Option<Branch<'a>>> {
        let suffix = if self.only_committed { "@" } else { "" };
        let reference = RefExpression::parse(&format!("{name}{suffix}"))?;
        match open_object_lookup(&self.service.catalog, &SystemScope, &self.repository.name, &reference, &[])
            .await
        {
            Err(error) if matches!(error.code(), Code::BranchNotFound | Code::RefNotFound) => Ok(None),
            lookup => Ok(Some(Branch { branches: *self, name: name.clone(), lookup: lookup? })),
        }
    }

    pub(super) fn describe(&self, table: &str, branch: &BranchName) -> String {
        let place = if self.only_committed { "in the last commit of" } else { "on" };
        format!("table '{table}' {place} branch '{branch}' of '{}'", self.repository.name)
    }

    pub(super) fn way_out(&self, table: &str) -> String {
        if self.only_committed {
            return "Commit the changes of that branch first".to_owned();
        }
        format!(
            "Delete the rows with the table's engine on each branch, and rewrite the data files if it uses deletion vectors or \
             delete files. Then run: braid erase {} --table '{table}'",
            self.repository.name
        )
    }

    /// Returns the command that erases a path.
    pub(super) fn command_for(&self, path: &str) -> String {
        format!("braid erase {} {}", self.repository.name, ShellWord(path))
    }

    /// Returns the remnant for a branch that needs files which another has given up, or never had.
    pub(super) fn differing(&self, table: &str, branch: &BranchName, inner: Option<&str>) -> Remnant {
        let inner = inner.map(|name| format!(", on its Iceberg branch '{name}',")).unwrap_or_default();
        let what = format!(
            "Table '{table}' on this branch{inner} needs files that another branch does not, so they stay and may have the deleted \
             rows. Merge the deletion into it, or delete the branch. Then erase again."
        );
        Remnant::unknown("table_branch", branch.as_str(), &what)
    }

    pub(super) fn hidden_rows(&self, file: &str, table: &str, branch: &BranchName) -> Remnant {
        let what = format!(
            "The {} only hides deleted rows, by deletion vectors or delete files. Rewrite its data files and delete files with your \
             engine, commit, and erase again.",
            self.describe(table, branch)
        );
        Remnant::content("hidden_rows", file, &what)
    }

    /// Returns the error for a table that needs an erased file.
    pub(super) fn broken(
        &self,
        table: &str,
        branch: &BranchName,
        (file, tombstone): (String, Tombstone),
    ) -> Error {
        let message = format!(
            "the {} needs '{file}', which was erased (receipt {}), so its other files may be all that is left of its rows. Reset that \
             branch or roll it back to a version that can be read, or delete the branch",
            self.describe(table, branch),
            tombstone.erasure
        );
        Error::new(Code::PreconditionFailed, table, message)
    }

    /// Returns the error for a current snapshot that cannot be read, and so may need any file.
    pub(super) fn unreadable(&self, table: &str, branch: &BranchName, error: Error) -> Error {
        if error.is_retryable() {
            return error;
        }
        let message = format!(
            "the {} may need the files to erase, but cannot be read: {error}. Repair the table, or remove it from that branch",
            self.describe(table, branch)
        );
        Error::new(Code::PreconditionFailed, table, message)
    }
}

impl Branch<'_> {
    #[boxed]
    pub(super) async fn object(&self, path: &str) -> Result<Option<Object>> {
        match self.lookup.stat(&ObjectPath::existing(path)?).await {
            Err(error) if error.code() == Code::ObjectNotFound => Ok(None),
            object => object.map(Some),
        }
    }
}

#[boxed]
impl Tree for Branch<'_> {
    async fn entry(&self, path: &str) -> Result<Option<Entry>> {
        Ok(self.object(path).await?.map(|object| object.entry))
    }

    async fn list(&self, from: &str, until: &str, limit: usize) -> Result<Vec<(String, Entry)>> {
        self.lookup.entries_between(from, until, limit).await
    }

    async fn read(&self, path: &str, entry: &Entry) -> Result<Bytes> {
        let Branches { service, repository, .. } = self.branches;
        let history = service.storage_history(&repository.name).await?;
        get_table_files(service).read_at_path(&repository.storage_namespace, history, path, entry).await
    }

    fn checkpoints(&self) -> &dyn Checkpoints {
        &get_table_files(self.branches.service).checkpoints
    }
}
