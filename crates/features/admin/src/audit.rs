//! Reading, sealing and verifying the audit log.

pub(crate) mod segments;
pub(crate) mod verification;

use braid_audit::{Filter, Record};
use braid_catalog::get_repository;
use braid_feature_access::action;
use braid_policy::{Action, Resource};
use braid_service::{Caller, Service};
use braid_types::{Error, RepositoryName};
use braid_wire as wire;
use futures::{Stream, StreamExt, TryStreamExt, stream};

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
    let named = (!name.is_empty()).then(|| action(&name)).transpose()?;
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
