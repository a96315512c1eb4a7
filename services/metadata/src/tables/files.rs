//! Reading and writing the files of tables.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;

use braid_memory_budget::{CacheKind, budget};
use braid_memory_cache::{Cache, CacheBuilder};
use braid_objects::{ByteRange, ObjectError, PutOptions};
use braid_tables::iceberg::Metadata;
use braid_tables::{FILE_BYTES, Kind, Stamp};
use braid_types::{AddressType, Clock, Code, Entry, Error, Random, Result, inline};
use bytes::Bytes;
use futures::future::try_join;
use md5::{Digest, Md5};

use super::folder::TableFolder;
use crate::storage::address::Addresses;
use crate::storage::intact::is_intact;
use crate::storage::namespaces::{Location, Namespaces, upload_address_type};
use crate::storage::store_error::store_error;
use crate::uploads::whole_address;

/// Number of times that a file is read while it arrives damaged.
const ATTEMPTS: u32 = 6;

/// The files of all tables.
pub(crate) struct TableFiles {
    pub(super) namespaces: Arc<Namespaces>,
    addresses: Addresses,
    clock: Arc<dyn Clock>,
    random: Arc<dyn Random>,
    /// By URI. Files never change.
    cached: Cache<String, Bytes>,
}

/// Returns what an entry is, and its folder, if the catalog wrote it. Users choose content types, but not addresses.
pub(crate) fn kind_of(entry: &Entry) -> Option<(Kind, TableFolder)> {
    Kind::of(entry)
        .zip(TableFolder::of_key(&entry.address))
        .filter(|_| entry.address_type == AddressType::Relative)
}

fn checksum(file: &[u8]) -> String {
    hex::encode(Md5::digest(file))
}

/// Returns the URI and the checksum of an entry's file.
fn file_of<'a>(namespace: &str, entry: &'a Entry) -> (String, Option<&'a str>) {
    (whole_address(namespace, &entry.address), Some(&entry.checksum))
}

impl TableFiles {
    pub(crate) fn new(namespaces: Arc<Namespaces>, clock: Arc<dyn Clock>, random: Arc<dyn Random>) -> Self {
        let weight = |uri: &String, file: &Bytes| uri.len() + file.len() + 128;
        let cached = CacheBuilder::new(budget().cache_bytes(CacheKind::TableFiles)).weigher(weight).build();
        Self { namespaces, addresses: Addresses::new(Arc::clone(&random)), clock, random, cached }
    }

    pub(crate) fn stamp(&self) -> Stamp {
        Stamp::new(self.clock.now(), &*self.random)
    }

    /// Locates a key in a namespace, or a URI.
    pub(super) fn locate(&self, namespace: &str, address: &str) -> Result<Location> {
        self.namespaces.locate_upload(&*self.namespaces.open(namespace)?, address)
    }

    /// Reads a file from the store. Damage on the way would be merged into a table, or make a collection miss a file.
    ///
    /// Without a checksum, the store is asked for the file's entity tag.
    pub(crate) async fn fetch(
        &self,
        namespace: &str,
        address: &str,
        checksum: Option<&str>,
    ) -> Result<Bytes> {
        let Location { store, key } = &self.locate(namespace, address)?;
        let failed = |error| store_error(&error, address);
        let get = |range: Range<u64>| async move {
            match store.get(key, Some(ByteRange::Span(range.start, range.end))).await {
                Err(ObjectError::InvalidRange { .. }) => Ok(Bytes::new()),
                file => file.map_err(failed),
            }
        };
        let tag = async {
            match checksum {
                Some(checksum) => Ok(checksum.to_owned()),
                None => Ok(store.head(key).await.map_err(failed)?.etag),
            }
        };
        let (mut file, tag) = try_join(get(0..FILE_BYTES + 1), tag).await?;
        for attempt in 0..ATTEMPTS {
            if attempt > 0 {
                file = get(0..FILE_BYTES + 1).await?;
            }
            if file.len() as u64 > FILE_BYTES {
                let message = format!("'{address}' has more than {FILE_BYTES} bytes");
                return Err(Error::new(Code::LimitExceeded, address, message));
            }
            if is_intact(&file, &tag, get).await? {
                return Ok(file);
            }
        }
        Err(Error::new(
            Code::Corrupt,
            address,
            format!("the object store sends other bytes of '{address}' each time"),
        ))
    }

    /// Reads a file from memory or the store. `check` keeps one that is stored damaged out of memory.
    pub(super) async fn read(
        &self,
        namespace: &str,
        (uri, checksum): (String, Option<&str>),
        check: impl Fn(&[u8]) -> Result<()>,
    ) -> Result<Bytes> {
        if let Some(file) = self.cached.get(&uri) {
            return Ok(file);
        }
        let file = self.fetch(namespace, &uri, checksum).await?;
        check(&file)?;
        self.cached.insert(uri, file.clone());
        Ok(file)
    }

    /// Reads the data of any entry.
    pub(super) async fn read_object(&self, namespace: &str, entry: &Entry) -> Result<Bytes> {
        match inline::data(&entry.address) {
            Some(data) => Ok(data.into()),
            // An imported object can change, so it is not kept.
            None if entry.address_type.is_whole(&entry.address) => {
                self.fetch(namespace, &entry.address, Some(&entry.checksum)).await
            }
            None => self.read(namespace, file_of(namespace, entry), |_| Ok(())).await,
        }
    }

    /// Reads the version that the entry of a table or a view names.
    pub(crate) async fn metadata(&self, namespace: &str, kind: Kind, entry: &Entry) -> Result<Metadata> {
        let check = |file: &[u8]| match checksum(file) == entry.checksum {
            true => Ok(()),
            false => Err(Error::new(
                Code::Corrupt,
                &entry.address,
                format!("the metadata file '{}' is damaged", entry.address),
            )),
        };
        Metadata::parse(kind, &self.read(namespace, file_of(namespace, entry), check).await?)
    }

    /// Writes a file under a name that is new.
    pub(super) async fn write(&self, namespace: &str, address: &str, file: Bytes) -> Result<()> {
        let Location { store, key } = self.locate(namespace, address)?;
        store
            .put(&key, file.clone(), PutOptions::default())
            .await
            .map_err(|error| store_error(&error, address))?;
        self.cached.insert(whole_address(namespace, address), file);
        Ok(())
    }

    /// Writes an object for a path, as an upload would. Returns its entry.
    pub(super) async fn upload(&self, namespace: &str, file: Bytes) -> Result<Entry> {
        let address = self.namespaces.open(namespace)?.upload_address(self.addresses.fresh(self.clock.now()));
        self.write(namespace, &address, file.clone()).await?;
        Ok(self.entry(address, &file))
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
            content_type: String::new(),
            metadata: BTreeMap::new(),
            mtime: self.clock.now().whole_seconds(),
        }
    }
}
