//! The log of slow requests: one line for each, at a bounded rate.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::runtime::Handle;
use tokio::time::{Instant, sleep_until};
use tracing::Span;

use crate::part::Part;
use crate::record::{RequestNames, RequestRecord, SharedRecord};
use crate::stopwatch::Stopwatch;
use crate::times::RequestTimes;

/// The time for which lines are counted together.
const PERIOD: Duration = Duration::from_secs(10);
/// Maximum number of lines in a period.
const MAX_LINES: u32 = 20;
/// Maximum number of records that are kept for later requests.
const MAX_SPARE_RECORDS: usize = 256;

/// Times the requests of a process, and logs those that are slow.
#[derive(Debug)]
pub struct SlowRequestLog(Option<Arc<SharedLog>>);

#[derive(Debug)]
struct SharedLog {
    threshold: Duration,
    /// The records of requests that have ended, oldest first. With one of them, timing a request allocates nothing.
    spare: Mutex<VecDeque<SharedRecord>>,
    period: Mutex<LogPeriod>,
}

#[derive(Debug, Default)]
struct LogPeriod {
    end: Option<Instant>,
    lines: u32,
    /// The slow requests without a line that no line has reported yet.
    left_out: u64,
}

/// A request that is being timed. If it is dropped before its [end](Self::end), it was cancelled. The default times nothing.
#[derive(Debug, Default)]
pub struct TimedRequest {
    stopwatch: Stopwatch,
    /// `None` if the request is a step of another, which has the line.
    line: Option<PendingLine>,
}

#[derive(Debug)]
struct PendingLine {
    log: Arc<SharedLog>,
    record: SharedRecord,
    span: Span,
    outcome: &'static str,
}

impl SlowRequestLog {
    /// Logs the requests that take longer than `threshold`. Without one, no request is timed.
    pub fn new(threshold: Option<Duration>) -> Self {
        let create = |threshold| SharedLog { threshold, spare: Mutex::default(), period: Mutex::default() };
        Self(threshold.map(create).map(Arc::new))
    }

    /// Begins to time a request, whose line gets the fields of `span`. A request that is made within the
    /// [scope](Stopwatch::scope) of another is a step of that one.
    pub fn start(&self, names: RequestNames<'_>, span: &Span) -> TimedRequest {
        let outer = Stopwatch::current();
        if let [record] = outer.records() {
            record.lock().note_step(names);
        }
        let Some(log) = self.0.as_ref().filter(|_| outer.records().is_empty()) else {
            return TimedRequest { stopwatch: outer, line: None };
        };
        let record = log.create_record(names);
        let stopwatch = Stopwatch::of(Arc::clone(&record));
        let line = PendingLine { log: Arc::clone(log), record, span: span.clone(), outcome: "cancelled" };
        TimedRequest { stopwatch, line: Some(line) }
    }
}

impl SharedLog {
    fn create_record(&self, names: RequestNames<'_>) -> SharedRecord {
        let spare = self.spare.lock().pop_front();
        // Work that has outlived its request may still count in a record.
        let shared = spare.filter(|record| Arc::strong_count(record) == 1).unwrap_or_default();
        let mut record = shared.lock();
        record.rename(names);
        record.times = RequestTimes::default();
        record.times.resume();
        drop(record);
        shared
    }

    fn keep_record(&self, record: &SharedRecord) {
        let mut spare = self.spare.lock();
        if spare.len() < MAX_SPARE_RECORDS {
            spare.push_back(Arc::clone(record));
        }
    }

    /// Returns whether a slow request gets its line. If not, a line at the end of the period counts it.
    fn admit_line(self: &Arc<Self>) -> bool {
        let (now, mut period) = (Instant::now(), self.period.lock());
        if period.end.take_if(|end| *end <= now).is_some() {
            period.lines = 0;
        }
        let end = *period.end.get_or_insert(now + PERIOD);
        if period.lines < MAX_LINES {
            period.lines += 1;
            return true;
        }
        period.left_out += 1;
        if let (1, Ok(runtime)) = (period.left_out, Handle::try_current()) {
            runtime.spawn(Arc::clone(self).report_left_out(end));
        }
        false
    }

    async fn report_left_out(self: Arc<Self>, end: Instant) {
        sleep_until(end).await;
        let left_out = std::mem::take(&mut self.period.lock().left_out);
        tracing::warn!(left_out, "more requests were slow than the log shows");
    }
}

impl TimedRequest {
    /// Returns the stopwatch in whose scope the request must run.
    pub fn stopwatch(&self) -> &Stopwatch {
        &self.stopwatch
    }

    /// Stops counting, while the request waits for its caller.
    pub fn pause(&self) {
        self.line.iter().for_each(|line| line.record.lock().times.pause());
    }

    /// Counts again after a [pause](Self::pause).
    pub fn resume(&self) {
        self.line.iter().for_each(|line| line.record.lock().times.resume());
    }

    /// Returns the times so far. They are zero for a request that has no line of its own.
    pub fn read_times(&self) -> RequestTimes {
        let Some(line) = &self.line else { return RequestTimes::default() };
        let mut record = line.record.lock();
        record.times.catch_up();
        record.times.clone()
    }

    /// Ends the request, and logs it if it was slow. `outcome` is `ok` or the code of its error.
    pub fn end(mut self, outcome: &'static str) {
        if let Some(line) = &mut self.line {
            line.outcome = outcome;
        }
    }
}

impl PendingLine {
    fn write(&self, record: &RequestRecord) {
        let RequestRecord { times, request, id, user, repository, reference } = record;
        let millis = |time: Duration| time.as_millis() as u64;
        tracing::warn!(
            parent: &self.span,
            request = *request,
            request_id = omit_empty(id),
            outcome = self.outcome,
            user = omit_empty(user),
            repository = omit_empty(repository),
            "ref" = omit_empty(reference),
            total_ms = millis(times.total()),
            queue_ms = millis(times.spent_on(Part::Queue) + times.spent_on(Part::Slot)),
            hooks_ms = millis(times.spent_on(Part::Hooks)),
            trees_ms = millis(times.spent_on(Part::Trees)),
            bucket_ms = millis(times.spent_on(Part::Bucket)),
            database_ms = millis(times.spent_on(Part::Database)),
            other_ms = millis(times.other()),
            "slow request"
        );
    }
}

fn omit_empty(name: &str) -> Option<&str> {
    (!name.is_empty()).then_some(name)
}

impl Drop for PendingLine {
    fn drop(&mut self) {
        let mut record = self.record.lock();
        record.times.pause();
        if record.times.total() > self.log.threshold {
            metrics::counter!("braid_slow_requests_total").increment(1);
            if self.log.admit_line() {
                self.write(&record);
            }
        }
        drop(record);
        self.log.keep_record(&self.record);
    }
}
