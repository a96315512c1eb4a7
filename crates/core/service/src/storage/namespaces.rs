//! Storage namespaces: their ownership, object stores and ranges.

use std::borrow::Cow;
use std::sync::Arc;
use std::time::Duration;

use braid_boxed::boxed;
use braid_cache::{CopyState, RangeCache, RangeMemory, Workers};
use braid_catalog::{BackupRecord, Folder, OwnerStore, RefsManifest, Storage};
use braid_decoders::DecoderPool;
use braid_files::FileStore;
use braid_objects::{Durability, LOCAL_BUCKET, ObjectError, ObjectStore, PutOptions, StorageUri, Stores};
use braid_resources::memory_cache::Cache;
use braid_tree::{FileId, RangeStore};
use braid_types::erasure::ErasedData;
use braid_types::{AddressType, Code, Entry, Error, Random, Result, Time, inline};
use futures::{StreamExt, TryStreamExt, stream};
use parking_lot::RwLock;

use crate::storage::audit_files::refuse_audit_log;
use crate::storage::behaviour::{KnownBuckets, Prober, check_conditions};
use crate::storage::deletion_notice;
use crate::storage::folder_files::FolderFiles;
use crate::storage::refs_manifest::{MANIFEST, decode_manifest, encode_manifest};
use crate::storage::store_error::store_error;
use crate::storage::store_time::store_time;

/// The object that marks a namespace as claimed. lakeFS writes one with the same name.
pub const MARKER: &str = "_lakefs/dummy";

/// The marker has this text, and then the id of the installation.
const HELD_BY: &str = "This storage namespace is held by Braid installation ";

/// Number of files made durable concurrently.
const COPIED_AT_ONCE: usize = 16;

/// Maximum number of open namespaces.
const OPEN_NAMESPACES: u64 = 10_000;

/// All storage namespaces of an installation, opened as they are used.
pub struct Namespaces {
    stores: Arc<dyn Stores>,
    range_memory: Arc<RangeMemory>,
    copies: Arc<CopyState>,
    workers: Option<Arc<Workers>>,
    pub(super) installation: String,
    marker: String,
    pub(crate) buckets: KnownBuckets,
    /// They read the Parquet files that users have stored.
    pub decoders: DecoderPool,
    erased: RwLock<Arc<ErasedData>>,
    open: Cache<String, Arc<Namespace>, Error>,
}

/// One storage namespace.
pub struct Namespace {
    uri: StorageUri,
    /// The objects in it, by keys relative to it.
    pub store: Arc<dyn ObjectStore>,
    /// Its trees, and the only way to their fast copy.
    pub(super) ranges: RangeCache,
    durability: Durability,
    /// Location of uploads, if not this namespace.
    pub(crate) data: Option<DataPlace>,
    /// Finds out how the namespace's bucket behaves, by writing to it.
    pub prober: Prober,
}

/// A place for data outside of the namespace that it belongs to.
pub(crate) struct DataPlace {
    prober: Prober,
    pub(crate) uri: StorageUri,
    pub(crate) store: Arc<dyn ObjectStore>,
}

/// Location of an object's data.
pub struct DataLocation {
    /// The store of the bucket that has the data.
    pub store: Arc<dyn ObjectStore>,
    /// The key of the data in that bucket.
    pub key: String,
}

impl Namespaces {
    /// Returns the buckets that a restore has replaced, with their replacements.
    pub fn storage_map(&self) -> &braid_objects::StorageMap {
        self.stores.storage_map()
    }

    /// Creates the set without opening any namespace. `installation` is the id that it writes into their markers.
    pub fn new(
        stores: Arc<dyn Stores>,
        range_memory: Arc<RangeMemory>,
        workers: Option<Arc<Workers>>,
        installation: &str,
        decoders: DecoderPool,
    ) -> Self {
        let marker = format!("{HELD_BY}{installation}.\n");
        let copies = Arc::default();
        Self {
            stores,
            range_memory,
            copies,
            workers,
            marker,
            buckets: KnownBuckets::default(),
            decoders,
            erased: RwLock::default(),
            installation: installation.to_owned(),
            open: Cache::new(OPEN_NAMESPACES),
        }
    }

