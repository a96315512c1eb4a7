//! Measurement of one request, from its start to the end of its response.

use std::sync::Arc;
use std::time::Instant;

use crate::code::CANCELLED;
use crate::operations::{Operation, Operations};

/// A request without a response yet. Dropping it counts the request as cancelled.
#[derive(Debug)]
pub struct Waiting {
    request: Answering,
    begun: Instant,
    _under_way: InFlightGuard,
}

/// A request whose response has started. Dropping it counts the request as cancelled.
#[derive(Debug)]
pub struct Answering {
    operation: Arc<Operation>,
    code: u16,
}

/// A guard that counts a request as in flight.
#[derive(Debug)]
struct InFlightGuard(Arc<Operation>);

impl Waiting {
    pub(crate) fn begin(operation: Arc<Operation>) -> Self {
        operation.meters().under_way.increment(1.0);
        let _under_way = InFlightGuard(Arc::clone(&operation));
        Self { request: Answering { operation, code: CANCELLED }, begun: Instant::now(), _under_way }
    }

    /// Assigns the request to an operation that was not known when it started.
    #[must_use]
    pub fn named(mut self, operations: &Operations, key: &str) -> Self {
        self.request.operation = operations.find(key);
        self
    }

    /// Records the time until the response started.
    #[must_use]
    pub fn answered(self) -> Answering {
        self.request.operation.meters().seconds.record(self.begun.elapsed());
        self.request
    }
}

impl Answering {
    /// Records the request's gRPC code or HTTP status.
    pub fn ended(mut self, code: u16) {
        self.code = code;
    }
}

impl Drop for Answering {
    fn drop(&mut self) {
        self.operation.ended(self.code);
    }
}

impl Drop for InFlightGuard {
    fn drop(&mut self) {
        self.0.meters().under_way.decrement(1.0);
    }
}
