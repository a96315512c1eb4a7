//! The audit log.

use braid_wire::rpc::audit_service;
use braid_wire::{AuditRecord, ReadAudit, proto};

use crate::Client;
use crate::call::Entries;

impl Client {
    /// Streams records of the audit log, the newest first.
    pub fn read_audit(&self, request: ReadAudit) -> Entries<AuditRecord> {
        self.stream(&proto::ReadAuditRequest::from(request), audit_service::READ_AUDIT)
    }
}
