//! The objects of an import's sources, as one stream of records ordered by destination path.

use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::pin::Pin;
use std::sync::Arc;

use braid_tree::{Record, RecordEncoder};
use braid_types::{
    AddressType, ChecksumSource, Code, Entry, Error, ObjectPath, PathPrefix, Result, content_type,
};
use bytes::Bytes;
use futures::future::BoxFuture;
use futures::{Stream, StreamExt, TryStreamExt, stream};

use super::intervals::Page;
use super::listing::pages;
use super::path_interval::{Mapping, PathInterval};
use super::record::ImportRecord;
use super::{ImportStore, Importable};
use crate::model::import_source::ImportSource;

/// Number of pages buffered for one source, however many there are.
const LEAST_PAGES: usize = 16;

/// Number of concurrent object lookups and listing starts.
const LOOKS: usize = 16;

/// Maximum number of empty prefixes named in an error.
const NAMED: usize = 5;

/// The content type that S3 reports for objects uploaded without one.
const UNNAMED_TYPE: &str = "binary/octet-stream";

pub(super) type Records = Pin<Box<dyn Stream<Item = Result<Record>> + Send>>;

/// The destinations of an import.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Places {
    /// Directories that the import replaces; none contains another.
    pub(super) replaced: Vec<PathPrefix>,
    /// Paths of single objects outside those directories.
    pub(super) beside: Vec<Bytes>,
}

impl Places {
    pub(super) fn of(sources: &[ImportSource]) -> Self {
        let mut places = Self::default();
        let mut directories: Vec<&PathPrefix> = sources.iter().filter_map(ImportSource::directory).collect();
        directories.sort();
        for directory in directories {
            let is_inside = |outer: &PathPrefix| directory.as_str().starts_with(outer.as_str());
            if !places.replaced.last().is_some_and(is_inside) {
                places.replaced.push(directory.clone());
            }
        }
        for source in sources {
            if let ImportSource::Object { destination, .. } = source
                && !places.replaced.iter().any(|outer| destination.as_str().starts_with(outer.as_str()))
            {
                places.beside.push(Bytes::copy_from_slice(destination.as_bytes()));
            }
        }
        places.beside.sort();
        places.beside.dedup();
        places
    }
}

impl ImportSource {
    /// Returns the destination directory, if the source is a prefix.
    fn directory(&self) -> Option<&PathPrefix> {
        match self {
            Self::Prefix { destination, .. } => Some(destination),
            Self::Object { .. } => None,
        }
    }

    pub(super) fn mapping(&self) -> Option<Mapping> {
        Some(Mapping::new(self.uri(), self.directory()?.as_str()))
    }

    pub(super) fn uri(&self) -> &str {
        match self {
            Self::Prefix { uri, .. } | Self::Object { uri, .. } => uri,
        }
    }
}

/// Returns the objects that the sources have in an interval, in strictly ascending path order. About `ahead` pages are buffered
/// for the reader, over all sources.
///
/// # Errors
/// [`Code::NothingToImport`] names the prefixes without objects, unless they are allowed. That shows only in the interval of all paths,
/// with which every import begins.
pub(super) async fn gather(
    store: &Arc<dyn ImportStore>,
    import: &ImportRecord,
    interval: &PathInterval,
    ahead: usize,
) -> Result<Records> {
    let sources = &import.sources;
    let prefixes = sources.iter().filter(|source| source.directory().is_some()).count();
    let buffer = (ahead / prefixes.max(1)).max(LEAST_PAGES).min(ahead);
    let mut streams: Vec<(usize, Records)> = Vec::new();
    for (number, source) in sources.iter().enumerate() {
        if let Some(mapping) = source.mapping()
            && let Some(addresses) = mapping.addresses(interval)
        {
            let listed = pages(Arc::clone(store), mapping.uri.clone(), addresses, buffer);
            let mut encoder = RecordEncoder::default();
            let records = listed.map_ok(move |page| stream::iter(records_of(page, &mapping, &mut encoder)));
            streams.push((number, Box::pin(records.try_flatten())));
        }
    }
    for (number, record) in single(store, sources, interval).await? {
        streams.push((number, Box::pin(stream::iter([Ok(record)]))));
    }
    let heads = begun(streams).await?;
    if heads.len() < sources.len() && interval.is_whole() && !import.allow_empty {
        return Err(without_objects(sources, &heads));
    }
    Ok(Box::pin(merged(heads)))
}

/// Reads the first record of each non-empty stream.
async fn begun(streams: Vec<(usize, Records)>) -> Result<Vec<Head>> {
    let firsts = streams.into_iter().map(|(number, mut rest)| async move {
        let first = rest.next().await.transpose()?;
        Ok::<_, Error>(first.map(|record| Head { record, number, rest }))
    });
    let firsts = stream::iter(firsts.collect::<Vec<_>>()).buffered(LOOKS);
    let heads: Vec<Option<Head>> = firsts.try_collect().await?;
    Ok(heads.into_iter().flatten().collect())
}

/// Returns the error that names the empty prefixes.
fn without_objects(sources: &[ImportSource], heads: &[Head]) -> Error {
    let has_objects = |number: usize| heads.iter().any(|head| head.number == number);
    let mut without = sources.iter().enumerate().filter(|(number, _)| !has_objects(*number));
    let uris: Vec<&str> = without.by_ref().take(NAMED).map(|(_, source)| source.uri()).collect();
    let more = match without.count() {
        0 => String::new(),
        more => format!(" and {more} more"),
    };
    let message = format!("no object has the prefix '{}'{more}: nothing was changed", uris.join("', '"));
    Error::new(Code::NothingToImport, uris.first().copied().unwrap_or_default(), message)
}

