//! The leases by which a process knows that no other installation has taken over, and its memory of the watch for copies.

mod checked_lease;
pub(crate) mod namespace_lease;
pub(crate) mod own_tokens;
pub(crate) mod role_lease;