    /// Returns the erased data of all namespaces. Within a request, it has every erasure that may have deleted anything.
    pub fn erased(&self) -> Arc<ErasedData> {
        Arc::clone(&self.erased.read())
    }

    pub(crate) fn set_erased(&self, erased: Arc<ErasedData>) {
        *self.erased.write() = erased;
    }

    /// Returns the namespace, which is opened once and shared.
    pub fn open(&self, namespace: &str) -> Result<Arc<Namespace>> {
        self.open.try_get_with(namespace, || self.open_anew(namespace).map(Arc::new))
    }

    fn open_anew(&self, namespace: &str) -> Result<Namespace> {
        let uri = parse_storage_uri(namespace)?;
        let store = self.store(&uri)?;
        let durability = self.stores.fast_copy(&uri).map(|(_, durability)| durability);
        let mut ranges = RangeCache::open(&self.range_memory, &*self.stores, &uri, &self.copies)
            .map_err(|_| out_of_reach(&uri))?;
        if let Some(workers) = &self.workers {
            ranges = ranges.with_workers(
                format_canonical(&self.stores.storage_map().resolve_uri(&uri)),
                Arc::clone(workers),
            );
        }
        let data = self.stores.data_place(&uri).map(|uri| match self.stores.open(&uri) {
            Ok(store) => Ok(DataPlace { prober: self.buckets.prober(uri.bucket(), &store), store, uri }),
            Err(_) => Err(out_of_reach(&uri)),
        });
        let data = data.transpose()?;
        let prober = self.buckets.prober(uri.bucket(), &store);
        Ok(Namespace { uri, store, ranges, durability: durability.unwrap_or_default(), data, prober })
    }

    fn store(&self, uri: &StorageUri) -> Result<Arc<dyn ObjectStore>> {
        self.stores.open(uri).map_err(|error| match error {
            ObjectError::Unsupported { .. } => out_of_reach(uri),
            ObjectError::InvalidRequest { rule, .. } => {
                let namespace = format_canonical(uri);
                let message = format!("this server has no access to '{namespace}': {rule}");
                Error::new(Code::InvalidArgument, namespace, message)
            }
            other => store_error(&other, &format_canonical(uri)),
        })
    }

    /// See [`owns_data`].
    pub(crate) fn owns_data(&self, namespace: &str, entry: &Entry) -> bool {
        owns_data(&*self.stores, namespace, entry)
    }

    /// Locates the data of an entry: in `namespace`, or at its full URI.
    pub fn locate(&self, namespace: &Namespace, entry: &Entry) -> Result<DataLocation> {
        self.locate_address(namespace, &entry.address, entry.address_type)
    }

    /// Locates an upload to `namespace`.
    pub fn locate_upload(&self, namespace: &Namespace, address: &str) -> Result<DataLocation> {
        self.locate_address(namespace, address, upload_address_type(address))
    }

    fn locate_address(
        &self,
        namespace: &Namespace,
        address: &str,
        address_type: AddressType,
    ) -> Result<DataLocation> {
        refuse_audit_log(address)?;
        if !address_type.is_whole(address) {
            return Ok(DataLocation { store: Arc::clone(&namespace.store), key: address.to_owned() });
        }
        let (bucket, key) = split_address(address)?;
        // The key is decoded now.
        refuse_audit_log(&key)?;
        Ok(match key.strip_prefix(namespace.uri.prefix()).filter(|_| bucket == namespace.uri.root()) {
            Some(key) => DataLocation { store: Arc::clone(&namespace.store), key: key.to_owned() },
            None => DataLocation { store: self.bucket(bucket)?, key: key.into_owned() },
        })
    }

    /// Returns the id of the installation of Braid that a namespace's marker names.
    pub async fn holder(&self, namespace: &str) -> Result<Option<String>> {
        let marker = match self.open(namespace)?.store.get(MARKER, None).await {
            Err(ObjectError::NotFound { .. } | ObjectError::InvalidRequest { .. }) => return Ok(None),
            marker => marker.map_err(|error| store_error(&error, namespace))?,
        };
        Ok(holder_named_in(&marker))
    }

