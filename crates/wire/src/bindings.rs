//! Which claims lead into a group, and which identity a user has.

use crate::field::record;

record! {
    /// A claim that leads into a group.
    GroupBinding = GroupBinding {
        /// The name of an OIDC issuer; its URL if the server no longer has it.
        issuer: String,
        /// A value in that issuer's claim of groups.
        claim: String,
    } with new
}

record! {
    /// All bindings of a group.
    GroupBindings = ListGroupBindingsResponse {
        /// The bindings, oldest first.
        bindings: Vec<GroupBinding>,
    } with new
}

record! {
    /// Makes those who have a claim members of a group.
    BindGroup = BindGroupRequest {
        /// The group.
        group: String,
        /// The claim.
        binding: GroupBinding as required,
    } with new
}

record! {
    /// Ends a binding.
    UnbindGroup = UnbindGroupRequest {
        /// The group.
        group: String,
        /// The claim.
        binding: GroupBinding as required,
    } with new
}

record! {
    /// Returns the bindings of a group.
    ListGroupBindings = ListGroupBindingsRequest {
        /// The group.
        group: String,
    } with new
}

record! {
    /// Releases a user from its identity.
    UnbindUser = UnbindUserRequest {
        /// The user.
        user: String,
    } with new
}

record! {
    /// Gives a user the identity of another.
    RebindUser = RebindUserRequest {
        /// The user that stays, with its name and its permissions.
        user: String,
        /// The user that gives up its identity, and is deleted.
        source: String,
    } with new
}
