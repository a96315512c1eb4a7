//! Retries with the same request id do the work once and return the first result.

use braid_types::RequestId;

use crate::model::request_context::RequestContext;

pub fn by(id: &str) -> RequestContext {
    RequestContext {
        principal: "tester".into(),
        request: RequestId::new(id).unwrap(),
        user_id: None,
        id_use: None,
    }
}