    /// Returns whether a namespace or a bucket is in Braid's own store.
    pub fn is_local(&self, namespace: &str) -> Result<bool> {
        Ok(self.stores.is_local(&parse_storage_uri(namespace)?))
    }

    /// Opens a whole bucket, by its address.
    pub fn bucket(&self, bucket: &str) -> Result<Arc<dyn ObjectStore>> {
        let uri = parse_storage_uri(bucket)?;
        self.store(&uri)
    }

    /// Refuses a namespace whose marker is not this installation's.
    pub(crate) async fn check_holder(&self, store: &dyn ObjectStore, namespace: &str) -> Result<()> {
        let found = store.get(MARKER, None).await.map_err(|error| store_error(&error, namespace))?;
        if found == self.marker {
            return Ok(());
        }
        let message = format!(
            "storage namespace '{namespace}' is held by another installation of Braid or lakeFS, according to its file '{MARKER}'"
        );
        Err(Error::new(Code::NamespaceInUse, namespace, message))
    }
}

impl Namespace {
    /// Refuses tables of the Iceberg catalog where engines could not name their files.
    pub fn require_s3_addresses(&self) -> Result<()> {
        if self.uri.has_s3_addresses() {
            return Ok(());
        }
        let namespace = format_canonical(&self.uri);
        let message = format!(
            "the Iceberg catalog cannot keep tables or views in '{namespace}', because engines reach their files by addresses \
             in S3: write the table through the S3 gateway, as a Delta table or with another catalog"
        );
        Err(Error::new(Code::InvalidArgument, namespace, message))
    }

    /// Refuses uploads to a bucket in which an upload URL could be used again.
    pub(crate) async fn require_conditions_for_uploads(&self) -> Result<()> {
        let (prober, uri) =
            self.data.as_ref().map_or((&self.prober, &self.uri), |data| (&data.prober, &data.uri));
        prober.require_conditions(uri).await
    }

    /// Returns the address of an upload with the new `key`: the key itself, or a full URI if data is stored
    /// elsewhere.
    pub fn upload_address(&self, key: String) -> String {
        match &self.data {
            Some(data) => format!("{}{key}", data.uri),
            None => key,
        }
    }
}

/// Returns the id of the installation of Braid that the content of a marker names. lakeFS's markers name none.
pub fn holder_named_in(marker: &[u8]) -> Option<String> {
    let text = String::from_utf8_lossy(marker);
    text.strip_prefix(HELD_BY).and_then(|rest| rest.strip_suffix(".\n")).map(str::to_owned)
}

/// Returns the type with which an upload's address is stored in an entry.
pub fn upload_address_type(address: &str) -> AddressType {
    if braid_objects::split_source(address).is_some() || address.starts_with(inline::PREFIX) {
        AddressType::Full
    } else {
        AddressType::Relative
    }
}

/// Returns whether an entry's data is that of the repository in `namespace`. Others can replace or delete all other data.
pub(crate) fn owns_data(stores: &dyn Stores, namespace: &str, entry: &Entry) -> bool {
    let has_it = |place: &StorageUri| place.relative(&entry.address).is_some();
    !entry.address_type.is_whole(&entry.address)
        || entry.address.starts_with(inline::PREFIX)
        || parse_storage_uri(namespace)
            .is_ok_and(|own| has_it(&own) || stores.data_place(&own).as_ref().is_some_and(has_it))
}

