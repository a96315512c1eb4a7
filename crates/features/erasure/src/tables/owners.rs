//! The owners of the files of Iceberg tables. Such a file has no entry, so its owners are all paths that have had a table in its
//! folder. Holds, plans and receipts know it by those.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};

use braid_boxed::boxed;
use braid_feature_tables::{FileSubset, TableFolder, get_table_files};
use braid_packs::DataVersion;
use braid_tables::ENTRIES;
use braid_types::Result;

use super::branches::Branches;
use super::catalog_tables::{addresses_of, has_in_origins};
use super::history::{History, addresses_in};
use super::places::{folder_of, is_foreign, is_metadata};
use crate::holders::{HoldingRef, RefEntry, read_entries_of_refs};
use crate::sharing::visit_versions;
use crate::wanted::WantedData;

/// The versions of all tables in one folder.
pub(super) struct TableVersions {
    pub(super) folder: TableFolder,
    /// The addresses of their metadata files, by path.
    by_path: BTreeMap<String, BTreeSet<String>>,
}

impl TableVersions {
    pub(super) fn paths(&self) -> impl Iterator<Item = &str> {
        self.by_path.keys().map(String::as_str)
    }

    pub(super) fn metadata_files(&self) -> Vec<String> {
        self.by_path.values().flatten().cloned().collect()
    }
}

#[boxed]
impl Branches<'_> {
    /// Returns the tables of all history that have one of the addresses in their places. Uploads cost no read.
    pub(super) async fn tables_ever_reaching(
        &self,
        addresses: &BTreeSet<&str>,
    ) -> Result<Vec<TableVersions>> {
        let namespace = self.namespace();
        let folders: HashSet<_> =
            addresses.iter().filter_map(|address| folder_of(namespace, address)).collect();
        let foreign: Vec<_> =
            addresses.iter().copied().filter(|address| is_foreign(namespace, address)).collect();
        if folders.is_empty() && foreign.is_empty() {
            return Ok(Vec::new());
        }
        let mut found = BTreeMap::new();
        let mut visit = |DataVersion { path, address, .. }| {
            if let Some(folder) = folder_of(namespace, &address)
                .filter(|folder| !foreign.is_empty() || folders.contains(folder))
            {
                let table = found
                    .entry(folder.name().to_owned())
                    .or_insert(TableVersions { folder, by_path: BTreeMap::new() });
                table.by_path.entry(path).or_default().insert(address);
            }
            Ok(())
        };
        let wanted = WantedData { prefixes: vec![ENTRIES.to_owned()], ..WantedData::default() };
        visit_versions(&self.service.catalog, self.repository, &wanted, self.progress, &mut visit).await?;
        let mut tables = Vec::new();
        for table in found.into_values() {
            if folders.contains(&table.folder) || self.has_origin_with(&table, &foreign).await? {
                tables.push(table);
            }
        }
        Ok(tables)
    }

    /// All versions of a table have the same origins, so the newest one that can be read decides.
    async fn has_origin_with(&self, table: &TableVersions, addresses: &[&str]) -> Result<bool> {
        for uri in table.metadata_files().iter().rev() {
            if let Some(version) = get_table_files(self.service).version(self.namespace(), uri).await? {
                return Ok(has_in_origins(&version, addresses));
            }
        }
        Ok(false)
    }

    /// Adds each file of a table to `objects` once for each owner, and to the `refs` whose current snapshot of it has the file.
    pub(crate) async fn add_owners(
        &self,
        objects: &mut Vec<DataVersion>,
        refs: &mut Vec<HoldingRef>,
    ) -> Result<()> {
        let namespace = self.namespace();
        let mut owned = Vec::new();
        for table in self.tables_ever_reaching(&addresses_of(objects)).await? {
            let mut history = History::new(*self);
            if objects.iter().any(|file| is_foreign(namespace, &file.address)) {
                history
                    .add_versions(table.paths().next().unwrap_or_default(), table.metadata_files())
                    .await?;
            }
            let named: HashSet<_> = addresses_in(&history.files).collect();
            for file in objects.iter().filter(|file| !is_metadata(namespace, file)) {
                // The checksum of a file in a folder would make it an entry.
                let checksum = match folder_of(namespace, &file.address) {
                    Some(folder) if folder == table.folder => "",
                    None if named.contains(file.address.as_str()) => &file.checksum,
                    _ => continue,
                };
                let at = |path: &str| DataVersion {
                    path: path.to_owned(),
                    checksum: checksum.to_owned(),
                    ..file.clone()
                };
                owned.extend(table.paths().map(at));
            }
        }
        if owned.is_empty() {
            return Ok(());
        }
        let key = |file: &DataVersion| (file.path.clone(), file.address.clone());
        let mut indexes: HashMap<_, _> =
            objects.iter().enumerate().map(|(index, file)| (key(file), index)).collect();
        let mut by_path: BTreeMap<String, BTreeSet<usize>> = BTreeMap::new();
        for file in owned {
            let known = indexes.get(&key(&file)).copied();
            let index = known
                .or_else(|| indexes.remove(&(String::new(), file.address.clone())))
                .unwrap_or(objects.len());
            by_path.entry(file.path.clone()).or_default().insert(index);
            indexes.insert(key(&file), index);
            match objects.get_mut(index) {
                Some(_) if known.is_some() => {}
                Some(without_path) => *without_path = file,
                None => objects.push(file),
            }
        }
        self.add_refs(objects, &by_path, refs).await
    }

    async fn add_refs(
        &self,
        objects: &[DataVersion],
        by_path: &BTreeMap<String, BTreeSet<usize>>,
        refs: &mut Vec<HoldingRef>,
    ) -> Result<()> {
        let paths: Vec<_> = by_path.keys().map(String::as_str).collect();
        for RefEntry { name, kind, version } in
            read_entries_of_refs(&self.service.catalog, self.repository, &paths).await?
        {
            if folder_of(self.namespace(), &version.address).is_none() {
                continue;
            }
            let current = get_table_files(self.service)
                .named(self.namespace(), &version.address, FileSubset::Current)
                .await?;
            let mut held = by_path[&version.path].clone();
            held.retain(|index| current.contains(&objects[*index].address));
            match refs.iter_mut().find(|known| known.name == name && known.kind == kind) {
                _ if held.is_empty() => {}
                Some(known) => {
                    known.objects = held
                        .iter()
                        .chain(&*known.objects)
                        .copied()
                        .collect::<BTreeSet<_>>()
                        .into_iter()
                        .collect();
                }
                None => refs.push(HoldingRef { name, kind, objects: held.into_iter().collect() }),
            }
        }
        Ok(())
    }
}
