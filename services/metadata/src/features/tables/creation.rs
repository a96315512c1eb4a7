//! Creating and registering tables and views.

use braid_catalog::{Condition, ImportSource, ImportStore, RepositoryRecord, StagedOperation};
use braid_policy::Action;
use braid_tables::iceberg::{Metadata, TableMetadata, canonical_uri};
use braid_tables::{Kind, TableName};
use braid_types::{Code, Entry, Error, PathPrefix, Result};

use super::commits::contended;
use super::reads::title;
use crate::call::{Reply, call};
use crate::features::tables::requests::{CreateTable, LoadedTable, TableSource};
use crate::features::tables::{TableFolder, kind_of, unregistered};
use crate::permissions::{Permissions, storage};
use crate::service::Service;
use crate::service::caller::Caller;
use crate::storage::namespaces::whole_address;

pub(super) fn taken(name: &TableName, message: String) -> Error {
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
    Err(taken(name, format!("{what} already exists: {name}")))
}

impl Service {
    /// Creates, prepares or registers a table or a view.
    pub fn create_table<'a>(&'a self, caller: &'a Caller, request: CreateTable) -> Reply<'a, LoadedTable> {
        let call = call!("grpc.table.create_table", request.repository()).long().cpu_bound();
        self.change(caller, call, request, move |request| Box::pin(self.add_table(caller, request)))
    }

    async fn add_table(
        &self,
        caller: &Caller,
        CreateTable { warehouse, name, source }: CreateTable,
    ) -> Result<LoadedTable> {
        let (repository, branch) = self.writable_warehouse(&warehouse).await?;
        let (namespace, stamp) = (&*repository.storage_namespace, self.tables().stamp());
        self.namespaces.open(namespace)?.require_s3_addresses()?;
        let (kind, is_prepared) = match &source {
            TableSource::Table(table) => (Kind::Table, table.stage_create == Some(true)),
            TableSource::View(_) => (Kind::View, false),
            TableSource::File(kind, _) => (*kind, false),
        };
        refuse_taken(&name, kind, self.entry_in_namespace(&warehouse, &name).await?.as_ref())?;
        let (mut folder, mut existing) = (self.new_folder((caller, &repository, &branch, &name)), None);
        let metadata = match source {
            TableSource::Table(table) => table.build(folder.uri(namespace), &stamp)?,
            TableSource::View(view) => view.build(folder.uri(namespace), &stamp)?,
            TableSource::File(_, uri) => {
                let (metadata, own) = self.registered(caller, (&repository, &folder), kind, &uri).await?;
                (folder, existing) = own.map_or((folder, None), |(folder, entry)| (folder, Some(entry)));
                metadata
            }
        };
        self.refuse_erased_need((caller, &repository, &branch, &name), None, &metadata).await?;
        let entry = match &existing {
            None if !is_prepared => {
                Some(self.tables().write_metadata((namespace, &folder), &metadata, None).await?)
            }
            existing => existing.clone(),
        };
        let version = entry.as_ref().map(|entry| entry.address.as_str());
        let keys = match metadata.table() {
            Some(table) => Some(
                self.table_keys(caller, (&warehouse, &repository, &name), (&folder, version, table)).await?,
            ),
            None => None,
        };
        let Some(entry) = entry else { return Ok(LoadedTable { file: None, metadata, keys }) };
        let file = Some(whole_address(namespace, &entry.address));
        let put = StagedOperation::Put { path: name.path().clone(), entry, condition: Condition::IfAbsent };
        if !self.stage_tables(caller, (&repository, &branch), &[put]).await? {
            refuse_taken(&name, kind, self.entry_in_namespace(&warehouse, &name).await?.as_ref())?;
            return Err(contended(name.path()));
        }
        // A collection stores its list and its phase before it looks for new entries, so one of the two sees the other.
        if let Some(entry) = existing {
            self.check_not_collected(&repository, &folder, &entry.address, &metadata)
                .await
                .map_err(Error::that_may_have_happened)?;
        }
        Ok(LoadedTable { file, metadata, keys })
    }

    /// Reads a metadata file. One of this repository is taken as it is, with its folder and its entry. Any other moves to `folder`.
    async fn registered(
        &self,
        caller: &Caller,
        (repository, folder): (&RepositoryRecord, &TableFolder),
        kind: Kind,
        uri: &str,
    ) -> Result<(Metadata, Option<(TableFolder, Entry)>)> {
        let namespace = &*repository.storage_namespace;
        let key = uri.strip_prefix(&whole_address(namespace, ""));
        let own = key.and_then(|key| Some((key, TableFolder::of_key(key)?)));
        if own.is_none() {
            self.check_foreign(namespace, uri)?;
        }
        let file = self.tables().fetch_to_register(namespace, uri, uri).await?;
        let Some((key, folder)) = own else {
            let metadata =
                Metadata::adopt(kind, (uri, &file), folder.uri(namespace), &self.tables().stamp())?;
            self.check_origins(caller, namespace, &metadata)?;
            if let Some(table) = metadata.table() {
                self.tables().check_places(namespace, uri, table).await?;
            }
            return Ok((metadata, None));
        };
        let metadata = Metadata::parse(kind, &file)?;
        if kind == Kind::Table && metadata.location() != folder.uri(namespace) {
            return Err(unregistered(uri, "it is not in the location that it names"));
        }
        self.check_origins(caller, namespace, &metadata)?;
        self.check_not_collected(repository, &folder, key, &metadata).await?;
        let entry = self.tables().entry_of(key.to_owned(), &file, &metadata, None);
        Ok((metadata, Some((folder, entry))))
    }

    /// Keys for a registered table can read where it came from, so the caller must be able to import all of that.
    fn check_origins(&self, caller: &Caller, namespace: &str, metadata: &Metadata) -> Result<()> {
        for origin in metadata.table().into_iter().flat_map(TableMetadata::origins) {
            let prefix = format!("{}/", canonical_uri(origin));
            self.require(
                &caller.principal,
                "table.create_table",
                &[Action::ImportFromStorage.on(storage(&prefix, true))],
            )?;
            self.check_foreign(namespace, &prefix)?;
        }
        Ok(())
    }

    fn check_foreign(&self, namespace: &str, uri: &str) -> Result<()> {
        self.namespaces.check(
            namespace,
            &ImportSource::Prefix { uri: uri.to_owned(), destination: PathPrefix::default() },
        )
    }
}