#[boxed]
impl Storage for Namespaces {
    async fn claim(&self, namespace: &str) -> Result<()> {
        refuse_audit_log(namespace)?;
        let opened = self.open(namespace)?;
        let store = Arc::clone(&opened.store);
        let options = PutOptions { content_type: Some("text/plain".to_owned()), ..PutOptions::if_absent() };
        let claimed = match opened.prober.behaviour().await {
            Ok(behaviour) => {
                // The claim would not be exclusive.
                check_conditions(behaviour, &namespace)?;
                store.put(MARKER, self.marker.clone().into(), options).await
            }
            Err(error) => Err(error),
        };
        match claimed {
            Ok(_) => Ok(()),
            Err(ObjectError::AlreadyExists { .. }) => self.check_holder(&*store, namespace).await,
            Err(error @ (ObjectError::NotFound { .. } | ObjectError::Denied { .. })) => {
                let message = format!("storage namespace '{namespace}' cannot be written to: {error}");
                Err(Error::new(Code::InvalidArgument, namespace, message))
            }
            Err(error) => Err(store_error(&error, namespace)),
        }
    }

    async fn take_over(&self, namespace: &str) -> Result<()> {
        refuse_audit_log(namespace)?;
        let store = Arc::clone(&self.open(namespace)?.store);
        let options = PutOptions { content_type: Some("text/plain".to_owned()), ..PutOptions::default() };
        let put = store.put(MARKER, self.marker.clone().into(), options).await;
        put.map(|_| ()).map_err(|error| store_error(&error, namespace))
    }

    fn owners(&self) -> Option<&dyn OwnerStore> {
        Some(self)
    }

    async fn put_refs_manifest(&self, namespace: &str, manifest: &RefsManifest) -> Result<()> {
        let store = Arc::clone(&self.open(namespace)?.store);
        let options =
            PutOptions { content_type: Some("application/json".to_owned()), ..PutOptions::default() };
        let put = store.put(MANIFEST, encode_manifest(manifest).into(), options).await;
        put.map(|_| ()).map_err(|error| store_error(&error, namespace))
    }

    async fn refs_manifest(&self, namespace: &str) -> Result<Option<RefsManifest>> {
        let store = Arc::clone(&self.open(namespace)?.store);
        match store.get(MANIFEST, None).await {
            Ok(file) => decode_manifest(namespace, &file).map(Some),
            Err(ObjectError::NotFound { .. }) => Ok(None),
            Err(error) => Err(store_error(&error, namespace)),
        }
    }

    async fn ranges(&self, namespace: &str) -> Result<Arc<dyn RangeStore>> {
        Ok(Arc::new(self.open(namespace)?.ranges.clone()))
    }

    async fn has_file(&self, namespace: &str, file: FileId) -> Result<bool> {
        is_found(self.open(namespace)?.ranges.check_stored(file).await, namespace)
    }

    async fn has_durable_file(&self, namespace: &str, file: FileId) -> Result<bool> {
        is_found(self.open(namespace)?.store.head(&file.key()).await.map(drop), namespace)
    }

    async fn now(&self, namespace: &str, random: &dyn Random) -> Result<Option<Time>> {
        let store = Arc::clone(&self.open(namespace)?.store);
        store_time(&*store, random).await.map(Some).map_err(|error| store_error(&error, namespace))
    }

    async fn set_deletion_notice(&self, namespace: &str, is_set: bool) -> Result<()> {
        if self.is_local(namespace)? {
            return Ok(());
        }
        let set = deletion_notice::set(&*self.open(namespace)?.store, is_set).await;
        set.map_err(|error| store_error(&error, namespace))
    }

    async fn age_of_deletion_notice(&self, namespace: &str, random: &dyn Random) -> Result<Option<Duration>> {
        let age = deletion_notice::age(&*self.open(namespace)?.store, random).await;
        age.map_err(|error| store_error(&error, namespace))
    }

    async fn backups(&self, place: &str) -> Result<Option<Vec<BackupRecord>>> {
        super::backups::list(&*self.stores, &self.installation, place).await
    }

    fn aliases(&self, prefix: &str) -> Vec<String> {
        self.stores.storage_map().aliases(prefix)
    }

    fn erased_data(&self) -> Arc<ErasedData> {
        self.erased()
    }

