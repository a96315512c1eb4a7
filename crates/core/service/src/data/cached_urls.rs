//! URLs of workers that cache an object's data.

use std::sync::Arc;
use std::time::Duration;

use braid_cache::{CacheHost, DataObject, DataWorkers, EXTENT_BYTES, Grant};
use braid_objects::Stores;
use braid_types::integrity::StorageHistory;
use braid_types::{Clock, Entry, Time};
use braid_wire::{CACHED_DOWNLOAD, CACHED_OPEN};

use super::ObjectData;
use crate::service::Service;
use crate::service::storage_histories::read_recorded_integrity;

/// How a client reads from a URL.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum UrlForm {
    /// The whole object, or a `Range` of it.
    Download,
    /// As in the second step of WebHDFS's `OPEN`. The URL has the offset, and a later `offset` replaces it.
    WebHdfs {
        /// The most bytes to read; all the rest if `None`.
        length: Option<u64>,
    },
}

/// Makes URLs of workers, without asking one.
#[derive(Clone)]
pub struct CachedUrls {
    /// The workers that cache data, and at which the URLs point.
    pub workers: Arc<DataWorkers>,
    pub(crate) clock: Arc<dyn Clock>,
    pub(crate) lifetime: Duration,
    pub(crate) stores: Arc<dyn Stores>,
    /// The storage history of the repository that is read.
    pub(crate) history: StorageHistory,
}

impl CachedUrls {
    /// Describes an entry's data to workers, or returns `None` if they do not cache it.
    pub fn data_object(&self, entry: &Entry, namespace: &str) -> Option<DataObject> {
        let map = self.stores.storage_map();
        let object = DataObject::of(read_recorded_integrity(self.history, map, entry, namespace))?;
        // Workers do not know which buckets a restore has replaced.
        let address = map.resolve(&object.address).into_owned();
        Some(DataObject { address, ..object })
    }

    /// Returns a grant for a read of `object` that begins at `offset`.
    pub(crate) fn grant(&self, object: DataObject, offset: u64) -> Grant {
        Grant {
            extent: extent(&object, offset),
            object,
            expires_at: self.clock.now().plus(self.lifetime).whole_seconds(),
            content_type: String::new(),
            download_name: String::new(),
        }
    }

    /// Returns a download URL with this grant, and when it expires. Returns `None` if no worker caches data.
    pub(crate) fn download(&self, grant: &Grant, zone: Option<&str>) -> Option<(String, Time)> {
        Some((self.url(grant, zone, CACHED_DOWNLOAD)?, grant.expires_at))
    }

    fn url(&self, grant: &Grant, zone: Option<&str>, path: &str) -> Option<String> {
        let (host, signed) = self.workers.admit(grant, zone, self.clock.now())?;
        Some(format!("{}{path}{signed}", host.url))
    }
}

impl ObjectData {
    /// Returns the URL of the worker that caches the data at `offset`, one in `zone` if it can. That worker serves any part of
    /// the object, for as long as a presigned URL lasts. Keep the URL out of logs.
    ///
    /// Returns `None` if no worker caches data, or this object is not cached: it is empty, inline, erased, or linked with another
    /// checksum than its entity tag.
    pub fn cached_url(&self, offset: u64, zone: Option<&str>, form: UrlForm) -> Option<String> {
        let (urls, object) = self.cached()?;
        let grant = urls.grant(object, offset);
        let UrlForm::WebHdfs { length } = form else {
            let grant = Grant { content_type: self.object.entry.content_type.clone(), ..grant };
            return urls.url(&grant, zone, CACHED_DOWNLOAD);
        };
        let length = length.map(|length| format!("&length={length}")).unwrap_or_default();
        Some(format!("{}{length}&offset={offset}", urls.url(&grant, zone, CACHED_OPEN)?))
    }

    /// Returns the workers that [`cached_url`](Self::cached_url) names for the [`EXTENT_BYTES`] that hold `offset`: none, one, or
    /// two if they are read often. Those in `zone` come first.
    pub fn block_hosts(&self, offset: u64, zone: Option<&str>) -> Vec<CacheHost> {
        let Some((urls, object)) = self.cached() else { return Vec::new() };
        urls.workers.hosts(&object, extent(&object, offset), zone, urls.clock.now())
    }

    fn cached(&self) -> Option<(&CachedUrls, DataObject)> {
        let urls = self.cached_urls.as_ref().filter(|_| self.tombstone().is_none())?;
        Some((urls, urls.data_object(&self.object.entry, &self.namespace)?))
    }
}

