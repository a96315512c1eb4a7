//! The permissions of a store from before data format 6.

use braid_auth::{AccessChange, MAX_LISTED, Span};
use braid_boxed::boxed;
use braid_catalog::get_repository;
use braid_service::Service;
use braid_service::extend::HOOKS_GROUP_PREFIX;
use braid_types::{Code, RepositoryName, Result};

use crate::grants::format_subject;

/// Converts the permissions of an older data format, and tells `report` of each user or group whose permissions change.
#[boxed]
pub async fn convert_access(service: &Service, report: &(dyn Fn(String) + Sync)) -> Result<()> {
    for name in service.keys.convert_default_access().await? {
        report(format!("user '{name}' had full access without a role, and now has the role admin"));
    }
    for (subject, grant) in service.keys.grants().await? {
        let held = format!("the role {grant} of {}", format_subject(&subject));
        if is_absent(service, &grant.repository).await? {
            // It may have outlived its repository, and would then give away the next one of that name.
            service.keys.change_access(&AccessChange::Revoke(subject, grant)).await?;
            report(format!("revoked {held}, because there is no such repository"));
        } else if let Some(path) = grant.object() {
            report(format!(
                "{held} now reaches only that object and the directory '{path}/'; other names that begin so need a policy"
            ));
        }
    }
    delete_groups_of_absent_hooks(service, report).await
}

#[boxed]
async fn delete_groups_of_absent_hooks(service: &Service, report: &(dyn Fn(String) + Sync)) -> Result<()> {
    let mut after = String::new();
    loop {
        let page = service
            .keys
            .groups(Span { prefix: HOOKS_GROUP_PREFIX, after: &after, limit: MAX_LISTED })
            .await?;
        for group in page.items {
            after = group.name;
            if is_absent(service, &after[HOOKS_GROUP_PREFIX.len()..]).await? {
                service.keys.change_access(&AccessChange::DeleteGroup(after.clone())).await?;
                report(format!("deleted the group '{after}', because there is no such repository"));
            }
        }
        if !page.more {
            return Ok(());
        }
    }
}

/// Returns whether `named` is the name of one repository, which does not exist.
#[boxed]
async fn is_absent(service: &Service, named: &str) -> Result<bool> {
    let Ok(name) = RepositoryName::new(named) else { return Ok(false) };
    match get_repository(&service.catalog, &name).await {
        Err(error) if error.code() == Code::RepositoryNotFound => Ok(true),
        found => found.map(|_| false),
    }
}
