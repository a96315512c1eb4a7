//! Verifying the audit log.

use braid_audit::{Expected, Finding, Summary, Verification};
use braid_boxed::boxed;
use braid_catalog::extend::is_standby;
use braid_service::extend::audit_location;
use braid_service::{Caller, Service};
use braid_types::{Error, Result};
use braid_wire as wire;
use futures::Stream;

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
