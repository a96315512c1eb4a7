//! The namespaces of the Iceberg catalog. One exists if anything is in its directory. Its marker has its properties.

use std::collections::BTreeMap;

use braid_catalog::{Condition, ListRequest, Listing, StagedOperation, open_object_cursor};
use braid_policy::PathFilter;
use braid_service::extend::{READ_ITEMS, create_marker};
use braid_service::{Caller, Service};
use braid_tables::Namespace;
use braid_types::{Code, Entry, Error, PathPrefix, Reason, Result};

use crate::commits::{ATTEMPTS, contention_error, open_writable_warehouse, stage_tables};
use crate::messages::{
    DropNamespace, GetNamespace, ListTables, NAMESPACE_LOCATION, Warehouse, WriteNamespace,
};

/// What is in the directory of a namespace.
pub(super) struct Directory {
    marker: Option<Entry>,
    has_more: bool,
}

impl Directory {
    fn generation(&self) -> Condition {
        Condition::IfGeneration(self.marker.as_ref().map_or(0, Entry::generation))
    }
}

fn visible(caller: &Caller, GetNamespace { warehouse, namespace }: &GetNamespace) -> Result<PathFilter> {
    Ok(caller
        .visibility(&warehouse.repository, &warehouse.reference, &PathPrefix::new(namespace.path().as_str())?)
        .visible)
}

fn no_namespace(namespace: &Namespace) -> Error {
    Error::new(
        Code::ObjectNotFound,
        namespace.path().as_str(),
        format!("Namespace does not exist: {namespace}"),
    )
}

fn warn_of_location(caller: &Caller, properties: &BTreeMap<String, String>) {
    if properties.contains_key(NAMESPACE_LOCATION) {
        caller.warnings.add("a namespace's location has no effect and is not returned: the catalog chooses the locations of tables");
    }
}

/// Lists the namespaces in a namespace.
pub(crate) async fn list_namespaces(
    service: &Service,
    caller: &Caller,
    request: ListTables,
) -> Result<Vec<Namespace>> {
    let pick = |item| if let Listing::CommonPrefix(path) = item { Namespace::of_path(&path) } else { None };
    list_in_namespace(service, caller, &request, pick).await
}

/// Returns the properties of a namespace.
pub(crate) async fn get_namespace(
    service: &Service,
    caller: &Caller,
    at: GetNamespace,
) -> Result<BTreeMap<String, String>> {
    let found =
        open_namespace_directory(service, caller, &at.warehouse, &at.namespace, visible(caller, &at)?)
            .await?;
    Ok(found.marker.map(|marker| marker.metadata).unwrap_or_default())
}

/// Creates a namespace. Those around it are implied.
pub(crate) async fn create_namespace(
    service: &Service,
    caller: &Caller,
    WriteNamespace { at: GetNamespace { warehouse, namespace }, set, .. }: WriteNamespace,
) -> Result<()> {
    warn_of_location(caller, &set);
    let (repository, branch) = open_writable_warehouse(service, caller, &warehouse).await?;
    let (path, entry) =
        (namespace.path().clone(), Entry { metadata: set, ..create_marker(service, &repository).await? });
    let put = StagedOperation::Put { path, entry, condition: Condition::IfAbsent };
    if namespace.levels().is_empty() || !stage_tables(service, caller, (&repository, &branch), &[put]).await?
    {
        let message = format!("Namespace already exists: {namespace}");
        return Err(Error::new(Code::DestinationExists, namespace.path().as_str(), message));
    }
    Ok(())
}

