//! Independent lookups at one ref. Each is a request of its own, with its permissions, admission and audit record. They share
//! only the opening of the ref, which the first that is allowed to run does for all.

use braid_catalog::{ObjectLookup, open_object_lookup};
use braid_types::Error;
use braid_wire as wire;
use futures::{FutureExt, StreamExt, TryFutureExt, stream};
use tokio::sync::OnceCell;

use crate::call::{Reply, call};
use crate::convert;
use crate::data::downloads::prepare_downloads;
use crate::permissions::{Permissions, find_missing_permission};
use crate::service::Service;
use crate::service::caller::Caller;

/// Maximum number of the lookups of one call that run concurrently.
const PARALLEL: usize = 64;

/// The two forms of gRPC's `StatObjects`.
pub enum StatBatch {
    /// Asks for the summaries of the objects at some paths.
    Summaries(wire::StatObjects),
    /// Each is a lookup at the same ref, or the reason why it could not be parsed.
    Lookups(Vec<Result<BatchedLookup, Error>>),
}

/// The response to each form.
pub enum StatResults {
    /// The summaries of the objects that exist.
    Summaries(Vec<wire::ObjectSummary>),
    /// The result of each lookup, in the order of the request.
    Lookups(Vec<Result<LookedUpObject, Error>>),
}

/// One item of a batch of lookups.
pub struct BatchedLookup {
    /// The object to look up.
    pub object: wire::StatObject,
    /// Whether the caller also wants a URL for its data.
    pub with_url: bool,
}

/// What a lookup has found.
pub enum LookedUpObject {
    /// The object alone.
    Object(wire::Object),
    /// The object with the way to its data.
    Download(wire::Download),
}

/// What the lookups of one call share.
struct Shared<'a> {
    paths: Vec<&'a str>,
    opened: OnceCell<Result<ObjectLookup, Error>>,
}

/// Answers either form of `StatObjects`, in the order of the request.
pub(crate) fn stat_batch<'a>(
    service: &'a Service,
    caller: &'a Caller,
    request: StatBatch,
) -> Reply<'a, StatResults> {
    match request {
        StatBatch::Summaries(request) => {
            service.stat_objects(caller, request).map_ok(StatResults::Summaries).boxed()
        }
        StatBatch::Lookups(lookups) => look_up_each(service, caller, lookups).boxed(),
    }
}

async fn look_up_each(
    service: &Service,
    caller: &Caller,
    lookups: Vec<Result<BatchedLookup, Error>>,
) -> Result<StatResults, Error> {
    let paths = lookups.iter().flatten().map(|lookup| lookup.object.path.as_str()).collect();
    let shared = &Shared { paths, opened: OnceCell::new() };
    let mut results = Vec::with_capacity(lookups.len());
    for lookup in &lookups {
        results.push(async move {
            look_up_one(service, caller, lookup.as_ref().map_err(Error::clone)?, shared).await
        });
    }
    let results: Vec<_> = stream::iter(results).buffered(PARALLEL).collect().await;
    // Metrics and load balancers see only the status of the call, so an outage must show there.
    if let Some(Err(first)) = results.first()
        && results.iter().all(|result| result.as_ref().err() == Some(first))
    {
        return Err(first.clone());
    }
    Ok(StatResults::Lookups(results))
}

async fn look_up_one(
    service: &Service,
    caller: &Caller,
    lookup: &BatchedLookup,
    shared: &Shared<'_>,
) -> Result<LookedUpObject, Error> {
    let wire::StatObject { repository, reference, path } = &lookup.object;
    // What one lookup learns about the ref must not change the permissions of another.
    let apart =
        find_missing_permission(&caller.principal, &lookup.object.permissions()).is_some().then(|| {
            let mut apart = Box::new(caller.clone());
            apart.principal.rights = apart.principal.rights.for_request();
            apart
        });
    let caller = apart.as_deref().unwrap_or(caller);
    let find = move || async move {
        let open = || open_object_lookup(&service.catalog, caller, repository, reference, &shared.paths);
        shared.opened.get_or_init(open).await.as_ref().map_err(Error::clone)?.stat(path).await
    };
    if !lookup.with_url {
        let call = call!(STAT_OBJECT, repository);
        let handle =
            move |_| find().map_ok(move |found| convert::object(found, &service.namespaces.erased()));
        return service.read(caller, call, lookup.object.clone(), handle).await.map(LookedUpObject::Object);
    }
    let request = wire::GetDownloadUrl {
        repository: repository.clone(),
        reference: reference.clone(),
        path: path.clone(),
        with_origin: false,
    };
    let handle = move |_| async move {
        let object = find().await?;
        prepare_downloads(service, caller, repository, caller.accepts_inline).await?.download(object).await
    };
    let call = call!(GET_DOWNLOAD_URL, repository);
    service.read(caller, call, request, handle).await.map(LookedUpObject::Download)
}
