//! The operations of an API.

use std::collections::HashMap;
use std::sync::{Arc, OnceLock};

use metrics::{Gauge, Histogram};

use crate::code::label;
use crate::request::Waiting;
use crate::results::Results;

/// The name under which unknown operations are counted.
const OTHER: &str = "other";

/// The operations that a server knows. Clones share their counters.
#[derive(Debug, Clone)]
pub struct Operations {
    known: Arc<HashMap<String, Arc<Operation>>>,
    other: Arc<Operation>,
}

/// The metrics of one operation.
#[derive(Debug)]
pub(crate) struct Operation {
    api: &'static str,
    name: String,
    meters: OnceLock<Meters>,
    results: Results,
}

#[derive(Debug)]
pub(crate) struct Meters {
    pub(crate) under_way: Gauge,
    pub(crate) seconds: Histogram,
}

impl Operations {
    /// Registers the operations of `api`, each as a lookup key and the name that it is counted under.
    pub fn new(api: &'static str, operations: impl IntoIterator<Item = (String, String)>) -> Self {
        let known = operations.into_iter().map(|(key, name)| (key, Operation::new(api, name)));
        Self { known: Arc::new(known.collect()), other: Operation::new(api, OTHER.to_owned()) }
    }

    /// Starts measuring a request.
    #[must_use]
    pub fn begin(&self, key: &str) -> Waiting {
        Waiting::begin(self.find(key))
    }

    pub(crate) fn find(&self, key: &str) -> Arc<Operation> {
        Arc::clone(self.known.get(key).unwrap_or(&self.other))
    }
}

impl Operation {
    fn new(api: &'static str, name: String) -> Arc<Self> {
        Arc::new(Self { api, name, meters: OnceLock::new(), results: Results::default() })
    }

    /// Returns the meters. They are created on the first request, and the process exports them only from then
    /// on.
    pub(crate) fn meters(&self) -> &Meters {
        self.meters.get_or_init(|| Meters {
            under_way: metrics::gauge!("braid_requests_under_way", "api" => self.api),
            seconds: metrics::histogram!(
                "braid_request_seconds", "api" => self.api, "operation" => self.name.clone()
            ),
        })
    }

    pub(crate) fn ended(&self, code: u16) {
        let make = || {
            metrics::counter!(
                "braid_requests_total",
                "api" => self.api, "operation" => self.name.clone(), "code" => label(code)
            )
        };
        self.results.of(code, make).increment(1);
    }
}
