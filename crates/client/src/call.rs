//! Call handling: credentials, deadlines, request ids, retries and streams.

use std::future::Future;
use std::task::{Poll, ready};
use std::time::Duration;

use braid_types::{Code, Error, RequestId};
use braid_wire::rpc::{Rpc, Streaming, Unary};
use braid_wire::{Call, Mutation, PREFER_CACHE_HEADER, ZONE_HEADER, error_from_status, proto};
use bytes::Bytes;
use futures::StreamExt;
use futures::stream::{self, BoxStream};
use prost::Message;
use tonic::metadata::MetadataValue;
use tonic::{Request, Status};

use crate::client::Client;
use crate::credentials::Proof;
use crate::encoded::Encoded;
use crate::id_prefixes::BranchKey;

/// A stream of response items, in the server's order. It ends after the first error.
///
/// Listings, diffs, logs and the like go on if their node or their snapshot is lost, and still show one state. They fail if
/// what they have given has changed by then.
pub type Entries<T> = BoxStream<'static, Result<T, Error>>;

impl Client {
    /// Makes a call with the time limit and the retries of its row in the table of requests. A write gets a new request id.
    pub(crate) fn call<M: Message, A: Message + Default, T: TryFrom<A, Error = Error>>(
        &self,
        rpc: Unary<M, A>,
        request: impl Into<M>,
    ) -> impl Future<Output = Result<T, Error>> {
        self.response::<A, T>(self.encode_with_new_id(rpc, request.into()))
    }

    /// Like `call`, for a change of objects on a branch. Its id begins as the server has last suggested.
    pub(crate) fn call_on<M: Message + Mutation, A: Message + Default, T: TryFrom<A, Error = Error>>(
        &self,
        branch: BranchKey,
        rpc: Unary<M, A>,
        request: impl Into<M>,
    ) -> impl Future<Output = Result<T, Error>> {
        let mut message = request.into();
        message.set_request_id(&self.fresh_request_id_on(&branch));
        self.response::<A, T>(Encoded { branch: Some(branch), ..encode(rpc, &message) })
    }

    /// Like `call`, under the caller's request id: repeated calls take effect once.
    pub(crate) async fn call_as<M: Message + Mutation, A: Message + Default, T: TryFrom<A, Error = Error>>(
        &self,
        id: &RequestId,
        rpc: Unary<M, A>,
        mut message: M,
    ) -> Result<T, Error> {
        message.set_request_id(id);
        self.response::<A, T>(encode(rpc, &message)).await
    }

    /// Like `call`, but leaves both messages as they are, for a caller that retries by itself.
    pub(crate) async fn send_once<M: Message, A: Message + Default>(
        &self,
        rpc: Unary<M, A>,
        message: &M,
    ) -> Result<A, Error> {
        decode(self.send_encoded_once(encode(rpc, message)).await?, rpc.properties.kind.effect())
    }

    /// This is compiled once for each type of response, not for each RPC.
    async fn response<A: Message + Default, T: TryFrom<A, Error = Error>>(
        &self,
        call: Encoded,
    ) -> Result<T, Error> {
        let effect = call.effect();
        let message: A = decode(self.send_encoded(call).await?, effect)?;
        answer(message).map_err(|error| match effect {
            Call::Read => error,
            Call::Write => error.that_may_have_happened(),
        })
    }

    fn encode_with_new_id<M: Message, A, const IS_STREAM: bool>(
        &self,
        rpc: Rpc<M, A, IS_STREAM>,
        mut message: M,
    ) -> Encoded {
        if let Some(set_request_id) = rpc.set_request_id {
            set_request_id(&mut message, &self.fresh_request_id());
        }
        encode(rpc, &message)
    }

    pub(crate) fn named<M: Mutation>(&self, mut message: M) -> M {
        message.set_request_id(&self.fresh_request_id());
        message
    }

    pub(crate) fn request<M>(&self, message: M, proof: Option<Proof>) -> Request<M> {
        let mut request = Request::new(message);
        request.extensions_mut().clone_from(self.extensions());
        if let Some(Proof::Header(value)) = proof {
            request.metadata_mut().insert("authorization", value);
        }
        let options = [
            (proto::ACCEPT_INLINE, self.accepts_inline),
            (proto::OMIT_GENERATIONS, self.omits_generations),
            (proto::PAGE_BY_NAME, self.pages_by_name),
            (PREFER_CACHE_HEADER, self.prefers_cache),
        ];
        if let Some(zone) = &self.zone {
            request.metadata_mut().insert(ZONE_HEADER, zone.clone());
        }
        for (header, _) in options.into_iter().filter(|(_, is_set)| *is_set) {
            request.metadata_mut().insert(header, MetadataValue::from_static("1"));
        }
        braid_trace_context::inject(request.metadata_mut().as_mut());
        request
    }

