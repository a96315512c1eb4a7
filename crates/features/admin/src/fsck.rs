//! Integrity check of a repository: refs, commit records, tree files and packs.
//!
//! Refs are read in batches, and their targets are checked before the next batch. Caches are bypassed:
//! records come from snapshots of the store, files from durable storage. Checked records and files are
//! immutable, so no single snapshot is needed. Data created during the check may or may not be checked.

pub(crate) mod data;
mod entries;
pub(crate) mod files;
mod graph;
pub(crate) mod handlers;
mod records;
mod refs;
mod tables;
mod trees;

use std::collections::VecDeque;
use std::sync::Arc;

use braid_boxed::boxed;
use braid_catalog::extend::{CommitFiles, Context, load_repository, resolve};
use braid_catalog::{Folder, Scope};
use braid_tree::{CheckEvent, FileId};
use braid_types::{BranchName, CommitId, FsckProgress, RefExpression, RepositoryName, Result, TagName};

use self::entries::Uncommitted;
use self::graph::Graph;
use self::records::Records;
use self::refs::Refs;
use self::tables::TablesMet;
use self::trees::Trees;
use crate::fsck::files::check_packs;

/// Number of commits checked between two progress reports.
const COMMITS_PER_REPORT: u64 = 256;

/// A request to check a repository.
#[derive(Debug, Clone, Default)]
pub struct FsckRequest {
    /// The commit to check; `None` for the heads of all branches, the trees below their staged changes, and
    /// all tags.
    pub reference: Option<RefExpression>,
    /// Also check everything reachable from there.
    pub history: bool,
}

/// The location of a fault.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum FaultPlace {
    /// In a stored file of a tree.
    File(FileId),
    /// In a pack or a segment of the change feed, by its name in the folder.
    FolderFile(Folder, String),
    /// In the record of a commit.
    Commit(CommitId),
    /// In a branch.
    Branch(BranchName),
    /// In a tag.
    Tag(TagName),
}

/// A fault in stored data.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FsckFault {
    /// Its location.
    pub place: FaultPlace,
    /// Byte offset of the damaged part of a file; `None` if the fault concerns the whole file.
    pub offset: Option<u64>,
    /// A description of the fault.
    pub what: String,
}

/// An event of a running check.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum FsckEvent {
    /// A fault was found.
    Fault(FsckFault),
    /// A progress report. The last event is always one, with the final totals.
    Progress(FsckProgress),
}

/// A check in progress. It holds the ids of all visited commits, trees and ranges, and a few files of
/// several trees, in memory.
pub struct Fsck {
    records: Records,
    refs: Option<Refs>,
    graph: Graph,
    trees: Trees,
    found: VecDeque<FsckEvent>,
    progress: FsckProgress,
    includes_packs: bool,
    uncommitted: Uncommitted,
    ended: bool,
    tables: TablesMet,
    /// The commits whose tables were not returned yet, and the objects of the last one whose tables were.
    commits: Vec<CommitId>,
    previous: Option<CommitFiles>,
}

/// Starts a read-only check of a repository.
#[boxed]
pub async fn start_fsck(
    context: &Context,
    scope: &dyn Scope,
    repository: &RepositoryName,
    request: &FsckRequest,
) -> Result<Fsck> {
    let snapshot = context.snapshot().await?;
    let repository = load_repository(&snapshot, repository).await?;
    let mut graph = Graph::new(request.history);
    let mut trees = Trees::new(context.ranges(&repository).await?, context.pool().clone());
    let mut uncommitted = Uncommitted::OfAllBranches;
    let refs = match &request.reference {
        None => Some(Refs::default()),
        Some(reference) => {
            let resolved =
                resolve(context, scope, &snapshot, &repository, reference).await?.committed(reference)?;
            let staged = resolved.staged_branch().and(resolved.branch.as_ref());
            uncommitted = staged.map_or(Uncommitted::None, |(name, _)| Uncommitted::Of(name.clone()));
            graph.add_named(resolved.commit, reference.text());
            trees.add(resolved.branch.and_then(|(_, branch)| branch.base), reference.text());
            None
        }
    };
    let (found, progress) = (VecDeque::new(), FsckProgress::default());
    let records = Records::new(context.clone(), repository);
    let includes_packs = request.reference.is_none() || request.history;
    Ok(Fsck {
        records,
        refs,
        graph,
        trees,
        found,
        progress,
        includes_packs,
        uncommitted,
        ended: false,
        tables: TablesMet::default(),
        commits: Vec::new(),
        previous: None,
    })
}

impl Fsck {
    /// Returns the storage namespace of the files.
    pub fn storage_namespace(&self) -> &Arc<str> {
        &self.records.repository.storage_namespace
    }

    /// Returns the next event; `None` when the check is complete.
    ///
    /// # Errors
    /// Store errors, which do not imply damage. Do not call again after an error.
    pub async fn next(&mut self) -> Result<Option<FsckEvent>> {
        loop {
            if let Some(event) = self.found.pop_front() {
                return Ok(Some(event));
            }
            if self.ended {
                return Ok(None);
            }
            self.step().await?;
        }
    }

    /// Runs one step of the work closest to completion, which keeps the backlog small.
    async fn step(&mut self) -> Result<()> {
        if self.trees.is_checking() {
            return self.check_tree().await;
        }
        if self.graph.has_waiting() {
            return self.check_commits().await;
        }
        if let Some(refs) = self.refs.take() {
            return self.read_refs(refs).await;
        }
        if self.includes_packs {
            let faults = check_packs(&self.records.context, &self.records.repository).await?;
            for fault in faults {
                self.tell(fault);
            }
        }
        self.tables = self.trees.take_tables();
        self.ended = true;
        self.found.push_back(FsckEvent::Progress(self.progress));
        Ok(())
    }

    async fn check_tree(&mut self) -> Result<()> {
        match self.trees.next(&mut self.progress).await? {
            Some(CheckEvent::Fault(fault)) => {
                self.tell(FsckFault {
                    place: FaultPlace::File(fault.file),
                    offset: fault.offset,
                    what: fault.what,
                });
            }
            Some(CheckEvent::Progress(_)) => self.found.push_back(FsckEvent::Progress(self.progress)),
            None => {}
        }
        Ok(())
    }

    /// Reports a fault. Faults of files are counted by the check of their tree.
    fn tell(&mut self, fault: FsckFault) {
        if !matches!(fault.place, FaultPlace::File(_)) {
            self.progress.faults += 1;
        }
        self.found.push_back(FsckEvent::Fault(fault));
    }

    fn tell_of(&mut self, place: FaultPlace, what: String) {
        self.tell(FsckFault { place, offset: None, what });
    }
}
