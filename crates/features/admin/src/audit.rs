//! Reading, sealing and verifying the audit log.

use braid_audit::{Expected, Filter, Finding, Record, Segment, Summary, Verification, sealed_before};
use braid_boxed::boxed;
use braid_catalog::extend::{awaits_take_over, check_owner, is_standby};
use braid_catalog::{FileUsage, Folder, get_repository, guard_namespace};
use braid_feature_access::parse_action_name;
use braid_policy::{Action, Resource};
use braid_service::extend::audit_location;
use braid_service::{Caller, Service};
use braid_types::{Error, RepositoryName, Result, Time};
use braid_wire as wire;
use futures::{Stream, StreamExt, TryStreamExt, stream};
use parking_lot::Mutex;

/// Streams records of the audit log, the newest first.
pub(crate) async fn read_audit(
    service: &Service,
    caller: &Caller,
    request: wire::ReadAudit,
) -> Result<impl Stream<Item = Result<wire::AuditRecord, Error>> + Send + use<>, Error> {
    let limit = request.limit.map_or(usize::MAX, |limit| limit as usize);
    let filter = build_audit_filter(service, caller, request).await?;
    service.audit.flush().await?;
    let rows = service
        .audit
        .search(service.namespaces.clone(), filter)
        .map_ok(|record| stream::iter(rows(record)).map(Ok))
        .try_flatten();
    Ok(rows.take(limit))
}

async fn build_audit_filter(
    service: &Service,
    caller: &Caller,
    request: wire::ReadAudit,
) -> Result<Filter, Error> {
    let wire::ReadAudit { action: name, repository, mut since, .. } = request;
    // No action has a dot in its name, and every operation has one.
    let (operation, name) = if name.contains('.') { (name, String::new()) } else { (String::new(), name) };
    let named = (!name.is_empty()).then(|| parse_action_name(&name)).transpose()?;
    let actions = Action::ALL
        .iter()
        .filter(|one| named.is_some_and(|named| **one == named || one.part_of() == Some(named)))
        .map(|action| action.name().to_owned())
        .collect();
    let is_confined = !caller.principal.rights.allows(&Action::ReadAudit.on(Resource::Installation));
    if is_confined {
        // Older records are about another repository of that name.
        let created = get_repository(&service.catalog, &RepositoryName::new(&repository)?).await?.created;
        since = since.max(Some(created));
    }
    Ok(Filter {
        user: request.user,
        operation,
        actions,
        repository,
        reference: request.reference,
        path: request.path,
        result: request.result,
        text: request.text,
        since,
        until: request.until,
        only_refused: request.only_refused,
        without_reads: request.without_reads,
        is_confined,
    })
}

fn rows(record: Record) -> impl Iterator<Item = wire::AuditRecord> {
    let mut common = wire::AuditRecord::default();
    (common.time, common.user, common.access_key_id) = (record.time(), record.user, record.key_id);
    (common.address, common.operation, common.result) = (record.address, record.operation, record.result);
    (common.request_id, common.detail, common.token_id) = (record.request_id, record.detail, record.token_id);
    record.targets.into_iter().map(move |target| {
        let mut row = common.clone();
        (row.action, row.repository, row.reference) = (target.action, target.repository, target.reference);
        (row.path, row.is_prefix, row.resource) = (target.path, target.is_prefix, target.other);
        row
    })
}

// Sealing the audit log into the bucket, and deleting its retired files.

/// Seconds for which a retired file stays, since a search may be about to read it, or a paused process to write it.
const RETIRED_SECONDS: i64 = 3600;

/// The last hour before which this process has seen the log sealed.
#[derive(Default)]
pub struct SealedHour(Mutex<Option<Time>>);

/// Tries after each full hour, until that hour is sealed. Returns whether it is; `None` if that was known.
#[boxed]
pub async fn seal_audit_log(service: &Service) -> Result<Option<bool>> {
    let SealedHour(sealed) = &**service.features.get();
    let hour = sealed_before(service.clock.now());
    if *sealed.lock() == Some(hour) {
        return Ok(None);
    }
    let is_done = maintain_audit_files(service, hour).await?;
    *sealed.lock() = is_done.then_some(hour);
    Ok(Some(is_done))
}

/// Makes the chain account for the restore that this installation comes from. A failure must not prevent a recovery, so it
/// is returned as a warning.
#[boxed]
pub(crate) async fn take_over_audit_log(service: &Service) -> Option<String> {
    let location = audit_location(&service.default_prefix);
    let error = service.audit.follow_take_over(&service.keys, &*service.namespaces, &location).await.err()?;
    Some(format!("`braid audit verify` may report faults until you repeat the take-over: {error}"))
}

