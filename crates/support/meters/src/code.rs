//! Numeric status codes of requests. gRPC codes are below 100, and HTTP codes are not.

/// The code of a request that its caller cancelled, in any protocol.
pub(crate) const CANCELLED: u16 = 1;

/// The code of a gRPC call whose response has no status.
pub(crate) const UNKNOWN: u16 = 2;

/// The names of gRPC's codes, by number.
const NAMES: [&str; 17] = [
    "ok",
    "cancelled",
    "unknown",
    "invalid_argument",
    "deadline_exceeded",
    "not_found",
    "already_exists",
    "permission_denied",
    "resource_exhausted",
    "failed_precondition",
    "aborted",
    "out_of_range",
    "unimplemented",
    "internal",
    "unavailable",
    "data_loss",
    "unauthenticated",
];

/// Returns the label value for a code.
pub(crate) fn label(code: u16) -> String {
    NAMES.get(usize::from(code)).map_or_else(|| code.to_string(), |name| (*name).to_owned())
}
