//! The files that the tables of the Iceberg catalog need now. A table shares its files with its copies, under any name.

use std::collections::{BTreeSet, HashSet};

use braid_boxed::boxed;
use braid_catalog::{DataVersion, ListRequest, Listing, Object};
use braid_tables::iceberg::{self, TableMetadata};
use braid_tables::{ENTRIES, Kind, TableName};
use braid_types::{BranchName, Code, Error, PathPrefix, Result};
use bytes::Bytes;
use futures::future::try_join_all;

use super::branches::{Branches, PAGE, refused};
use super::places::{folder_of, is_foreign, is_metadata};
use crate::features::tables::erased_files::spellings;
use crate::features::tables::kind_of;
use crate::features::tables::named_files::{MANIFESTS, READ_AT_ONCE};

/// A version of a table, and one of the branches that have it now.
pub(super) struct Current {
    pub(super) branch: BranchName,
    pub(super) object: Object,
}

/// Takes the address of a needed file, and the table's own branch that needs it, unless the current snapshot does.
type EachNeeded<'a> = dyn FnMut(&str, Option<&str>) + Send + 'a;

/// Returns the name by which `--table` finds the table at a path.
pub(super) fn name_of(path: &str) -> String {
    let name = TableName::of_path(path).filter(|_| !path.contains(['.', '%']));
    name.map_or_else(|| path.to_owned(), |name| name.to_string())
}

#[boxed]
impl Branches<'_> {
    /// Returns whether a planned version is in the places of a table.
    pub(super) async fn refuse_needed_by_catalog(&self, planned: &[DataVersion]) -> Result<bool> {
        let namespace = self.namespace();
        if let Some(version) = planned.iter().find(|version| is_metadata(namespace, version)) {
            let file = if version.path.is_empty() { &version.address } else { &version.path };
            let way_out = self.way_out(&name_of(file));
            return Err(refused(
                file,
                &format!("it is metadata of the Iceberg catalog, which GC and merges read. {way_out}"),
            ));
        }
        let addresses: BTreeSet<&str> = planned
            .iter()
            .filter(|version| !self.is_erased(version))
            .map(|version| version.address.as_str())
            .collect();
        let tables = self.tables_reaching(&addresses).await?;
        let mut followed = HashSet::new();
        for table in &tables {
            let mut needed = None;
            self.for_each_needed(table, &mut followed, &mut |address, inner| {
                if needed.is_none() && addresses.contains(address) {
                    needed = Some((
                        address.to_owned(),
                        inner.map(|name| format!(" for its Iceberg branch '{name}'")),
                    ));
                }
            })
            .await?;
            if let Some((address, inner)) = needed {
                let name = name_of(table.object.path.as_str());
                let is_copy =
                    planned.iter().any(|version| version.address == address && version.path.is_empty());
                let reason = format!(
                    "{}the {} needs it{}. {}",
                    if is_copy { "it is a copy of a selected object, and " } else { "" },
                    self.describe(&name, &table.branch),
                    inner.unwrap_or_default(),
                    self.way_out(&name)
                );
                return Err(refused(&address, &reason));
            }
        }
        Ok(!tables.is_empty()
            || planned.iter().any(|version| folder_of(namespace, &version.address).is_some()))
    }

    /// Returns the current tables that have one of the addresses in their places. Uploads cost no read.
    pub(super) async fn tables_reaching(&self, addresses: &BTreeSet<&str>) -> Result<Vec<Current>> {
        let namespace = self.namespace();
        let folders: HashSet<_> =
            addresses.iter().filter_map(|address| folder_of(namespace, address)).collect();
        let foreign: Vec<&str> =
            addresses.iter().copied().filter(|address| is_foreign(namespace, address)).collect();
        let mut tables = Vec::new();
        if folders.is_empty() && foreign.is_empty() {
            return Ok(tables);
        }
        let list = ListRequest { prefix: PathPrefix::new(ENTRIES)?, ..ListRequest::default() };
        let mut seen = HashSet::new();
        for name in self.names().await? {
            let Some(branch) = self.open(&name).await? else { continue };
            let mut cursor = self.service.catalog.object_cursor_in(&branch.lookup, &list);
            while let Some(items) = Some(cursor.next_items(PAGE).await?).filter(|items| !items.is_empty()) {
                for item in items {
                    if let Listing::Object(object) = item
                        && let Some((Kind::Table, folder)) = kind_of(&object.entry)
                        && seen.insert((object.path.to_string(), object.entry.address.clone()))
                    {
                        let table = Current { branch: name.clone(), object };
                        if folders.contains(&folder) || self.has_in_origins(&table, &foreign).await? {
                            tables.push(table);
                        }
                    }
                }
            }
        }
        Ok(tables)
    }

    /// Returns whether a table was registered from a place with one of the sorted addresses.
    async fn has_in_origins(&self, table: &Current, addresses: &[&str]) -> Result<bool> {
        if addresses.is_empty() {
            return Ok(false);
        }
        let metadata =
            self.service.tables().metadata(self.namespace(), Kind::Table, &table.object.entry).await;
        let metadata = metadata.map_err(|error| self.unreadable_table(table, error))?;
        let origins = metadata.table().into_iter().flat_map(TableMetadata::origins);
        Ok(origins.flat_map(spellings).map(|origin| origin + "/").any(|prefix| {
            let first = addresses.get(addresses.partition_point(|address| *address < prefix.as_str()));
            first.is_some_and(|address| address.starts_with(&prefix))
        }))
    }

    fn unreadable_table(&self, table: &Current, error: Error) -> Error {
        self.unreadable(&name_of(table.object.path.as_str()), &table.branch, error)
    }

    /// Calls `each` with the files at the heads of a table, except for those in manifests that were `followed` before.
    pub(super) async fn for_each_needed(
        &self,
        table: &Current,
        followed: &mut HashSet<String>,
        each: &mut EachNeeded<'_>,
    ) -> Result<()> {
        self.follow_heads(&table.object, followed, each)
            .await
            .map_err(|error| self.unreadable_table(table, error))
    }

    async fn follow_heads(
        &self,
        object: &Object,
        followed: &mut HashSet<String>,
        each: &mut EachNeeded<'_>,
    ) -> Result<()> {
        let metadata = self.service.tables().metadata(self.namespace(), Kind::Table, &object.entry).await?;
        let Some(table) = metadata.table() else { return Ok(()) };
        for (inner, list) in table.head_manifest_lists()? {
            if followed.len() > MANIFESTS {
                followed.clear();
            }
            let mut need = |uri: &str| spellings(uri).iter().for_each(|address| each(address, inner));
            need(list);
            let mut manifests = iceberg::manifests(&self.read_own(table, list).await?)?;
            manifests.retain(|manifest| followed.insert(manifest.clone()));
            for group in manifests.chunks(READ_AT_ONCE) {
                let reads: Vec<_> = group.iter().map(|uri| self.read_own(table, uri)).collect();
                for (manifest, uri) in try_join_all(reads).await?.iter().zip(group) {
                    need(uri);
                    iceberg::data_files(manifest)?.iter().for_each(|file| need(file));
                }
            }
        }
        Ok(())
    }

    async fn read_own(&self, table: &TableMetadata, uri: &str) -> Result<Bytes> {
        if !table.owns(uri) {
            return Err(Error::new(
                Code::InvalidArgument,
                uri,
                format!("'{uri}' is outside of its location"),
            ));
        }
        self.service.tables().read(self.namespace(), uri).await
    }
}
