//! Warnings of the server about calls that succeeded.

use std::sync::Arc;

use braid_wire::{WARNING_HEADER, warning_text};
use http::{HeaderMap, HeaderValue};
use parking_lot::Mutex;
use tonic::Response;
use tonic::metadata::MetadataMap;

use crate::client::Client;

/// The warnings that a client has received, each once. Clones share them.
#[derive(Debug, Clone, Default)]
pub struct Warnings(Arc<Mutex<Vec<HeaderValue>>>);

impl Warnings {
    /// Removes and returns the warnings.
    pub fn take(&self) -> Vec<String> {
        self.0.lock().drain(..).map(|text| warning_text(text.as_bytes())).collect()
    }
}

impl Client {
    /// Returns a client that adds the server's warnings to `warnings`. Other clients drop them. Concurrent
    /// uploads or lookups by clones of one client can share a call, whose warnings only one of them gets.
    #[must_use]
    pub fn collecting_warnings(mut self, warnings: &Warnings) -> Self {
        self.warnings = Some(warnings.clone());
        self
    }

    /// Collects the warnings of a response, and returns its message.
    pub(crate) fn received<T>(&self, response: Response<T>) -> T {
        self.collect_warnings(response.metadata());
        response.into_inner()
    }

    pub(crate) fn collect_warnings(&self, metadata: &MetadataMap) {
        let Some(Warnings(known)) = &self.warnings else { return };
        let headers: &HeaderMap = metadata.as_ref();
        for warning in headers.get_all(WARNING_HEADER) {
            let mut known = known.lock();
            if !known.contains(warning) {
                known.push(warning.clone());
            }
        }
    }
}
