//! The warning that a protected branch has uncommitted changes, which then block its merges and can neither be committed nor discarded.

use braid_boxed::boxed;
use braid_catalog::{NameFilter, PageRequest, Protection, list_branches, list_first_changes};
use braid_policy::{Action, Resource};
use braid_types::{BranchName, PathPrefix, RepositoryName, Result};
use futures::future::try_join_all;

use super::unmatched_branches::{LOOKUPS, add_first_warnings};
use crate::permissions::PathVisibility;
use crate::service::Service;
use crate::service::caller::Caller;

/// Number of branches that are looked at concurrently.
const AT_ONCE: usize = 16;

/// Warns of the protected branches that have uncommitted changes, as far as the caller may see both.
#[boxed]
pub(super) async fn warn_of_protected_changes(
    service: &Service,
    caller: &Caller,
    repository: &RepositoryName,
    protection: &Protection,
) {
    match find_protected_changes(service, caller, repository, protection).await {
        Ok(warnings) => add_first_warnings(&caller.warnings, &warnings),
        Err(error) => {
            tracing::warn!(%repository, %error, "cannot tell whether protected branches have changes");
        }
    }
}

async fn find_protected_changes(
    service: &Service,
    caller: &Caller,
    repository: &RepositoryName,
    protection: &Protection,
) -> Result<Vec<String>> {
    let mut branches = list_protected(service, repository, protection).await?;
    branches.retain(|branch| {
        let listing = Action::ListBranches.on(Resource::Ref(repository.as_str(), branch.as_str()));
        caller.principal.rights.allows(&listing)
    });
    let mut warnings = Vec::new();
    for some in branches.chunks(AT_ONCE) {
        let lookups: Vec<_> =
            some.iter().map(|branch| describe_protected(service, caller, repository, branch)).collect();
        warnings.extend(try_join_all(lookups).await?.into_iter().flatten());
    }
    Ok(warnings)
}

/// Returns the protected branches among the first ones that begin like each pattern.
async fn list_protected(
    service: &Service,
    repository: &RepositoryName,
    protection: &Protection,
) -> Result<Vec<BranchName>> {
    let mut branches: Vec<BranchName> = Vec::new();
    for pattern in protection.patterns() {
        let prefix = pattern.split(['*', '?']).next().unwrap_or_default();
        let size = if prefix == pattern.as_str() { 1 } else { LOOKUPS };
        let page = PageRequest { token: String::new(), size, unpinned: true };
        let names = NameFilter { prefix, after: "", hidden: false };
        for found in list_branches(&service.catalog, repository, names, &page).await?.items {
            if protection.covers(&found.name) && !branches.contains(&found.name) {
                branches.push(found.name);
            }
        }
        if branches.len() >= LOOKUPS {
            break;
        }
    }
    Ok(branches)
}

async fn describe_protected(
    service: &Service,
    caller: &Caller,
    repository: &RepositoryName,
    branch: &BranchName,
) -> Result<Option<String>> {
    let visible = PathVisibility::new(&caller.principal.rights, repository, &[branch.as_str()], "").visible;
    let changes =
        list_first_changes(&service.catalog, &visible, repository, branch, &PathPrefix::default(), false, 1)
            .await?;
    Ok((!changes.is_empty()).then(|| {
        format!(
            "branch '{branch}' has uncommitted changes, so nothing can be merged into it: lift its protection, commit or discard them, and protect it again"
        )
    }))
}
