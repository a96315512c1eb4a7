//! Parts of an operation's description that follow from its route or apply to all operations.

use http::Method;
use utoipa::ToSchema;
use utoipa::openapi::path::{Operation, ParameterBuilder, ParameterIn};
use utoipa::openapi::schema::{ObjectBuilder, Type};
use utoipa::openapi::{Content, OpenApi, Ref, RefOr, Required, Response};

use super::operations::operations;
use crate::rest::error::Message;

/// The response that covers all unlisted statuses.
const ANY_OTHER: &str = "default";

/// Authentication requirement of an operation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Access {
    /// No authentication.
    Open,
    /// A key or a session is required.
    Closed,
}

/// Adds path parameters, security requirements and error descriptions to all operations.
pub(super) fn completed(mut described: OpenApi, door: Access) -> OpenApi {
    for (path, item) in &mut described.paths.paths {
        for (method, operation) in operations(item) {
            name_segments(operation, path);
            match door {
                Access::Open => operation.security = Some(Vec::new()),
                Access::Closed => may_answer(operation, "401"),
            }
            may_answer(operation, ANY_OTHER);
            for (status, response) in &mut operation.responses.responses {
                let RefOr::T(response) = response else { continue };
                explain(response, status, method != Method::HEAD);
            }
        }
    }
    described
}

/// Adds the path parameters, as strings, before the other parameters.
fn name_segments(operation: &mut Operation, path: &str) {
    let names = path.split('/').filter_map(|part| part.strip_prefix('{')?.strip_suffix('}'));
    let segments = names.map(|name| {
        let text = ObjectBuilder::new().schema_type(Type::String);
        let segment = ParameterBuilder::new().name(name).parameter_in(ParameterIn::Path);
        RefOr::T(segment.required(Required::True).schema(Some(text)).build())
    });
    let others = operation.parameters.take().unwrap_or_default();
    operation.parameters = Some(segments.chain(others).collect());
}

fn may_answer(operation: &mut Operation, status: &str) {
    operation.responses.responses.entry(status.to_owned()).or_insert_with(|| Response::default().into());
}

/// Adds a response's description, and the message body of an error, unless the handler has its own.
fn explain(response: &mut Response, status: &str, has_body: bool) {
    if response.description.is_empty() {
        response.description = meaning(status).to_owned();
    }
    let is_refusal = status == ANY_OTHER || status.starts_with(['4', '5']);
    if is_refusal && has_body && response.content.is_empty() {
        let message = Content::new(Some(Ref::from_schema_name(Message::name())));
        response.content.insert("application/json".to_owned(), message.into());
    }
}

fn meaning(status: &str) -> &'static str {
    match status {
        "206" => "A part of it",
        "302" => "It is elsewhere",
        "304" => "It has not changed",
        "400" => "The request is malformed",
        "401" => "No valid credentials, or a missing permission",
        "403" => "It may not be changed",
        "404" => "There is no such thing",
        "409" => "It is in the way of another",
        "410" => "The data is gone",
        "412" => "A condition does not hold",
        "416" => "The range is not in the object",
        "501" => "Not implemented",
        ANY_OTHER => "Something else is wrong",
        _ => "Done",
    }
}