    /// Opens a stream of batches and yields their items. A write gets a new request id.
    pub(crate) fn stream<M, A, T>(&self, rpc: Streaming<M, A>, request: impl Into<M>) -> Entries<T>
    where
        M: Message,
        A: Message + Default,
        T: Send + 'static,
        Vec<T>: TryFrom<A, Error = Error>,
    {
        items::<A, T>(self.open(self.encode_with_new_id(rpc, request.into())), rpc.properties.kind.effect())
    }

    /// Like `stream`, but keeps the message's request id.
    pub(crate) fn stream_message<M, A, T>(&self, rpc: Streaming<M, A>, message: &M) -> Entries<T>
    where
        M: Message,
        A: Message + Default,
        T: Send + 'static,
        Vec<T>: TryFrom<A, Error = Error>,
    {
        items::<A, T>(self.open(encode(rpc, message)), rpc.properties.kind.effect())
    }
}

/// Converts a response to its typed form.
pub(crate) fn answer<A, T: TryFrom<A, Error = Error>>(wire: A) -> Result<T, Error> {
    T::try_from(wire).map_err(|error| malformed(error.message()))
}

/// Converts the response to a mutation. The mutation took effect even if the response is invalid.
pub(crate) fn done<A, T: TryFrom<A, Error = Error>>(wire: A) -> Result<T, Error> {
    answer(wire).map_err(Error::that_may_have_happened)
}

/// Returns the error for a response that violates the contract.
pub(crate) fn malformed(reason: &str) -> Error {
    Error::new(Code::Internal, "server", format!("invalid response from the server: {reason}"))
}

pub(crate) async fn within<T>(
    timeout: Duration,
    kind: Call,
    call: impl Future<Output = Result<T, Status>>,
) -> Result<T, Error> {
    match tokio::time::timeout(timeout, call).await {
        Ok(answered) => answered.map_err(|status| error_from_status(&status, kind)),
        Err(_) => {
            let message = format!("the server did not answer within {timeout:?}");
            Err(error_from_status(&Status::deadline_exceeded(message), kind))
        }
    }
}

fn encode<M: Message, A, const IS_STREAM: bool>(rpc: Rpc<M, A, IS_STREAM>, message: &M) -> Encoded {
    Encoded {
        path: rpc.path,
        message: message.encode_to_vec().into(),
        properties: rpc.properties,
        branch: None,
    }
}

fn decode<A: Message + Default>(message: Bytes, kind: Call) -> Result<A, Error> {
    A::decode(message).map_err(|error| error_from_status(&Status::internal(error.to_string()), kind))
}

/// Yields the items of a stream of batches. Nothing follows an error.
fn items<A, T>(batches: Entries<Bytes>, kind: Call) -> Entries<T>
where
    A: Message + Default,
    T: Send + 'static,
    Vec<T>: TryFrom<A, Error = Error>,
{
    let (mut batches, mut batch) = (Some(batches), Vec::new().into_iter());
    Box::pin(stream::poll_fn(move |context| {
        loop {
            if let Some(item) = batch.next() {
                return Poll::Ready(Some(Ok(item)));
            }
            let Some(open) = &mut batches else { return Poll::Ready(None) };
            match ready!(open.poll_next_unpin(context))
                .map(|message| answer::<A, Vec<T>>(decode(message?, kind)?))
            {
                Some(Ok(items)) => batch = items.into_iter(),
                end => {
                    batches = None;
                    return Poll::Ready(end.and_then(Result::err).map(Err));
                }
            }
        }
    }))
}

/// Rejects a response whose number of items differs from the request's.
pub(crate) fn as_many<T>(asked: usize, answered: Vec<T>) -> Result<Vec<T>, Error> {
    if answered.len() == asked {
        return Ok(answered);
    }
    Err(malformed(&format!("it has {} items, expected {asked}", answered.len())))
}