/// Returns the records of single objects, each with the index of its source.
async fn single(
    store: &Arc<dyn ImportStore>,
    sources: &[ImportSource],
    interval: &PathInterval,
) -> Result<Vec<(usize, Record)>> {
    let mut looks: Vec<BoxFuture<'static, Result<(usize, String, Importable)>>> = Vec::new();
    for (number, source) in sources.iter().enumerate() {
        if let ImportSource::Object { uri, destination } = source
            && interval.contains(destination.as_str())
        {
            let store = Arc::clone(store);
            let (uri, path) = (uri.clone(), destination.to_string());
            looks.push(Box::pin(async move {
                let object = store.find(&uri).await?;
                Ok((number, path, object))
            }));
        }
    }
    let (mut looks, mut encoder) = (stream::iter(looks).buffered(LOOKS), RecordEncoder::default());
    let mut records = Vec::new();
    while let Some((number, path, object)) = looks.try_next().await? {
        records.push((number, record(path, object, &mut encoder)?));
    }
    Ok(records)
}

/// Maps objects to their destination paths.
pub(super) fn records_of(page: Page, mapping: &Mapping, encoder: &mut RecordEncoder) -> Vec<Result<Record>> {
    let mut records = Vec::with_capacity(page.len());
    for object in page.into_iter().filter(|object| !mapping.is_marker(&object.address)) {
        records.push(record(mapping.path(&object.address), object, encoder));
    }
    records
}

fn record(path: String, object: Importable, encoder: &mut RecordEncoder) -> Result<Record> {
    let entry = Entry {
        content_type: content_type_of(&object),
        address: braid_types::blob_url::in_entry(object.address),
        address_type: AddressType::Full,
        size: object.size,
        checksum: object.etag,
        metadata: std::collections::BTreeMap::new(),
        mtime: object.mtime,
        checksum_source: ChecksumSource::Store,
    };
    let in_source = |error: Error| {
        let message = format!("'{}' cannot be imported: {}", entry.address, error.message());
        Error::new(error.code(), entry.address.clone(), message)
    };
    let path = ObjectPath::new(path).map_err(in_source)?;
    entry.check(path.as_str()).map_err(in_source)?;
    Ok(encoder.encode(path.as_bytes(), &entry))
}

/// Returns the content type from the store, or guesses it from the object's name, since S3 listings have
/// none.
fn content_type_of(object: &Importable) -> String {
    match &*object.content_type {
        "" | UNNAMED_TYPE => content_type::by_path(&object.address).unwrap_or_default().to_owned(),
        known => known.to_owned(),
    }
}

/// The first record of a stream that is being merged.
struct Head {
    record: Record,
    number: usize,
    rest: Records,
}

/// Orders heads by path, then by latest source first.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Rank(Bytes, Reverse<usize>);

impl Head {
    fn rank(&self) -> Rank {
        Rank(self.record.key.clone(), Reverse(self.number))
    }
}

impl PartialEq for Head {
    fn eq(&self, other: &Self) -> bool {
        self.rank() == other.rank()
    }
}

impl Eq for Head {}

impl PartialOrd for Head {
    fn partial_cmp(&self, other: &Self) -> Option<std::cmp::Ordering> {
        Some(self.cmp(other))
    }
}

impl Ord for Head {
    fn cmp(&self, other: &Self) -> std::cmp::Ordering {
        self.rank().cmp(&other.rank())
    }
}

/// Merges ordered streams. For equal paths, the source with the highest index wins.
fn merged(heads: Vec<Head>) -> impl Stream<Item = Result<Record>> + Send {
    async_stream::try_stream! {
        let mut heads: BinaryHeap<_> = heads.into_iter().map(Reverse).collect();
        let mut last: Option<Bytes> = None;
        while let Some(Reverse(Head { record, number, mut rest })) = heads.pop() {
            if let Some(next) = rest.next().await {
                heads.push(Reverse(Head { record: next?, number, rest }));
            }
            if last.as_ref() != Some(&record.key) {
                last = Some(record.key.clone());
                yield record;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn object(path: &str) -> ImportSource {
        ImportSource::Object { uri: "s3://b/o".into(), destination: ObjectPath::new(path).unwrap() }
    }

    fn directory(path: &str) -> ImportSource {
        ImportSource::Prefix { uri: "s3://b/p/".into(), destination: PathPrefix::new(path).unwrap() }
    }

    #[test]
    fn content_types_are_the_stores_or_those_of_names() {
        for (address, known, expected) in [
            ("s3://b/raw/a.csv", "", "text/csv"),
            ("s3://b/raw/a.csv", "binary/octet-stream", "text/csv"),
            ("s3://b/raw/a.csv", "text/plain", "text/plain"),
            ("s3://b.csv/raw/a", "", ""),
        ] {
            let object = Importable {
                address: address.to_owned(),
                size: 1,
                etag: "e".to_owned(),
                content_type: known.to_owned(),
                mtime: braid_types::Time::from_seconds(1),
            };
            let entry =
                record("a".to_owned(), object, &mut RecordEncoder::default()).unwrap().entry().unwrap();
            assert_eq!(entry.content_type, expected, "{address} {known}");
        }
    }

    #[test]
    fn directories_in_others_and_objects_in_directories_have_no_place_of_their_own() {
        let places =
            Places::of(&[object("z"), directory("b/"), object("b/x"), directory("b/c/"), directory("a/")]);
        let replaced: Vec<&str> = places.replaced.iter().map(PathPrefix::as_str).collect();
        assert_eq!((replaced, places.beside), (vec!["a/", "b/"], vec![Bytes::from("z")]));
        let all = Places::of(&[directory("b/"), directory(""), object("z")]);
        assert_eq!((all.replaced.len(), all.beside.len()), (1, 0));
    }
}
