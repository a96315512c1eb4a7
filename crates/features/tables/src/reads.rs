//! Reading the tables and views of the Iceberg catalog. Clients recognise errors by the words of their messages.

use braid_catalog::{Listing, RepositoryRecord, get_repository, stat_object};
use braid_service::extend::{Permissions, resolve_upload_address};
use braid_service::{Caller, Reply, Service, call};
use braid_tables::{Kind, TableName, TableSummary};
use braid_types::{Code, Entry, Error, Result};

use crate::access::{TableGrant, issue_table_keys, open_table_object};
use crate::files::{get_table_files, kind_of};
use crate::folder::TableFolder;
use crate::messages::{FileAccess, GetTable, ListTables, LoadedTable, OpenTableFile};
use crate::namespaces::list_in_namespace;
use crate::object::TableObject;

/// The entry of a table or a view.
pub(super) struct TableEntry {
    pub(super) entry: Entry,
    pub(super) kind: Kind,
    pub(super) folder: TableFolder,
}

pub(super) fn title(kind: Kind) -> &'static str {
    if kind == Kind::View { "View" } else { "Table" }
}

impl TableEntry {
    /// Checks that an entry is of the kind that is wanted.
    pub(super) fn of(entry: Option<Entry>, name: &TableName, wanted: Option<Kind>) -> Result<Self> {
        let found =
            entry.and_then(|entry| kind_of(&entry).map(|(kind, folder)| Self { entry, kind, folder }));
        found.filter(|found| wanted.is_none_or(|wanted| wanted == found.kind)).ok_or_else(|| {
            let message = format!("{} does not exist: {name}", title(wanted.unwrap_or(Kind::Table)));
            Error::new(Code::ObjectNotFound, name.path().as_str(), message)
        })
    }
}

/// Lists tables and views, without reading their files.
pub(crate) async fn list_tables(
    service: &Service,
    caller: &Caller,
    request: ListTables,
) -> Result<Vec<TableSummary>> {
    let pick = |item| {
        let Listing::Object(object) = item else { return None };
        kind_of(&object.entry).filter(|(kind, _)| request.kind.is_none_or(|wanted| wanted == *kind))?;
        TableSummary::of(object.path.as_str(), &object.entry)
    };
    list_in_namespace(service, caller, &request, pick).await
}

/// Returns the rows, files and columns of a table or a view, without reading its files.
pub(crate) async fn get_table(service: &Service, caller: &Caller, request: GetTable) -> Result<TableSummary> {
    let (_, found) = find_table(service, caller, &request).await?;
    Ok(TableSummary::of(request.name.path().as_str(), &found.entry).expect("it is the entry of a table"))
}

/// Returns the metadata of a table or a view, and keys for a table's files.
pub(crate) async fn load_table(service: &Service, caller: &Caller, request: GetTable) -> Result<LoadedTable> {
    let (repository, TableEntry { entry, kind, folder }) = find_table(service, caller, &request).await?;
    let metadata = get_table_files(service).metadata(&repository.storage_namespace, kind, &entry).await?;
    let table = (&request.warehouse, &repository, &request.name);
    let keys = match metadata.table() {
        Some(version) => {
            Some(issue_table_keys(service, caller, table, (&folder, Some(&entry.address), version)).await?)
        }
        None => None,
    };
    Ok(LoadedTable {
        file: Some(resolve_upload_address(&repository.storage_namespace, &entry.address)),
        metadata,
        keys,
    })
}

/// Opens a file of a table, for a caller who signed with its keys.
pub(crate) fn open_table_file<'a>(
    service: &'a Service,
    caller: &'a Caller,
    request: OpenTableFile,
) -> Reply<'a, TableObject> {
    open_after(service, caller, request, None)
}

/// Checks that the keys of a table may delete the files with these URIs, and stops at the first that they may not. Each file has its
/// own check and its own record in the audit log, but only the first reads the repository and the branch.
pub(crate) fn check_table_deletes<'a>(
    service: &'a Service,
    caller: &'a Caller,
    (grant, uris): (TableGrant, Vec<String>),
) -> Reply<'a, ()> {
    Box::pin(async move {
        let mut checked = None;
        for uri in uris {
            let request = OpenTableFile { grant: grant.clone(), uri, access: FileAccess::Write };
            let file = open_after(service, caller, request, checked.as_ref()).await?;
            checked = Some(file.into_repository());
        }
        Ok(())
    })
}

/// See [`open_table_object`] for `checked`.
fn open_after<'a>(
    service: &'a Service,
    caller: &'a Caller,
    request: OpenTableFile,
    checked: Option<&'a RepositoryRecord>,
) -> Reply<'a, TableObject> {
    let call = call!("grpc.table.open_table_file", request.repository()).about(request.uri.clone());
    let call = if request.access == FileAccess::Write { call.once() } else { call };
    let call = if checked.is_some() { call.already_confirmed() } else { call };
    service.read(caller, call, request, move |request| {
        Box::pin(open_table_object(service, caller, request, checked))
    })
}

pub(super) async fn find_table(
    service: &Service,
    caller: &Caller,
    GetTable { warehouse, name, kind }: &GetTable,
) -> Result<(RepositoryRecord, TableEntry)> {
    let repository = get_repository(&service.catalog, &warehouse.repository).await?;
    let object =
        match stat_object(&service.catalog, caller, &warehouse.repository, &warehouse.reference, name.path())
            .await
        {
            Err(error) if error.code() == Code::ObjectNotFound => None,
            // The repository may have been replaced between the two reads.
            object => Some(object?).filter(|object| object.namespace == repository.storage_namespace),
        };
    Ok((repository, TableEntry::of(object.map(|object| object.entry), name, *kind)?))
}
