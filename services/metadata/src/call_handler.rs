//! Common handling of gRPC calls: request, deadline, request id, span, response.

mod warning;

use std::future::Future;
use std::sync::Arc;

use braid_auth::Principal;
use braid_catalog::RequestContext;
use braid_types::{Code, Error, Random, RequestId};
use braid_wire::{Call, status_from_error};
use futures::{Stream, TryFutureExt};
use tokio_util::sync::CancellationToken;
use tonic::{Request, Response, Status};
use tracing::{Instrument, Span};

pub(crate) use self::warning::{warning, with_trailing_warning};
use crate::deadline::Deadline;
use crate::stream::{Answers, answers, batches};
use crate::weight::Weigh;

/// The result of a unary call.
pub(crate) type Answer<T> = Result<Response<T>, Status>;

/// Creates the span of a call, with its name and repository.
macro_rules! span {
    ($name:literal, $repository:expr) => {
        tracing::info_span!(
            $name,
            repository = %$repository,
            request_id = tracing::field::Empty,
            trace_id = tracing::field::Empty,
            code = tracing::field::Empty,
            otel.kind = "server"
        )
    };
    ($name:literal) => {
        tracing::info_span!(
            $name,
            trace_id = tracing::field::Empty,
            code = tracing::field::Empty,
            otel.kind = "server"
        )
    };
}
pub(crate) use span;

/// Signals the service's shutdown to calls in flight.
#[derive(Debug, Clone, Default)]
pub(crate) struct Shutdown {
    /// Streams end; other calls may finish.
    pub(crate) draining: CancellationToken,
    /// Everything ends.
    pub(crate) halted: CancellationToken,
}

/// Runs each gRPC call within its deadline and its span.
#[derive(Debug, Clone)]
pub(crate) struct CallHandler {
    shutdown: Shutdown,
    random: Arc<dyn Random>,
}

impl CallHandler {
    pub(crate) fn new(random: Arc<dyn Random>) -> Self {
        Self { shutdown: Shutdown::default(), random }
    }

    pub(crate) fn shutdown(&self) -> &Shutdown {
        &self.shutdown
    }

    /// Handles a read-only call.
    pub(crate) async fn read<W, T, A, B, F>(
        &self,
        span: Span,
        request: Request<W>,
        handle: impl FnOnce(T) -> F,
    ) -> Answer<B>
    where
        T: TryFrom<W, Error = Error>,
        F: Future<Output = Result<A, Error>>,
        B: From<A>,
    {
        let deadline = Deadline::of(request.metadata());
        let answer = self.handle(Call::Read, deadline, span, request, handle).await?;
        Ok(Response::new(answer.into()))
    }

    /// Handles a write, under the client's request id or a new one.
    pub(crate) async fn write<W, T, A, B, F>(
        &self,
        span: Span,
        request: Request<W>,
        handle: impl FnOnce(T, RequestContext) -> F,
    ) -> Answer<B>
    where
        W: braid_wire::Mutation,
        T: TryFrom<W, Error = Error>,
        F: Future<Output = Result<A, Error>>,
        B: From<A>,
    {
        let deadline = Deadline::of(request.metadata());
        warning(
            self.handle_named(deadline, span, request, handle).map_ok(|answer| Response::new(answer.into())),
        )
        .await
    }

    /// Handles a batch of writes, each under its own request id. `handle` receives all of them, including
    /// those that failed to parse, and returns one result for each, in order.
    pub(crate) async fn write_each<W, T, A, F>(
        &self,
        span: Span,
        request: Request<Vec<W>>,
        handle: impl FnOnce(Vec<Result<(T, RequestContext), Error>>) -> F,
    ) -> Answer<Vec<Result<A, Error>>>
    where
        W: braid_wire::Mutation,
        T: TryFrom<W, Error = Error>,
        F: Future<Output = Vec<Result<A, Error>>>,
    {
        let deadline = Deadline::of(request.metadata());
        braid_trace_context::extract(&span, request.metadata().as_ref());
        let principal = principal(&request).user.clone();
        let one = |message: W| {
            let by = RequestContext { principal: principal.clone(), request: self.request_id(&message)? };
            Ok((T::try_from(message)?, by))
        };
        let work = async {
            let ended = handle(request.into_inner().into_iter().map(one).collect()).await;
            ended
                .iter()
                .filter_map(|ended| ended.as_ref().err())
                .for_each(|error| note(&Span::current(), error));
            Ok(ended)
        };
        warning(self.finish(Call::Write, deadline, Box::pin(work)).map_ok(Response::new))
            .instrument(span)
            .await
    }

    /// Handles a write that has no request id.
    pub(crate) async fn change<W, T, A, B, F>(
        &self,
        span: Span,
        request: Request<W>,
        handle: impl FnOnce(T) -> F,
    ) -> Answer<B>
    where
        T: TryFrom<W, Error = Error>,
        F: Future<Output = Result<A, Error>>,
        B: From<A>,
    {
        let deadline = Deadline::of(request.metadata());
        let answer = self.handle(Call::Write, deadline, span, request, handle).await?;
        Ok(Response::new(answer.into()))
    }

