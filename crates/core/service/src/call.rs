//! What every request passes: the check of its permissions, the audit log, its span, deadline, request id and retries, and
//! the log of slow requests.
//! A write is acknowledged only once all that it has read is durable.

pub mod audit;
mod description;
pub(crate) mod detached;
mod revocation;
pub(crate) mod stream;
pub(crate) mod table;
pub(crate) mod timing;
pub(crate) mod visible_page;
pub(crate) mod weight;

use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use braid_auth::{Freshness, Principal};
use braid_catalog::{IdUse, LocalResult, RequestContext, check_writable, recall_open_token};
use braid_policy::{OwnedPermission, Permission};
use braid_resources::shares::{Slot, Tenant};
use braid_stopwatch::{Part, TimedRequest};
use braid_types::{BranchName, Error, RepositoryName, RequestId};
use braid_wire::{Call as Effect, RequestIds, Retries, RetryPolicy};
use futures::future::BoxFuture;
use futures::{FutureExt, Stream, StreamExt, TryFutureExt};
use tracing::Instrument;

pub use self::description::Call;
use self::revocation::{recheck, wait_until_revoked};
use self::timing::name_outcome;
use crate::call::audit::PendingAuditRecord;
use crate::call::stream::{Batches, Messages, StreamLimits, batches, open_stream};
use crate::call::weight::Weigh;
use crate::permissions::{
    Permissions, authorize, build_refusal, find_missing_permission, to_look_up, user_id,
};
use crate::service::Service;
use crate::service::blocking::may_block;
use crate::service::caller::Caller;
use crate::service::deadline::Deadline;
use crate::service::outcome::{build_deadline_error, build_shutdown_error, interrupted, report};

/// The retries for a [patient](Caller::is_patient) caller.
const PATIENCE: RetryPolicy = RetryPolicy {
    attempts: 50,
    first_delay: Duration::from_millis(20),
    longest_delay: Duration::from_secs(1),
};

/// The result of a request, to be awaited. Dropping it stops the work; only a transaction that is already
/// committing continues, in the store.
pub type Reply<'a, T> = BoxFuture<'a, Result<T, Error>>;

/// Makes one attempt. Its argument says whether another may follow.
type Attempt<'a, T> = Box<dyn FnMut(bool) -> Reply<'a, T> + Send + 'a>;

/// The attempts of a request. The response stays inside, so that the code that runs them does not depend on its type.
trait Attempts: Send {
    fn begin(&mut self, may_repeat: bool);
    fn poll(&mut self, context: &mut Context<'_>) -> Poll<Result<(), Error>>;
    fn end(&mut self);
}

struct WithResponse<'a, T> {
    attempt: Attempt<'a, T>,
    running: Option<Reply<'a, T>>,
    response: Option<T>,
}

impl<T: Send> Attempts for WithResponse<'_, T> {
    fn begin(&mut self, may_repeat: bool) {
        self.running = Some((self.attempt)(may_repeat));
    }

    fn poll(&mut self, context: &mut Context<'_>) -> Poll<Result<(), Error>> {
        let running = self.running.as_mut().expect("an attempt has begun");
        running.poll_unpin(context).map_ok(|response| self.response = Some(response))
    }

    fn end(&mut self) {
        self.running = None;
    }
}

/// The attempt that has begun, as a future that needs no allocation. Dropping it stops the attempt.
struct RunningAttempt<'a>(&'a mut dyn Attempts);

impl Future for RunningAttempt<'_> {
    type Output = Result<(), Error>;

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Self::Output> {
        self.0.poll(context)
    }
}

impl Drop for RunningAttempt<'_> {
    fn drop(&mut self) {
        self.0.end();
    }
}

