//! Conversion of a gRPC request to its caller and its typed request.

use braid_auth::Principal;
use braid_service::Caller;
use braid_service::extend::{
    BatchedLookup, Deadline, LinkEach, MessageSize, RemoteClient, StatBatch, check_count,
};
use braid_types::{Code, Error};
use braid_wire::{Mutation, proto};
use http::HeaderMap;
use http::header::USER_AGENT;
use tonic::Request;

/// The header of a caller that takes messages of [`proto::MAX_MESSAGE_BYTES`].
const ACCEPT_LARGE: &str = "braid-accept-large";

/// Parses a request without a request id.
pub(super) fn parse<W, R: TryFrom<W, Error = Error>>(request: Request<W>) -> Result<(Caller, R), Error> {
    let (caller, message) = split(request);
    Ok((caller, R::try_from(message)?))
}

/// Parses a request that can have a request id.
pub(super) fn write<W: Mutation, R: TryFrom<W, Error = Error>>(
    request: Request<W>,
) -> Result<(Caller, R), Error> {
    let request_id = request.get_ref().request_id()?;
    let (caller, request) = parse(request)?;
    Ok((Caller { request_id, ..caller }, request))
}

/// Parses independent links. One that is invalid fails alone.
pub(super) fn link_each(request: Request<proto::LinkEachRequest>) -> Result<(Caller, LinkEach), Error> {
    let (caller, message) = split(request);
    let link = |call: proto::LinkUploadRequest| {
        let id = call.request_id()?;
        Ok((call.try_into()?, id))
    };
    Ok((caller, LinkEach(message.calls.into_iter().map(link).collect())))
}

/// Parses either form of `StatObjects`. A lookup that is invalid fails alone.
pub(super) fn stat_batch(request: Request<proto::StatObjectsRequest>) -> Result<(Caller, StatBatch), Error> {
    let (caller, message) = split(request);
    if message.lookups.is_empty() {
        return Ok((caller, StatBatch::Summaries(message.try_into()?)));
    }
    let proto::StatObjectsRequest { repository, reference, paths, lookups } = message;
    if !paths.is_empty() {
        return Err(Error::new(
            Code::InvalidArgument,
            "lookups",
            "only one of 'paths' and 'lookups' may be given",
        ));
    }
    check_count("lookups", lookups.len(), braid_wire::MAX_LOOKUPS)?;
    // The names are checked first, because each lookup gets a copy of them.
    let names = proto::StatObjectsRequest { repository, reference, ..Default::default() };
    braid_wire::StatObjects::try_from(names.clone())?;
    let lookup = |proto::Lookup { path, with_url }| {
        let single = proto::StatObjectRequest {
            repository: names.repository.clone(),
            reference: names.reference.clone(),
            path,
        };
        Ok(BatchedLookup { object: single.try_into()?, with_url })
    };
    Ok((caller, StatBatch::Lookups(lookups.into_iter().map(lookup).collect())))
}

/// Returns the size of the messages that a caller from the network takes. The Rust client takes large ones.
pub(super) fn message_size(headers: &HeaderMap) -> MessageSize {
    let agent = headers.get(USER_AGENT).and_then(|agent| agent.to_str().ok()).unwrap_or_default();
    let is_braid = agent.starts_with("braid-client/");
    if is_braid || headers.contains_key(ACCEPT_LARGE) { MessageSize::Large } else { MessageSize::Stock }
}

fn split<W>(request: Request<W>) -> (Caller, W) {
    let (metadata, extensions, message) = request.into_parts();
    (caller(metadata.into_headers(), extensions), message)
}

fn caller(headers: HeaderMap, mut extensions: http::Extensions) -> Caller {
    let principal: Principal = extensions.remove().expect("no call gets here without a principal");
    let message_size = extensions.remove().unwrap_or(MessageSize::InProcess);
    let mut caller = Caller::new(principal);
    caller.read_cache_headers(&headers);
    Caller {
        accepts_inline: headers.contains_key(proto::ACCEPT_INLINE),
        omits_generations: headers.contains_key(proto::OMIT_GENERATIONS),
        pages_by_name: headers.contains_key(proto::PAGE_BY_NAME),
        remote: Some(RemoteClient { deadline: Deadline::of(&headers), message_size, headers }),
        ..caller
    }
}
