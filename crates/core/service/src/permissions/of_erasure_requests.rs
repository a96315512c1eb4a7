//! The permissions of erasures and their rules.

use braid_policy::{Action, Permission, Resource};
use braid_types::RepositoryName;
use braid_wire as wire;

use super::everywhere;
use super::needs::{Name, Permissions, fixed, needs};

/// Returns what an erasure needs in each repository that it affects. Its plan can show any path.
pub fn to_erase(repository: &RepositoryName) -> Vec<Permission<'_>> {
    vec![
        Action::EraseData.on(Resource::Repository(repository.name())),
        everywhere(Action::ListObjects, repository),
    ]
}

macro_rules! erasing {
    ($($request:ident),*) => {$(
        impl Permissions for wire::$request {
            fn permissions(&self) -> Vec<Permission<'_>> {
                to_erase(&self.repository)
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
