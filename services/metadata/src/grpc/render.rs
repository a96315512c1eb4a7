//! Conversion of the service's responses to those of gRPC.

use braid_service::extend::{LookedUpObject, StatResults};
use braid_service::{Batches, Caller, Messages};
use braid_wire::{proto, status_from_error};
use futures::stream::{self, BoxStream};
use futures::{FutureExt, StreamExt, TryStreamExt};
use prost::Message;
use tonic::{Response, Status};

use super::batch_responses::{Abridge, abridge_to_fit};

/// The result of a call.
pub(super) type Answer<T> = Result<Response<T>, Status>;

/// The response stream of a call.
pub(super) type Answers<W> = BoxStream<'static, Result<W, Status>>;

pub(super) fn message<T, W: From<T>>(_: &Caller, response: T) -> Answer<W> {
    Ok(Response::new(response.into()))
}

/// Renders either form of `StatObjects`. The results of lookups that do not fit stay empty.
pub(super) fn stat_results(caller: &Caller, results: StatResults) -> Answer<proto::StatObjectsResponse> {
    /// Below the 4 MiB that gRPC clients take by default.
    const RESULTS_BYTES: usize = 3 << 20;

    let results = match results {
        StatResults::Summaries(summaries) => return message(caller, summaries),
        StatResults::Lookups(results) => results,
    };
    let mut room = RESULTS_BYTES;
    let results = results.into_iter().map(|found| {
        let result = proto::LookupResult::new(found.map(|found| match found {
            LookedUpObject::Object(object) => proto::lookup_result::Result::Object(object.into()),
            LookedUpObject::Download(download) => proto::lookup_result::Result::Download(download.into()),
        }));
        let Some(left) = room.checked_sub(result.encoded_len()) else {
            return proto::LookupResult::default();
        };
        room = left;
        result
    });
    Ok(Response::new(proto::StatObjectsResponse { objects: Vec::new(), results: results.collect() }))
}

/// Renders the results of a batch of writes, abridged if the caller would refuse them.
pub(super) fn fitted<T, W: From<T> + Abridge>(caller: &Caller, response: T) -> Answer<W> {
    Ok(abridge_to_fit(caller, Response::new(response.into())))
}

/// Renders a stream. Its warnings are in its trailers.
pub(super) fn messages<W: Send + 'static>(caller: &Caller, messages: Messages<W>) -> Answer<Answers<W>> {
    let warnings = caller.warnings.clone();
    let trailers = async move {
        let mut status = Status::ok("");
        warnings.pass_on(status.metadata_mut().as_mut());
        // A status is how a handler sets trailers, also those of a success.
        stream::iter((!status.metadata().is_empty()).then_some(Err(status)))
    };
    let answers = messages.map_err(|error| status_from_error(&error));
    Ok(Response::new(answers.chain(trailers.flatten_stream()).boxed()))
}

pub(super) fn batches<I: 'static, W: From<Vec<I>> + Send + 'static>(
    caller: &Caller,
    batches: Batches<I>,
) -> Answer<Answers<W>> {
    messages(caller, batches.map_ok(W::from).boxed())
}

pub(super) fn with_warning<W>(caller: &Caller, mut response: Response<W>) -> Response<W> {
    caller.warnings.pass_on(response.metadata_mut().as_mut());
    response
}
