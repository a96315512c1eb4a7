//! Records of the audit log.

use braid_client::AuditRecord;
use serde::Serialize;

use crate::columns::{TableCell, TableRow};
use crate::text::WholeSeconds;

/// A record, on one line.
#[derive(Serialize)]
pub(crate) struct AuditLine {
    time: String,
    user: String,
    access_key_id: String,
    token_id: String,
    address: String,
    operation: String,
    action: String,
    repository: String,
    reference: String,
    path: String,
    is_prefix: bool,
    resource: String,
    result: String,
    request_id: String,
    detail: String,
}

impl From<AuditRecord> for AuditLine {
    fn from(record: AuditRecord) -> Self {
        Self {
            time: record.time.to_string(),
            user: record.user,
            access_key_id: record.access_key_id,
            token_id: record.token_id,
            address: record.address,
            operation: record.operation,
            action: record.action,
            repository: record.repository,
            reference: record.reference,
            path: record.path,
            is_prefix: record.is_prefix,
            resource: record.resource,
            result: record.result,
            request_id: record.request_id,
            detail: record.detail,
        }
    }
}

impl TableRow for AuditLine {
    fn list_cells(&self) -> Vec<TableCell> {
        let names = [&*self.repository, &self.reference, &self.path];
        let mut place = names.into_iter().filter(|name| !name.is_empty()).collect::<Vec<_>>().join("/");
        place += if !self.is_prefix {
            ""
        } else if self.path.is_empty() {
            "/*"
        } else {
            "*"
        };
        vec![
            TableCell::new("TIME", WholeSeconds(&self.time)),
            TableCell::new("USER", if self.user.is_empty() { "-" } else { &self.user }),
            TableCell::new("RESULT", &self.result),
            TableCell::new("OPERATION", &self.operation),
            TableCell::new("ACTION", &self.action),
            TableCell::new("PLACE", place),
            TableCell::new("RESOURCE", &self.resource),
            TableCell::new("DETAIL", &self.detail),
            TableCell::new("TOKEN", &self.token_id).labelled("with token"),
        ]
    }
}
