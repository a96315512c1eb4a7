//! Conversion between Braid's errors and gRPC statuses.
//!
//! A status that Braid sends carries a `google.rpc.Status` in `grpc-status-details-bin`, with one
//! [`ErrorDetail`] in it. A status without one comes from an intermediary or from the local transport.

use braid_types::{Code, Error, Reason};
use prost::Message;
use tonic::Status;

use crate::proto::ErrorDetail;

/// Type URL of [`ErrorDetail`] in an `Any`.
const DETAIL_TYPE: &str = "type.googleapis.com/braid.v1.ErrorDetail";

/// `google.rpc.Status`, from gRPC's richer error model.
#[derive(Clone, PartialEq, Message)]
struct RpcStatus {
    #[prost(int32, tag = "1")]
    code: i32,
    #[prost(string, tag = "2")]
    message: String,
    #[prost(message, repeated, tag = "3")]
    details: Vec<prost_types::Any>,
}

/// The kind of call that a status responds to.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Call {
    /// A call that changes nothing.
    Read,
    /// A call that changes something. If its response is lost, the outcome is unknown.
    Write,
}

/// Converts `error` to a status without losing information.
pub fn status_from_error(error: &Error) -> Status {
    // A client that goes by the status alone must not take lost data for a path that does not exist.
    let is_lost = error.reason() == Some(Reason::DataLost);
    let code = if is_lost { Code::Corrupt } else { error.code() }.grpc() as i32;
    let detail = detail_of(error).encode_to_vec();
    let any = prost_types::Any { type_url: DETAIL_TYPE.to_owned(), value: detail };
    let rich = RpcStatus { code, message: error.message().to_owned(), details: vec![any] };
    Status::with_details(tonic::Code::from(code), error.message(), rich.encode_to_vec().into())
}

/// Converts the `status` of a `call` to an error.
pub fn error_from_status(status: &Status, call: Call) -> Error {
    match detail(status) {
        Some(detail) => error_from_detail(status.code(), detail),
        None => error_without_detail(status, call),
    }
}

fn detail(status: &Status) -> Option<ErrorDetail> {
    let rich = RpcStatus::decode(status.details()).ok()?;
    let any = rich.details.iter().find(|any| any.type_url == DETAIL_TYPE)?;
    ErrorDetail::decode(any.value.as_slice()).ok()
}

/// Converts `error` to a detail message.
pub(crate) fn detail_of(error: &Error) -> ErrorDetail {
    ErrorDetail {
        code: error.code().name().to_owned(),
        subject: error.subject().to_owned(),
        message: error.message().to_owned(),
        retryable: error.is_retryable(),
        may_have_happened: error.may_have_happened(),
        reason: error.reason().map(Reason::name).unwrap_or_default().to_owned(),
    }
}

/// Returns the error that came with `status`.
pub(crate) fn error_from_detail(status: tonic::Code, detail: ErrorDetail) -> Error {
    let code = Code::from_name(&detail.code).unwrap_or_else(|| unknown_code(status, detail.retryable));
    let mut error = Error::new(code, detail.subject, detail.message);
    if let Some(reason) = Reason::from_name(&detail.reason) {
        error = error.with_reason(reason);
    }
    if detail.may_have_happened { error.that_may_have_happened() } else { error }
}

/// Returns a substitute for a code that only a newer server knows, with the same status and the retryability
/// that the server reports.
fn unknown_code(status: tonic::Code, retryable: bool) -> Code {
    let code = code_of(status);
    match (Error::new(code, "", "").is_retryable(), retryable) {
        (false, true) => Code::Unavailable,
        (true, false) => Code::Internal,
        _ => code,
    }
}

fn error_without_detail(status: &Status, call: Call) -> Error {
    let local = std::error::Error::source(status).is_some();
    let code = match status.code() {
        // Only a status from the local transport has a cause. It means that the connection broke.
        tonic::Code::Internal if local => Code::Unavailable,
        code => code_of(code),
    };
    let message = match cause(status) {
        Some(cause) => format!("the connection to the server broke: {cause}"),
        None if status.code() == tonic::Code::Unimplemented && status.message().is_empty() => {
            "the server does not support this call: it may need an upgrade (gRPC status Unimplemented)"
                .to_owned()
        }
        None => format!("{} (gRPC status {:?})", status.message(), status.code()),
    };
    let error = Error::new(code, "server", message);
    if call == Call::Write && may_have_arrived(status) { error.that_may_have_happened() } else { error }
}

/// Returns whether the server may have acted: false if it was never reached, or if the status is a rejection.
fn may_have_arrived(status: &Status) -> bool {
    use tonic::Code;
    let refused = matches!(
        status.code(),
        Code::InvalidArgument
            | Code::NotFound
            | Code::AlreadyExists
            | Code::PermissionDenied
            | Code::Unauthenticated
            | Code::FailedPrecondition
            | Code::Unimplemented
    );
    !refused && !never_arrived(status)
}

/// Returns the root cause of a local transport error.
fn cause(status: &Status) -> Option<&(dyn std::error::Error + 'static)> {
    std::iter::successors(std::error::Error::source(status), |error| error.source()).last()
}

/// Returns whether no connection was established.
fn never_arrived(status: &Status) -> bool {
    let mut cause = std::error::Error::source(status);
    while let Some(error) = cause {
        if error.is::<tonic::ConnectError>() {
            return true;
        }
        cause = error.source();
    }
    false
}

/// Returns the generic code for a status.
fn code_of(status: tonic::Code) -> Code {
    match status {
        tonic::Code::InvalidArgument => Code::InvalidArgument,
        // tonic cancels calls that outlive their deadline.
        tonic::Code::DeadlineExceeded | tonic::Code::Cancelled => Code::DeadlineExceeded,
        tonic::Code::NotFound => Code::RefNotFound,
        tonic::Code::AlreadyExists | tonic::Code::FailedPrecondition => Code::PreconditionFailed,
        tonic::Code::PermissionDenied => Code::PermissionDenied,
        tonic::Code::ResourceExhausted => Code::Busy,
        tonic::Code::Aborted => Code::Conflict,
        // tonic uses this to reject oversized messages.
        tonic::Code::OutOfRange => Code::LimitExceeded,
        tonic::Code::Unimplemented => Code::Unimplemented,
        tonic::Code::Internal | tonic::Code::Ok => Code::Internal,
        // These result from a response without a status: a proxy or a server disconnected midway.
        tonic::Code::Unavailable | tonic::Code::Unknown => Code::Unavailable,
        tonic::Code::DataLoss => Code::Corrupt,
        tonic::Code::Unauthenticated => Code::Unauthenticated,
    }
}
