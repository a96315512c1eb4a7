//! The permissions of erasures and their rules.

use braid_policy::{Action, Permission, Resource};
use braid_types::RepositoryName;
use braid_wire as wire;

use super::needs::{Permissions, ResourceName, fixed, needs};
use super::require_everywhere;

/// Returns what an erasure needs in each repository that it affects. Its plan can show any path.
pub fn list_erasure_permissions(repository: &RepositoryName) -> Vec<Permission<'_>> {
    vec![
        Action::EraseData.on(Resource::Repository(repository.name())),
        require_everywhere(Action::ListObjects, repository),
    ]
}

macro_rules! erasing {
    ($($request:ident),*) => {$(
        impl Permissions for wire::$request {
            fn permissions(&self) -> Vec<Permission<'_>> {
                list_erasure_permissions(&self.repository)
            }
        }
    )*};
}

erasing!(
    PlanErasure,
    StartErasure,
    ApproveErasure,
    GetErasure,
    ListErasures,
    ReadErasure,
    GetErasureReceipt,
    VerifyErasure
);

fixed! {
    wire::GetErasureRules => [ReadRepository: Repository(repository)];
    wire::SetErasureApproval => [ManageErasureRules: Repository(repository)];
    wire::AddLegalHold => [ManageErasureRules: Repository(repository)];
    wire::ReleaseLegalHold => [ManageErasureRules: Repository(repository)];
}
