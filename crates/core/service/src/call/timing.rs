//! What the log of slow requests is told of a request.

use braid_auth::Principal;
use braid_policy::Permission;
use braid_stopwatch::{RequestNames, Stopwatch, TimedRequest};
use braid_types::{Error, RequestId};
use parking_lot::Mutex;
use tracing::Span;

use super::Call;
use crate::service::Service;

impl Service {
    /// Begins to time a request. Of several refs in its permissions, it names the first that it changes.
    pub(super) fn time_request(
        &self,
        principal: &Principal,
        call: &Call,
        needed: &[Permission<'_>],
    ) -> TimedRequest {
        let has_ref =
            |needed: &Permission<'_>| needed.resource.reference().is_some_and(|name| !name.is_empty());
        let in_repositories = needed.iter().rev().filter(|needed| needed.resource.repository().is_some());
        let main = in_repositories.max_by_key(|needed| (has_ref(needed), needed.action.impact()));
        let names = RequestNames {
            request: call.name.trim_start_matches("grpc."),
            id: call.request_id.as_ref().map_or("", RequestId::as_str),
            user: &principal.user,
            repository: main.and_then(|main| main.resource.repository()).unwrap_or_default(),
            reference: main.and_then(|main| main.resource.reference()).unwrap_or_default(),
        };
        self.slow_requests.start(names, &call.span)
    }

    /// Prepares the timing of a transfer that the current request grants.
    pub(crate) async fn prepare_transfer_timing(&self, names: RequestNames<'_>) -> TransferTiming {
        // In the scope of this request, it would be one of its steps, without a line of its own.
        let timed =
            Stopwatch::default().scope(async { self.slow_requests.start(names, &Span::none()) }).await;
        timed.pause();
        TransferTiming(Mutex::new(timed))
    }
}

/// Times the call to the bucket that a protocol makes after the request for an object's data has ended. The default times nothing.
#[derive(Debug, Default)]
pub(crate) struct TransferTiming(Mutex<TimedRequest>);

impl TransferTiming {
    /// Runs a transfer, and logs it if it is slow. Only the first one is timed.
    pub(crate) async fn measure<T, E>(&self, transfer: impl Future<Output = Result<T, E>>) -> Result<T, E> {
        let timed = std::mem::take(&mut *self.0.lock());
        timed.resume();
        let result = timed.stopwatch().scope(transfer).await;
        timed.end(if result.is_ok() { "ok" } else { "failed" });
        result
    }
}

/// Returns the outcome of a request in the log.
pub(super) fn name_outcome(error: Option<&Error>) -> &'static str {
    error.map_or("ok", |error| error.code().name())
}
