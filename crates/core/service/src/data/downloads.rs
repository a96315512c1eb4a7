//! Downloads: presigned URLs for one object, or for all objects under a prefix.

use std::sync::Arc;
use std::time::Duration;

use braid_audit::{AuditLog, Priority};
use braid_auth::Principal;
use braid_boxed::boxed;
use braid_cache::{DataError, Grant, StoredData};
use braid_catalog::{ListRequest, Listing, open_object_cursor, stat_object};
use braid_objects::{ObjectError, PresignGetOptions};
use braid_policy::{Action, PathFilter, Resource};
use braid_types::erasure::{DataRef, ErasedData, Tombstone};
use braid_types::integrity::{StorageHistory, looks_like_etag};
use braid_types::{ChecksumSource, Error, ObjectPath, RefExpression, RepositoryName, Time, inline};
use braid_wire::{DataOrigin, Download, GetDownloadUrl, StreamDownloads};
use futures::{Stream, TryStreamExt, stream};

use crate::call::audit::{add_result, record};
use crate::call::stream::stream_items;
use crate::convert;
use crate::data::CachedUrls;
use crate::data::cached_urls::open_cached_urls;
use crate::permissions::{PathVisibility, authorize};
use crate::service::Service;
use crate::service::caller::Caller;
use crate::service::storage_histories::read_recorded_integrity;
use crate::storage::importable::convert_source_error;
use crate::storage::inline_copies::InlineCopies;
use crate::storage::namespaces::{DataLocation, Namespaces};
use crate::storage::store_error::store_error;

/// The most by which the store's time of an upload may be later than the entry's, which can come from a server's clock.
const CLOCK_TOLERANCE_SECONDS: i64 = 60;

/// Number of items read from a listing at once.
pub const READ_ITEMS: usize = 500;

/// Number of URLs that are made concurrently. That of an imported object can need a request.
pub(crate) const READ_AHEAD: usize = 64;

/// Creates URLs for objects.
pub struct Downloads {
    namespaces: Arc<Namespaces>,
    ttl: Duration,
    /// None if the caller needs no URLs of inline objects.
    copies: Option<InlineCopies>,
    /// What imported data is judged by before it gets a URL. None if the caller verifies what it reads.
    history: Option<StorageHistory>,
    /// The caller and the ref, if the right to read must be checked for each object.
    reader: Option<(Principal, RepositoryName, RefExpression)>,
    audit: Arc<AuditLog>,
    /// With the caller's zone, if it prefers workers that cache data.
    cache: Option<(CachedUrls, Option<String>)>,
}

/// Returns a URL for one object, and if wanted what a client needs to judge data with another ETag.
pub(crate) async fn sign_download(
    service: &Service,
    asked: GetDownloadUrl,
    caller: &Caller,
) -> Result<Download, Error> {
    let object =
        stat_object(&service.catalog, caller, &asked.repository, &asked.reference, &asked.path).await?;
    let origin = if asked.with_origin {
        // Not the cached one: a client often asks right after a copy was declared at another node.
        let history = service.load_storage_history(&asked.repository).await?;
        let recorded =
            read_recorded_integrity(history, service.stores.storage_map(), &object.entry, &object.namespace);
        // Where a URL shows another ETag than the entry has, clients judge the data by its time, as they do a copy.
        let shows_etag = service.namespaces.open(&object.namespace)?.store.abilities().urls_show_etag;
        let is_comparable = shows_etag || !recorded.is_own || !looks_like_etag(&recorded.checksum);
        let written_until =
            (!is_comparable).then(|| recorded.modified.saturating_add(CLOCK_TOLERANCE_SECONDS));
        let copied_until = recorded.copied_until.max(written_until).map(Time::from_seconds);
        let store_etag = match recorded.checksum_source {
            ChecksumSource::Caller { store_etag } => store_etag,
            ChecksumSource::Store | ChecksumSource::Unknown => String::new(),
        };
        Some(DataOrigin { is_own: recorded.is_own, copied_until, store_etag })
    } else {
        None
    };
    let mut downloads = prepare_downloads(service, caller, &asked.repository, caller.accepts_inline).await?;
    downloads.history.take_if(|_| asked.with_origin);
    Ok(Download { origin, ..downloads.download(object).await? })
}

/// Streams URLs for all objects under a prefix, from one snapshot.
pub(crate) async fn stream_download_urls(
    service: &Service,
    asked: StreamDownloads,
    caller: &Caller,
) -> Result<impl Stream<Item = Result<Download, Error>> + Send + use<>, Error> {
    let visibility = caller.visibility(&asked.repository, &asked.reference, &asked.prefix);
    let downloads = prepare_downloads(service, caller, &asked.repository, caller.accepts_inline)
        .await?
        .checking(caller, &asked.repository, &asked.reference, &visibility);
    let downloads = Arc::new(downloads);
    let list = ListRequest {
        prefix: asked.prefix,
        delimiter: String::new(),
        after: asked.after.map(|after| after.to_string()).unwrap_or_default(),
        arrival: None,
    };
    let listed =
        stream_listing(service, caller, &asked.repository, &asked.reference, &list, visibility.visible)
            .await?;
    let made = listed.try_filter_map(async |listing| Ok(object(listing))).map_ok(move |object| {
        let downloads = Arc::clone(&downloads);
        async move { downloads.listed(object).await }
    });
    Ok(made.try_buffered(READ_AHEAD))
}