    /// The places of a namespace in directory buckets end with its bucket and prefix.
    fn overlapping(&self, namespace: &str) -> Result<Vec<String>> {
        let places =
            |uri: &StorageUri| self.stores.data_place(uri).into_iter().chain(self.stores.copy_place(uri));
        let own = parse_storage_uri(namespace)?;
        let owners = own.possible_owners().filter(|other| places(other).any(|place| place == own));
        let map = self.stores.storage_map();
        let aliases =
            map.aliases(&own.to_string()).into_iter().filter_map(|alias| parse_storage_uri(&alias).ok());
        let aliases = aliases.filter(|alias| map.resolve_uri(alias) == map.resolve_uri(&own));
        Ok(owners.chain(places(&own)).chain(aliases).map(|uri| format_canonical(&uri)).collect())
    }

    async fn fast_ranges(&self, namespace: &str) -> Result<Option<Arc<dyn RangeStore>>> {
        let opened = self.open(namespace)?;
        let is_fast = opened.durability == Durability::Express;
        Ok(is_fast.then(|| Arc::new(opened.ranges.answered_by_copy()) as Arc<dyn RangeStore>))
    }

    fn files(&self, namespace: &str, folder: Folder) -> Result<Arc<dyn FileStore>> {
        Ok(Arc::new(FolderFiles { store: Arc::clone(&self.open(namespace)?.store), folder: folder.key() }))
    }

    async fn make_durable(&self, namespace: &str, files: &[FileId]) -> Result<()> {
        let opened = self.open(namespace)?;
        let copies: Vec<_> = files.iter().map(|file| opened.ranges.make_durable(*file)).collect();
        Ok(stream::iter(copies).buffer_unordered(COPIED_AT_ONCE).try_collect().await?)
    }
}

fn is_found(answer: Result<(), ObjectError>, namespace: &str) -> Result<bool> {
    match answer {
        Ok(()) => Ok(true),
        Err(ObjectError::NotFound { .. }) => Ok(false),
        Err(error) => Err(store_error(&error, namespace)),
    }
}

/// Returns the error for a location in a storage that the server is not configured for.
fn out_of_reach(uri: &StorageUri) -> Error {
    let namespace = format_canonical(uri);
    let message = if uri.bucket() == LOCAL_BUCKET {
        format!("this server has no local object store, which has the bucket of '{namespace}'")
    } else {
        format!(
            "this server keeps its data in its own folder and has no access to '{namespace}': start it with --storage \
             {}/PREFIX to use {}",
            uri.root(),
            uri.cloud()
        )
    };
    Error::new(Code::InvalidArgument, namespace, message)
}

/// Parses a storage namespace.
pub fn parse_storage_uri(namespace: &str) -> Result<StorageUri> {
    namespace.parse().map_err(|error: braid_objects::InvalidStorageUri| {
        Error::new(Code::InvalidArgument, namespace, error.to_string())
    })
}

/// Returns the canonical form of a namespace. The catalog would treat two spellings of one location as two
/// namespaces.
pub fn format_canonical(uri: &StorageUri) -> String {
    uri.to_string().trim_end_matches('/').to_owned()
}

/// Splits the address of an entry's data into the bucket's namespace and the key.
pub fn split_address(address: &str) -> Result<(&str, Cow<'_, str>)> {
    braid_objects::split_address(address).ok_or_else(|| no_address(address))
}

/// Splits the source of an import into the bucket's namespace and a key or prefix.
pub(crate) fn split_source(source: &str) -> Result<(&str, &str)> {
    braid_objects::split_source(source).ok_or_else(|| no_address(source))
}

fn no_address(address: &str) -> Error {
    let message = format!("physical address '{address}' is not in a storage that this server reaches");
    Error::new(Code::InvalidArgument, address, message)
}

/// Returns whether a store or a proxy might resolve an address to one with another prefix.
pub fn has_dot_segment(address: &str) -> bool {
    address.split(['/', '\\']).any(|part| part == "." || part == "..")
}

/// Returns the full URI of an upload's address, which may be relative to its storage namespace.
pub fn resolve_upload_address(namespace: &str, address: &str) -> String {
    upload_address_type(address).resolve(namespace, address).concat()
}
