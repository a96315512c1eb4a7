//! The data files that an Iceberg table has ever had. Caches are bypassed, so that all nodes make the same plan.

use std::collections::{BTreeMap, BTreeSet, HashSet};

use braid_boxed::boxed;
use braid_catalog::DataVersion;
use braid_objects::ObjectError;
use braid_tables::Kind;
use braid_tables::iceberg::{self, Metadata, canonical_uri};
use braid_types::{Code, Error, Result};
use bytes::Bytes;
use futures::future::try_join_all;

use super::branches::Branches;
use super::catalog_tables::name_of;
use super::places::{Places, folder_of};
use super::{HistoricFiles, not_a_table};
use crate::features::tables::erased_files::spellings;
use crate::features::tables::named_files::{READ_AT_ONCE, Scope};
use crate::storage::namespaces::{Location, whole_address};

/// Maximum number of files of all kinds in a table's history.
const FILES: usize = 1_000_000;

/// What a manifest says about a data or delete file.
struct NamedFile {
    size: u64,
    /// Its address if its URI is percent-encoded, provided that this is in the table's places too.
    decoded: Option<String>,
}

/// The walk through all versions of a table.
struct History<'a> {
    branches: Branches<'a>,
    /// Metadata files, manifest lists and manifests.
    followed: HashSet<String>,
    /// By URI.
    files: BTreeMap<String, NamedFile>,
}

#[boxed]
impl History<'_> {
    fn is_new(&mut self, uri: &str) -> bool {
        self.followed.insert(canonical_uri(uri).into_owned())
    }

    /// Returns `None` for a file that GC has deleted.
    async fn fetch(&self, uri: &str) -> Result<Option<Bytes>> {
        if self.followed.len() + self.files.len() > FILES {
            let message =
                format!("it has more than {FILES} files: expire snapshots, and let GC delete their files");
            return Err(Error::new(Code::LimitExceeded, uri, message));
        }
        match self.branches.service.tables().fetch(self.branches.namespace(), uri).await {
            Err(error) if error.code() == Code::DataNotFound => Ok(None),
            file => file.map(Some),
        }
    }

    /// Follows metadata files and the earlier ones that they name, which may have had no commit or another path.
    async fn add_versions(&mut self, mut pending: Vec<String>) -> Result<()> {
        let namespace = self.branches.namespace();
        pending.retain(|uri| self.is_new(uri));
        while let Some(uri) = pending.pop() {
            let Some(folder) = folder_of(namespace, &uri) else { continue };
            let Some(file) = self.fetch(&uri).await? else { continue };
            let metadata = Metadata::parse(Kind::Table, &file)
                .or_else(|error| Metadata::parse(Kind::View, &file).map_err(|_| error))?;
            let Some(table) = metadata.table() else { continue };
            let places = Places { namespace, folder: &folder, origins: table.origins().collect() };
            pending.extend(
                table
                    .previous_metadata_files()
                    .filter(|uri| places.has(uri) && self.is_new(uri))
                    .map(str::to_owned),
            );
            let lists: Vec<_> =
                table.manifest_lists().filter(|uri| places.has(uri) && self.is_new(uri)).collect();
            for list in lists {
                self.add_snapshot(&places, list).await?;
            }
        }
        self.files.retain(|uri, file| {
            ![uri].into_iter().chain(&file.decoded).any(|uri| self.followed.contains(uri))
        });
        Ok(())
    }

    async fn add_snapshot(&mut self, places: &Places<'_>, list: &str) -> Result<()> {
        let Some(list) = self.fetch(list).await? else { return Ok(()) };
        let mut manifests = iceberg::manifests(&list)?;
        manifests.retain(|uri| places.has(uri) && self.is_new(uri));
        for group in manifests.chunks(READ_AT_ONCE) {
            let reads: Vec<_> = group.iter().map(|uri| self.fetch(uri)).collect();
            let manifests = try_join_all(reads).await?;
            for manifest in manifests.iter().flatten() {
                for (uri, size) in iceberg::sized_data_files(manifest)? {
                    let mut addresses =
                        spellings(&uri).into_iter().take_while(|address| places.has_data_file(address));
                    if let Some(uri) = addresses.next() {
                        self.files.insert(uri, NamedFile { size, decoded: addresses.next() });
                    }
                }
            }
        }
        Ok(())
    }
}

#[boxed]
impl Branches<'_> {
    pub(super) async fn historic_iceberg_files(
        &self,
        path: &str,
        versions: &[DataVersion],
    ) -> Result<HistoricFiles> {
        let namespace = self.namespace();
        let named = self.files_ever_named(path, versions).await?;
        let mut unneeded: BTreeSet<&str> = named
            .iter()
            .flat_map(|(uri, file)| [uri].into_iter().chain(&file.decoded))
            .map(String::as_str)
            .collect();
        let tables = self.tables_reaching(&unneeded).await?;
        let mut followed = HashSet::new();
        let mut other_branches = BTreeSet::new();
        for table in &tables {
            let count = unneeded.len();
            self.for_each_needed(table, &mut followed, &mut |address, _| _ = unneeded.remove(address))
                .await?;
            if unneeded.len() < count && table.branch != self.repository.default_branch {
                other_branches.insert(table.branch.clone());
            }
        }
        let historic: Vec<_> = named.iter().filter(|(uri, _)| unneeded.contains(uri.as_str())).collect();
        let mut files = Vec::new();
        for group in historic.chunks(READ_AT_ONCE) {
            let lookups: Vec<_> = group.iter().map(|(uri, file)| self.stored(path, uri, file)).collect();
            files.extend(try_join_all(lookups).await?);
        }
        // A copy of the table loses its old snapshots too, so the plan must show it and obey its legal hold.
        let mut shared = BTreeSet::new();
        for table in &tables {
            let other = table.object.path.as_str();
            if other != path {
                let version = whole_address(namespace, &table.object.entry.address);
                let theirs = self.service.tables().named(namespace, &version, Scope::All).await?;
                shared.extend(
                    (0..files.len()).filter(|at| theirs.contains(historic[*at].0)).map(|at| (other, at)),
                );
            }
        }
        for (other, at) in shared {
            files.push(file_at(other, &files[at].address, files[at].size));
        }
        files.retain(|file| unneeded.contains(file.address.as_str()));
        Ok(HistoricFiles { files, other_branches })
    }

    async fn files_ever_named(
        &self,
        path: &str,
        versions: &[DataVersion],
    ) -> Result<BTreeMap<String, NamedFile>> {
        let mut uris: Vec<_> = versions.iter().map(|version| version.address.clone()).collect();
        uris.retain(|uri| folder_of(self.namespace(), uri).is_some());
        if uris.is_empty() {
            return Err(not_a_table(&name_of(path)));
        }
        let mut history = History { branches: *self, followed: HashSet::new(), files: BTreeMap::new() };
        history.add_versions(uris).await.map_err(|error| {
            Error::new(
                error.code(),
                path,
                format!("the history of table '{}' cannot be read: {error}", name_of(path)),
            )
        })?;
        Ok(history.files)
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
        let Location { store, key } = self.service.tables().locate(self.namespace(), &file.address)?;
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