/// Returns `false` if the work is not for this process now.
#[boxed]
pub async fn maintain_audit_files(service: &Service, hour: Time) -> Result<bool> {
    if awaits_take_over(&service.catalog).await? {
        return Ok(false);
    }
    if service.audit.has_unsealed_before(hour).await? {
        let location = audit_location(&service.default_prefix);
        check_owner(&service.catalog, &location).await?;
        // The date of a file tells which backups need it.
        service.catalog.checked_now().await?;
        if !service.audit.begin_chain(&service.keys, &*service.namespaces, &location).await? {
            return Ok(false);
        }
        if !service.audit.seal(&service.keys, &*service.namespaces, &location, hour).await? {
            return Ok(false);
        }
    }
    let (mut after, mut result) = (String::new(), Ok(()));
    loop {
        let mut retired = service.audit.retired_segments(&after).await?;
        let Some(last) = retired.last() else { return result.map(|()| true) };
        after.clone_from(&last.name);
        retired.retain(|segment| segment.retired + RETIRED_SECONDS <= service.clock.now().seconds);
        let by_location: Vec<_> = retired.chunk_by(|one, next| one.location == next.location).collect();
        for segments in by_location {
            result = result.and(delete_audit_files(service, segments).await);
        }
    }
}

/// Deletes the files of retired segments in one location, unless a backup needs them.
#[boxed]
async fn delete_audit_files(service: &Service, segments: &[Segment]) -> Result<()> {
    let guard = guard_namespace(&service.catalog, &segments[0].location);
    for segment in segments {
        let usage = FileUsage::named_between(segment.created, segment.retired);
        if guard.backups_needing(usage).await?.is_empty() {
            guard
                .permit(usage)
                .await?
                .delete_files(Folder::Audit, std::slice::from_ref(&segment.name))
                .await?;
            service.audit.forget(segment).await?;
        }
    }
    Ok(())
}

// Verifying the audit log.

/// Verifies the files of the audit log, and streams the findings and the progress. The last item has the totals.
pub(crate) async fn verify_audit(
    service: &Service,
    _: &Caller,
    request: wire::VerifyAudit,
) -> Result<impl Stream<Item = Result<wire::AuditReport>> + Send + use<>> {
    Ok(reports(begin_verification(service, request).await?))
}

#[boxed]
async fn begin_verification(service: &Service, request: wire::VerifyAudit) -> Result<Verification> {
    let expected = Expected {
        public_key: request.public_key.map(|key| key.parse()).transpose()?,
        checkpoint: request.checkpoint.map(|checkpoint| checkpoint.parse()).transpose()?,
        is_standby: is_standby(&service.catalog).await?,
    };
    service.audit.flush().await?;
    let location = audit_location(&service.default_prefix);
    service.audit.verify(service.keys.clone(), service.namespaces.clone(), &location, &expected).await
}

fn reports(mut verification: Verification) -> impl Stream<Item = Result<wire::AuditReport, Error>> {
    async_stream::try_stream! {
        loop {
            for found in verification.step().await? {
                yield wire::AuditReport { finding: Some(finding(found)), summary: None };
            }
            yield wire::AuditReport { finding: None, summary: Some(summary(verification.summary())) };
            if verification.is_done() {
                break;
            }
        }
    }
}

fn finding(found: Finding) -> wire::AuditFinding {
    wire::AuditFinding {
        kind: found.kind.name().to_owned(),
        is_fault: found.kind.is_fault(),
        subject: found.subject,
        what: found.what,
    }
}

fn summary(state: &Summary) -> wire::AuditSummary {
    wire::AuditSummary {
        public_key: state.public_key.map(|key| key.to_string()),
        checkpoint: state.checkpoint.as_ref().map(ToString::to_string),
        signed_since: state.signed_since,
        expired_before: state.expired_before,
        unsealed_since: state.unsealed_since,
        files: state.files,
        checked_files: state.checked_files,
    }
}

#[cfg(test)]
mod tests {
    use braid_audit::is_read;
    use braid_wire::rpc::{self, Kind};

    macro_rules! operations {
        ($(
            $(#[$doc:meta])* $rpc:ident: $kind:ident, $limit:ident,
            $method:ident($request:ty) -> $response:ty $(, custom($($custom:ident),+))?;
        )*) => {
            const OPERATIONS: &[(&str, Kind)] = &[$((rpc::$rpc.name, Kind::$kind),)*];
        };
    }
    braid_wire::with_requests!(operations);

    #[test]
    fn nothing_that_changes_or_grants_something_is_hidden_as_a_read() {
        for (name, kind) in OPERATIONS {
            assert!(*kind == Kind::Read || !is_read(name), "{name}");
        }
        for name in [rpc::CREATE_TOKEN.name, rpc::DUMP_REFS.name, rpc::PACK.name, "login.log_in"] {
            assert!(!is_read(name), "{name}");
        }
        assert!([rpc::LIST_ERASURES.name, rpc::PLAN_GC.name, rpc::LOG.name].into_iter().all(is_read));
    }
}
