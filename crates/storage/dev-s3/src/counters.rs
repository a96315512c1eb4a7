//! Counters of requests, bytes and faults.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use parking_lot::Mutex;
use serde::Serialize;

use crate::bucket::BucketKind;
use crate::faults::Fault;
use crate::operation::Operation;
use crate::prices::price;

/// Counters since startup or the last reset.
#[derive(Debug, Default)]
pub(crate) struct Counters {
    rows: Mutex<BTreeMap<(BucketKind, Operation), Arc<Row>>>,
    faults: Mutex<BTreeMap<Fault, u64>>,
}

/// Counts of an operation on a kind of bucket.
#[derive(Debug, Default)]
pub(crate) struct Row {
    requests: AtomicU64,
    pub(crate) bytes_in: AtomicU64,
    pub(crate) bytes_out: AtomicU64,
}

impl Counters {
    /// Counts a request. The caller adds its bytes.
    pub(crate) fn request(&self, kind: BucketKind, operation: Operation) -> Arc<Row> {
        let row = Arc::clone(self.rows.lock().entry((kind, operation)).or_default());
        row.requests.fetch_add(1, Ordering::Relaxed);
        row
    }

    /// Counts a fault that was injected.
    pub(crate) fn fault(&self, fault: Fault) {
        *self.faults.lock().entry(fault).or_default() += 1;
    }

    pub(crate) fn counts(&self) -> Counts {
        let rows = self.rows.lock();
        let operations = rows.iter().map(|((kind, operation), row)| Count::of(*kind, *operation, row));
        let operations: Vec<Count> = operations.collect();
        let usd = operations.iter().map(|count| count.usd).sum();
        Counts { operations, faults: self.faults.lock().clone(), usd }
    }

    pub(crate) fn reset(&self) {
        self.rows.lock().clear();
        self.faults.lock().clear();
    }
}

/// A snapshot of the counters.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct Counts {
    /// Requested operations, by kind of bucket.
    pub operations: Vec<Count>,
    /// Faults that were injected.
    pub faults: BTreeMap<Fault, u64>,
    /// Total cost on AWS in US dollars, excluding storage.
    pub usd: f64,
}

/// Counts of an operation on a kind of bucket.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct Count {
    /// The kind of bucket.
    pub bucket: BucketKind,
    /// The operation.
    pub operation: Operation,
    /// Requests, including rejected ones.
    pub requests: u64,
    /// Bytes in request bodies.
    pub bytes_in: u64,
    /// Bytes in response bodies.
    pub bytes_out: u64,
    /// Cost on AWS in US dollars.
    pub usd: f64,
}

impl Count {
    fn of(bucket: BucketKind, operation: Operation, row: &Row) -> Self {
        let load = |count: &AtomicU64| count.load(Ordering::Relaxed);
        let (requests, bytes_in, bytes_out) =
            (load(&row.requests), load(&row.bytes_in), load(&row.bytes_out));
        let usd = price(bucket, operation, requests, [bytes_in, bytes_out]);
        Self { bucket, operation, requests, bytes_in, bytes_out, usd }
    }
}

impl Counts {
    /// Returns the number of requests for an operation.
    #[must_use]
    pub fn requests(&self, bucket: BucketKind, operation: Operation) -> u64 {
        let of = |count: &&Count| (count.bucket, count.operation) == (bucket, operation);
        self.operations.iter().find(of).map_or(0, |count| count.requests)
    }
}

impl fmt::Display for Counts {
    /// Formats the counts as a table.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(
            f,
            "{:10} {:24} {:>10} {:>14} {:>14} {:>10}",
            "bucket", "operation", "requests", "bytes in", "bytes out", "USD"
        )?;
        for Count { bucket, operation, requests, bytes_in, bytes_out, usd } in &self.operations {
            let (bucket, operation) = (format!("{bucket:?}").to_lowercase(), format!("{operation:?}"));
            writeln!(f, "{bucket:10} {operation:24} {requests:10} {bytes_in:14} {bytes_out:14} {usd:10.6}")?;
        }
        for (fault, count) in &self.faults {
            writeln!(f, "{:10} {:24} {count:10}", "fault", fault.name())?;
        }
        write!(f, "{:10} {:24} {:>10} {:>14} {:>14} {:10.6}", "total", "", "", "", "", self.usd)
    }
}
