//! What the audit log is told of requests.
//!
//! An administrative change is recorded before it runs, and does not run otherwise. Other records are written in the
//! background: the change feed has changes of objects and refs in their own transactions.

use std::sync::Arc;
use std::time::Duration;

use braid_audit::{AuditLog, Priority, Record, STARTED, Target};
use braid_auth::Principal;
use braid_boxed::boxed;
use braid_catalog::outdate_copies;
use braid_policy::{EVERY_REF, Impact, Permission, Resource};
use braid_types::{Code, Error, Reason};
use braid_wire::Call as Effect;
use tokio_util::sync::CancellationToken;

use crate::service::Service;

/// Maximum length of a text in a record, in bytes. Refused requests can have any.
const TEXT_BYTES: usize = 2048;

/// Timeout for writing the last records at shutdown.
const LAST_WRITE: Duration = Duration::from_secs(2);

/// The record of a request that is under way. If it is dropped, the request was cancelled.
pub struct PendingAuditRecord {
    log: Arc<AuditLog>,
    record: Option<Record>,
    is_change: bool,
    /// Whether it is recorded only if it is refused.
    is_quiet: bool,
}

fn cut(text: &str) -> String {
    text[..text.floor_char_boundary(TEXT_BYTES)].to_owned()
}

fn target(&Permission { action, resource, .. }: &Permission<'_>) -> Target {
    let (path, is_prefix) = resource.path().unwrap_or_default();
    let is_other = resource.repository().is_none() && resource != Resource::Installation;
    Target {
        action: action.name().to_owned(),
        repository: resource.repository().unwrap_or_default().to_owned(),
        reference: resource.reference().unwrap_or_default().to_owned(),
        path: path.to_owned(),
        is_prefix,
        other: if is_other { cut(&resource.to_string()) } else { String::new() },
    }
}

/// Narrows the target of a whole repository to a path on all refs. One that ends with a slash stands for its directory.
pub fn narrow_to_path(target: &Target, path: &str) -> Target {
    Target {
        reference: EVERY_REF.to_owned(),
        path: cut(path),
        is_prefix: path.ends_with('/'),
        ..target.clone()
    }
}

