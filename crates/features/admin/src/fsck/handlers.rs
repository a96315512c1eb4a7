//! The check of a repository, followed by that of the tables in its commits and, on request, of the data of its objects.

use std::collections::{HashSet, VecDeque};
use std::sync::Arc;

use braid_boxed::boxed;
use braid_catalog::Object;
use braid_feature_tables::{CommitTree, LostFiles, TableFiles, describe_lost_file, get_table_files, kind_of};
use braid_service::extend::{Namespaces, resolve_upload_address, stream_items};
use braid_service::{Caller, Service};
use braid_tables::delta::{Log, table_name};
use braid_tree::FileId;
use braid_types::integrity::StorageHistory;
use braid_types::{BranchName, Code, FsckProgress, Reason, Result};
use braid_wire::{self as wire, FaultSubject};
use futures::Stream;

use crate::fsck::data::DataCheck;
use crate::fsck::tables::CommitTables;
use crate::fsck::{FaultPlace, Fsck, FsckEvent, FsckFault, FsckRequest, start_fsck};

struct FsckWithTables {
    pub(crate) fsck: Fsck,
    files: Arc<TableFiles>,
    history: StorageHistory,
    /// What is left to check of the current commit.
    pending: Option<CommitTables>,
    /// The branches that are left to check for tables that need erased files.
    branches: Option<Vec<BranchName>>,
    lost: LostFiles,
    /// The faults of Delta tables so far. Each is reported for one of the commits that have it.
    reported: HashSet<String>,
    found: VecDeque<wire::FsckEvent>,
    progress: FsckProgress,
}

#[boxed]
impl FsckWithTables {
    fn new(fsck: Fsck, files: Arc<TableFiles>, history: StorageHistory) -> Self {
        let (lost, reported, found, progress) = Default::default();
        Self { fsck, files, history, pending: None, branches: None, lost, reported, found, progress }
    }

    /// Returns the next event. The last one has the totals.
    async fn next(&mut self) -> Result<Option<wire::FsckEvent>> {
        if let Some(event) = self.fsck.next().await? {
            if let FsckEvent::Progress(progress) = event {
                self.progress = progress;
            }
            return Ok(Some(fsck_event(event, self.fsck.storage_namespace())));
        }
        while self.found.is_empty() {
            if self.pending.is_none() {
                self.pending = self.fsck.next_tables().await?;
            }
            let Some(mut tables) = self.pending.take() else { break };
            if let Some(object) = tables.entries.pop() {
                self.check_iceberg(&object).await?;
            } else if let Some(directory) = tables.delta_directories.pop_first() {
                self.check_delta(&tables, &directory).await?;
            } else {
                continue;
            }
            self.pending = Some(tables);
            self.found.push_back(wire::FsckEvent::Progress(self.progress));
        }
        if self.found.is_empty() {
            self.check_next_branch().await?;
        }
        Ok(self.found.pop_front())
    }

    async fn check_next_branch(&mut self) -> Result<()> {
        if self.branches.is_none() {
            self.branches = Some(self.fsck.branches_with_erased_data().await?);
        }
        let Some(branch) = self.branches.as_mut().and_then(Vec::pop) else { return Ok(()) };
        for need in self.fsck.erased_needs(&branch).await? {
            self.report(FaultSubject::Branch, branch.to_string(), need.to_string());
        }
        self.found.push_back(wire::FsckEvent::Progress(self.progress));
        Ok(())
    }

    async fn check_iceberg(&mut self, object: &Object) -> Result<()> {
        let Some((kind, _)) = kind_of(&object.entry) else { return Ok(()) };
        for uri in self.lost.search(&self.files, &object.namespace, kind, &object.entry.address).await? {
            self.report(FaultSubject::File, uri, describe_lost_file(object.path.as_str()));
        }
        Ok(())
    }

    async fn check_delta(&mut self, tables: &CommitTables, directory: &str) -> Result<()> {
        let tree = CommitTree { commit: &tables.files, files: &self.files, history: self.history };
        let absent = async {
            let Some(log) = Log::open(&tree, directory).await? else { return Ok(Vec::new()) };
            log.absent_files().await
        };
        let faults = match absent.await {
            Ok(paths) => paths.iter().map(|path| format!("lacks '{path}'")).collect(),
            Err(error) if error.is_retryable() => return Err(error),
            // Its size is no damage, and no version is missing if its log was read that far.
            Err(error) if error.code() == Code::LimitExceeded => Vec::new(),
            Err(error) if error.reason() == Some(Reason::Erased) => Vec::new(),
            Err(error) => vec![format!("cannot be read: {error}")],
        };
        for fault in faults {
            let what = format!("the Delta table '{}' {fault}", table_name(directory));
            if self.reported.insert(what.clone()) {
                self.report(FaultSubject::Commit, tables.commit.to_hex(), what);
            }
        }
        Ok(())
    }

