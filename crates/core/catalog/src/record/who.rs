//! The author of a change as stored in change logs: principal and request id.

use prost::Message;

use crate::model::request_context::RequestContext;

#[derive(Clone, PartialEq, Message)]
pub(super) struct StoredWho {
    #[prost(string, tag = "1")]
    principal: String,
    #[prost(string, tag = "2")]
    request: String,
}

impl From<&RequestContext> for StoredWho {
    fn from(by: &RequestContext) -> Self {
        Self { principal: by.principal.clone(), request: by.request.to_string() }
    }
}

/// Decodes the field. `what` names the record in errors.
pub(super) fn read(stored: Option<StoredWho>, what: &str) -> braid_types::Result<RequestContext> {
    let stored = stored.ok_or_else(|| super::value::corrupt(what, "its principal is missing"))?;
    Ok(RequestContext {
        principal: stored.principal,
        request: braid_types::RequestId::new(stored.request)?,
        user_id: None,
        id_use: None,
    })
}
