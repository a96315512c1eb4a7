//! Reading and writing the files of tables.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::{Arc, Weak};

use braid_cache::{StoredData, VerifiedBytes};
use braid_decoders::CheckpointReader;
use braid_objects::PutOptions;
use braid_resources::memory_budget::{CacheKind, budget};
use braid_resources::memory_cache::{Cache, CacheBuilder};
use braid_service::Service;
use braid_service::extend::{
    AddressGenerator, DataLocation, Namespaces, read_recorded_integrity, resolve_upload_address, store_error,
    upload_address_type,
};
use braid_tables::iceberg::{Metadata, Size, canonical_uri};
use braid_tables::{FILE_BYTES, Kind, Stamp};
use braid_types::erasure::DataRef;
use braid_types::integrity::{Recorded, StorageHistory};
use braid_types::{AddressType, ChecksumSource, Clock, Code, Entry, Error, Random, Result, inline};
use bytes::Bytes;
use futures::TryStreamExt;
use md5::{Digest, Md5};

use crate::folder::TableFolder;
use crate::named_files::NameCaches;

/// The files of all tables.
pub struct TableFiles {
    /// For merges of rows, which need its decoders.
    pub(super) service: Weak<Service>,
    pub(super) namespaces: Arc<Namespaces>,
    addresses: AddressGenerator,
    clock: Arc<dyn Clock>,
    random: Arc<dyn Random>,
    /// By URI. Files never change.
    pub(super) cached: Cache<String, Bytes>,
    pub(super) names: NameCaches,
    /// Reads the checkpoints of Delta logs.
    pub checkpoints: CheckpointReader,
    /// The sizes of versions of tables, by the URIs of their metadata files, and those of their erased files.
    pub(super) sizes: Cache<String, Size>,
}

/// Returns what an entry is, and its folder, if the Iceberg catalog wrote it. Users choose content types, but not addresses.
pub fn kind_of(entry: &Entry) -> Option<(Kind, TableFolder)> {
    Kind::of(entry)
        .zip(TableFolder::of_key(&entry.address))
        .filter(|_| entry.address_type == AddressType::Relative)
}

fn checksum(file: &[u8]) -> String {
    hex::encode(Md5::digest(file))
}

/// Returns the key of an object in the cache. Entries may record different data for one address, so it has the checksum too.
fn object_key(checksum: &str, uri: &str) -> String {
    format!("{checksum} {uri}")
}

fn too_large(address: &str) -> Error {
    Error::new(Code::LimitExceeded, address, format!("'{address}' has more than {FILE_BYTES} bytes"))
}

/// Returns the files of all tables.
pub fn get_table_files(service: &Service) -> &Arc<TableFiles> {
    service.features.get()
}

impl TableFiles {
    /// Refuses a namespace in which a write could replace a file of a table.
    pub(super) async fn require_conditions(&self, namespace: &str) -> Result<()> {
        self.namespaces.open(namespace)?.prober.require_conditions(&namespace).await
    }

    /// Creates the reader and writer of tables' files, with empty caches that are sized by the memory budget.
    pub fn new(
        service: Weak<Service>,
        namespaces: Arc<Namespaces>,
        clock: Arc<dyn Clock>,
        random: Arc<dyn Random>,
    ) -> Self {
        let weight = |uri: &String, file: &Bytes| uri.len() + file.len() + 128;
        let bytes = budget().cache_bytes(CacheKind::TableFiles);
        let cached = CacheBuilder::new(bytes - bytes / 3 - bytes / 16 - bytes / 32).weigher(weight).build();
        let names = NameCaches::new(bytes / 3);
        let sizes = CacheBuilder::new(bytes / 32).weigher(|uri: &String, _: &Size| uri.len() + 128).build();
        let checkpoints = CheckpointReader::new(namespaces.decoders.clone(), bytes / 16);
        let addresses = AddressGenerator::new(Arc::clone(&random));
        Self { service, namespaces, addresses, clock, random, cached, names, checkpoints, sizes }
    }

    pub(crate) fn stamp(&self) -> Stamp {
        Stamp::new(self.clock.now(), &*self.random)
    }

    /// Locates a key in a namespace, or a URI.
    pub fn locate(&self, namespace: &str, address: &str) -> Result<DataLocation> {
        self.namespaces.locate_upload(&*self.namespaces.open(namespace)?, &canonical_uri(address))
    }

    /// Reads a file that has no entry from the store.
    pub async fn fetch(&self, namespace: &str, address: &str) -> Result<Bytes> {
        self.refuse_erased_file(namespace, &resolve_upload_address(namespace, &canonical_uri(address)))?;
        let DataLocation { store, key } = self.locate(namespace, address)?;
        let file =
            StoredData::read_file(store, &key, FILE_BYTES).await.map_err(|error| error.about(address))?;
        file.ok_or_else(|| too_large(address))
    }

    /// Reads a range of a data file from the store. The file must have the size that its manifest records.
    pub(crate) async fn fetch_range(
        &self,
        namespace: &str,
        (uri, size): (&str, u64),
        range: Range<u64>,
    ) -> Result<Bytes> {
        self.refuse_erased_file(namespace, uri)?;
        let DataLocation { store, key } = self.locate(namespace, uri)?;
        let part = (range != (0..size)).then(|| range.into());
        let (found, body) =
            StoredData::stream_file(store, &key, part).await.map_err(|error| error.about(uri))?;
        self.refuse_erased_import(namespace, uri, &found)?;
        if found.size != size {
            let message = format!("'{uri}' has {} bytes, but its table records {size}", found.size);
            return Err(Error::new(Code::Corrupt, uri, message));
        }
        Ok(body.try_collect::<Vec<_>>().await.map_err(|error| error.about(uri))?.concat().into())
    }