    /// Handles a call that streams items, several per message.
    pub(crate) async fn stream<W, T, S, I, B, F>(
        &self,
        span: Span,
        request: Request<W>,
        open: impl FnOnce(T) -> F,
    ) -> Result<Response<Answers<B>>, Status>
    where
        T: TryFrom<W, Error = Error>,
        F: Future<Output = Result<S, Error>>,
        S: Stream<Item = Result<I, Error>> + Send + 'static,
        I: Weigh + Send + 'static,
        B: From<Vec<I>> + Send + 'static,
    {
        self.stream_batches(span, request, |asked| open(asked).map_ok(batches)).await
    }

    /// Like [`stream`](Self::stream), for items that come in batches which each fit a message.
    pub(crate) async fn stream_batches<W, T, S, I, B, F>(
        &self,
        span: Span,
        request: Request<W>,
        open: impl FnOnce(T) -> F,
    ) -> Result<Response<Answers<B>>, Status>
    where
        T: TryFrom<W, Error = Error>,
        F: Future<Output = Result<S, Error>>,
        S: Stream<Item = Result<I, Error>> + Send + 'static,
        I: Send + 'static,
        B: From<I> + Send + 'static,
    {
        let deadline = Deadline::of(request.metadata());
        let batches = self.handle(Call::Read, deadline, span.clone(), request, open).await?;
        Ok(Response::new(answers(batches, Call::Read, deadline, self.shutdown.draining.clone(), span)))
    }

    /// Handles a write that streams its progress. The work advances as the response is read, so it stops when
    /// the stream ends.
    pub(crate) async fn write_with_progress<W, T, S, I, B, F>(
        &self,
        span: Span,
        request: Request<W>,
        open: impl FnOnce(T, RequestContext) -> F,
    ) -> Result<Response<Answers<B>>, Status>
    where
        W: braid_wire::Mutation,
        T: TryFrom<W, Error = Error>,
        F: Future<Output = Result<S, Error>>,
        S: Stream<Item = Result<I, Error>> + Send + 'static,
        I: Weigh + Send + 'static,
        B: From<Vec<I>> + Send + 'static,
    {
        let deadline = Deadline::of(request.metadata());
        let items = self.handle_named(deadline, span.clone(), request, open).await?;
        Ok(Response::new(answers(
            batches(items),
            Call::Write,
            deadline,
            self.shutdown.draining.clone(),
            span,
        )))
    }

    /// Parses a request and runs its handler.
    async fn handle<W, T, A, F>(
        &self,
        call: Call,
        deadline: Deadline,
        span: Span,
        request: Request<W>,
        handle: impl FnOnce(T) -> F,
    ) -> Result<A, Status>
    where
        T: TryFrom<W, Error = Error>,
        F: Future<Output = Result<A, Error>>,
    {
        braid_trace_context::extract(&span, request.metadata().as_ref());
        let work = async { handle(T::try_from(request.into_inner())?).await };
        self.finish(call, deadline, Box::pin(work)).instrument(span).await
    }

    /// Like `handle`, for a write, under the client's request id or a new one.
    async fn handle_named<W, T, A, F>(
        &self,
        deadline: Deadline,
        span: Span,
        request: Request<W>,
        handle: impl FnOnce(T, RequestContext) -> F,
    ) -> Result<A, Status>
    where
        W: braid_wire::Mutation,
        T: TryFrom<W, Error = Error>,
        F: Future<Output = Result<A, Error>>,
    {
        braid_trace_context::extract(&span, request.metadata().as_ref());
        let principal = principal(&request).user.clone();
        let work = async {
            let message = request.into_inner();
            let request = self.request_id(&message)?;
            Span::current().record("request_id", request.as_str());
            handle(T::try_from(message)?, RequestContext { principal, request }).await
        };
        self.finish(Call::Write, deadline, Box::pin(work)).instrument(span).await
    }

    /// Returns the client's request id, or a new one.
    fn request_id(&self, message: &impl braid_wire::Mutation) -> Result<RequestId, Error> {
        Ok(message.request_id()?.unwrap_or_else(|| RequestId::random(&*self.random)))
    }

    /// Runs a call's work until the deadline passes or the service halts. Dropped work stops; only a
    /// transaction that is already committing continues, in the store.
    async fn finish<A>(
        &self,
        call: Call,
        deadline: Deadline,
        work: impl Future<Output = Result<A, Error>>,
    ) -> Result<A, Status> {
        let result = tokio::select! {
            biased;
            result = work => result,
            () = deadline.passed() => Err(interrupted(call, too_late())),
            () = self.shutdown.halted.cancelled() => Err(interrupted(call, stopping())),
        };
        result.map_err(|error| report(&Span::current(), &error)).inspect(|_| {
            Span::current().record("code", "ok");
        })
    }
}

