//! The cache of objects' data on workers.

use std::future::ready;
use std::ops::Range;
use std::sync::Arc;

use braid_cache::{DataObject, DataWorkers, WarmedBlocks};
use braid_catalog::Listing;
use braid_policy::PathFilter;
use braid_service::extend::{CachedUrls, Namespaces, build_list_request, open_cached_urls, stream_listing};
use braid_service::{Caller, Service};
use braid_types::erasure::{DataRef, ErasedData};
use braid_types::{Code, Error, ObjectPath};
use braid_wire::{WarmData, WarmDataProgress};
use futures::stream::{self, BoxStream};
use futures::{Stream, StreamExt, TryStreamExt};

/// Pieces in flight for each worker, and for all of them.
const PIECES_PER_WORKER: usize = 16;
const MAX_PIECES: usize = 512;

/// A step of warming.
enum WarmingStep {
    /// An object that is never cached.
    Skip,
    Erased(Error),
    Load(Arc<(ObjectPath, DataObject)>, Range<u64>),
}

/// What a step did.
enum WarmingStepResult {
    Skipped,
    Erased(Error),
    Loaded { bytes: u64, is_last: bool, warmed: WarmedBlocks },
}

/// Loads the data of all objects under a prefix into the workers' cache, and streams the totals so far. The work advances as
/// the response is read. If an object was erased, all others are loaded before the stream ends with its error.
pub(crate) async fn warm_data(
    service: &Service,
    caller: &Caller,
    request: WarmData,
) -> Result<impl Stream<Item = Result<WarmDataProgress, Error>> + Send + use<>, Error> {
    let urls = open_cached_urls(service, service.storage_history(&request.repository).await?);
    let urls = urls.filter(|urls| !urls.workers.names().is_empty()).ok_or_else(no_data_cache)?;
    let list = build_list_request(request.prefix, None, None, None);
    let listed =
        stream_listing(service, caller, &request.repository, &request.reference, &list, PathFilter::ALL)
            .await?;
    Ok(warm(urls, Arc::clone(&service.namespaces), listed.boxed()))
}

fn no_data_cache() -> Error {
    let message =
        "no worker of this server caches data: start workers with --data-cache-bytes and --data-listen";
    Error::new(Code::PreconditionFailed, "workers", message)
}

fn warm(
    urls: CachedUrls,
    namespaces: Arc<Namespaces>,
    listed: BoxStream<'static, Result<Listing, Error>>,
) -> BoxStream<'static, Result<WarmDataProgress, Error>> {
    let workers = Arc::clone(&urls.workers);
    let mut totals = WarmDataProgress { limit_bytes: workers.limit_bytes(), ..WarmDataProgress::default() };
    let first = stream::once(ready(Ok(totals.clone())));
    let in_flight = (workers.names().len() * PIECES_PER_WORKER).clamp(1, MAX_PIECES);
    let steps = listed.map_ok(move |listing| steps(&urls, &namespaces.erased(), listing)).try_flatten();
    let mut done =
        steps.map_ok(move |step| take(Arc::clone(&workers), step)).try_buffer_unordered(in_flight).boxed();
    let progress = async_stream::try_stream! {
        let mut outcome: Result<(), Error> = Ok(());
        while let Some(step) = done.try_next().await? {
            add(&mut totals, &step);
            if let WarmingStepResult::Erased(error) = step {
                outcome = outcome.and(Err(error));
            }
            yield totals.clone();
        }
        outcome?;
    };
    first.chain(progress).boxed()
}

fn steps(
    urls: &CachedUrls,
    erased: &ErasedData,
    listing: Listing,
) -> BoxStream<'static, Result<WarmingStep, Error>> {
    let Listing::Object(object) = listing else { return stream::empty().boxed() };
    if let Err(error) = erased.check(DataRef::of(&object.namespace, &object.entry), object.path.as_str()) {
        return stream::once(ready(Ok(WarmingStep::Erased(error)))).boxed();
    }
    let Some(data) = urls.data_object(&object.entry, &object.namespace) else {
        return stream::once(ready(Ok(WarmingStep::Skip))).boxed();
    };
    let (pieces, object) = (data.pieces(), Arc::new((object.path, data)));
    stream::iter(pieces.map(move |piece| Ok(WarmingStep::Load(Arc::clone(&object), piece)))).boxed()
}

async fn take(workers: Arc<DataWorkers>, step: WarmingStep) -> Result<WarmingStepResult, Error> {
    let (object, piece) = match step {
        WarmingStep::Skip => return Ok(WarmingStepResult::Skipped),
        WarmingStep::Erased(error) => return Ok(WarmingStepResult::Erased(error)),
        WarmingStep::Load(object, piece) => (object, piece),
    };
    let (path, data) = &*object;
    let span = data.span(&piece);
    let warmed = workers.warm(data, piece).await.map_err(|error| {
        Error::new(error.code(), path.as_str(), format!("the data of '{path}' cannot be cached: {error}"))
    })?;
    Ok(WarmingStepResult::Loaded { bytes: span.end - span.start, is_last: span.end == data.size, warmed })
}

fn add(totals: &mut WarmDataProgress, done: &WarmingStepResult) {
    match *done {
        WarmingStepResult::Skipped | WarmingStepResult::Erased(_) => totals.skipped_objects += 1,
        WarmingStepResult::Loaded { bytes, warmed: WarmedBlocks { are_kept: false, .. }, .. } => {
            totals.unkept_bytes += bytes;
        }
        WarmingStepResult::Loaded { bytes, is_last, warmed } => {
            totals.objects += u64::from(is_last);
            totals.bytes += bytes;
            totals.fetched_bytes += warmed.fetched_bytes;
        }
    }
}
