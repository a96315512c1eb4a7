//! Creating and registering tables and views.

use braid_catalog::{Condition, ImportSource, ImportStore, RepositoryRecord, StagedOperation};
use braid_policy::Action;
use braid_service::extend::{build_storage_resource, resolve_upload_address};
use braid_service::{Caller, Service};
use braid_tables::iceberg::{Metadata, TableMetadata, canonical_uri};
use braid_tables::{Kind, TableName};
use braid_types::{Code, Entry, Error, PathPrefix, Result};

use crate::access::issue_table_keys;
use crate::commits::{contention_error, find_entry_in_namespace, open_writable_warehouse, stage_tables};
use crate::erased_needs::refuse_erased_need;
use crate::files::{get_table_files, kind_of};
use crate::folder::{TableFolder, create_table_folder};
use crate::messages::{CreateTable, LoadedTable, TableSource};
use crate::reads::title;
use crate::registration::{cannot_register_error, check_not_collected};

pub(super) fn name_taken_error(name: &TableName, message: String) -> Error {
    Error::new(Code::DestinationExists, name.path().as_str(), message)
}

/// Refuses to create something where there is an entry.
pub(super) fn refuse_taken(name: &TableName, wanted: Kind, entry: Option<&Entry>) -> Result<()> {
    let what = match entry.map(kind_of) {
        None => return Ok(()),
        Some(Some((kind, _))) if kind == wanted => title(kind).to_owned(),
        Some(Some((kind, _))) => format!("{} with same name", title(kind)),
        Some(None) => format!("The object '{}'", name.path()),
    };
    Err(name_taken_error(name, format!("{what} already exists: {name}")))
}

/// Creates, prepares or registers a table or a view.
pub(crate) async fn create_table(
    service: &Service,
    caller: &Caller,
    request: CreateTable,
) -> Result<LoadedTable> {
    Box::pin(add_table(service, caller, request)).await
}

async fn add_table(
    service: &Service,
    caller: &Caller,
    CreateTable { warehouse, name, source }: CreateTable,
) -> Result<LoadedTable> {
    let (repository, branch) = open_writable_warehouse(service, caller, &warehouse).await?;
    let (namespace, stamp) = (&*repository.storage_namespace, get_table_files(service).stamp());
    service.namespaces.open(namespace)?.require_s3_addresses()?;
    let (kind, is_prepared) = match &source {
        TableSource::Table(table) => (Kind::Table, table.stage_create == Some(true)),
        TableSource::View(_) => (Kind::View, false),
        TableSource::File(kind, _) => (*kind, false),
    };
    refuse_taken(&name, kind, find_entry_in_namespace(service, caller, &warehouse, &name).await?.as_ref())?;
    let (mut folder, mut existing) =
        (create_table_folder(service, (caller, &repository, &branch, &name)), None);
    let metadata = match source {
        TableSource::Table(table) => table.build(folder.uri(namespace), &stamp)?,
        TableSource::View(view) => view.build(folder.uri(namespace), &stamp)?,
        TableSource::File(_, uri) => {
            let (metadata, own) =
                read_registered_metadata(service, caller, (&repository, &folder), kind, &uri).await?;
            (folder, existing) = own.map_or((folder, None), |(folder, entry)| (folder, Some(entry)));
            metadata
        }
    };
    refuse_erased_need(service, (caller, &repository, &branch, &name), None, &metadata).await?;
    let entry = match &existing {
        None if !is_prepared => {
            Some(get_table_files(service).write_metadata((namespace, &folder), &metadata, None).await?)
        }
        existing => existing.clone(),
    };
    let version = entry.as_ref().map(|entry| entry.address.as_str());
    let keys = match metadata.table() {
        Some(table) => Some(
            issue_table_keys(service, caller, (&warehouse, &repository, &name), (&folder, version, table))
                .await?,
        ),
        None => None,
    };
    let Some(entry) = entry else { return Ok(LoadedTable { file: None, metadata, keys }) };
    let file = Some(resolve_upload_address(namespace, &entry.address));
    let put = StagedOperation::Put { path: name.path().clone(), entry, condition: Condition::IfAbsent };
    if !stage_tables(service, caller, (&repository, &branch), &[put]).await? {
        refuse_taken(
            &name,
            kind,
            find_entry_in_namespace(service, caller, &warehouse, &name).await?.as_ref(),
        )?;
        return Err(contention_error(name.path()));
    }
    // A collection stores its list and its phase before it looks for new entries, so one of the two sees the other.
    if let Some(entry) = existing {
        check_not_collected(service, &repository, &folder, &entry.address, &metadata)
            .await
            .map_err(Error::that_may_have_happened)?;
    }
    Ok(LoadedTable { file, metadata, keys })
}

/// Reads a metadata file. One of this repository is taken as it is, with its folder and its entry. Any other moves to `folder`.
async fn read_registered_metadata(
    service: &Service,
    caller: &Caller,
    (repository, folder): (&RepositoryRecord, &TableFolder),
    kind: Kind,
    uri: &str,
) -> Result<(Metadata, Option<(TableFolder, Entry)>)> {
    let namespace = &*repository.storage_namespace;
    let key = uri.strip_prefix(&resolve_upload_address(namespace, ""));
    let own = key.and_then(|key| Some((key, TableFolder::of_key(key)?)));
    if own.is_none() {
        check_foreign(service, namespace, uri)?;
    }
    let file = get_table_files(service).fetch_to_register(namespace, uri, uri).await?;
    let Some((key, folder)) = own else {
        let metadata =
            Metadata::adopt(kind, (uri, &file), folder.uri(namespace), &get_table_files(service).stamp())?;
        check_origins(service, caller, namespace, &metadata)?;
        if let Some(table) = metadata.table() {
            get_table_files(service).check_places(namespace, uri, table).await?;
        }
        return Ok((metadata, None));
    };
    let metadata = Metadata::parse(kind, &file)?;
    if kind == Kind::Table && metadata.location() != folder.uri(namespace) {
        return Err(cannot_register_error(uri, "it is not in the location that it names"));
    }
    check_origins(service, caller, namespace, &metadata)?;
    check_not_collected(service, repository, &folder, key, &metadata).await?;
    let entry = get_table_files(service).entry_of(key.to_owned(), &file, &metadata, None);
    Ok((metadata, Some((folder, entry))))
}

/// Keys for a registered table can read where it came from, so the caller must be able to import all of that.
fn check_origins(service: &Service, caller: &Caller, namespace: &str, metadata: &Metadata) -> Result<()> {
    for origin in metadata.table().into_iter().flat_map(TableMetadata::origins) {
        let prefix = format!("{}/", canonical_uri(origin));
        service.require(
            &caller.principal,
            "table.create_table",
            &[Action::ImportFromStorage.on(build_storage_resource(&prefix, true))],
        )?;
        check_foreign(service, namespace, &prefix)?;
    }
    Ok(())
}

fn check_foreign(service: &Service, namespace: &str, uri: &str) -> Result<()> {
    service
        .namespaces
        .check(namespace, &ImportSource::Prefix { uri: uri.to_owned(), destination: PathPrefix::default() })
}