/// Only Braid's clients accept inline data, and they verify what they read. Any other program gets whatever is behind a URL.
pub async fn prepare_downloads(
    service: &Service,
    caller: &Caller,
    repository: &RepositoryName,
    accepts_inline: bool,
) -> Result<Downloads, Error> {
    let urls = if caller.prefers_cache {
        open_cached_urls(service, service.storage_history(repository).await?)
    } else {
        None
    };
    let history = if accepts_inline { None } else { Some(service.storage_history(repository).await?) };
    Ok(Downloads {
        namespaces: Arc::clone(&service.namespaces),
        ttl: service.settings.presign_ttl,
        copies: (!accepts_inline).then(|| service.inline_copies.clone()),
        history,
        reader: None,
        audit: Arc::clone(&service.audit),
        cache: urls.map(|urls| (urls, caller.zone.clone())),
    })
}

/// Streams the items of a listing, from one snapshot.
pub async fn stream_listing(
    service: &Service,
    caller: &Caller,
    repository: &RepositoryName,
    reference: &RefExpression,
    list: &ListRequest,
    visible: PathFilter,
) -> Result<impl Stream<Item = Result<Listing, Error>> + Send + use<>, Error> {
    let cursor = open_object_cursor(&service.catalog, caller, &visible, repository, reference, list).await?;
    let pages = stream_items(cursor, async |mut cursor| {
        let items = cursor.next_items(READ_ITEMS).await?;
        Ok(if items.is_empty() { None } else { Some((items, cursor)) })
    });
    Ok(pages.map_ok(|items| stream::iter(items.into_iter().map(Ok))).try_flatten())
}

impl Downloads {
    /// Refuses the objects of a listing that the caller may see and not read. To leave them out would go unnoticed.
    pub(crate) fn checking(
        self,
        caller: &Caller,
        repository: &RepositoryName,
        reference: &RefExpression,
        visibility: &PathVisibility,
    ) -> Self {
        let reader = (!visibility.readable.is_all())
            .then(|| (caller.principal.clone(), repository.clone(), reference.clone()));
        Self { reader, ..self }
    }

    /// Makes URLs of the object store with this lifetime.
    pub fn lasting(self, ttl: Duration) -> Self {
        Self { ttl, cache: None, ..self }
    }

    /// Returns the URL of an object that was asked for by its path. Fails if its data was erased or replaced.
    pub async fn download(&self, object: braid_catalog::Object) -> Result<Download, Error> {
        self.authorize_reader(&object)?;
        match self.check(&object).await? {
            Some(tombstone) => Err(tombstone.error(object.path.as_str())),
            None => self.with_url(object).await,
        }
    }

    /// Returns the URL of an object in a listing. One that is erased or replaced, or may be, gets an empty URL that has expired. So a
    /// client that does not know its kind of address asks for a new one, and gets the error.
    pub(crate) async fn listed(&self, object: braid_catalog::Object) -> Result<Download, Error> {
        self.authorize_reader(&object)?;
        let tombstone = match self.check(&object).await {
            Ok(None) => return self.with_url(object).await,
            Err(error) if error.is_retryable() => return Err(error),
            Ok(tombstone) => tombstone,
            Err(_) => None,
        };
        let object = convert::object_with_erasure_marker(object, tombstone);
        Ok(Download { object, url: String::new(), expires_at: Time::default(), origin: None })
    }

    fn authorize_reader(&self, object: &braid_catalog::Object) -> Result<(), Error> {
        let Some((principal, repository, reference)) = &self.reader else { return Ok(()) };
        let needed = [Action::ReadObject.on(Resource::Object(
            repository.as_str(),
            reference.base(),
            object.path.as_str(),
        ))];
        authorize(principal, &needed).inspect_err(|error| {
            self.audit.add(
                add_result(record(principal, "object.get_download_url", &needed), Some(error)),
                Priority::Low,
            );
        })
    }

    /// Returns the erasure marker of erased data. Fails if a URL would return other bytes than the object's.
    async fn check(&self, object: &braid_catalog::Object) -> Result<Option<Tombstone>, Error> {
        let tombstone = self.tombstone(object).await?;
        if let (None, Some(history)) = (&tombstone, self.history)
            && !self.namespaces.owns_data(&object.namespace, &object.entry)
        {
            self.check_imported(object, history).await?;
        }
        Ok(tombstone)
    }