    fn report(&mut self, kind: FaultSubject, subject: String, what: String) {
        self.progress.faults += 1;
        self.found.push_back(wire::FsckEvent::Fault(wire::FsckFault { kind, subject, offset: None, what }));
    }
}

/// A whole check.
struct FsckWithData {
    metadata: FsckWithTables,
    /// Set if data is to be checked.
    namespaces: Option<Arc<Namespaces>>,
    /// Set once that has begun.
    data: Option<DataCheck>,
}

#[boxed]
impl FsckWithData {
    async fn next(&mut self) -> Result<Option<wire::FsckReport>> {
        let mut event = self.metadata.next().await?;
        if event.is_none() {
            self.check_more_data().await?;
            event = self.metadata.found.pop_front();
        }
        let checked_objects =
            self.namespaces.as_ref().map(|_| self.data.as_ref().map_or(0, |data| data.objects));
        Ok(event.map(|event| wire::FsckReport { event, checked_objects }))
    }

    /// Adds the events of one step, unless there is no data left to check.
    async fn check_more_data(&mut self) -> Result<()> {
        let Self { metadata, namespaces: Some(namespaces), data } = self else { return Ok(()) };
        let data = match data {
            Some(data) => data,
            None => {
                let namespace = Arc::clone(metadata.fsck.storage_namespace());
                let scan = metadata.fsck.entries().await?;
                data.insert(DataCheck::new(Arc::clone(namespaces), metadata.history, namespace, scan))
            }
        };
        let Some(objects) = data.next_step().await? else { return Ok(()) };
        for fault in objects.into_iter().filter_map(|object| object.fault) {
            metadata.report(FaultSubject::File, fault.address, fault.what);
        }
        metadata.found.push_back(wire::FsckEvent::Progress(metadata.progress));
        Ok(())
    }
}

/// Checks a repository's commits, trees and tables, and on request the data of its objects.
pub(crate) async fn fsck(
    service: &Service,
    caller: &Caller,
    request: wire::Fsck,
) -> Result<impl Stream<Item = Result<wire::FsckReport>> + Send + use<>> {
    let check = FsckRequest { reference: request.reference, history: request.history };
    let fsck = start_fsck(&service.catalog, caller, &request.repository, &check).await?;
    let history = service.storage_history(&request.repository).await?;
    let fsck = FsckWithData {
        metadata: FsckWithTables::new(fsck, Arc::clone(get_table_files(service)), history),
        namespaces: request.data.then(|| Arc::clone(&service.namespaces)),
        data: None,
    };
    Ok(stream_items(fsck, async |mut fsck| Ok(fsck.next().await?.map(|event| (event, fsck)))))
}

/// Converts an fsck event of a repository with this storage namespace.
pub(crate) fn fsck_event(event: FsckEvent, namespace: &str) -> wire::FsckEvent {
    match event {
        FsckEvent::Fault(fault) => wire::FsckEvent::Fault(fsck_fault(fault, namespace)),
        FsckEvent::Progress(progress) => wire::FsckEvent::Progress(progress),
    }
}

pub(crate) fn fsck_fault(fault: FsckFault, namespace: &str) -> wire::FsckFault {
    let (kind, subject) = match fault.place {
        FaultPlace::File(file) => (FaultSubject::File, tree_file(namespace, file)),
        FaultPlace::FolderFile(folder, name) => {
            (FaultSubject::File, resolve_upload_address(namespace, &format!("{}{name}", folder.key())))
        }
        FaultPlace::Commit(id) => (FaultSubject::Commit, id.to_hex()),
        FaultPlace::Branch(name) => (FaultSubject::Branch, name.to_string()),
        FaultPlace::Tag(name) => (FaultSubject::Tag, name.to_string()),
    };
    wire::FsckFault { kind, subject, offset: fault.offset, what: fault.what }
}

/// Returns the full URI of a tree's file. lakeFS uses the same location.
fn tree_file(namespace: &str, file: FileId) -> String {
    resolve_upload_address(namespace, &file.key())
}
