//! What every request passes: the check of its permissions, its span, deadline, request id and retries.

use std::sync::Arc;
use std::time::Duration;

use braid_catalog::RequestContext;
use braid_types::{Code, Error, Reason, RequestId};
use braid_wire::{Call as Effect, Retries, RetryPolicy};
use futures::future::BoxFuture;
use futures::{FutureExt, Stream, StreamExt, TryFutureExt};
use tokio_util::sync::CancellationToken;
use tracing::{Instrument, Span};

use super::Service;
use crate::caller::Caller;
use crate::deadline::Deadline;
use crate::outcome::{interrupted, report, stopping, too_late};
use crate::permissions::{Permission, Permissions};
use crate::stream::{Batches, Messages, batches, limited};
use crate::weight::Weigh;

/// Time limit of one attempt of a caller in this process.
const TIMEOUT: Duration = Duration::from_secs(60);
/// The same, for a request whose work grows with the branch.
const LONG_TIMEOUT: Duration = Duration::from_secs(15 * 60);

/// The result of a request, to be awaited. Dropping it stops the work; only a transaction that is already
/// committing continues, in the store.
pub type Reply<'a, T> = BoxFuture<'a, Result<T, Error>>;

/// Makes one attempt. Its argument says whether another may follow.
type Attempt<'a, T> = Box<dyn FnMut(bool) -> Reply<'a, T> + Send + 'a>;

/// Creates a [`Call`] with its name and repository.
macro_rules! call {
    ($name:literal, $repository:expr) => {
        crate::service::call::Call::new(tracing::info_span!(
            $name,
            repository = %$repository,
            request_id = tracing::field::Empty,
            trace_id = tracing::field::Empty,
            code = tracing::field::Empty,
            otel.kind = "server"
        ))
    };
    ($name:literal) => {
        crate::service::call::Call::new(tracing::info_span!(
            $name,
            trace_id = tracing::field::Empty,
            code = tracing::field::Empty,
            otel.kind = "server"
        ))
    };
}
pub(super) use call;

/// Signals the service's shutdown to calls in flight.
#[derive(Debug, Clone, Default)]
pub(crate) struct Shutdown {
    /// Streams end; other calls may finish.
    pub(crate) draining: CancellationToken,
    /// Everything ends.
    pub(crate) halted: CancellationToken,
}

/// How a request is run.
pub(super) struct Call {
    span: Span,
    timeout: Duration,
    effect: Effect,
    is_idempotent: bool,
}

impl Call {
    pub(super) fn new(span: Span) -> Self {
        Self { span, timeout: TIMEOUT, effect: Effect::Read, is_idempotent: true }
    }

    /// Allows the time for work that grows with the branch.
    pub(super) fn long(self) -> Self {
        Self { timeout: LONG_TIMEOUT, ..self }
    }
}

