//! Changing the tables and views of the Iceberg catalog. A change writes a metadata file, and stages an entry for it if the table
//! is still as it was read.
//!
//! These requests are not repeated under their id: a repetition would find its own change, and report a conflict. Clients delete
//! their files after a conflict, so one is reported only if nothing can have happened.

use std::collections::BTreeSet;

use braid_catalog::{Condition, RepositoryRecord, StagedOperation, check_upload, resolve_ref, stat_many};
use braid_policy::PathFilter;
use braid_service::extend::resolve_upload_address;
use braid_service::{Caller, Service};
use braid_tables::iceberg::{Commit, Metadata, TableMetadata};
use braid_tables::{Kind, TableName};
use braid_types::{BranchName, Code, Entry, Error, ObjectPath, Result};
use futures::future::try_join_all;

use crate::creation::{name_taken_error, refuse_taken};
use crate::erased_needs::refuse_erased_need;
use crate::files::{get_table_files, kind_of};
use crate::folder::{Owner, TableFolder, create_table_folder, find_own_folder};
use crate::messages::{CommitTables, DropTable, LoadedTable, RenameTable, Warehouse};
use crate::namespaces::open_namespace_directory;
use crate::new_files::admit_table_files;
use crate::reach::find_table_reach;
use crate::reads::{TableEntry, find_table, title};

/// Number of times that a change is applied to a table that others change too.
pub(super) const ATTEMPTS: usize = 16;
/// Number of times that a transaction with an unknown outcome is sent.
const SENDS: usize = 3;
/// Maximum number of tables in a transaction.
const TABLES: usize = 100;

/// A branch that can be written to.
pub(super) type WritableBranch<'a> = (&'a RepositoryRecord, &'a BranchName);

pub(super) fn contention_error(path: &ObjectPath) -> Error {
    Error::new(Code::Conflict, path.as_str(), format!("others keep changing '{path}': try again"))
}

/// The next version of one table.
struct NextTableVersion {
    table: LoadedTable,
    put: StagedOperation,
    is_change: bool,
}

/// Applies commits to tables or views, all or none. Returns their new versions.
///
/// # Errors
/// [`Code::PreconditionFailed`] if a requirement does not hold.
pub(crate) async fn commit_tables(
    service: &Service,
    caller: &Caller,
    request: CommitTables,
) -> Result<Vec<LoadedTable>> {
    let paths: Vec<_> = request.commits.iter().map(|(name, _)| name.path().clone()).collect();
    if !(1..=TABLES).contains(&paths.len()) || paths.iter().collect::<BTreeSet<_>>().len() < paths.len() {
        let message = format!("a transaction changes 1 to {TABLES} tables, each of them once");
        return Err(Error::new(Code::InvalidArgument, "table-changes", message));
    }
    let (repository, branch) = open_writable_warehouse(service, caller, &request.warehouse).await?;
    let target = (&repository, &branch);
    for _ in 0..ATTEMPTS {
        let found =
            stat_many(&service.catalog, caller, &repository.name, &request.warehouse.reference, &paths)
                .await?;
        let versions = request.commits.iter().zip(found);
        let versions = versions.map(|(commit, found)| {
            write_next_version(service, caller, (&request, target), commit, found.map(|found| found.entry))
        });
        let versions: Vec<_> = versions.collect();
        let versions = try_join_all(versions).await?;
        let is_change = versions.iter().any(|next| next.is_change);
        let (tables, puts): (Vec<_>, Vec<_>) =
            versions.into_iter().map(|next| (next.table, next.put)).unzip();
        if !is_change || stage_tables(service, caller, target, &puts).await? {
            return Ok(tables);
        }
    }
    Err(contention_error(&paths[0]))
}