    /// Reads a file that has no entry from memory or the store.
    pub async fn read(&self, namespace: &str, uri: &str) -> Result<Bytes> {
        if let Some(file) = self.cached.get(uri) {
            return self.refuse_erased_file(namespace, uri).map(|()| file);
        }
        let file = self.fetch(namespace, uri).await?;
        self.cached.insert(uri.to_owned(), file.clone());
        Ok(file)
    }

    async fn fetch_recorded(&self, namespace: &str, recorded: &Recorded) -> Result<VerifiedBytes> {
        let address = &recorded.address;
        if recorded.size > FILE_BYTES {
            return Err(too_large(address));
        }
        let DataLocation { store, key } = self.locate(namespace, address)?;
        let data = StoredData::new(store, key, recorded.clone(), address);
        data.read(0..recorded.size).await.map_err(|error| error.about(address))
    }

    /// Reads the data of any entry.
    pub async fn read_at_path(
        &self,
        namespace: &str,
        history: StorageHistory,
        path: &str,
        entry: &Entry,
    ) -> Result<Bytes> {
        self.namespaces.erased().check(DataRef::of(namespace, entry), path)?;
        if let Some(data) = inline::data(&entry.address) {
            return Ok(data.into());
        }
        let recorded = read_recorded_integrity(history, self.namespaces.storage_map(), entry, namespace);
        let key = object_key(&recorded.checksum, &recorded.address);
        if let Some(file) = self.cached.get(&key) {
            return Ok(file);
        }
        let file = self.fetch_recorded(namespace, &recorded).await?;
        if file.may_cache {
            self.cached.insert(key, file.bytes.clone());
        }
        Ok(file.bytes)
    }

    /// Reads the version that the entry of a table or a view names.
    pub async fn metadata(&self, namespace: &str, kind: Kind, entry: &Entry) -> Result<Metadata> {
        let recorded = Recorded::of(entry, namespace);
        if let Some(file) = self.cached.get(&recorded.address) {
            return Metadata::parse(kind, &file);
        }
        let file = self.fetch_recorded(namespace, &recorded).await?.bytes;
        // The Iceberg catalog computed this checksum, so it is an MD5 even where the store's ETags are not.
        if checksum(&file) != entry.checksum {
            let message = format!("the metadata file '{}' is damaged", entry.address);
            return Err(Error::new(Code::Corrupt, &entry.address, message));
        }
        self.cached.insert(recorded.address, file.clone());
        Metadata::parse(kind, &file)
    }

    /// Writes a file under a name that is new. Returns its ETag.
    pub(super) async fn write(&self, namespace: &str, address: &str, file: Bytes) -> Result<String> {
        let etag = self.put(namespace, address, &file).await?;
        self.cached.insert(resolve_upload_address(namespace, address), file);
        Ok(etag)
    }

    async fn put(&self, namespace: &str, address: &str, file: &Bytes) -> Result<String> {
        let DataLocation { store, key } = self.locate(namespace, address)?;
        let put = store
            .put(&key, file.clone(), PutOptions::default())
            .await
            .map_err(|error| store_error(&error, address))?;
        Ok(put.etag)
    }

    /// Writes an object for a path, as an upload would. Returns its entry.
    pub(super) async fn upload(&self, namespace: &str, file: Bytes) -> Result<Entry> {
        let address = self.namespaces.open(namespace)?.upload_address(self.addresses.fresh(self.clock.now()));
        let checksum = self.put(namespace, &address, &file).await?;
        self.cached.insert(object_key(&checksum, &resolve_upload_address(namespace, &address)), file.clone());
        Ok(Entry { checksum, ..self.entry(address, &file) })
    }

    /// Returns an entry for a file that is only kept in memory.
    pub(super) fn unwritten_entry(&self, file: &[u8]) -> Entry {
        self.entry(format!("unwritten/{}", checksum(file)), file)
    }

    /// Writes the version after that of the entry `previous`. Returns its entry.
    pub(crate) async fn write_metadata(
        &self,
        (namespace, folder): (&str, &TableFolder),
        metadata: &Metadata,
        previous: Option<&Entry>,
    ) -> Result<Entry> {
        let key = folder.next_metadata(previous.map(|entry| entry.address.as_str()), &self.stamp());
        let file = Bytes::from(metadata.to_file()?);
        self.write(namespace, &key, file.clone()).await?;
        Ok(self.entry_of(key, &file, metadata, previous))
    }

    /// Returns the entry for a metadata file.
    pub(crate) fn entry_of(
        &self,
        key: String,
        file: &[u8],
        metadata: &Metadata,
        previous: Option<&Entry>,
    ) -> Entry {
        let content_type = metadata.kind().content_type().to_owned();
        Entry { content_type, metadata: metadata.attributes(previous), ..self.entry(key, file) }
    }

    fn entry(&self, address: String, file: &[u8]) -> Entry {
        Entry {
            address_type: upload_address_type(&address),
            address,
            size: file.len() as u64,
            checksum: checksum(file),
            checksum_source: ChecksumSource::Unknown,
            content_type: String::new(),
            metadata: BTreeMap::new(),
            mtime: self.clock.now().whole_seconds(),
        }
    }
}