/// Returns the caller's principal.
pub(crate) fn principal<W>(request: &Request<W>) -> &Principal {
    request.extensions().get().expect("the authentication layer lets no call through without a principal")
}

/// Records a call's error and converts it to a status.
pub(crate) fn report(span: &Span, error: &Error) -> Status {
    span.record("code", error.code().name());
    note(span, error);
    status_from_error(error)
}

fn note(span: &Span, error: &Error) {
    match error.code() {
        Code::Internal | Code::Corrupt | Code::OutcomeUnknown | Code::UnsupportedFormat => {
            tracing::error!(parent: span, subject = error.subject(), "{error}");
        }
        _ => tracing::debug!(parent: span, "{error}"),
    }
}

/// Returns the error for a call that exceeds its deadline.
pub(crate) fn too_late() -> Error {
    Error::new(Code::DeadlineExceeded, "grpc-timeout", "the call took longer than the caller allowed")
}

/// Returns the error for a call that is interrupted by shutdown.
pub(crate) fn stopping() -> Error {
    Error::new(Code::Unavailable, "server", "the server is shutting down")
}

/// Returns the error to report for an interrupted call of this kind.
pub(crate) fn interrupted(call: Call, error: Error) -> Error {
    match call {
        Call::Read => error,
        Call::Write => error.that_may_have_happened(),
    }
}

#[cfg(test)]
mod tests {
    use std::future::pending;
    use std::pin::pin;

    use braid_types::SeededRandom;
    use braid_wire::{DeleteRepository, GetRepository, error_from_status, proto};

    use super::*;

    fn calls() -> CallHandler {
        CallHandler::new(Arc::new(SeededRandom::new(1)))
    }

    fn get() -> Request<proto::GetRepositoryRequest> {
        Request::new(proto::GetRepositoryRequest { repository: "lake".to_owned() })
    }

    fn delete() -> Request<proto::DeleteRepositoryRequest> {
        let message =
            proto::DeleteRepositoryRequest { repository: "lake".to_owned(), request_id: String::new() };
        let mut request = Request::new(message);
        request.extensions_mut().insert(Principal { user: "ada".to_owned(), key_id: "K".to_owned() });
        request
    }

    async fn never<A>() -> Result<A, Error> {
        pending().await
    }

    fn error<B: std::fmt::Debug>(answer: Answer<B>) -> Error {
        error_from_status(&answer.unwrap_err(), Call::Read)
    }

    #[tokio::test(start_paused = true)]
    async fn a_call_ends_a_little_before_its_caller_stops_waiting() {
        let begun = tokio::time::Instant::now();
        let mut request = get();
        request.metadata_mut().insert("grpc-timeout", "10S".parse().unwrap());
        let answer =
            calls().read(Span::none(), request, |_: GetRepository| never::<proto::Repository>()).await;
        let error = error::<proto::Repository>(answer);
        assert_eq!((error.code(), error.may_have_happened()), (Code::DeadlineExceeded, false));
        assert_eq!(begun.elapsed().as_millis(), 9_900);
    }

    #[tokio::test(start_paused = true)]
    async fn an_interrupted_change_may_have_happened() {
        let mut request = delete();
        request.metadata_mut().insert("grpc-timeout", "1S".parse().unwrap());
        let handle = |_: DeleteRepository, _| never::<proto::DeleteRepositoryResponse>();
        let late = error(
            calls().write::<_, _, _, proto::DeleteRepositoryResponse, _>(Span::none(), request, handle).await,
        );
        assert_eq!((late.code(), late.may_have_happened()), (Code::DeadlineExceeded, true));
    }

    #[tokio::test]
    async fn the_end_of_the_service_interrupts_what_is_left() {
        let calls = calls();
        let mut answer = pin!(calls.read::<_, _, _, proto::Repository, _>(
            Span::none(),
            get(),
            |_: GetRepository| never::<proto::Repository>(),
        ));
        calls.shutdown().draining.cancel();
        assert!(futures::poll!(&mut answer).is_pending(), "calls may finish while the service drains");
        calls.shutdown().halted.cancel();
        assert_eq!(error(answer.await).code(), Code::Unavailable);
    }

    #[tokio::test]
    async fn a_request_without_an_id_is_given_one() {
        let ids = async |calls: &CallHandler, given: &str| {
            let mut request = delete();
            request.get_mut().request_id = given.to_owned();
            let mut seen = None;
            let handle = |_: DeleteRepository, by: RequestContext| {
                seen = Some((by.principal, by.request.as_str().to_owned()));
                std::future::ready(Ok(proto::DeleteRepositoryResponse {}))
            };
            let _: Response<proto::DeleteRepositoryResponse> =
                calls.write(Span::none(), request, handle).await.unwrap();
            seen.unwrap()
        };
        let calls = calls();
        assert_eq!(ids(&calls, "r1").await, ("ada".to_owned(), "r1".to_owned()));
        assert_ne!(ids(&calls, "").await.1, ids(&calls, "").await.1);
    }
}