/// Returns the record of a request without its result.
pub fn record(principal: &Principal, operation: &str, needed: &[Permission<'_>]) -> Record {
    Record {
        user: principal.user.clone(),
        key_id: principal.key_id.clone(),
        token_id: principal.token_id().to_owned(),
        address: principal.rights.address().map(|address| address.to_string()).unwrap_or_default(),
        operation: operation.trim_start_matches("grpc.").to_owned(),
        targets: if needed.is_empty() {
            vec![Target::default()]
        } else {
            needed.iter().map(target).collect()
        },
        ..Record::default()
    }
}

/// Adds the result to a record.
pub fn add_result(mut record: Record, error: Option<&Error>) -> Record {
    let code = error.map(|error| if error.may_have_happened() { Code::OutcomeUnknown } else { error.code() });
    code.map_or("ok", Code::name).clone_into(&mut record.result);
    record.has_failed_check = error.and_then(Error::reason) == Some(Reason::CheckFailed);
    if let Some(error) = error.filter(|_| record.is_refused()) {
        // The reasons of checks can quote data.
        record.detail = match record.has_failed_check {
            true => format!("the checks failed in the run {}", error.subject()),
            false => cut(error.message()),
        };
    }
    record
}

impl Service {
    /// Returns the entry of an allowed request, if it is to be recorded.
    pub(crate) fn audit_entry(
        &self,
        principal: &Principal,
        (operation, effect): (&str, Effect),
        needed: &[Permission<'_>],
        details: impl FnOnce(&mut Record),
    ) -> Option<PendingAuditRecord> {
        let impact = needed.iter().map(|needed| needed.action.impact()).max()?;
        // Such as a request for an upload URL. It changes nothing yet, but it is where a protected branch refuses the upload.
        let is_preparation = impact == Impact::Data && effect == Effect::Read;
        let is_change = impact != Impact::Read && !is_preparation;
        let is_quiet = !is_change && !self.settings.audit.reads;
        if is_quiet && !is_preparation {
            return None;
        }
        let mut record = record(principal, operation, needed);
        details(&mut record);
        record.detail.truncate(record.detail.floor_char_boundary(TEXT_BYTES));
        if impact == Impact::Administration || (is_change && self.settings.audit.sync) {
            record.pair = u64::from_be_bytes(self.random.bytes()).max(1);
        }
        Some(PendingAuditRecord { log: Arc::clone(&self.audit), record: Some(record), is_change, is_quiet })
    }

    /// Records a refused request.
    pub(crate) fn audit_refusal(
        &self,
        principal: &Principal,
        operation: &str,
        missing: &[Permission<'_>],
        error: &Error,
    ) {
        let is_anonymous = principal.user.is_empty() || error.code() == Code::Unauthenticated;
        let priority = if is_anonymous { Priority::Anonymous } else { Priority::Low };
        self.audit.add(add_result(record(principal, operation, missing), Some(error)), priority);
    }

    /// Writes the records and the last uses of keys that this process holds, and a token for its last changes, within a short time.
    #[boxed]
    pub async fn flush(&self) {
        let write = async {
            self.audit.flush().await?;
            Ok::<_, Error>(self.keys.save_last_uses().await?)
        };
        let (written, outdated) = tokio::join!(
            tokio::time::timeout(LAST_WRITE, Box::pin(write)),
            tokio::time::timeout(LAST_WRITE, outdate_copies(&self.catalog,))
        );
        if !matches!(written, Ok(Ok(()))) {
            tracing::warn!("the last records of the audit log may not be written");
        }
        if !matches!(outdated, Ok(Ok(()))) {
            tracing::warn!(
                "a copy that lacks the last changes may not be noticed until this installation runs again"
            );
        }
    }

    /// Deletes the records that are older than the retention.
    pub async fn expire_audit(&self) -> Result<(), Error> {
        let Some(retention) = self.settings.audit.retention else { return Ok(()) };
        if !self.audit.has_records_before(self.clock.now().minus(retention)).await? {
            return Ok(());
        }
        let now = self.catalog.checked_now().await?;
        self.audit.expire(&self.keys, now.minus(retention)).await
    }
}

impl PendingAuditRecord {
    /// Adds the record of the start, if the request must have one. Returns whether the log must be flushed before it runs.
    pub(crate) fn start(&self) -> bool {
        let ahead = self.record.as_ref().filter(|record| record.pair != 0);
        ahead
            .map(|record| {
                self.log.add(Record { result: STARTED.to_owned(), ..record.clone() }, Priority::High);
            })
            .is_some()
    }

    /// Adds the record with the request's result.
    pub(crate) fn end(mut self, error: Option<&Error>) {
        self.add(error);
    }

    /// Records nothing of a request that did not begin.
    pub(crate) fn discard(mut self) {
        self.record = None;
    }

    /// Adds the record to the audit log with the request's result, at most once. A quiet one is added only if it was refused.
    pub fn add(&mut self, error: Option<&Error>) {
        let Some(record) = self.record.take().map(|record| add_result(record, error)) else { return };
        if !self.is_quiet || record.is_refused() {
            self.log.add(record, if self.is_change { Priority::High } else { Priority::Low });
        }
    }
}

impl Drop for PendingAuditRecord {
    fn drop(&mut self) {
        if self.record.is_some() {
            self.add(self.is_change.then(|| Error::new(Code::OutcomeUnknown, "", "")).as_ref());
        }
    }
}

/// Writes records periodically until `stop`.
pub async fn run(service: Arc<Service>, stop: CancellationToken) {
    let write = async {
        let mut has_failed = false;
        loop {
            tokio::time::sleep(service.settings.audit.interval).await;
            let written = service.audit.flush().await;
            if let (Err(error), false) = (&written, has_failed) {
                tracing::warn!(%error, "cannot write the audit log; its records wait in memory");
            }
            has_failed = written.is_err();
        }
    };
    let _: Option<()> = stop.run_until_cancelled(Box::pin(write)).await;
}