/// Drops a table or a view.
pub(crate) async fn drop_table(
    service: &Service,
    caller: &Caller,
    DropTable(table): DropTable,
) -> Result<()> {
    let ((repository, branch), path) =
        (open_writable_warehouse(service, caller, &table.warehouse).await?, table.name.path());
    for _ in 0..ATTEMPTS {
        let condition =
            Condition::IfGeneration(find_table(service, caller, &table).await?.1.entry.generation());
        let delete = StagedOperation::Delete { path: path.clone(), condition };
        if stage_tables(service, caller, (&repository, &branch), &[delete]).await? {
            return Ok(());
        }
    }
    Err(contention_error(path))
}

/// Renames a table or a view.
pub(crate) async fn rename_table(
    service: &Service,
    caller: &Caller,
    RenameTable { from, to }: RenameTable,
) -> Result<()> {
    let (repository, branch) = open_writable_warehouse(service, caller, &from.warehouse).await?;
    for _ in 0..ATTEMPTS {
        let entry = find_table(service, caller, &from).await?.1.entry;
        if let Some(other) = find_entry_in_namespace(service, caller, &from.warehouse, &to).await? {
            let kind = kind_of(&other).map_or("An object", |(kind, _)| title(kind));
            return Err(name_taken_error(
                &to,
                format!("Cannot rename {} to {to}. {kind} already exists", from.name),
            ));
        }
        let operations = [
            StagedOperation::Delete {
                path: from.name.path().clone(),
                condition: Condition::IfGeneration(entry.generation()),
            },
            StagedOperation::Put { path: to.path().clone(), entry, condition: Condition::IfAbsent },
        ];
        if stage_tables(service, caller, (&repository, &branch), &operations).await? {
            return Ok(());
        }
    }
    Err(contention_error(from.name.path()))
}