/// Returns the extent that holds `offset`, or the last one.
fn extent(object: &DataObject, offset: u64) -> u64 {
    offset.min(object.size.saturating_sub(1)) / EXTENT_BYTES
}

/// Returns `None` if this server has no workers.
pub fn open_cached_urls(service: &Service, history: StorageHistory) -> Option<CachedUrls> {
    let (workers, lifetime) = (get_data_workers(service)?, service.settings.presign_ttl);
    Some(CachedUrls {
        workers,
        clock: Arc::clone(&service.clock),
        lifetime,
        stores: Arc::clone(&service.stores),
        history,
    })
}

fn get_data_workers(service: &Service) -> Option<Arc<DataWorkers>> {
    service.cluster.as_ref().map(|cluster| cluster.data_workers())
}

#[cfg(test)]
mod tests {
    use std::ops::Range;

    use braid_boxed::boxed;
    use braid_cache::{Blocks, DataMember, DataWorker, GrantKeys, WarmedBlocks};
    use braid_objects::{MemoryStore, SingleStore};
    use braid_types::{AddressType, ChecksumSource, Error, ManualClock, ObjectPath};
    use braid_wire::Object;

    use super::*;

    const NOW: Time = Time::from_seconds(1_790_000_000);
    const EXTENTS: u64 = 20;

    #[derive(Debug)]
    struct NeverAsked;

    #[boxed]
    impl DataWorker for NeverAsked {
        async fn read(&self, _: &DataObject, _: Range<u64>) -> Result<Blocks, Error> {
            panic!("a URL needs no request")
        }

        async fn warm(&self, _: &DataObject, _: Range<u64>) -> Result<WarmedBlocks, Error> {
            panic!("a URL needs no request")
        }
    }

    fn keys() -> GrantKeys {
        GrantKeys::new(&[[1; 32]])
    }

    fn data(address: &str, hosts: &[&str]) -> ObjectData {
        let workers = Arc::new(DataWorkers::new(keys()));
        for name in hosts.iter().map(|name| (*name).to_owned()) {
            let host = CacheHost { url: format!("http://{name}:1"), host: name.clone(), port: 1, zone: None };
            workers.add(DataMember { name, host, limit_bytes: 1, worker: Arc::new(NeverAsked) });
        }
        let entry = Entry {
            address: address.to_owned(),
            address_type: AddressType::Full,
            size: EXTENTS * EXTENT_BYTES,
            checksum: String::new(),
            checksum_source: ChecksumSource::Unknown,
            content_type: String::new(),
            metadata: std::collections::BTreeMap::new(),
            mtime: NOW,
        };
        let object = Object { path: ObjectPath::new("a").unwrap(), entry, generation: 1 };
        let clock = Arc::new(ManualClock::at(NOW));
        let stores = Arc::new(SingleStore::new(Arc::new(MemoryStore::new(clock.clone()))));
        let history = StorageHistory::default();
        let mut data =
            ObjectData::new(stores.clone(), "s3://lake".into(), history, object, bytes::Bytes::new());
        data.cached_urls =
            Some(CachedUrls { workers, clock, lifetime: Duration::from_secs(60), stores, history });
        data
    }

    #[test]
    fn a_url_names_the_host_of_its_offset() {
        let (data, mut named) = (data("s3://lake/a", &["x", "y"]), std::collections::BTreeSet::new());
        for extent in 0..EXTENTS {
            let offset = (extent + 1) * EXTENT_BYTES - 1;
            let host = data.block_hosts(extent * EXTENT_BYTES, None).remove(0);
            let url = data.cached_url(offset, None, UrlForm::WebHdfs { length: Some(5) }).unwrap();
            let rest = url.strip_prefix(&format!("{}{CACHED_OPEN}", host.url)).unwrap();
            let grant = keys()
                .verify(rest.strip_suffix(&format!("&length=5&offset={offset}")).unwrap(), NOW)
                .unwrap();
            assert_eq!((grant.extent, grant.expires_at.seconds), (extent, NOW.seconds + 60));
            named.insert(host.host);
        }
        assert_eq!(named.len(), 2);
    }

    #[test]
    fn there_is_none_without_workers_or_for_an_inline_object() {
        for data in [data("s3://lake/a", &[]), data("data:;base64,YQ==", &["x"])] {
            assert_eq!(
                (data.cached_url(0, None, UrlForm::Download), data.block_hosts(0, None)),
                (None, Vec::new())
            );
        }
    }
}
