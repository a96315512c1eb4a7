//! Warnings, which accompany the responses of calls that succeed.

/// The header of a warning. A stream has it among its trailers.
pub const WARNING_HEADER: &str = "braid-warning";