/// Writes the version that a commit makes of an entry.
async fn write_next_version(
    service: &Service,
    caller: &Caller,
    (request, (repository, branch)): (&CommitTables, WritableBranch<'_>),
    (name, commit): &(TableName, Commit),
    entry: Option<Entry>,
) -> Result<NextTableVersion> {
    let (namespace, stamp) = (&*repository.storage_namespace, get_table_files(service).stamp());
    service.namespaces.open(namespace)?.require_s3_addresses()?;
    let condition = Condition::IfGeneration(entry.as_ref().map_or(0, Entry::generation));
    let owner = (caller, repository, branch, name);
    let is_table = entry.as_ref().and_then(kind_of).is_some_and(|(kind, _)| kind == Kind::Table);
    let (entry, metadata, is_change) = if commit.creates() && request.kind == Kind::Table && !is_table {
        refuse_taken(name, Kind::Table, entry.as_ref())?;
        open_namespace_directory(service, caller, &request.warehouse, name.namespace(), PathFilter::ALL)
            .await?;
        // The table refuses any other location than its folder.
        let folder = commit.location().and_then(|location| find_own_folder(service, owner, location));
        let folder = folder.unwrap_or_else(|| create_table_folder(service, owner));
        let mut metadata = commit.create(folder.uri(namespace), &stamp)?;
        (write_version(service, owner, &folder, None, &mut metadata).await?, metadata, true)
    } else {
        let TableEntry { entry, kind, folder } = TableEntry::of(entry, name, Some(request.kind))?;
        let current = get_table_files(service).metadata(namespace, kind, &entry).await?;
        match current.commit(&resolve_upload_address(namespace, &entry.address), commit, &stamp)? {
            Some(mut next) => (
                write_version(service, owner, &folder, Some((&entry, &current)), &mut next).await?,
                next,
                true,
            ),
            None => (entry, current, false),
        }
    };
    let table =
        LoadedTable { file: Some(resolve_upload_address(namespace, &entry.address)), metadata, keys: None };
    Ok(NextTableVersion {
        table,
        put: StagedOperation::Put { path: name.path().clone(), entry, condition },
        is_change,
    })
}

/// Writes the version after `previous`, if the caller may name its new files. Returns its entry.
async fn write_version(
    service: &Service,
    owner: Owner<'_>,
    folder: &TableFolder,
    previous: Option<(&Entry, &Metadata)>,
    next: &mut Metadata,
) -> Result<Entry> {
    let (caller, repository, branch, name) = owner;
    let (namespace, (entry, current)) = (&*repository.storage_namespace, previous.unzip());
    if let Metadata::Table(next) = next {
        let loaded = entry.map(|entry| resolve_upload_address(namespace, &entry.address));
        let table = (repository, branch.as_str(), name.path().as_str());
        let reach = find_table_reach(service, caller, table, (folder, loaded), next.has_outer_paths());
        let empty = TableMetadata::default();
        admit_table_files(service, caller, &reach, current.and_then(Metadata::table).unwrap_or(&empty), next)
            .await?;
    }
    refuse_erased_need(service, owner, current, next).await?;
    get_table_files(service).write_metadata((namespace, folder), next, entry).await
}

/// Returns what is at a name, whose namespace must exist.
pub(super) async fn find_entry_in_namespace(
    service: &Service,
    caller: &Caller,
    warehouse: &Warehouse,
    name: &TableName,
) -> Result<Option<Entry>> {
    open_namespace_directory(service, caller, warehouse, name.namespace(), PathFilter::ALL).await?;
    let found = stat_many(
        &service.catalog,
        caller,
        &warehouse.repository,
        &warehouse.reference,
        std::slice::from_ref(name.path()),
    )
    .await?;
    Ok(found.into_iter().flatten().next().map(|object| object.entry))
}

/// Returns the repository and the branch, if it can be written to.
pub(crate) async fn open_writable_warehouse(
    service: &Service,
    caller: &Caller,
    Warehouse { repository, reference }: &Warehouse,
) -> Result<(RepositoryRecord, BranchName)> {
    if let Some(branch) = BranchName::new(reference.text()).ok().filter(|_| reference.is_plain()) {
        match check_upload(&service.catalog, repository, &branch).await {
            Err(error) if error.code() == Code::BranchNotFound => {}
            checked => return Ok((checked?, branch)),
        }
    }
    resolve_ref(&service.catalog, caller, repository, reference).await?;
    Err(Error::new(
        Code::ReadOnly,
        reference.text(),
        format!("'{reference}' is not a branch, so its tables can only be read"),
    ))
}

/// Stages operations. Returns false if that did not happen, and never will, because others were faster.
pub(super) async fn stage_tables(
    service: &Service,
    caller: &Caller,
    (repository, branch): WritableBranch<'_>,
    operations: &[StagedOperation],
) -> Result<bool> {
    let by = service.request_context(caller, None);
    settled(|| service.catalog.stage_in(caller, repository, branch, operations, &by)).await
}

/// Sends a transaction, and again under its id while its outcome is unknown. Only a success ends that doubt.
async fn settled<T, F: Future<Output = Result<T>>>(send: impl Fn() -> F) -> Result<bool> {
    let unknown = match send().await {
        Ok(_) => return Ok(true),
        Err(error) if error.may_have_happened() => error,
        Err(error) if matches!(error.code(), Code::PreconditionFailed | Code::Conflict) => return Ok(false),
        Err(error) => return Err(error),
    };
    for _ in 1..SENDS {
        if send().await.is_ok() {
            return Ok(true);
        }
    }
    Err(unknown)
}

#[cfg(test)]
mod tests {
    use parking_lot::Mutex;

    use super::*;

    #[tokio::test]
    async fn an_unknown_outcome_never_becomes_a_conflict() {
        let outcome = async |answers: &[Option<Code>]| {
            let answers = Mutex::new(answers.iter());
            let answer =
                || answers.lock().next().unwrap().map_or(Ok(()), |code| Err(Error::new(code, "", "")));
            settled(|| std::future::ready(answer())).await.map_err(|error| error.may_have_happened())
        };
        let (unknown, lost) = (Some(Code::OutcomeUnknown), Some(Code::PreconditionFailed));
        assert_eq!(outcome(&[lost]).await, Ok(false));
        assert_eq!(outcome(&[unknown, unknown, None]).await, Ok(true));
        assert_eq!(outcome(&[unknown, lost, lost]).await, Err(true));
        assert_eq!(outcome(&[Some(Code::Busy)]).await, Err(false));
    }
}
