//! Checks that the bucket has everything that the restored rows of a backup refer to.

use std::collections::HashSet;
use std::sync::Arc;

use braid_boxed::boxed;
use braid_catalog::{Folder, RepositoryRecord, SystemScope, list_all_repositories};
use braid_feature_erasure::adopt_erasures;
use braid_feature_tables::{LostFiles, describe_lost_file, get_table_files, kind_of};
use braid_service::Service;
use braid_types::Result;

use crate::fsck::data::{CheckedObject, DataCheck};
use crate::fsck::files::check_feed_files;
use crate::fsck::handlers::fsck_fault;
use crate::fsck::{FaultPlace, FsckEvent, FsckFault, FsckRequest, start_fsck};

/// What a check covers besides the trees of branches and tags, the packs, and the files of the change feed.
#[derive(Debug, Clone, Copy)]
pub struct CheckScope {
    /// The data of objects and the files of tables.
    pub data: bool,
    /// The ancestors of branches and tags, unless they have expired.
    pub history: bool,
}

/// Something that a backup refers to, and that is missing or damaged.
#[derive(Debug, Clone)]
pub struct BackupFault {
    /// The URI of a file, or the name of a commit or a ref.
    pub subject: String,
    /// What is wrong with it.
    pub what: String,
    /// Whether objects or history are lost. That is not so for files of the change feed and the audit log, and for packs
    /// that can be rebuilt.
    pub is_data_loss: bool,
}

/// How much was checked.
#[derive(Debug, Clone, Copy, Default)]
pub struct CheckTotals {
    /// The number of commits.
    pub commits: u64,
    /// The number of data objects and table files.
    pub objects: u64,
}

/// Checks a repository in a store that is not in use, and calls `report` with each fault. Writes nothing to the bucket.
#[boxed]
pub async fn check_restored(
    service: &Service,
    repository: &RepositoryRecord,
    scope: CheckScope,
    report: &mut (dyn FnMut(BackupFault) + Send),
) -> Result<CheckTotals> {
    let (catalog, namespace) = (&service.catalog, &*repository.storage_namespace);
    let can_rebuild_packs = crate::fsck::files::can_rebuild_packs(catalog, repository).await?;
    let request = FsckRequest { reference: None, history: scope.history };
    let (mut fsck, mut totals) =
        (start_fsck(catalog, &SystemScope, &repository.name, &request).await?, CheckTotals::default());
    while let Some(event) = Box::pin(fsck.next()).await? {
        match event {
            FsckEvent::Fault(fault) => report(described(fault, namespace, can_rebuild_packs)),
            FsckEvent::Progress(progress) => totals.commits = progress.commits,
        }
    }
    for fault in check_feed_files(catalog, repository).await? {
        report(described(fault, namespace, can_rebuild_packs));
    }
    if scope.data {
        adopt_erasures(service, namespace).await?;
        let history = service.storage_history(&repository.name).await?;
        let namespaces = Arc::clone(&service.namespaces);
        let check = DataCheck::new(namespaces, history, namespace.into(), fsck.entries().await?);
        totals.objects = check_restored_data(service, check, namespace, report).await?;
    }
    Ok(totals)
}

/// Checks the data of objects, and follows each Iceberg table to its data files. Returns the number of objects and files.
#[boxed]
async fn check_restored_data(
    service: &Service,
    mut check: DataCheck,
    namespace: &str,
    report: &mut (dyn FnMut(BackupFault) + Send),
) -> Result<u64> {
    let mut table_files = LostFiles::default();
    let mut lost = |subject, what| report(BackupFault { subject, what, is_data_loss: true });
    while let Some(objects) = check.next_step().await? {
        for CheckedObject { path, entry, fault } in objects {
            if let Some(fault) = fault {
                lost(fault.address, fault.what);
            } else if let Some((kind, _)) = kind_of(&entry) {
                for uri in
                    table_files.search(get_table_files(service), namespace, kind, &entry.address).await?
                {
                    lost(uri, describe_lost_file(&path));
                }
            }
        }
    }
    Ok(check.objects + table_files.checked)
}

/// Reads the files of the audit log, and returns their faults.
#[boxed]
pub async fn check_restored_audit_log(service: &Service) -> Vec<BackupFault> {
    let fault = |subject: &str, what| BackupFault { subject: subject.to_owned(), what, is_data_loss: false };
    match service.audit.check_segments(&*service.namespaces).await {
        Ok(damaged) => damaged
            .iter()
            .map(|error| {
                fault(error.subject(), "this file of the audit log is missing or damaged".to_owned())
            })
            .collect(),
        Err(error) => vec![fault("audit log", format!("it cannot be checked: {error}"))],
    }
}

/// Returns the id of the installation that holds the storage namespaces of all repositories; `None` if they name none, or
/// several.
#[boxed]
pub async fn find_holder_of_namespaces(service: &Service) -> Result<Option<String>> {
    let mut holders = HashSet::new();
    for repository in list_all_repositories(&service.catalog).await? {
        holders.extend(service.namespaces.holder(&repository.storage_namespace).await?);
    }
    Ok(if holders.len() == 1 { holders.into_iter().next() } else { None })
}

fn described(fault: FsckFault, namespace: &str, can_rebuild_packs: bool) -> BackupFault {
    let is_data_loss = match fault.place {
        FaultPlace::FolderFile(folder, _) => folder == Folder::Packs && !can_rebuild_packs,
        _ => true,
    };
    let fault = fsck_fault(fault, namespace);
    BackupFault { subject: fault.subject, what: fault.what, is_data_loss }
}
