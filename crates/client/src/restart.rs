//! Streams that start again at another node when theirs is lost, and leave out what the caller already has.
//!
//! Unlike those of [`continuation`](crate::continuation), they have no snapshot to ask for, and differ from one run to the next.

use std::collections::HashMap;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::time::Duration;

use braid_types::Time;
use braid_wire::{AuditRecord, DumpEvent, FsckEvent, FsckFault, FsckReport, ReadAudit, proto, rpc};
use futures::{StreamExt, stream};

use crate::call::Entries;
use crate::client::Client;
use crate::continuation::is_node_lost;

/// A request, and what its caller has received.
pub(crate) trait Restartable: Send + 'static {
    type Item: Send + 'static;

    /// Starts a run.
    fn open(&mut self, client: &Client) -> Entries<Self::Item>;

    /// Notes an item of the current run, and returns whether the caller gets it.
    fn accept(&mut self, item: &Self::Item) -> bool;

    /// Returns whether the caller has everything, whatever else the run sends.
    fn is_complete(&self) -> bool {
        false
    }
}

/// Streams the items of `call`. It has as many runs as the client's retry policy has attempts.
pub(crate) fn restarting<C: Restartable>(client: &Client, mut call: C) -> Entries<C::Item> {
    let start = (call.open(client), call, client.clone(), client.retries(), false);
    Box::pin(stream::try_unfold(
        start,
        |(mut run, mut call, client, mut retries, mut has_begun)| async move {
            while let Some(next) = run.next().await {
                match next {
                    _ if call.is_complete() => break,
                    Ok(item) if call.accept(&item) => {
                        return Ok(Some((item, (run, call, client, retries, true))));
                    }
                    Ok(_) => has_begun = true,
                    // A run that fails before its first item was retried already.
                    Err(error) if has_begun && is_node_lost(&error) => {
                        retries.after(error).await?;
                        (run, has_begun) = (call.open(&client), false);
                    }
                    Err(error) => return Err(error),
                }
            }
            Ok(None)
        },
    ))
}

/// Counts items by their hash, because one run may have equal items, and the next may have them in another order.
#[derive(Default)]
struct Repeats(HashMap<u64, Counts>);

#[derive(Default)]
struct Counts {
    given: u64,
    in_this_run: u64,
}

impl Repeats {
    fn begin_run(&mut self) {
        self.0.values_mut().for_each(|counts| counts.in_this_run = 0);
    }

    fn is_new(&mut self, item: impl Hash) -> bool {
        let mut hasher = DefaultHasher::new();
        item.hash(&mut hasher);
        let counts = self.0.entry(hasher.finish()).or_default();
        counts.in_this_run += 1;
        let is_new = counts.in_this_run > counts.given;
        counts.given += u64::from(is_new);
        is_new
    }
}

/// Reads the audit log.
///
/// A later run begins at the first record, not at the last: the server hides a `started` record only if it has read its end.
pub(crate) struct AuditCall {
    request: ReadAudit,
    given: u64,
    /// The times of the first and the last record that were given.
    times: Option<(Time, Time)>,
    at_last_time: Repeats,
}

impl AuditCall {
    pub(crate) fn new(request: ReadAudit) -> Self {
        Self { request, given: 0, times: None, at_last_time: Repeats::default() }
    }
}

impl Restartable for AuditCall {
    type Item = AuditRecord;

    fn open(&mut self, client: &Client) -> Entries<AuditRecord> {
        let mut request = self.request.clone();
        if let Some((first, _)) = self.times {
            // Records that another node has written late would count towards the server's limit.
            (request.until, request.limit) = (Some(first.plus(Duration::from_micros(1))), None);
        }
        self.at_last_time.begin_run();
        client.stream(rpc::READ_AUDIT, request)
    }

    fn accept(&mut self, record: &AuditRecord) -> bool {
        let AuditRecord { time, user, action, repository, reference, path, resource, request_id, .. } =
            record;
        let (_, last) = self.times.get_or_insert((*time, *time));
        if *time > *last {
            return false;
        }
        if *time < *last {
            *last = *time;
            self.at_last_time = Repeats::default();
        }
        let is_new =
            self.at_last_time.is_new((user, action, repository, reference, path, resource, request_id));
        self.given += u64::from(is_new);
        is_new
    }

    fn is_complete(&self) -> bool {
        self.request.limit.is_some_and(|limit| limit > 0 && self.given == u64::from(limit))
    }
}

/// Checks a repository.
pub(crate) struct FsckCall {
    request: proto::FsckRequest,
    faults: Repeats,
}

impl FsckCall {
    pub(crate) fn new(request: proto::FsckRequest) -> Self {
        Self { request, faults: Repeats::default() }
    }
}

impl Restartable for FsckCall {
    type Item = FsckReport;

    fn open(&mut self, client: &Client) -> Entries<FsckReport> {
        self.faults.begin_run();
        client.stream(rpc::FSCK, self.request.clone())
    }

    fn accept(&mut self, report: &FsckReport) -> bool {
        let FsckEvent::Fault(FsckFault { kind, subject, offset, what }) = &report.event else { return true };
        self.faults.is_new((kind, subject, offset, what))
    }
}

/// Dumps the refs of a repository. That is safe to repeat, because only its last step replaces the manifest.
pub(crate) struct DumpCall {
    request: proto::DumpRefsRequest,
    is_done: bool,
}

impl DumpCall {
    pub(crate) fn new(request: proto::DumpRefsRequest) -> Self {
        Self { request, is_done: false }
    }
}

impl Restartable for DumpCall {
    type Item = DumpEvent;

    fn open(&mut self, client: &Client) -> Entries<DumpEvent> {
        client.stream(rpc::DUMP_REFS, self.request.clone())
    }

    fn accept(&mut self, event: &DumpEvent) -> bool {
        self.is_done = matches!(event, DumpEvent::Done(_));
        true
    }

    fn is_complete(&self) -> bool {
        self.is_done
    }
}
