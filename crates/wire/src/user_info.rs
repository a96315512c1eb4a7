//! Whether users are suspended, and whether they have implicit full access.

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

record! {
    /// The users with implicit full access.
    UnrestrictedUsers = ListUnrestrictedUsersResponse {
        /// The first 1,000 names, sorted.
        users: Vec<String>,
        /// Whether there are more.
        more: bool,
        /// Whether any user has only what it was given.
        roles_in_use: bool,
        /// Whether [`RequireRoles`] is in effect.
        roles_required: bool,
    } with new
}

record! {
    /// Ends implicit full access, for present and future users.
    RequireRoles = RequireRolesRequest {
        /// Users with implicit full access who get the role admin in its place. The caller is always one of them.
        keep: Vec<String>,
        /// Instead, lets new users have implicit full access again. No present user changes.
        off: bool,
    } with new
}

record! {
    /// What became of the users who had implicit full access.
    RoleChanges = RequireRolesResponse {
        /// Those who now have the role admin.
        administrators: Vec<String>,
        /// Those who now have no permissions.
        restricted: Vec<String>,
    } with new
}
