//! The data files that the published versions of an Iceberg table have had. Caches are bypassed, so that all nodes make the same plan.

use std::collections::{BTreeMap, BTreeSet, HashSet};

use braid_boxed::boxed;
use braid_feature_tables::{READ_AT_ONCE, TableFolder, get_table_files, list_uri_spellings};
use braid_packs::DataVersion;
use braid_service::extend::{DataLocation, resolve_upload_address};
use braid_tables::Kind;
use braid_tables::iceberg::{self, ManifestEntry, Metadata, canonical_uri};
use braid_types::{Code, Error, Result};
use bytes::Bytes;
use futures::future::try_join_all;

use super::branches::Branches;
use super::catalog_tables::{addresses_of, name_of};
use super::places::{TableLocations, folder_of, is_in_metadata_directory};
use crate::remnants::Remnant;

/// Maximum number of files of all kinds in a table's history.
const FILES: usize = 1_000_000;

/// What a manifest says about a data or delete file.
pub(super) struct NamedFile {
    pub(super) size: u64,
    /// Its address if its URI is percent-encoded, provided that this is in the table's places too.
    pub(super) decoded: Option<String>,
}

/// The walk through all versions of a table.
pub(super) struct History<'a> {
    branches: Branches<'a>,
    /// Metadata files, manifest lists and manifests.
    pub(super) followed: HashSet<String>,
    /// By URI.
    pub(super) files: BTreeMap<String, NamedFile>,
    /// The addresses of files whose values are sought, the manifests that have some, and whether any is in a partition.
    sought: BTreeSet<&'a str>,
    with_values: BTreeSet<String>,
    is_partitioned: bool,
}

/// Returns all addresses that some files may have.
pub(super) fn addresses_in(files: &BTreeMap<String, NamedFile>) -> impl Iterator<Item = &str> {
    files.iter().flat_map(|(uri, file)| [uri].into_iter().chain(&file.decoded)).map(String::as_str)
}

