//! Which data files of a table in the Iceberg catalog are history.

use std::collections::{BTreeMap, BTreeSet, HashSet};

use braid_boxed::boxed;
use braid_feature_tables::{FileSubset, READ_AT_ONCE, get_table_files};
use braid_objects::ObjectError;
use braid_packs::DataVersion;
use braid_service::extend::{DataLocation, resolve_upload_address};
use braid_tables::iceberg::Head;
use braid_types::{Result, ShellWord};
use futures::future::try_join_all;

use super::branches::Branches;
use super::catalog_tables::{CurrentTableVersion, addresses_of, name_of, protects};
use super::history::{History, NamedFile, addresses_in};
use super::places::{folder_of, is_in_metadata_directory};
use super::{HistoricFiles, not_a_table};
use crate::remnants::Remnant;

#[boxed]
impl Branches<'_> {
    pub(super) async fn historic_iceberg_files(
        &self,
        path: &str,
        versions: &[DataVersion],
    ) -> Result<HistoricFiles> {
        let mut own = addresses_of(versions);
        own.retain(|uri| folder_of(self.namespace(), uri).is_some());
        if own.is_empty() {
            return Err(not_a_table(&name_of(path)));
        }
        let mut history = History::new(*self);
        history.add_versions(path, own.iter().map(|uri| (*uri).to_owned()).collect()).await?;
        let published = std::mem::take(&mut history.files);
        // A copy or a rename shares the folder.
        let (mut stored, mut other_paths) = (Vec::new(), BTreeSet::new());
        for table in self.tables_ever_reaching(&own).await? {
            history.add_versions(path, table.metadata_files()).await?;
            other_paths.extend(table.paths().filter(|other| *other != path).map(str::to_owned));
            stored.extend(self.stored_in(&table.folder).await?);
        }
        stored.retain(|address| !is_in_metadata_directory(address) && !history.followed.contains(address));
        let mut unneeded: BTreeSet<_> =
            addresses_in(&published).chain(stored.iter().map(String::as_str)).collect();
        let tables = self.tables_reaching(&unneeded.union(&own).copied().collect()).await?;
        let mut kept = self.remove_needed(path, tables, &mut unneeded).await?;

        let historic: Vec<_> = published.iter().filter(|(uri, _)| unneeded.contains(uri.as_str())).collect();
        let mut files = Vec::new();
        for group in historic.chunks(READ_AT_ONCE) {
            let lookups: Vec<_> = group.iter().map(|(uri, file)| self.stored(path, uri, file)).collect();
            files.extend(try_join_all(lookups).await?);
        }
        files.retain(|file| unneeded.contains(file.address.as_str()));
        addresses_in(&published).for_each(|address| _ = unneeded.remove(address));
        kept.extend(self.unproved_files(unneeded, &history.files, &other_paths));
        Ok(HistoricFiles { files, kept })
    }

    /// Takes the files that tables need out of `unneeded`. Returns the remnants for all but the visible rows of the table at `path`
    /// on the default branch.
    async fn remove_needed(
        &self,
        path: &str,
        mut tables: Vec<CurrentTableVersion>,
        unneeded: &mut BTreeSet<&str>,
    ) -> Result<Vec<Remnant>> {
        let default = &self.repository.default_branch;
        tables.sort_by_key(|table| (table.branch != *default, table.object.path.as_str() != path));
        // After a rename, it has another path.
        let main = tables.first().map(|table| table.object.path.clone());
        let is_main = |table: &CurrentTableVersion| {
            table.branch == *default && main.as_ref() == Some(&table.object.path)
        };
        let (mut followed, mut current, mut kept) = (HashSet::new(), Vec::new(), BTreeSet::new());
        for table in &tables {
            let (name, branch) = (name_of(table.object.path.as_str()), &table.branch);
            self.for_each_file(table, protects, &mut followed, &mut |address, head, has_deletes| {
                let Some(address) = unneeded.take(address) else { return };
                kept.extend((has_deletes && head.is_live()).then(|| self.hidden_rows(address, &name, branch)));
                match head {
                    Head::Current if is_main(table) => current.push(address),
                    Head::Staged(id) => {
                        let what = format!(
                            "No ref of the {} reaches this snapshot, so it may be staged for an audit, and its files stay. Publish or \
                             expire it, and erase again.",
                            self.describe(&name, branch)
                        );
                        kept.insert(Remnant::unknown("table_snapshot", &id.to_string(), &what));
                    }
                    Head::Branch(inner) => _ = kept.insert(self.differing(&name, branch, Some(inner))),
                    Head::Current | Head::Tag(_) => _ = kept.insert(self.differing(&name, branch, None)),
                }
            })
            .await?;
            if !is_main(table) && self.has_removed(table, &current).await? {
                kept.insert(self.differing(&name_of(path), default, None));
            }
        }
        Ok(kept.into_iter().collect())
    }

    /// Returns whether only earlier snapshots of a table have one of these files.
    async fn has_removed(&self, table: &CurrentTableVersion, addresses: &[&str]) -> Result<bool> {
        let (files, namespace) = (get_table_files(self.service), self.namespace());
        let version = resolve_upload_address(namespace, &table.object.entry.address);
        let now = files.named(namespace, &version, FileSubset::Current).await?;
        let absent: Vec<_> = addresses.iter().filter(|address| !now.contains(address)).collect();
        if absent.is_empty() {
            return Ok(false);
        }
        let ever = files.named(namespace, &version, FileSubset::All).await?;
        Ok(absent.iter().any(|address| ever.contains(address)))
    }

    /// Returns the remnants for files that no table needs, and that this one has not had under its name.
    fn unproved_files(
        &self,
        addresses: BTreeSet<&str>,
        of_others: &BTreeMap<String, NamedFile>,
        other_paths: &BTreeSet<String>,
    ) -> Vec<Remnant> {
        let of_others: HashSet<_> = addresses_in(of_others).collect();
        let (published, unpublished): (Vec<_>, Vec<_>) =
            addresses.into_iter().partition(|address| of_others.contains(address));
        let mut remnants = Vec::new();
        for path in other_paths.iter().filter(|_| !published.is_empty()) {
            let what = format!(
                "The table was renamed or copied, and its history under another name has other files. Run: braid erase {} --table {}",
                self.repository.name,
                ShellWord(&name_of(path))
            );
            remnants.push(Remnant::unknown("former_path", path, &what));
        }
        let what = "No published snapshot has had it, so it may be part of a write in progress, or of one that failed. GC deletes it \
                    after its grace period.";
        remnants
            .extend(unpublished.into_iter().map(|address| Remnant::unknown("table_upload", address, what)));
        remnants
    }

    /// Returns a file under the key that it really has.
    async fn stored(&self, path: &str, uri: &str, file: &NamedFile) -> Result<DataVersion> {
        let literal = file_at(path, uri, file.size);
        let Some(decoded) = &file.decoded else { return Ok(literal) };
        let decoded = file_at(path, decoded, file.size);
        Ok(if self.was_written(&literal).await? || !self.was_written(&decoded).await? {
            literal
        } else {
            decoded
        })
    }

    async fn was_written(&self, file: &DataVersion) -> Result<bool> {
        let DataLocation { store, key } =
            get_table_files(self.service).locate(self.namespace(), &file.address)?;
        match store.head(&key).await {
            Ok(_) | Err(ObjectError::Damaged { .. }) => Ok(true),
            Err(ObjectError::NotFound { .. }) => Ok(self.is_erased(file)),
            Err(error) => Err(error.about(&file.address)),
        }
    }
}

fn file_at(path: &str, address: &str, size: u64) -> DataVersion {
    DataVersion { path: path.to_owned(), address: address.to_owned(), size, checksum: String::new() }
}
