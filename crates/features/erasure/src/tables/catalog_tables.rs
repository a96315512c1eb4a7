//! The files that the tables of the Iceberg catalog need now. A table shares its files with its copies, under any name.

use std::collections::{BTreeSet, HashSet};

use braid_boxed::boxed;
use braid_catalog::extend::open_object_cursor_in;
use braid_catalog::{ListRequest, Listing, Object};
use braid_feature_tables::{MAX_MANIFESTS, READ_AT_ONCE, get_table_files, kind_of, list_uri_spellings};
use braid_packs::DataVersion;
use braid_policy::PathFilter;
use braid_tables::iceberg::{self, Head, Metadata, TableMetadata};
use braid_tables::{ENTRIES, Kind, TableName};
use braid_types::{BranchName, Code, Error, PathPrefix, Result};
use bytes::Bytes;
use futures::future::try_join_all;

use super::branches::{Branches, PAGE, cannot_erase_error};
use super::places::{folder_of, is_foreign, is_metadata, is_table_file};
use crate::remnants::Remnant;

/// A version of a table, and one of the branches that have it now.
pub(super) struct CurrentTableVersion {
    pub(super) branch: BranchName,
    pub(super) object: Object,
}

/// Takes the address of a file, a head that has it, and whether it is a delete file.
type EachFile<'a> = dyn FnMut(&str, Head<'_>, bool) + Send + 'a;

/// Returns whether the files at a head must stay. A tag only names history.
pub(super) fn protects(head: Head<'_>) -> bool {
    !matches!(head, Head::Tag(_))
}

pub(super) fn addresses_of(versions: &[DataVersion]) -> BTreeSet<&str> {
    versions.iter().map(|version| version.address.as_str()).collect()
}

/// Returns the name by which `--table` finds the table at a path.
pub(super) fn name_of(path: &str) -> String {
    let name = TableName::of_path(path).filter(|_| !path.contains(['.', '%']));
    name.map_or_else(|| path.to_owned(), |name| name.to_string())
}

/// Returns whether a table was registered from a place with one of the sorted addresses.
pub(super) fn has_in_origins(table: &TableMetadata, addresses: &[&str]) -> bool {
    table.origins().flat_map(list_uri_spellings).map(|origin| origin + "/").any(|prefix| {
        let first = addresses.get(addresses.partition_point(|address| *address < prefix.as_str()));
        first.is_some_and(|address| address.starts_with(&prefix))
    })
}