impl<'a> History<'a> {
    pub(super) fn new(branches: Branches<'a>) -> Self {
        let (followed, files, sought, with_values) = Default::default();
        Self { branches, followed, files, sought, with_values, is_partitioned: false }
    }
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
        match get_table_files(self.branches.service).fetch(self.branches.namespace(), uri).await {
            Err(error) if error.code() == Code::DataNotFound => Ok(None),
            file => file.map(Some),
        }
    }

    /// Follows metadata files of the table at `path`, and the earlier ones that they name, which may have had no commit or another path.
    pub(super) async fn add_versions(&mut self, path: &str, uris: Vec<String>) -> Result<()> {
        self.follow_versions(uris).await.map_err(|error| {
            Error::new(
                error.code(),
                path,
                format!("the history of table '{}' cannot be read: {error}", name_of(path)),
            )
        })
    }

    async fn follow_versions(&mut self, mut pending: Vec<String>) -> Result<()> {
        let namespace = self.branches.namespace();
        pending.retain(|uri| self.is_new(uri));
        while let Some(uri) = pending.pop() {
            let Some(folder) = folder_of(namespace, &uri) else { continue };
            let Some(file) = self.fetch(&uri).await? else { continue };
            let metadata = Metadata::parse(Kind::Table, &file)
                .or_else(|error| Metadata::parse(Kind::View, &file).map_err(|_| error))?;
            let Some(table) = metadata.table() else { continue };
            let places = TableLocations { namespace, folder: &folder, origins: table.origins().collect() };
            pending.extend(
                table
                    .previous_metadata_files()
                    .filter(|uri| places.has(uri) && self.is_new(uri))
                    .map(str::to_owned),
            );
            let staged: HashSet<_> = table.staged_manifest_lists().collect();
            let lists: Vec<_> = table
                .manifest_lists()
                .filter(|uri| !staged.contains(uri) && places.has(uri) && self.is_new(uri))
                .collect();
            for list in lists {
                self.add_snapshot(&places, list).await?;
            }
        }
        self.files.retain(|uri, file| {
            ![uri].into_iter().chain(&file.decoded).any(|uri| self.followed.contains(uri))
        });
        Ok(())
    }

    async fn add_snapshot(&mut self, places: &TableLocations<'_>, list: &str) -> Result<()> {
        let Some(list) = self.fetch(list).await? else { return Ok(()) };
        let mut manifests = iceberg::manifests(&list)?;
        manifests.retain(|uri| places.has(uri) && self.is_new(uri));
        for group in manifests.chunks(READ_AT_ONCE) {
            let reads: Vec<_> = group.iter().map(|uri| self.fetch(uri)).collect();
            let files = try_join_all(reads).await?;
            for (manifest, file) in group.iter().zip(files) {
                let Some(file) = file else { continue };
                for entry in iceberg::manifest_entries(&file)? {
                    self.note_values(manifest, &entry);
                    let mut addresses = list_uri_spellings(&entry.uri)
                        .into_iter()
                        .take_while(|address| places.has_data_file(address));
                    if let Some(uri) = addresses.next() {
                        self.files.insert(uri, NamedFile { size: entry.size, decoded: addresses.next() });
                    }
                }
            }
        }
        Ok(())
    }

    fn note_values(&mut self, manifest: &str, entry: &ManifestEntry) {
        if !self.sought.is_empty()
            && list_uri_spellings(&entry.uri).iter().any(|address| self.sought.contains(address.as_str()))
        {
            self.with_values.extend(entry.has_bounds.then(|| canonical_uri(manifest).into_owned()));
            self.is_partitioned |= entry.has_partition;
        }
    }

    /// Looks for values in the manifests that no published version names, as of staged snapshots and of commits that lost a race.
    async fn search_other_manifests(&mut self, folder: &TableFolder) -> Result<()> {
        let mut stored = self.branches.stored_in(folder).await?;
        stored.retain(|uri| is_in_metadata_directory(uri) && uri.ends_with(".avro") && self.is_new(uri));
        for group in stored.chunks(READ_AT_ONCE) {
            let reads: Vec<_> = group.iter().map(|uri| self.fetch(uri)).collect();
            let files = try_join_all(reads).await?;
            for (uri, file) in group.iter().zip(files) {
                let Some(manifest) = file.filter(|file| iceberg::manifests(file).is_err()) else { continue };
                iceberg::manifest_entries(&manifest)?.iter().for_each(|entry| self.note_values(uri, entry));
            }
        }
        Ok(())
    }
}

#[boxed]
impl Branches<'_> {
    /// Returns the addresses of the files in a table's folder that are not empty.
    pub(super) async fn stored_in(&self, folder: &TableFolder) -> Result<Vec<String>> {
        let prefix = folder.uri(self.namespace()) + "/";
        let DataLocation { store, key } = get_table_files(self.service).locate(self.namespace(), &prefix)?;
        let stored = store.list_all(&key).await.map_err(|error| error.about(&prefix))?;
        Ok(stored
            .into_iter()
            .filter(|file| file.size > 0)
            .map(|file| resolve_upload_address(self.namespace(), &file.key))
            .collect())
    }

    /// Returns what the tables of the Iceberg catalog keep of the planned files.
    pub(super) async fn remnants_in_manifests(&self, planned: &[DataVersion]) -> Result<Vec<Remnant>> {
        let (sought, mut remnants) = (addresses_of(planned), Vec::new());
        for table in self.tables_ever_reaching(&sought).await? {
            let path = table.paths().next().unwrap_or_default();
            let mut history = History { sought: sought.clone(), ..History::new(*self) };
            history.add_versions(path, table.metadata_files()).await?;
            history.search_other_manifests(&table.folder).await?;
            let what = format!(
                "This manifest of table '{}' has the smallest and the largest values of an erased file. Rewrite the table's manifests, \
                 expire its snapshots, and let GC delete the commits that have them. Then run `braid erase verify`.",
                name_of(path)
            );
            remnants.extend(
                history.with_values.iter().map(|uri| Remnant::content("table_statistics", uri, &what)),
            );
            remnants.extend(history.is_partitioned.then(|| Remnant::partitions(&name_of(path))));
        }
        Ok(remnants)
    }
}