    #[boxed]
    async fn check_imported(
        &self,
        object: &braid_catalog::Object,
        history: StorageHistory,
    ) -> Result<(), Error> {
        let braid_catalog::Object { path, entry, namespace } = object;
        let DataLocation { store, key } =
            self.namespaces.locate(&*self.namespaces.open(namespace)?, entry)?;
        let recorded = read_recorded_integrity(history, self.namespaces.storage_map(), entry, namespace);
        let data = StoredData::new(store, key, recorded, path.as_str());
        data.check_unchanged().await.map_err(|error| match error {
            DataError::Store(error) => convert_source_error(&error, path.as_str()),
            DataError::Refused(error) => error,
        })
    }

    /// Returns the erasure marker of the data that the object's URL would return.
    async fn tombstone(&self, object: &braid_catalog::Object) -> Result<Option<Tombstone>, Error> {
        let erased = self.namespaces.erased();
        let data = DataRef::of(&object.namespace, &object.entry);
        let tombstone = erased.find(data);
        if tombstone.is_none() && data.address_marker().is_some_and(|marker| erased.find(marker).is_some()) {
            return self.find_erasure_marker_of_stored_file(object, &erased).await;
        }
        Ok(tombstone)
    }

    /// Asks the bucket whether an erased original is at the object's address. A URL would return it, whatever checksum the entry has.
    #[boxed]
    async fn find_erasure_marker_of_stored_file(
        &self,
        object: &braid_catalog::Object,
        erased: &ErasedData,
    ) -> Result<Option<Tombstone>, Error> {
        let namespace = self.namespaces.open(&object.namespace)?;
        let location = self.namespaces.locate(&namespace, &object.entry)?;
        let file = match location.store.head(&location.key).await {
            Err(ObjectError::NotFound { .. }) => return Ok(None),
            file => file.map_err(|error| convert_source_error(&error, object.path.as_str()))?,
        };
        let data = DataRef::of(&object.namespace, &object.entry);
        Ok(erased.find(DataRef { size: file.size, checksum: file.store_etag(), ..data }))
    }

    /// Returns the download of an object that has no erasure marker.
    async fn with_url(&self, object: braid_catalog::Object) -> Result<Download, Error> {
        let (url, expires_at) = self.url(&object).await?.unwrap_or_default();
        Ok(Download {
            object: convert::object_with_erasure_marker(object, None),
            url,
            expires_at,
            origin: None,
        })
    }

    /// Returns a URL and when it expires; `None` if the caller takes the data from its address.
    async fn url(&self, object: &braid_catalog::Object) -> Result<Option<(String, Time)>, Error> {
        if let Some(cached) = self.cached_url(object) {
            return Ok(Some(cached));
        }
        let namespace = self.namespaces.open(&object.namespace)?;
        let location = match (inline::data(&object.entry.address), &self.copies) {
            (None, _) => self.namespaces.locate(&namespace, &object.entry)?,
            (Some(data), Some(copies)) => copies.write(&namespace, data).await?,
            (Some(_), None) => return Ok(None),
        };
        let options = PresignGetOptions {
            content_type: Some(object.entry.content_type.clone())
                .filter(|content_type| !content_type.is_empty()),
            download_name: download_name(&object.path),
        };
        let signed = location.store.presign_get(&location.key, self.ttl, options).await;
        let signed = signed.map_err(|error| store_error(&error, object.path.as_str()))?;
        Ok(Some((signed.url, Time::from_seconds(signed.expires_at))))
    }

    fn cached_url(&self, object: &braid_catalog::Object) -> Option<(String, Time)> {
        let (urls, zone) = self.cache.as_ref()?;
        let grant = Grant {
            content_type: object.entry.content_type.clone(),
            download_name: download_name(&object.path).unwrap_or_default(),
            ..urls.grant(urls.data_object(&object.entry, &object.namespace)?, 0)
        };
        urls.download(&grant, zone.as_deref())
    }
}

/// Without a delimiter, every item of a listing is an object.
fn object(listing: Listing) -> Option<braid_catalog::Object> {
    match listing {
        Listing::Object(object) => Some(object),
        Listing::CommonPrefix(_) => None,
    }
}

/// Returns the name under which a browser saves an object: the last part of its path.
fn download_name(path: &ObjectPath) -> Option<String> {
    path.as_str().rsplit('/').find(|part| !part.is_empty()).map(str::to_owned)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_object_is_saved_under_the_last_part_of_its_path() {
        let name = |path: &str| download_name(&ObjectPath::new(path).unwrap());
        assert_eq!(name("a/b/c.txt").as_deref(), Some("c.txt"));
        assert_eq!(name("a/b/").as_deref(), Some("b"));
        assert_eq!(name("///"), None);
    }
}