#[boxed]
impl Branches<'_> {
    pub(super) async fn refuse_needed_by_catalog(&self, planned: &[DataVersion]) -> Result<()> {
        let namespace = self.namespace();
        if let Some(version) = planned.iter().find(|version| is_metadata(namespace, version)) {
            let file = if version.path.is_empty() { &version.address } else { &version.path };
            let way_out = self.way_out(&name_of(file));
            return Err(cannot_erase_error(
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
            self.for_each_file(table, protects, &mut followed, &mut |address, head, _| {
                if needed.is_none() && addresses.contains(address) {
                    let purpose = match head {
                        Head::Branch(name) => format!(" for its Iceberg branch '{name}'"),
                        Head::Staged(id) => format!(" for its staged snapshot {id}, until that expires"),
                        Head::Current | Head::Tag(_) => String::new(),
                    };
                    needed = Some((address.to_owned(), purpose));
                }
            })
            .await?;
            if let Some((address, purpose)) = needed {
                let name = name_of(table.object.path.as_str());
                let is_copy = folder_of(namespace, &address).is_some() && !planned.iter().all(is_table_file);
                let reason = format!(
                    "{}the {} needs it{purpose}. {}",
                    if is_copy { "it is a copy of a selected object, and " } else { "" },
                    self.describe(&name, &table.branch),
                    self.way_out(&name)
                );
                return Err(cannot_erase_error(&address, &reason));
            }
        }
        Ok(())
    }

    pub(super) async fn refuse_broken_in_catalog(&self, planned: &[DataVersion]) -> Result<()> {
        for current in self.tables_reaching(&addresses_of(planned)).await? {
            let metadata = self.metadata_of(&current).await?;
            let Some(table) = metadata.table() else { continue };
            if let Some(need) =
                get_table_files(self.service).new_iceberg_need(self.namespace(), None, table).await?
            {
                return Err(self.broken(&name_of(current.object.path.as_str()), &current.branch, need));
            }
        }
        Ok(())
    }

    /// Returns notes on the tables' own tags that have planned files.
    pub(super) async fn broken_tags(&self, planned: &[DataVersion]) -> Result<Vec<Remnant>> {
        let (addresses, mut tags) = (addresses_of(planned), BTreeSet::new());
        for table in self.tables_reaching(&addresses).await? {
            let metadata = self.metadata_of(&table).await?;
            let Some(version) = metadata.table() else { continue };
            for (head, list) in version.heads()? {
                let Head::Tag(tag) = head else { continue };
                let mut has_any = false;
                let mut note = |address: &str, _: Head<'_>, _| has_any |= addresses.contains(address);
                self.follow_head(version, (head, list), &mut HashSet::new(), &mut note).await?;
                tags.extend(has_any.then(|| (tag.to_owned(), name_of(table.object.path.as_str()))));
            }
        }
        let note = |(tag, table): (String, String)| {
            Remnant::note(
                "table_tag",
                &tag,
                &format!("Table '{table}' cannot be read at this Iceberg tag without the erased files."),
            )
        };
        Ok(tags.into_iter().map(note).collect())
    }

    /// Returns the current tables that have one of the addresses in their places. Uploads cost no read.
    pub(super) async fn tables_reaching(
        &self,
        addresses: &BTreeSet<&str>,
    ) -> Result<Vec<CurrentTableVersion>> {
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
            let mut cursor = open_object_cursor_in(&PathFilter::ALL, &branch.lookup, &list);
            while let Some(items) = Some(cursor.next_items(PAGE).await?).filter(|items| !items.is_empty()) {
                for item in items {
                    if let Listing::Object(object) = item
                        && let Some((Kind::Table, folder)) = kind_of(&object.entry)
                        && seen.insert((object.path.to_string(), object.entry.address.clone()))
                    {
                        let table = CurrentTableVersion { branch: name.clone(), object };
                        if folders.contains(&folder) || self.was_registered_from(&table, &foreign).await? {
                            tables.push(table);
                        }
                    }
                }
            }
        }
        Ok(tables)
    }

    async fn was_registered_from(&self, table: &CurrentTableVersion, addresses: &[&str]) -> Result<bool> {
        if addresses.is_empty() {
            return Ok(false);
        }
        Ok(self.metadata_of(table).await?.table().is_some_and(|table| has_in_origins(table, addresses)))
    }

    async fn metadata_of(&self, table: &CurrentTableVersion) -> Result<Metadata> {
        let metadata =
            get_table_files(self.service).metadata(self.namespace(), Kind::Table, &table.object.entry).await;
        metadata.map_err(|error| self.unreadable_table(table, error))
    }

    fn unreadable_table(&self, table: &CurrentTableVersion, error: Error) -> Error {
        self.unreadable(&name_of(table.object.path.as_str()), &table.branch, error)
    }

    /// Calls `each` with the files at some heads of a table, except for those in manifests that were `followed` before.
    pub(super) async fn for_each_file(
        &self,
        table: &CurrentTableVersion,
        is_wanted: fn(Head<'_>) -> bool,
        followed: &mut HashSet<String>,
        each: &mut EachFile<'_>,
    ) -> Result<()> {
        let metadata = self.metadata_of(table).await?;
        let Some(version) = metadata.table() else { return Ok(()) };
        let unreadable = |error| self.unreadable_table(table, error);
        for (head, list) in version.heads().map_err(unreadable)? {
            if is_wanted(head) {
                self.follow_head(version, (head, list), followed, each).await.map_err(unreadable)?;
            }
        }
        Ok(())
    }

    async fn follow_head(
        &self,
        table: &TableMetadata,
        (head, list): (Head<'_>, &str),
        followed: &mut HashSet<String>,
        each: &mut EachFile<'_>,
    ) -> Result<()> {
        if followed.len() > MAX_MANIFESTS {
            followed.clear();
        }
        let mut need = |uri: &str, has_deletes| {
            list_uri_spellings(uri).iter().for_each(|address| each(address, head, has_deletes));
        };
        need(list, false);
        let mut manifests = iceberg::manifests(&self.read_own(table, list).await?)?;
        manifests.retain(|manifest| followed.insert(manifest.clone()));
        for group in manifests.chunks(READ_AT_ONCE) {
            let reads: Vec<_> = group.iter().map(|uri| self.read_own(table, uri)).collect();
            for (manifest, uri) in try_join_all(reads).await?.iter().zip(group) {
                need(uri, false);
                let files = iceberg::manifest_entries(manifest)?;
                files.iter().filter(|file| file.is_live).for_each(|file| need(&file.uri, file.has_deletes));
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
        get_table_files(self.service).read(self.namespace(), uri).await
    }
}
