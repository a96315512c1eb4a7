//! The namespaces of the Iceberg catalog. One exists if anything is in its directory. Its marker has its properties.

use std::collections::BTreeMap;

use braid_catalog::{Condition, ListRequest, Listing, StagedOperation};
use braid_policy::PathFilter;
use braid_tables::Namespace;
use braid_types::{Code, Entry, Error, PathPrefix, Reason, Result};

use super::commits::{ATTEMPTS, contended};
use crate::call::{Reply, call};
use crate::data::downloads::READ_ITEMS;
use crate::features::tables::requests::{DropNamespace, GetNamespace, ListTables, Warehouse, WriteNamespace};
use crate::service::Service;
use crate::service::caller::Caller;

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
        .sight(&warehouse.repository, &warehouse.reference, &PathPrefix::new(namespace.path().as_str())?)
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
    if properties.contains_key(super::requests::NAMESPACE_LOCATION) {
        caller.warnings.add("a namespace's location has no effect and is not returned: the catalog chooses the locations of tables");
    }
}

impl Service {
    /// Lists the namespaces in a namespace.
    pub fn list_namespaces<'a>(
        &'a self,
        caller: &'a Caller,
        request: ListTables,
    ) -> Reply<'a, Vec<Namespace>> {
        let call = call!("grpc.table.list_namespaces", request.at.warehouse.repository).scan();
        let handle = move |request| async move {
            let pick =
                |item| if let Listing::CommonPrefix(path) = item { Namespace::of_path(&path) } else { None };
            self.list_in_namespace(caller, &request, pick).await
        };
        self.read(caller, call, request, handle)
    }

    /// Returns the properties of a namespace.
    pub fn get_namespace<'a>(
        &'a self,
        caller: &'a Caller,
        request: GetNamespace,
    ) -> Reply<'a, BTreeMap<String, String>> {
        let call = call!("grpc.table.get_namespace", request.warehouse.repository);
        let handle = move |at: GetNamespace| async move {
            let found = self.directory(&at.warehouse, &at.namespace, visible(caller, &at)?).await?;
            Ok(found.marker.map(|marker| marker.metadata).unwrap_or_default())
        };
        self.read(caller, call, request, handle)
    }

    /// Creates a namespace. Those around it are implied.
    pub fn create_namespace<'a>(&'a self, caller: &'a Caller, request: WriteNamespace) -> Reply<'a, ()> {
        let call = call!("grpc.table.create_namespace", request.at.warehouse.repository);
        let handle = move |WriteNamespace { at: GetNamespace { warehouse, namespace }, set, .. }| async move {
            warn_of_location(caller, &set);
            let (repository, branch) = self.writable_warehouse(&warehouse).await?;
            let (path, entry) =
                (namespace.path().clone(), Entry { metadata: set, ..self.marker(&repository).await? });
            let put = StagedOperation::Put { path, entry, condition: Condition::IfAbsent };
            if namespace.levels().is_empty()
                || !self.stage_tables(caller, (&repository, &branch), &[put]).await?
            {
                let message = format!("Namespace already exists: {namespace}");
                return Err(Error::new(Code::DestinationExists, namespace.path().as_str(), message));
            }
            Ok(())
        };
        self.change(caller, call, request, handle)
    }

    /// Changes the properties of a namespace. Returns the keys that it had and that were removed.
    pub fn update_namespace<'a>(
        &'a self,
        caller: &'a Caller,
        request: WriteNamespace,
    ) -> Reply<'a, Vec<String>> {
        let call = call!("grpc.table.update_namespace", request.at.warehouse.repository);
        let handle = move |WriteNamespace { at: GetNamespace { warehouse, namespace }, set, remove }| async move {
            warn_of_location(caller, &set);
            let (repository, branch) = self.writable_warehouse(&warehouse).await?;
            for _ in 0..ATTEMPTS {
                let found = self.directory(&warehouse, &namespace, PathFilter::ALL).await?;
                let (condition, mut metadata) =
                    (found.generation(), found.marker.map(|marker| marker.metadata).unwrap_or_default());
                let removed = remove.iter().filter(|key| metadata.remove(*key).is_some()).cloned().collect();
                metadata.extend(set.clone());
                let entry = Entry { metadata, ..self.marker(&repository).await? };
                let put = StagedOperation::Put { path: namespace.path().clone(), entry, condition };
                if self.stage_tables(caller, (&repository, &branch), &[put]).await? {
                    return Ok(removed);
                }
            }
            Err(contended(namespace.path()))
        };
        self.change(caller, call, request, handle)
    }

    /// Drops an empty namespace. If a table is created in it meanwhile, it stays, without its properties.
    pub fn drop_namespace<'a>(&'a self, caller: &'a Caller, request: DropNamespace) -> Reply<'a, ()> {
        let call = call!("grpc.table.drop_namespace", request.0.warehouse.repository);
        let handle = move |DropNamespace(GetNamespace { warehouse, namespace })| async move {
            let (repository, branch) = self.writable_warehouse(&warehouse).await?;
            let (found, path) =
                (self.directory(&warehouse, &namespace, PathFilter::ALL).await?, namespace.path());
            if found.has_more {
                let error = Error::new(
                    Code::PreconditionFailed,
                    path.as_str(),
                    format!("Namespace {namespace} is not empty"),
                );
                return Err(error.with_reason(Reason::DirectoryNotEmpty));
            }
            let delete = StagedOperation::Delete { path: path.clone(), condition: Condition::Always };
            if self.stage_tables(caller, (&repository, &branch), &[delete]).await? {
                Ok(())
            } else {
                Err(contended(path))
            }
        };
        self.change(caller, call, request, handle)
    }

    /// Looks into the directory of a namespace, which must exist.
    pub(super) async fn directory(
        &self,
        warehouse: &Warehouse,
        namespace: &Namespace,
        visible: PathFilter,
    ) -> Result<Directory> {
        let list =
            ListRequest { prefix: PathPrefix::new(namespace.path().as_str())?, ..ListRequest::default() };
        let mut cursor = self
            .catalog
            .showing(visible)
            .object_cursor(&warehouse.repository, &warehouse.reference, &list)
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
        &self,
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
        let catalog = self.catalog.showing(visible(caller, &request.at)?);
        let mut cursor = catalog.object_cursor(&warehouse.repository, &warehouse.reference, &list).await?;
        let (mut picked, mut exists) =
            (Vec::new(), namespace.levels().is_empty() || !request.after.is_empty());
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
}
