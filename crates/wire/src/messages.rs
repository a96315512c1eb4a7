//! The checked structs of the contract's messages, which `build/messages.rs` generates, and their methods that are written by hand.

use std::collections::BTreeMap;
use std::time::Duration;

use braid_types::*;

use crate::field::message;
use crate::page::{batch, page};
use crate::response::single;
use crate::*;

include!(concat!(env!("OUT_DIR"), "/messages.rs"));

batch!(Approval = Approvals.approvals);

/// An event whose objects have whole addresses.
pub type Event = braid_types::Event<Object>;

impl WorkerFigures {
    /// Returns the cache hit rate; `None` if no file has been requested yet.
    pub fn hit_rate(&self) -> Option<f64> {
        let hits = self.files_from_memory + self.files_from_disk;
        let all = hits + self.files_from_store;
        (all > 0).then(|| hits as f64 / all as f64)
    }
}

impl CheckRun {
    /// Returns how long the run took.
    pub fn duration(&self) -> Duration {
        self.ended_at.since(self.started_at)
    }
}

impl CheckResult {
    /// Returns how long the check or hook took; `None` if it was skipped.
    pub fn duration(&self) -> Option<Duration> {
        (self.status != "skipped").then(|| self.ended_at.since(self.started_at))
    }
}

impl Limits {
    /// Returns the limits of this version, for a store that accepts `upload_bytes` in one PUT.
    pub fn current(upload_bytes: u64) -> Self {
        Self {
            path_bytes: limits::PATH_BYTES as u64,
            entry_metadata_bytes: limits::ENTRY_METADATA_BYTES as u64,
            commit_metadata_bytes: limits::COMMIT_METADATA_BYTES as u64,
            commit_message_bytes: limits::COMMIT_MESSAGE_BYTES as u64,
            transaction_operations: limits::TRANSACTION_OPERATIONS as u64,
            page_items: limits::PAGE_ITEMS as u64,
            upload_bytes,
        }
    }
}