impl Service {
    /// Handles a request that can be repeated without harm.
    pub(super) fn read<'a, R, T, F>(
        &'a self,
        caller: &'a Caller,
        call: Call,
        request: R,
        handle: impl Fn(R) -> F + Send + 'a,
    ) -> Reply<'a, T>
    where
        R: Permissions + Clone + Send + 'a,
        T: Send + 'a,
        F: Future<Output = Result<T, Error>> + Send + 'a,
    {
        let allowed = self.authorize(caller, &request.permissions());
        let mut request = Some(request);
        let attempt = move |may_repeat: bool| {
            let request = if may_repeat { request.clone() } else { request.take() };
            handle(request.expect("no attempt follows the last")).boxed()
        };
        self.run(caller, call, allowed, Box::new(attempt))
    }

    /// Handles a write, under the caller's request id or a new one.
    pub(super) fn write<'a, R, T, F>(
        &'a self,
        caller: &'a Caller,
        call: Call,
        request: R,
        handle: impl Fn(R, RequestContext) -> F + Send + 'a,
    ) -> Reply<'a, T>
    where
        R: Permissions + Clone + Send + 'a,
        T: Send + 'a,
        F: Future<Output = Result<T, Error>> + Send + 'a,
    {
        let by = self.request_context(caller, caller.request_id.clone());
        call.span.record("request_id", by.request.as_str());
        let call = Call { effect: Effect::Write, ..call };
        self.read(caller, call, request, move |request| handle(request, by.clone()))
    }

    /// Handles a write that has no request id, and so is never retried.
    pub(super) fn change<'a, R, T, F>(
        &'a self,
        caller: &'a Caller,
        call: Call,
        request: R,
        handle: impl Fn(R) -> F + Send + 'a,
    ) -> Reply<'a, T>
    where
        R: Permissions + Clone + Send + 'a,
        T: Send + 'a,
        F: Future<Output = Result<T, Error>> + Send + 'a,
    {
        self.read(caller, Call { effect: Effect::Write, is_idempotent: false, ..call }, request, handle)
    }

    /// Handles a read whose items are streamed.
    pub(super) fn stream<'a, R, I, S, F>(
        &'a self,
        caller: &'a Caller,
        call: Call,
        request: R,
        open: impl Fn(R) -> F + Send + 'a,
    ) -> Reply<'a, Batches<I>>
    where
        R: Permissions + Clone + Send + 'a,
        I: Weigh + Send + 'static,
        S: Stream<Item = Result<I, Error>> + Send + 'static,
        F: Future<Output = Result<S, Error>> + Send + 'a,
    {
        self.stream_messages(caller, call, request, move |request| open(request).map_ok(batches))
    }

    /// Like [`stream`](Self::stream), for items that each fill a message.
    pub(super) fn stream_messages<'a, R, M, S, F>(
        &'a self,
        caller: &'a Caller,
        call: Call,
        request: R,
        open: impl Fn(R) -> F + Send + 'a,
    ) -> Reply<'a, Messages<M>>
    where
        R: Permissions + Clone + Send + 'a,
        M: Send + 'static,
        S: Stream<Item = Result<M, Error>> + Send + 'static,
        F: Future<Output = Result<S, Error>> + Send + 'a,
    {
        let span = call.span.clone();
        let opened = self.read(caller, call.long(), request, move |request| open(request).map_ok(S::boxed));
        self.limit(caller, Effect::Read, span, opened)
    }

    /// Handles a write that streams its progress. The work advances as the response is read, so it stops when
    /// the stream ends.
    pub(super) fn write_with_progress<'a, R, I, S, F>(
        &'a self,
        caller: &'a Caller,
        call: Call,
        request: R,
        open: impl Fn(R, RequestContext) -> F + Send + 'a,
    ) -> Reply<'a, Batches<I>>
    where
        R: Permissions + Clone + Send + 'a,
        I: Weigh + Send + 'static,
        S: Stream<Item = Result<I, Error>> + Send + 'static,
        F: Future<Output = Result<S, Error>> + Send + 'a,
    {
        let span = call.span.clone();
        let open = move |request, by| open(request, by).map_ok(|items| batches(items).boxed());
        self.limit(caller, Effect::Write, span, self.write(caller, call.long(), request, open))
    }

    /// Returns the author of a write, with this request id or a new one.
    pub(super) fn request_context(&self, caller: &Caller, id: Option<RequestId>) -> RequestContext {
        let request = id.unwrap_or_else(|| self.request_ids.next(&*self.random));
        RequestContext { principal: caller.principal.user.clone(), request }
    }

    /// Refuses a caller that lacks one of the permissions. No request is handled without this check.
    fn authorize(&self, caller: &Caller, needed: &[Permission<'_>]) -> Result<(), Error> {
        let principal = &caller.principal;
        let Some(missing) = needed.iter().find(|needed| !self.settings.policy.allows(principal, needed))
        else {
            return Ok(());
        };
        let message = format!("user '{}' lacks the permission {missing}", principal.user);
        Err(Error::new(Code::PermissionDenied, missing.action.name(), message)
            .with_reason(Reason::MissingPermission))
    }

    /// Runs a request in its span. It is not generic over requests, so it is compiled only once for each type of
    /// response.
    fn run<'a, T: Send + 'a>(
        &'a self,
        caller: &'a Caller,
        call: Call,
        allowed: Result<(), Error>,
        attempt: Attempt<'a, T>,
    ) -> Reply<'a, T> {
        let span = call.span.clone();
        if let Some(remote) = &caller.remote {
            braid_trace_context::extract(&span, &remote.headers);
        }
        let work = async move {
            let result = match allowed {
                Ok(()) => caller.warnings.collect(self.attempts(caller, &call, attempt)).await,
                Err(error) => Err(error),
            };
            match &result {
                Ok(_) => drop(call.span.record("code", "ok")),
                Err(error) => report(&call.span, error),
            }
            result
        };
        work.instrument(span).boxed()
    }

    /// Makes attempts until one succeeds, its error is final, or the service halts.
    async fn attempts<T>(
        &self,
        caller: &Caller,
        call: &Call,
        mut attempt: Attempt<'_, T>,
    ) -> Result<T, Error> {
        let (may_repeat, mut retries) = (call.is_idempotent && caller.remote.is_none(), None);
        loop {
            let deadline = caller
                .remote
                .as_ref()
                .map_or_else(|| Deadline::after(call.timeout), |remote| remote.deadline);
            let error = tokio::select! {
                biased;
                result = attempt(may_repeat) => match result {
                    Ok(response) => return Ok(response),
                    Err(error) => error,
                },
                () = deadline.passed() => interrupted(call.effect, too_late()),
                () = self.shutdown.halted.cancelled() => return Err(interrupted(call.effect, stopping())),
            };
            if !may_repeat {
                return Err(error);
            }
            let new = || Retries::new(RetryPolicy::default(), Arc::clone(&self.random));
            retries.get_or_insert_with(new).after(error).await?;
        }
    }

    /// Ends a stream at the caller's deadline, or when the service drains.
    fn limit<'a, M: Send + 'static>(
        &self,
        caller: &Caller,
        effect: Effect,
        span: Span,
        opened: Reply<'a, Messages<M>>,
    ) -> Reply<'a, Messages<M>> {
        let deadline = caller.remote.as_ref().map_or(Deadline::NONE, |remote| remote.deadline);
        let draining = self.shutdown.draining.clone();
        opened.map_ok(move |messages| limited(messages, effect, deadline, draining, span)).boxed()
    }
}

