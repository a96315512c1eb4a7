//! Suspending users.

use crate::field::record;

record! {
    /// Refuses all credentials of a user, and ends its sessions and tokens for good.
    SuspendUser = SuspendUserRequest {
        /// The user.
        user: String,
    } with new
}

record! {
    /// Ends a suspension.
    ResumeUser = ResumeUserRequest {
        /// The user.
        user: String,
    } with new
}
