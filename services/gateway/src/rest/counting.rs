//! Request metrics by OpenAPI operation.

use braid_meters::Operations;
use utoipa::openapi::OpenApi;

use super::{ROOT, openapi};
use crate::http::operation_key;

/// Returns the operations of a description, by method and path.
pub(crate) fn operations(description: &mut OpenApi) -> Operations {
    let mut named = Vec::new();
    for (path, item) in &mut description.paths.paths {
        for (method, operation) in openapi::operations(item) {
            let name = operation.operation_id.clone().expect("each operation has an id");
            named.push((operation_key(&method, &format!("{ROOT}{path}")), name));
        }
    }
    Operations::new("rest", named)
}