/// Creates a [`Call`] from its row in the table of requests, and its repository. A request without an RPC gives a name instead.
#[macro_export]
macro_rules! call {
    ($rpc:ident $(, $repository:expr)?) => {
        call!(braid_wire::rpc::$rpc.name $(, $repository)?).with_properties(braid_wire::rpc::$rpc.properties)
    };
    ($name:expr, $repository:expr) => {
        $crate::extend::Call::new($name, tracing::info_span!(
            $name,
            repository = %$repository,
            request_id = tracing::field::Empty,
            trace_id = tracing::field::Empty,
            code = tracing::field::Empty,
            otel.kind = "server"
        ))
    };
    ($name:expr) => {
        $crate::extend::Call::new($name, tracing::info_span!(
            $name,
            trace_id = tracing::field::Empty,
            code = tracing::field::Empty,
            otel.kind = "server"
        ))
    };
}
pub(crate) use call;

/// A request whose permissions have been checked.
struct AuthorizedRequest {
    call: Call,
    clearance: Clearance,
    tenant: Tenant,
    timed: TimedRequest,
}

#[expect(clippy::large_enum_variant, reason = "nearly all are decided; a box would cost each an allocation")]
enum Clearance {
    /// Whether the request may run, and its entry in the audit log.
    Decided(Result<Option<PendingAuditRecord>, Error>),
    /// The request needs these permissions, and one of them depends on a ref that must be looked up.
    Open(Vec<OwnedPermission>),
}