/// Changes the properties of a namespace. Returns the keys that it had and that were removed.
pub(crate) async fn update_namespace(
    service: &Service,
    caller: &Caller,
    WriteNamespace { at: GetNamespace { warehouse, namespace }, set, remove }: WriteNamespace,
) -> Result<Vec<String>> {
    warn_of_location(caller, &set);
    let (repository, branch) = open_writable_warehouse(service, caller, &warehouse).await?;
    for _ in 0..ATTEMPTS {
        let found =
            open_namespace_directory(service, caller, &warehouse, &namespace, PathFilter::ALL).await?;
        let (condition, mut metadata) =
            (found.generation(), found.marker.map(|marker| marker.metadata).unwrap_or_default());
        let removed = remove.iter().filter(|key| metadata.remove(*key).is_some()).cloned().collect();
        metadata.extend(set.clone());
        let entry = Entry { metadata, ..create_marker(service, &repository).await? };
        let put = StagedOperation::Put { path: namespace.path().clone(), entry, condition };
        if stage_tables(service, caller, (&repository, &branch), &[put]).await? {
            return Ok(removed);
        }
    }
    Err(contention_error(namespace.path()))
}

/// Drops an empty namespace. If a table is created in it meanwhile, it stays, without its properties.
pub(crate) async fn drop_namespace(
    service: &Service,
    caller: &Caller,
    DropNamespace(GetNamespace { warehouse, namespace }): DropNamespace,
) -> Result<()> {
    let (repository, branch) = open_writable_warehouse(service, caller, &warehouse).await?;
    let (found, path) = (
        open_namespace_directory(service, caller, &warehouse, &namespace, PathFilter::ALL).await?,
        namespace.path(),
    );
    if found.has_more {
        let error = Error::new(
            Code::PreconditionFailed,
            path.as_str(),
            format!("Namespace {namespace} is not empty"),
        );
        return Err(error.with_reason(Reason::DirectoryNotEmpty));
    }
    let delete = StagedOperation::Delete { path: path.clone(), condition: Condition::Always };
    if stage_tables(service, caller, (&repository, &branch), &[delete]).await? {
        Ok(())
    } else {
        Err(contention_error(path))
    }
}

/// Looks into the directory of a namespace, which must exist.
pub(super) async fn open_namespace_directory(
    service: &Service,
    caller: &Caller,
    warehouse: &Warehouse,
    namespace: &Namespace,
    visible: PathFilter,
) -> Result<Directory> {
    let list = ListRequest { prefix: PathPrefix::new(namespace.path().as_str())?, ..ListRequest::default() };
    let mut cursor = open_object_cursor(
        &service.catalog,
        caller,
        &visible,
        &warehouse.repository,
        &warehouse.reference,
        &list,
    )
    .await?;
    let items = cursor.next_items(2).await?;
    let marker = match items.first().ok_or_else(|| no_namespace(namespace))? {
        Listing::Object(first) if first.path == *namespace.path() => Some(first.entry.clone()),
        _ => None,
    };
    Ok(Directory { has_more: items.len() > usize::from(marker.is_some()), marker })
}

/// Returns a page of what `pick` makes of the items in a namespace.
pub(super) async fn list_in_namespace<T>(
    service: &Service,
    caller: &Caller,
    request: &ListTables,
    pick: impl Fn(Listing) -> Option<T>,
) -> Result<Vec<T>> {
    let GetNamespace { warehouse, namespace } = &request.at;
    let list = ListRequest {
        prefix: PathPrefix::new(namespace.path().as_str())?,
        delimiter: if request.is_recursive { "" } else { "/" }.to_owned(),
        after: request.after.clone(),
        arrival: None,
    };
    let visible = visible(caller, &request.at)?;
    let mut cursor = open_object_cursor(
        &service.catalog,
        caller,
        &visible,
        &warehouse.repository,
        &warehouse.reference,
        &list,
    )
    .await?;
    let (mut picked, mut exists) = (Vec::new(), namespace.levels().is_empty() || !request.after.is_empty());
    while picked.len() < request.limit {
        let items = cursor.next_items(READ_ITEMS).await?;
        if items.is_empty() {
            return if exists { Ok(picked) } else { Err(no_namespace(namespace)) };
        }
        exists = true;
        picked.extend(items.into_iter().filter_map(&pick));
    }
    picked.truncate(request.limit);
    Ok(picked)
}
