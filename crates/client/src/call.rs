//! Call handling: credentials, deadlines, request ids, retries and streams.

use std::future::Future;
use std::time::Duration;

use braid_types::{Code, Error, RequestId};
use braid_wire::{Call, Mutation, Page, error_from_status};
use futures::stream::{self, BoxStream};
use futures::{StreamExt, TryStreamExt};
use tonic::{Request, Response, Status, Streaming};

use crate::client::Client;

/// A stream of response items, in the server's order. It ends after the first error.
pub type Entries<T> = BoxStream<'static, Result<T, Error>>;

/// The items of one batch.
type Items<T> = stream::Iter<std::vec::IntoIter<Result<T, Error>>>;

impl Client {
    /// Sends a read-only call.
    pub(crate) async fn read<M, A, F>(&self, message: M, call: impl Fn(Request<M>) -> F) -> Result<A, Error>
    where
        M: Clone,
        F: Future<Output = Result<Response<A>, Status>>,
    {
        self.unary(message, Call::Read, self.timeouts().call, call).await
    }

    /// Like `read`, for a call whose work grows with the branch.
    pub(crate) async fn read_long<M, A, F>(
        &self,
        message: M,
        call: impl Fn(Request<M>) -> F,
    ) -> Result<A, Error>
    where
        M: Clone,
        F: Future<Output = Result<Response<A>, Status>>,
    {
        self.unary(message, Call::Read, self.timeouts().commit, call).await
    }

    /// Sends a mutating call under a new request id.
    pub(crate) async fn mutate<M, A, F>(&self, message: M, call: impl Fn(Request<M>) -> F) -> Result<A, Error>
    where
        M: Mutation + Clone,
        F: Future<Output = Result<Response<A>, Status>>,
    {
        self.unary(self.named(message), Call::Write, self.timeouts().call, call).await
    }

    /// Sends a mutating call that has no request id, without retries.
    pub(crate) async fn once<M, A, F>(&self, message: M, call: impl Fn(Request<M>) -> F) -> Result<A, Error>
    where
        F: Future<Output = Result<Response<A>, Status>>,
    {
        self.attempt(message, Call::Write, self.timeouts().call, call).await
    }

    /// Like `mutate`, for a call whose work grows with the branch.
    pub(crate) async fn mutate_long<M, A, F>(
        &self,
        message: M,
        call: impl Fn(Request<M>) -> F,
    ) -> Result<A, Error>
    where
        M: Mutation + Clone,
        F: Future<Output = Result<Response<A>, Status>>,
    {
        self.unary(self.named(message), Call::Write, self.timeouts().commit, call).await
    }

    /// Like `mutate_long`, under the caller's request id: repeated calls take effect once.
    pub(crate) async fn mutate_long_as<M, A, F>(
        &self,
        id: &RequestId,
        mut message: M,
        call: impl Fn(Request<M>) -> F,
    ) -> Result<A, Error>
    where
        M: Mutation + Clone,
        F: Future<Output = Result<Response<A>, Status>>,
    {
        message.set_request_id(id);
        self.unary(message, Call::Write, self.timeouts().commit, call).await
    }

    pub(crate) fn named<M: Mutation>(&self, mut message: M) -> M {
        message.set_request_id(&self.fresh_request_id());
        message
    }

    async fn unary<M, A, F>(
        &self,
        message: M,
        kind: Call,
        timeout: Duration,
        call: impl Fn(Request<M>) -> F,
    ) -> Result<A, Error>
    where
        M: Clone,
        F: Future<Output = Result<Response<A>, Status>>,
    {
        let mut retries = self.retries();
        loop {
            match self.attempt(message.clone(), kind, timeout, &call).await {
                Ok(answer) => return Ok(answer),
                Err(error) => retries.after(error).await?,
            }
        }
    }

    /// Sends one attempt of a call.
    pub(crate) async fn attempt<M, A, F>(
        &self,
        message: M,
        kind: Call,
        timeout: Duration,
        call: impl FnOnce(Request<M>) -> F,
    ) -> Result<A, Error>
    where
        F: Future<Output = Result<Response<A>, Status>>,
    {
        let mut request = self.request(message);
        request.set_timeout(timeout);
        Ok(within(timeout, kind, call(request)).await?.into_inner())
    }

    fn request<M>(&self, message: M) -> Request<M> {
        let mut request = Request::new(message);
        request.extensions_mut().clone_from(self.extensions());
        if let Some(value) = self.authorization() {
            request.metadata_mut().insert("authorization", value.clone());
        }
        if self.accepts_inline {
            request.metadata_mut().insert(braid_wire::proto::ACCEPT_INLINE, 1.into());
        }
        braid_trace_context::inject(request.metadata_mut().as_mut());
        request
    }

