//! Conversion between Braid's errors and gRPC statuses.
//!
//! A status that Braid sends carries a `google.rpc.Status` in `grpc-status-details-bin`, with one
//! [`ErrorDetail`] in it. A status without one comes from an intermediary or from the local transport.
//!
//! gRPC's libraries accept 8 KiB of trailers, and report a longer status as `RESOURCE_EXHAUSTED`, which invites a retry. So long
//! texts are cut here.

use braid_types::limits::MOVED_PATH_BYTES;
use braid_types::{Code, Error, Reason};
use prost::Message;
use tonic::Status;

use crate::proto::ErrorDetail;

/// Type URL of [`ErrorDetail`] in an `Any`.
const DETAIL_TYPE: &str = "type.googleapis.com/braid.v1.ErrorDetail";

/// Size of the message and the details of a status as they are sent. The rest of 8 KiB is for other headers, also a proxy's.
const STATUS_BYTES: usize = 7 << 10;
/// What is left of a long subject where a message that does not fit quotes it.
const QUOTED_BYTES: usize = 100;
/// The most of a message that is logged. It can quote a request, which may have many MiB.
const LOGGED_BYTES: usize = 64 << 10;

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

/// Converts `error` to a status that any client accepts. Only its message is cut, and a subject that is longer than any path.
pub fn status_from_error(error: &Error) -> Status {
    // A client that goes by the status alone must not take lost or erased data for a path that does not exist.
    let code = match error.reason() {
        Some(Reason::DataLost) => Code::Corrupt,
        Some(Reason::Erased) => Code::PreconditionFailed,
        _ => error.code(),
    };
    let code = code.grpc() as i32;
    let subject = cut(error.subject(), MOVED_PATH_BYTES, "");
    let status_with = |message: &str| {
        let value = detail_with(error, &subject, message).encode_to_vec();
        let any = prost_types::Any { type_url: DETAIL_TYPE.to_owned(), value };
        let rich = RpcStatus { code, message: message.to_owned(), details: vec![any] };
        Status::with_details(tonic::Code::from(code), message, rich.encode_to_vec().into())
    };
    let fitting = |message: &str| {
        let status = (message.len() <= STATUS_BYTES).then(|| status_with(message));
        status.filter(|status| sent_bytes(status) <= STATUS_BYTES)
    };
    fitting(error.message()).unwrap_or_else(|| shortened(error, fitting))
}

/// Shortens a message until it is `fitting`: first its quotes of the subject, then its middle.
fn shortened(error: &Error, fitting: impl Fn(&str) -> Option<Status>) -> Status {
    let quote = cut(error.subject(), QUOTED_BYTES, "; see the error's subject");
    let message = error.message().replace(error.subject(), &quote);
    if let Some(status) = fitting(&message) {
        return status;
    }
    let rest = if error.reason() == Some(Reason::CheckFailed) {
        "; see the run's log"
    } else {
        let text = cut(error.message(), LOGGED_BYTES, "");
        tracing::info!(code = error.code().name(), ?text, "an error was cut for gRPC");
        "; see the server's log"
    };
    let mut lengths = std::iter::successors(Some(STATUS_BYTES / 3), |kept| (*kept > 0).then(|| kept * 7 / 8));
    lengths
        .find_map(|kept| fitting(&cut(&message, kept, rest)))
        .expect("the longest subject leaves room for a note")
}

/// Keeps at most `kept` bytes of a text, from both ends: a message begins with what failed, and ends with the way out.
fn cut(text: &str, kept: usize, rest: &str) -> String {
    if text.len() <= kept {
        return text.to_owned();
    }
    let (from, to) =
        (text.floor_char_boundary(kept - kept / 3), text.ceil_char_boundary(text.len() - kept / 3));
    format!("{}[{} bytes cut{rest}]{}", &text[..from], to - from, &text[to..])
}

/// Returns a bound on the size of the percent-encoded message and of the details in base64.
fn sent_bytes(status: &Status) -> usize {
    let is_plain = |byte: &u8| byte.is_ascii_alphanumeric() || b"-_./:;,='".contains(byte);
    let escaped = status.message().bytes().filter(|byte| !is_plain(byte)).count();
    status.message().len() + 2 * escaped + status.details().len().div_ceil(3) * 4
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
    detail_with(error, error.subject(), error.message())
}

fn detail_with(error: &Error, subject: &str, message: &str) -> ErrorDetail {
    ErrorDetail {
        code: error.code().name().to_owned(),
        subject: subject.to_owned(),
        message: message.to_owned(),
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
        // With a message, it comes from something else than a server of Braid, such as a proxy without a route.
        None if status.code() == tonic::Code::Unimplemented && status.message().is_empty() => {
            "the server does not know this call: upgrade the server (gRPC status Unimplemented)".to_owned()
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
