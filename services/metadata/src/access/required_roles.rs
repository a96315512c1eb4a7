//! Implicit full access: who has it, and turning it off.

use braid_audit::Priority;
use braid_auth::{Principal, RoleChanges};
use braid_policy::{Action, Resource};
use braid_types::{Code, Error};
use braid_wire as wire;

use crate::call::audit;
use crate::call::{Reply, call};
use crate::service::Service;
use crate::service::caller::Caller;
use crate::service::requests::ListUnrestrictedUsers;

const REQUIRE_ROLES: &str = "auth.require_roles";

impl Service {
    /// Returns the users who have full access because they were never given a role, a policy or a group.
    pub fn list_unrestricted_users<'a>(
        &'a self,
        caller: &'a Caller,
        request: ListUnrestrictedUsers,
    ) -> Reply<'a, wire::UnrestrictedUsers> {
        let handle = move |_: ListUnrestrictedUsers, _| async move {
            let found = self.keys.unrestricted_users().await?;
            Ok(wire::UnrestrictedUsers::new(
                found.names,
                found.more,
                found.are_roles_in_use,
                found.are_roles_required,
            ))
        };
        self.manage(caller, call!(LIST_UNRESTRICTED_USERS), request, handle)
    }

    /// Ends implicit full access for present and future users, or lets future users have it again.
    pub fn require_roles<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::RequireRoles,
    ) -> Reply<'a, wire::RoleChanges> {
        let about = if request.off { "roles are not required" } else { "roles are required" };
        let handle = move |request: wire::RequireRoles, by: Principal| async move {
            let changes = match (request.off, request.keep.is_empty()) {
                (false, _) => self.keys.require_roles(&by.user, &request.keep).await?,
                (true, true) => self.keys.stop_requiring_roles().await.map(|()| RoleChanges::default())?,
                (true, false) => {
                    return Err(Error::new(
                        Code::InvalidArgument,
                        "keep",
                        "'off' changes no user, so it takes no 'keep'",
                    ));
                }
            };
            self.audit_role_changes(&by, &changes);
            self.unbound_warnings().await.iter().for_each(|warning| caller.warnings.add(warning));
            Ok(wire::RoleChanges::new(changes.administrators, changes.restricted))
        };
        self.manage(caller, call!(REQUIRE_ROLES).about(about.to_owned()), request, handle)
    }

    /// Logs the users with implicit full access, once roles are in use.
    pub(crate) async fn report_unrestricted_users(&self) {
        match self.keys.unrestricted_users().await {
            Ok(found) if found.are_roles_in_use && !found.names.is_empty() => {
                tracing::warn!(
                    users = ?found.names,
                    more = found.more,
                    "roles are in use, but these users have full access without one; `braid user require-roles` ends that"
                );
            }
            Ok(_) => {}
            Err(error) => tracing::warn!(%error, "cannot look for users with implicit full access"),
        }
    }

    /// Logs each variable and host that all repositories get although roles are required.
    pub(crate) async fn report_unbound(&self) {
        for warning in self.unbound_warnings().await {
            tracing::warn!("{warning}");
        }
    }

    async fn unbound_warnings(&self) -> Vec<String> {
        let variables = self.settings.variable_names();
        let hosts = &self.settings.webhook_hosts;
        if variables.is_empty() && hosts.is_empty() {
            return Vec::new();
        }
        match self.keys.server_bindings_under_required_roles().await {
            Ok(bindings) => bindings.map(|bindings| bindings.warnings(&variables, hosts)).unwrap_or_default(),
            Err(error) => {
                vec![format!("cannot tell whether the variables and hosts of hooks are bound: {error}")]
            }
        }
    }

    fn audit_role_changes(&self, by: &Principal, changes: &RoleChanges) {
        for (users, action, detail) in [
            (&changes.administrators, Action::AttachPolicy, "role admin, in place of implicit full access"),
            (&changes.restricted, Action::DetachPolicy, "implicit full access"),
        ] {
            for user in users {
                let mut record = audit::record(by, REQUIRE_ROLES, &[action.on(Resource::User(user))]);
                detail.clone_into(&mut record.detail);
                self.audit.add(audit::ended(record, None), Priority::High);
            }
        }
    }
}
