//! Records of the audit log.

use std::fmt;

use braid_client::AuditRecord;
use serde::Serialize;

use crate::text::Plain;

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

impl fmt::Display for AuditLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let names = [&*self.repository, &self.reference, &self.path];
        let mut place = names.into_iter().filter(|name| !name.is_empty()).collect::<Vec<_>>().join("/");
        place += if !self.is_prefix {
            ""
        } else if self.path.is_empty() {
            "/*"
        } else {
            "*"
        };
        let user = if self.user.is_empty() { "-" } else { &self.user };
        let token =
            if self.token_id.is_empty() { String::new() } else { format!("with token {}", self.token_id) };
        let fields =
            [user, &self.result, &self.operation, &self.action, &place, &self.resource, &self.detail, &token];
        f.write_str(&self.time)?;
        fields
            .into_iter()
            .filter(|field| !field.is_empty())
            .try_for_each(|field| write!(f, "  {}", Plain(field)))
    }
}