    /// Opens a stream of batches and yields their items. Retries until the first batch arrives; after that an
    /// error ends the stream, since a new stream would read another snapshot.
    pub(crate) fn stream<M, A, T, F, C>(&self, message: M, open: C) -> Entries<T>
    where
        M: Clone + Send + Sync + 'static,
        A: Send + 'static,
        T: Send + 'static,
        Vec<T>: TryFrom<A, Error = Error>,
        C: Fn(Client, Request<M>) -> F + Send + Sync + 'static,
        F: Future<Output = Result<Response<Streaming<A>>, Status>> + Send + 'static,
    {
        self.stream_of(message, Call::Read, open)
    }

    /// Like `stream`, for a mutating call that reports its progress. Uses a new request id.
    pub(crate) fn mutate_with_progress<M, A, T, F, C>(&self, message: M, open: C) -> Entries<T>
    where
        M: Mutation + Clone + Send + Sync + 'static,
        A: Send + 'static,
        T: Send + 'static,
        Vec<T>: TryFrom<A, Error = Error>,
        C: Fn(Client, Request<M>) -> F + Send + Sync + 'static,
        F: Future<Output = Result<Response<Streaming<A>>, Status>> + Send + 'static,
    {
        self.stream_of(self.named(message), Call::Write, open)
    }

    fn stream_of<M, A, T, F, C>(&self, message: M, kind: Call, open: C) -> Entries<T>
    where
        M: Clone + Send + Sync + 'static,
        A: Send + 'static,
        T: Send + 'static,
        Vec<T>: TryFrom<A, Error = Error>,
        C: Fn(Client, Request<M>) -> F + Send + Sync + 'static,
        F: Future<Output = Result<Response<Streaming<A>>, Status>> + Send + 'static,
    {
        let client = self.clone();
        let opened = async move {
            let idle = client.timeouts().idle;
            let start = client.open(message, kind, open).await?;
            Ok::<_, Error>(stream::try_unfold(start, move |state| batch(state, kind, idle)))
        };
        stream::once(opened).try_flatten().try_flatten().boxed()
    }

    async fn open<M, A, F, C>(
        &self,
        message: M,
        kind: Call,
        open: C,
    ) -> Result<(Option<A>, Streaming<A>), Error>
    where
        M: Clone,
        C: Fn(Client, Request<M>) -> F,
        F: Future<Output = Result<Response<Streaming<A>>, Status>>,
    {
        let idle = self.timeouts().idle;
        let mut retries = self.retries();
        loop {
            let request = self.request(message.clone());
            let opening = async {
                let mut batches = open(self.clone(), request).await?.into_inner();
                Ok((batches.message().await?, batches))
            };
            match within(idle, kind, opening).await {
                Ok(opened) => return Ok(opened),
                Err(error) => retries.after(error).await?,
            }
        }
    }

    /// Streams all items of a list, page by page, all from one state.
    pub(crate) fn pages<T, F, C>(&self, list: C) -> Entries<T>
    where
        T: Send + 'static,
        C: Fn(Client, Option<String>) -> F + Send + 'static,
        F: Future<Output = Result<Page<T>, Error>> + Send + 'static,
    {
        let start = Some((self.clone(), list, None));
        stream::try_unfold(start, async |state| {
            let Some((client, list, token)) = state else { return Ok(None) };
            let page = list(client.clone(), token).await?;
            let next = page.next_page_token.map(|token| (client, list, Some(token)));
            Ok::<_, Error>(Some((stream::iter(page.items.into_iter().map(Ok)), next)))
        })
        .try_flatten()
        .boxed()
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

async fn within<T>(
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

/// Returns the batch received on opening, or else the next one, and the rest of the stream. Nothing follows
/// an error.
async fn batch<A, T>(
    (ready, mut batches): (Option<A>, Streaming<A>),
    kind: Call,
    idle: Duration,
) -> Result<Option<(Items<T>, (Option<A>, Streaming<A>))>, Error>
where
    Vec<T>: TryFrom<A, Error = Error>,
{
    let next = match ready {
        Some(batch) => Some(batch),
        None => within(idle, kind, batches.message()).await?,
    };
    let Some(batch) = next else { return Ok(None) };
    let items: Vec<Result<T, Error>> = answer::<A, Vec<T>>(batch)?.into_iter().map(Ok).collect();
    Ok(Some((stream::iter(items), (None, batches))))
}

/// Rejects a response whose number of items differs from the request's.
pub(crate) fn as_many<T>(asked: usize, answered: Vec<T>) -> Result<Vec<T>, Error> {
    if answered.len() == asked {
        return Ok(answered);
    }
    Err(malformed(&format!("it has {} items, expected {asked}", answered.len())))
}