fn tenant(principal: &Principal, needed: &[Permission<'_>]) -> Tenant {
    Tenant::new(&principal.user, needed.iter().find_map(|needed| needed.resource.repository()))
}

impl Service {
    /// Handles a request that can be repeated without harm.
    pub fn read<'a, R, T, F>(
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
        let checked = self.clear(&caller.principal, call, &request.permissions());
        let mut request = Some(request);
        let attempt = move |may_repeat: bool| {
            let request = if may_repeat { request.clone() } else { request.take() };
            handle(request.expect("no attempt follows the last")).boxed()
        };
        self.respond(caller, checked, Box::new(attempt))
    }

    /// Handles a write, under the caller's request id or a new one.
    pub fn write<'a, R, T, F>(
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
        let (call, by) = self.as_write(caller, call);
        self.read(caller, call.acknowledging(), request, move |request| handle(request, by.clone()))
    }

    /// Like [`write`](Service::write), for the frequent changes of objects and refs. Their operations in the catalog either commit, or
    /// confirm what they have read. A second confirmation would cost a busy cluster another round trip.
    pub fn write_self_confirming<'a, R, T, F>(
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
        let (call, by) = self.as_write(caller, call);
        self.read(caller, Call { must_confirm: false, ..call }, request, move |request| {
            handle(request, by.clone())
        })
    }

    fn as_write(&self, caller: &Caller, call: Call) -> (Call, RequestContext) {
        let by = self.request_context(caller, caller.request_id.clone());
        call.span.record("request_id", by.request.as_str());
        (Call { effect: Effect::Write, request_id: Some(by.request.clone()), ..call }, by)
    }

    /// Handles a write that has no request id, and so is never retried.
    pub fn change<'a, R, T, F>(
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
        self.read(caller, call.once(), request, handle)
    }

    /// Handles a request about users, keys or rights. It is judged by the caller's rights as they are now, not as cached.
    pub fn manage<'a, R, T, F>(
        &'a self,
        caller: &'a Caller,
        call: Call,
        request: R,
        handle: impl Fn(R, Principal) -> F + Send + 'a,
    ) -> Reply<'a, T>
    where
        R: Permissions + Clone + Send + 'a,
        T: Send + 'a,
        F: Future<Output = Result<T, Error>> + Send + 'a,
    {
        let timed = self.time_request(&caller.principal, &call, &request.permissions());
        let work = timed.stopwatch().scope(async move {
            let current = self.refreshed(caller, call.name).await?;
            let principal = current.principal.clone();
            self.read(&current, call, request, move |request| handle(request, principal.clone())).await
        });
        work.inspect(move |result| timed.end(name_outcome(result.as_ref().err()))).boxed()
    }

    /// Returns the caller with its rights as they are now.
    pub fn refreshed<'a>(&'a self, caller: &'a Caller, operation: &'static str) -> Reply<'a, Caller> {
        Box::pin(async move {
            let principal =
                self.keys.refresh(&caller.principal, Freshness::Latest).await.map_err(Error::from);
            let principal = principal
                .inspect_err(|error| self.audit_refusal(&caller.principal, operation, &[], error))?;
            Ok(Caller { principal, ..caller.clone() })
        })
    }

    /// Handles a read whose items are streamed.
    pub fn stream<'a, R, I, S, F>(
        &'a self,
        caller: &'a Caller,
        call: Call,
        request: R,
        open: impl Fn(R) -> F + Send + 'a,
    ) -> Reply<'a, Batches<I>>
    where
        R: Permissions + Clone + Send + 'static,
        I: Weigh + Send + 'static,
        S: Stream<Item = Result<I, Error>> + Send + 'static,
        F: Future<Output = Result<S, Error>> + Send + 'a,
    {
        self.stream_messages(caller, call, request, move |request| open(request).map_ok(batches))
    }

    /// Like [`stream`](Service::stream), for items that each fill a message.
    pub fn stream_messages<'a, R, M, S, F>(
        &'a self,
        caller: &'a Caller,
        call: Call,
        request: R,
        open: impl Fn(R) -> F + Send + 'a,
    ) -> Reply<'a, Messages<M>>
    where
        R: Permissions + Clone + Send + 'static,
        M: Send + 'static,
        S: Stream<Item = Result<M, Error>> + Send + 'static,
        F: Future<Output = Result<S, Error>> + Send + 'a,
    {
        let needed = request.permissions();
        let (call, mut limits) = self.stream_limits(caller, call, Effect::Read, &needed);
        limits.scan = call.is_scan.then(|| (Arc::clone(&self.admission), tenant(&caller.principal, &needed)));
        let asked = request.clone();
        limits.recheck = Some(recheck(
            &self.keys,
            &caller.principal,
            Box::new(move |principal| authorize(principal, &asked.permissions())),
        ));
        let open = move |request| open(request).map_ok(S::boxed);
        Box::pin(open_stream(limits, move || self.read(caller, call, request, open)))
    }

    /// Handles a write that streams its progress. The work advances as the response is read, so it stops when
    /// the stream ends.
    pub fn write_with_progress<'a, R, I, S, F>(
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
        let (call, limits) = self.stream_limits(caller, call, Effect::Write, &request.permissions());
        let open = move |request, by| open(request, by).map_ok(|items| batches(items).boxed());
        Box::pin(open_stream(limits, move || self.write(caller, call, request, open)))
    }

    /// Returns the author of a write, with this request id or a new one.
    pub fn request_context(&self, caller: &Caller, id: Option<RequestId>) -> RequestContext {
        let id_use = match &id {
            Some(id) => RequestIds::is_single_use(id).then(|| IdUse::OneRequest(RequestIds::find_token(id))),
            None => Some(IdUse::ThisProcess(LocalResult::default())),
        };
        let request = id.unwrap_or_else(|| self.request_ids.next(&*self.random));
        RequestContext {
            principal: caller.principal.user.clone(),
            request,
            user_id: user_id(&caller.principal),
            id_use,
        }
    }

    /// Tells a gRPC client how to begin the ids of its next changes of objects on a branch, so that they cost the store less.
    pub(crate) fn suggest_ids(&self, caller: &Caller, repository: &RepositoryName, branch: &BranchName) {
        if caller.remote.is_some()
            && let Some(token) = recall_open_token(&self.catalog, repository, branch)
        {
            caller.warnings.suggest_id_prefix(&RequestIds::suggest_prefix(&token));
        }
    }

    /// Refuses a caller that lacks one of the permissions. No request is handled without this check.
    fn clear(&self, principal: &Principal, call: Call, needed: &[Permission<'_>]) -> AuthorizedRequest {
        let lacking = find_missing_permission(principal, needed);
        let clearance = match to_look_up(principal, needed, lacking) {
            Some(_) => Clearance::Open(needed.iter().map(Into::into).collect()),
            None => Clearance::Decided(self.decide(principal, &call, needed, lacking)),
        };
        let (tenant, timed) = (tenant(principal, needed), self.time_request(principal, &call, needed));
        AuthorizedRequest { call, clearance, tenant, timed }
    }

    /// Refuses a caller that is `lacking` a permission, or else begins the request's entry in the audit log.
    fn decide(
        &self,
        principal: &Principal,
        call: &Call,
        needed: &[Permission<'_>],
        lacking: Option<&Permission<'_>>,
    ) -> Result<Option<PendingAuditRecord>, Error> {
        self.require(principal, call.name, lacking.copied().as_slice())?;
        Ok(self.audit_entry(principal, (call.name, call.effect), needed, |record| {
            record.request_id = call.request_id.as_ref().map(RequestId::to_string).unwrap_or_default();
            call.audit.add_to(record);
        }))
    }

    fn decide_by_refs<'a>(
        &'a self,
        principal: &'a Principal,
        call: &'a Call,
        needed: Vec<OwnedPermission>,
    ) -> Reply<'a, Option<PendingAuditRecord>> {
        Box::pin(async move {
            let needed: Vec<_> = needed.iter().map(OwnedPermission::get).collect();
            self.look_up_refs(principal, &needed).await?;
            self.decide(principal, call, &needed, find_missing_permission(principal, &needed))
        })
    }

    /// Refuses a caller that lacks one of the permissions, and records that.
    pub fn require(
        &self,
        principal: &Principal,
        operation: &str,
        needed: &[Permission<'_>],
    ) -> Result<(), Error> {
        let Some(missing) = find_missing_permission(principal, needed) else { return Ok(()) };
        let error = build_refusal(principal, missing);
        self.audit_refusal(principal, operation, &[*missing], &error);
        Err(error)
    }

    /// Runs a request and returns its response. This is compiled once for each type of response.
    fn respond<'a, T: Send + 'a>(
        &'a self,
        caller: &'a Caller,
        checked: AuthorizedRequest,
        attempt: Attempt<'a, T>,
    ) -> Reply<'a, T> {
        Box::pin(async move {
            let mut attempts = WithResponse { attempt, running: None, response: None };
            self.run(caller, checked, &mut attempts).await?;
            Ok(attempts.response.expect("an attempt has succeeded"))
        })
    }

    /// Runs a request in its span.
    fn run<'a>(
        &'a self,
        caller: &'a Caller,
        checked: AuthorizedRequest,
        attempts: &'a mut dyn Attempts,
    ) -> Reply<'a, ()> {
        let AuthorizedRequest { call, clearance, tenant, timed } = checked;
        let span = call.span.clone();
        if let Some(remote) = &caller.remote {
            braid_trace_context::extract(&span, &remote.headers);
        }
        let work = async move {
            let clearance = match clearance {
                Clearance::Decided(decided) => decided,
                Clearance::Open(needed) => self.decide_by_refs(&caller.principal, &call, needed).await,
            };
            let entry = clearance.inspect_err(|error| report(&call.span, error))?;
            let _slot = match self.admit(caller, &call, tenant).await {
                Ok(slot) => slot,
                Err(error) => {
                    entry.into_iter().for_each(PendingAuditRecord::discard);
                    report(&call.span, &error);
                    return Err(error);
                }
            };
            let flushes_audit = entry.as_ref().is_some_and(PendingAuditRecord::start);
            let result = self.attempts(caller, &call, attempts, flushes_audit).await;
            match (entry, &call.stream_entry) {
                (entry, Some(slot)) if result.is_ok() => *slot.lock() = entry,
                (Some(entry), _) => entry.end(result.as_ref().err()),
                (None, _) => {}
            }
            match &result {
                Ok(()) if braid_trace_context::is_success_reported() => drop(call.span.record("code", "ok")),
                Ok(()) => {}
                Err(error) => report(&call.span, error),
            }
            result
        };
        let work = timed.stopwatch().scope(tenant.scope(work.instrument(span)));
        work.inspect(move |result| timed.end(name_outcome(result.as_ref().err()))).boxed()
    }

    /// Waits until a request may begin.
    async fn admit(&self, caller: &Caller, call: &Call, tenant: Tenant) -> Result<Slot, Error> {
        let (deadline, api) =
            caller.remote.as_ref().map_or((Deadline::NONE, "http"), |remote| (remote.deadline, "grpc"));
        let (mut retries, _activity) = (None, Part::Queue.begin());
        let slot = loop {
            let error = tokio::select! {
                biased;
                slot = self.admission.admit(tenant, call.applicant, call.is_scan) => match slot {
                    Ok(slot) => break slot,
                    Err(shed) => shed.report(api),
                },
                () = deadline.passed() => return Err(build_deadline_error()),
            };
            if !caller.is_patient {
                return Err(error);
            }
            retries
                .get_or_insert_with(|| Retries::new(PATIENCE, Arc::clone(&self.random)))
                .after(error)
                .await?;
        };
        if deadline.has_passed() { Err(build_deadline_error()) } else { Ok(slot) }
    }

    fn flush_audit(&self) -> Reply<'_, ()> {
        self.audit.flush().boxed()
    }

    /// Makes attempts until one succeeds, its error is final, or the service halts. With `flushes_audit`, each first
    /// waits until the audit log is written.
    async fn attempts(
        &self,
        caller: &Caller,
        call: &Call,
        attempts: &mut dyn Attempts,
        flushes_audit: bool,
    ) -> Result<(), Error> {
        let (may_repeat, mut retries) = (call.is_idempotent && caller.remote.is_none(), None);
        loop {
            let deadline = caller
                .remote
                .as_ref()
                .map_or_else(|| Deadline::after(call.time_limit.duration()), |remote| remote.deadline);
            let attempt = async {
                if flushes_audit {
                    self.flush_audit().await?;
                }
                if self.may_lack_erasure_markers() {
                    self.follow_erasures().await?;
                }
                attempts.begin(may_repeat);
                let attempt = RunningAttempt(&mut *attempts);
                let result = if call.is_cpu_bound { may_block(attempt).await } else { attempt.await };
                result?;
                if call.must_confirm {
                    self.catalog.confirm_durable().await.map_err(|error| interrupted(call.effect, error))?;
                }
                Ok::<_, Error>(())
            };
            let error = tokio::select! {
                biased;
                result = attempt => match result {
                    Ok(()) => return Ok(()),
                    Err(error) => error,
                },
                () = deadline.passed() => interrupted(call.effect, build_deadline_error()),
                () = self.shutdown.halted.cancelled() => return Err(interrupted(call.effect, build_shutdown_error())),
                error = wait_until_revoked(&self.keys, &caller.principal), if call.is_revocable => return Err(interrupted(call.effect, error)),
            };
            if !may_repeat {
                return Err(error);
            }
            let policy = if caller.is_patient { PATIENCE } else { RetryPolicy::default() };
            let new = || Retries::new(policy, Arc::clone(&self.random));
            retries.get_or_insert_with(new).after(error).await?;
        }
    }

    /// Prepares a stream, which ends at the caller's deadline, or when the service drains.
    fn stream_limits(
        &self,
        caller: &Caller,
        call: Call,
        effect: Effect,
        needed: &[Permission<'_>],
    ) -> (Call, StreamLimits) {
        let limits = StreamLimits {
            effect,
            deadline: caller.remote.as_ref().map_or(Deadline::NONE, |remote| remote.deadline),
            draining: self.shutdown.draining.clone(),
            span: call.span.clone(),
            entry: Arc::default(),
            recheck: None,
            timed: self.time_request(&caller.principal, &call, needed),
            is_following: call.is_following,

            scan: None,
            memory: None,
        };
        (Call { stream_entry: Some(Arc::clone(&limits.entry)), ..call }, limits)
    }

    /// Refuses on a standby, if another installation has taken over, or if that cannot be ruled out.
    pub fn check_writable(&self) -> Reply<'_, ()> {
        check_writable(&self.catalog)
    }
}