#[cfg(test)]
mod tests {
    use std::future::{pending, ready};

    use braid_auth::Principal;
    use braid_wire::GetRepository;
    use http::{HeaderMap, HeaderName, HeaderValue};
    use parking_lot::Mutex;

    use super::*;
    use crate::Settings;
    use crate::caller::{MessageSize, Remote};
    use crate::tests::{Installation, metadata};

    async fn service() -> Arc<Service> {
        metadata(&Installation::new(), Settings::default()).await.service()
    }

    fn local() -> Caller {
        Caller::new(Principal { user: "ada".to_owned(), key_id: "K".to_owned() })
    }

    fn remote(timeout: &'static str) -> Caller {
        let headers = HeaderMap::from_iter([(
            HeaderName::from_static("grpc-timeout"),
            HeaderValue::from_static(timeout),
        )]);
        let remote = Remote { deadline: Deadline::of(&headers), message_size: MessageSize::Stock, headers };
        Caller { remote: Some(remote), ..local() }
    }

    fn request() -> GetRepository {
        GetRepository { repository: "lake".parse().unwrap() }
    }

    fn call() -> Call {
        Call::new(Span::none())
    }

    fn never() -> impl Future<Output = Result<(), Error>> {
        pending()
    }

    #[tokio::test(start_paused = true)]
    async fn a_call_ends_a_little_before_its_caller_stops_waiting() {
        let (service, begun) = (service().await, tokio::time::Instant::now());
        let error = service.read(&remote("10S"), call(), request(), |_| never()).await.unwrap_err();
        assert_eq!((error.code(), error.may_have_happened()), (Code::DeadlineExceeded, false));
        assert_eq!(begun.elapsed().as_millis(), 9_900);
    }

    #[tokio::test(start_paused = true)]
    async fn an_interrupted_change_may_have_happened() {
        let service = service().await;
        for caller in [remote("1S"), local()] {
            let late = service.write(&caller, call(), request(), |_, _| never()).await.unwrap_err();
            assert_eq!((late.code(), late.may_have_happened()), (Code::DeadlineExceeded, true));
        }
    }

    #[tokio::test]
    async fn the_end_of_the_service_interrupts_what_is_left() {
        let (service, caller) = (service().await, local());
        let mut reply = service.read(&caller, call(), request(), |_| never());
        service.shutdown.draining.cancel();
        assert!(futures::poll!(&mut reply).is_pending(), "calls may finish while the service drains");
        service.shutdown.halted.cancel();
        assert_eq!(reply.await.unwrap_err().code(), Code::Unavailable);
    }

    #[tokio::test]
    async fn a_request_without_an_id_is_given_one() {
        let service = service().await;
        let author = async |request_id| {
            let caller = Caller { request_id, ..local() };
            let by = service.write(&caller, call(), request(), |_, by| ready(Ok(by))).await.unwrap();
            (by.principal, by.request.to_string())
        };
        assert_eq!(
            author(Some(RequestId::new("mine").unwrap())).await,
            ("ada".to_owned(), "mine".to_owned())
        );
        assert_ne!(author(None).await, author(None).await);
    }

    #[tokio::test(start_paused = true)]
    async fn only_an_idempotent_request_from_this_process_is_retried_and_under_one_id() {
        let (service, ids) = (service().await, Mutex::new(Vec::new()));
        let busy = |id| {
            ids.lock().push(id);
            ready(Err::<(), _>(Error::new(Code::Busy, "", "")))
        };
        let taken = || std::mem::take(&mut *ids.lock());
        service.write(&local(), call(), request(), |_, by| busy(Some(by.request))).await.unwrap_err();
        let attempts = taken();
        assert!(attempts.len() == 6 && attempts.iter().all(|id| *id == attempts[0]), "{attempts:?}");
        service.write(&remote("1H"), call(), request(), |_, by| busy(Some(by.request))).await.unwrap_err();
        service.change(&local(), call(), request(), |_| busy(None)).await.unwrap_err();
        assert_eq!(taken().len(), 2);
    }
}
