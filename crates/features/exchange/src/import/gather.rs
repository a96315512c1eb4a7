//! The objects of an import's sources, as one stream of records ordered by destination path.
//!
//! A prefix is listed only when the merge comes near its destination, so the number of open listings does not grow with that of the sources.

use std::cmp::Reverse;
use std::collections::{BTreeSet, BinaryHeap};
use std::pin::Pin;
use std::sync::Arc;

use braid_catalog::{ImportSource, ImportStore, Importable};
use braid_tree::{Record, RecordEncoder};
use braid_types::{
    AddressType, ChecksumSource, Code, Entry, Error, ObjectPath, PathPrefix, Result, content_type,
};
use bytes::Bytes;
use futures::future::{BoxFuture, try_join_all};
use futures::{Stream, StreamExt, TryStreamExt, stream};

use super::intervals::Page;
use super::listing::Lister;
use super::path_interval::{Mapping, PathInterval};
use super::prefixes::{MAX_OVERLAP, Prefix, Prefixes};
use super::record::ImportRecord;

/// Number of pages buffered for one source, however many there are.
const LEAST_PAGES: usize = 16;

/// Number of objects that the pages of all listings have together, if more than [`MAX_OVERLAP`] are merged at once.
const CROWDED_OBJECTS: usize = MAX_OVERLAP * 1000;

/// Number of concurrent object lookups and listing starts.
const LOOKS: usize = 16;

/// Maximum number of empty prefixes named in an error.
const NAMED: usize = 5;

/// The content type that S3 reports for objects uploaded without one.
const UNNAMED_TYPE: &str = "binary/octet-stream";

pub(super) type Records = Pin<Box<dyn Stream<Item = Result<Record>> + Send>>;

/// The destinations of an import.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct ImportDestinations {
    /// Directories that the import replaces; none contains another.
    pub(super) replaced: Vec<PathPrefix>,
    /// Paths of single objects outside those directories.
    pub(super) beside: Vec<Bytes>,
}

impl ImportDestinations {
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

pub(super) fn map_source(source: &ImportSource) -> Option<Mapping> {
    Some(Mapping::new(source.uri(), source.directory()?.as_str()))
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
    let prefixes = Prefixes::of(sources, interval);
    let looks = LOOKS.min(ahead);
    let lister = choose_lister(store, &prefixes, looks, ahead);
    let singles = single(store, sources, interval).await?.into_iter();
    let mut heads: Vec<_> =
        singles.map(|(number, record)| Head { record, number, rest: Box::pin(stream::empty()) }).collect();
    let Prefixes(mut first) = prefixes;
    let later = first.split_off(looks.min(first.len()));
    let begun: Vec<_> = first.into_iter().map(|prefix| begin(lister.clone(), prefix)).collect();
    heads.extend(try_join_all(begun).await?.into_iter().flatten());
    if interval.is_whole() && !import.allow_empty {
        let mut filled = find_filled(&**store, &later).await?;
        filled.extend(heads.iter().map(|head| head.number));
        if filled.len() < sources.len() {
            return Err(without_objects(sources, &filled));
        }
    }
    Ok(Box::pin(merged(heads, later, lister, looks)))
}

/// Shares the pages that may be buffered among the listings that are open at once, of which `looks` are not needed yet.
fn choose_lister(store: &Arc<dyn ImportStore>, prefixes: &Prefixes, looks: usize, ahead: usize) -> Lister {
    let overlap = prefixes.overlap();
    if overlap > MAX_OVERLAP {
        return Lister::new(Arc::clone(store), 1, CROWDED_OBJECTS / overlap);
    }
    let open = prefixes.0.len().clamp(1, overlap + looks);
    Lister::new(Arc::clone(store), (ahead / open).max(LEAST_PAGES).min(ahead), usize::MAX)
}

/// Opens the listing of a prefix, and reads its first record.
async fn begin(lister: Lister, prefix: Prefix) -> Result<Option<Head>> {
    let Prefix { number, mapping, addresses } = prefix;
    let (listed, mut encoder) = (lister.pages(mapping.uri.clone(), addresses), RecordEncoder::default());
    let pages = listed.map_ok(move |page| stream::iter(records_of(page, &mapping, &mut encoder)));
    let mut rest: Records = Box::pin(pages.try_flatten());
    Ok(rest.try_next().await?.map(|record| Head { record, number, rest }))
}

/// Returns the numbers of the prefixes that have an object. It keeps none of their pages.
async fn find_filled(store: &dyn ImportStore, prefixes: &[Prefix]) -> Result<BTreeSet<usize>> {
    let looks: Vec<_> = prefixes.iter().map(|prefix| has_objects(store, &prefix.mapping)).collect();
    let answers: Vec<bool> = stream::iter(looks).buffered(LOOKS).try_collect().await?;
    Ok(prefixes
        .iter()
        .zip(answers)
        .filter_map(|(prefix, is_filled)| is_filled.then_some(prefix.number))
        .collect())
}

async fn has_objects(store: &dyn ImportStore, mapping: &Mapping) -> Result<bool> {
    match &store.list(&mapping.uri, None).await?[..] {
        [only] if mapping.is_marker(&only.address) => {
            Ok(!store.list(&mapping.uri, Some(&only.address)).await?.is_empty())
        }
        page => Ok(!page.is_empty()),
    }
}

/// Returns the error that names the sources which are not `filled`.
fn without_objects(sources: &[ImportSource], filled: &BTreeSet<usize>) -> Error {
    let mut without = sources.iter().enumerate().filter(|(number, _)| !filled.contains(number));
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

/// Merges ordered streams with the listings of the `later` prefixes, of which `looks` are opened ahead. For equal paths, the source
/// with the highest index wins.
fn merged(
    heads: Vec<Head>,
    later: Vec<Prefix>,
    lister: Lister,
    looks: usize,
) -> impl Stream<Item = Result<Record>> + Send {
    let starts: Vec<_> = later.iter().map(|prefix| Bytes::from(prefix.mapping.path_prefix.clone())).collect();
    let mut starts = starts.into_iter().peekable();
    let mut later =
        stream::iter(later).map(move |prefix| begin(lister.clone(), prefix)).buffered(looks).boxed();
    let mut heads: BinaryHeap<_> = heads.into_iter().map(Reverse).collect();
    let mut last: Option<Bytes> = None;
    async_stream::try_stream! {
        loop {
            let least = heads.peek().map(|Reverse(head)| &head.record.key);
            if starts.next_if(|start| least.is_none_or(|least| start <= least)).is_some() {
                let opened = later.try_next().await?;
                heads.extend(opened.flatten().map(Reverse));
                continue;
            }
            let Some(Reverse(Head { record, number, mut rest })) = heads.pop() else { break };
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
        let places = ImportDestinations::of(&[
            object("z"),
            directory("b/"),
            object("b/x"),
            directory("b/c/"),
            directory("a/"),
        ]);
        let replaced: Vec<&str> = places.replaced.iter().map(PathPrefix::as_str).collect();
        assert_eq!((replaced, places.beside), (vec!["a/", "b/"], vec![Bytes::from("z")]));
        let all = ImportDestinations::of(&[directory("b/"), directory(""), object("z")]);
        assert_eq!((all.replaced.len(), all.beside.len()), (1, 0));
    }
}
