//! The audit log.

use braid_wire::{AuditRecord, ReadAudit};

use crate::Client;
use crate::call::Entries;
use crate::restart::{AuditCall, restarting};

impl Client {
    /// Streams records of the audit log, the newest first. If its node is lost, the stream goes on at another.
    pub fn read_audit(&self, request: ReadAudit) -> Entries<AuditRecord> {
        restarting(self, AuditCall::new(request))
    }
}
