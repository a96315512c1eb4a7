//! Repository settings.

use std::collections::BTreeMap;

use braid_catalog::{Protection, RequestContext, RetentionRules, get_repository};
use braid_types::integrity::StorageHistory;
use braid_types::{BranchName, Code, Error, Time, upload_urls};
use braid_wire as wire;
use serde_json::json;

use crate::call::{Reply, call};
use crate::convert;
use crate::operation::protected_changes::warn_of_protected_changes;
use crate::operation::unmatched_branches::warn_of_branches;
use crate::service::Service;
use crate::service::caller::Caller;

/// Makes a repository read-only, or writable.
pub(crate) async fn set_read_only(
    service: &Service,
    _: &Caller,
    request: wire::SetReadOnly,
    by: RequestContext,
) -> Result<wire::Repository, Error> {
    let record =
        braid_catalog::set_read_only(&service.catalog, &request.repository, request.read_only, &by).await?;
    Ok(convert::repository(record))
}

/// Gives a repository the latest format of trees.
pub(crate) async fn upgrade_repository(
    service: &Service,
    _: &Caller,
    request: wire::UpgradeRepository,
    by: RequestContext,
) -> Result<wire::Repository, Error> {
    Ok(convert::repository(
        braid_catalog::upgrade_repository(&service.catalog, &request.repository, &by).await?,
    ))
}

/// Changes a repository's default branch.
pub(crate) async fn set_default_branch(
    service: &Service,
    _: &Caller,
    request: wire::SetDefaultBranch,
    by: RequestContext,
) -> Result<wire::Repository, Error> {
    let record =
        braid_catalog::set_default_branch(&service.catalog, &request.repository, &request.branch, &by)
            .await?;
    Ok(convert::repository(record))
}

/// Returns a repository's metadata.
pub(crate) async fn get_repository_metadata(
    service: &Service,
    _: &Caller,
    request: wire::GetRepositoryMetadata,
) -> Result<wire::RepositoryMetadata, Error> {
    let metadata = braid_catalog::get_repository_metadata(&service.catalog, &request.repository).await?;
    Ok(wire::RepositoryMetadata { metadata })
}

/// Sets and removes keys of a repository's metadata.
pub(crate) async fn update_repository_metadata(
    service: &Service,
    _: &Caller,
    request: wire::UpdateRepositoryMetadata,
    by: RequestContext,
) -> Result<wire::RepositoryMetadata, Error> {
    let (repository, set, remove) = (&request.repository, &request.set, &request.remove);
    check_known_keys(set, service.clock.now())?;
    let metadata =
        braid_catalog::update_repository_metadata(&service.catalog, repository, set, remove, &by).await?;
    service.storage_histories.forget(repository).await;
    Ok(wire::RepositoryMetadata { metadata })
}

/// Sets and removes keys of a repository's metadata, if some keys have the expected values.
pub(crate) async fn swap_repository_metadata(
    service: &Service,
    _: &Caller,
    request: wire::SwapRepositoryMetadata,
    by: RequestContext,
) -> Result<wire::RepositoryMetadata, Error> {
    let wire::SwapRepositoryMetadata { repository, expected, set, remove, .. } = &request;
    check_known_keys(set, service.clock.now())?;
    let metadata =
        braid_catalog::swap_repository_metadata(&service.catalog, repository, expected, set, remove, &by)
            .await?;
    service.storage_histories.forget(repository).await;
    Ok(wire::RepositoryMetadata { metadata })
}

/// Returns the patterns of protected branches.
pub(crate) async fn get_branch_protection(
    service: &Service,
    _: &Caller,
    request: wire::GetBranchProtection,
) -> Result<wire::BranchProtection, Error> {
    Ok(shown(&get_repository(&service.catalog, &request.repository).await?.protection))
}

/// Replaces the patterns of protected branches.
pub(crate) async fn set_branch_protection(
    service: &Service,
    caller: &Caller,
    request: wire::SetBranchProtection,
    by: RequestContext,
) -> Result<wire::BranchProtection, Error> {
    let protection = Protection::new(request.patterns)?;
    protection.patterns().iter().try_for_each(|pattern| check_can_match(pattern))?;
    let expected = request.if_revision.as_deref();
    braid_catalog::set_branch_protection(&service.catalog, &request.repository, &protection, expected, &by)
        .await?;
    let patterns = protection.patterns().iter().map(String::as_str).collect();
    warn_of_branches(service, caller, &request.repository, patterns).await;
    warn_of_protected_changes(service, caller, &request.repository, &protection).await;
    Ok(shown(&protection))
}

/// Returns the retention rules.
pub(crate) async fn get_retention(
    service: &Service,
    _: &Caller,
    request: wire::GetRetention,
) -> Result<wire::Retention, Error> {
    Ok(convert::retention(braid_catalog::get_retention(&service.catalog, &request.repository).await?))
}

/// Replaces the retention rules.
pub(crate) async fn set_retention(
    service: &Service,
    caller: &Caller,
    request: wire::SetRetention,
    by: RequestContext,
) -> Result<wire::Retention, Error> {
    let rules = accept_retention(&request.retention)?;
    braid_catalog::set_retention(&service.catalog, &request.repository, Some(&rules), &by).await?;
    let branches = request.retention.branches.iter().map(|rule| rule.branch.as_str()).collect();
    warn_of_branches(service, caller, &request.repository, branches).await;
    Ok(request.retention)
}

/// Deletes the retention rules.
pub(crate) async fn delete_retention(
    service: &Service,
    _: &Caller,
    request: wire::DeleteRetention,
    by: RequestContext,
) -> Result<(), Error> {
    braid_catalog::set_retention(&service.catalog, &request.repository, None, &by).await?;
    Ok(())
}

/// Sets or deletes the retention rules, if they are the expected ones.
pub(crate) fn swap_retention<'a>(
    service: &'a Service,
    caller: &'a Caller,
    request: wire::SwapRetention,
) -> Reply<'a, ()> {
    let about = request.retention.as_ref().map_or_else(|| "no rules".to_owned(), described_retention);
    let call = call!(SWAP_RETENTION, request.repository).about(about);
    let handle = move |request: wire::SwapRetention, by: RequestContext| async move {
        let expected = request.expected.as_ref().map(convert::retention_rules);
        let rules = request.retention.as_ref().map(accept_retention).transpose()?;
        braid_catalog::swap_retention(
            &service.catalog,
            &request.repository,
            expected.as_ref(),
            rules.as_ref(),
            &by,
        )
        .await?;
        let branches = request.retention.iter().flat_map(|retention| &retention.branches);
        let branches = branches.map(|rule| rule.branch.as_str()).collect();
        warn_of_branches(service, caller, &request.repository, branches).await;
        Ok(())
    };
    service.write(caller, call, request, handle)
}

/// Returns a repository's options.
pub(crate) async fn get_options(
    service: &Service,
    _: &Caller,
    request: wire::GetOptions,
) -> Result<braid_types::RepositoryOptions, Error> {
    Ok(get_repository(&service.catalog, &request.repository).await?.options)
}

/// Changes a repository's options.
pub(crate) async fn update_options(
    service: &Service,
    _: &Caller,
    request: wire::UpdateOptions,
    by: RequestContext,
) -> Result<braid_types::RepositoryOptions, Error> {
    braid_catalog::update_options(&service.catalog, &request.repository, request.options, &by).await
}

fn shown(protection: &Protection) -> wire::BranchProtection {
    wire::BranchProtection { revision: protection.revision(), patterns: protection.patterns().to_vec() }
}

pub(crate) fn described_retention(retention: &wire::Retention) -> String {
    let branches: BTreeMap<_, _> =
        retention.branches.iter().map(|rule| (rule.branch.as_str(), rule.days)).collect();
    json!({"default_days": retention.default_days, "branches": branches}).to_string()
}

pub(crate) fn described_options(options: braid_types::RepositoryOptions) -> String {
    let all =
        [("inline_limit", options.inline_limit), ("event_retention_days", options.event_retention_days)];
    let set: BTreeMap<_, _> = all.into_iter().filter_map(|(name, value)| Some((name, value?))).collect();
    json!(set).to_string()
}

/// Refuses a wrong value for a key of a repository's metadata that the service reads.
fn check_known_keys(set: &BTreeMap<String, String>, now: Time) -> Result<(), Error> {
    upload_urls::are_write_once(set)?;
    StorageHistory::check_setting(set)?;
    StorageHistory::check_is_past(set, now)
}

/// Refuses a pattern that no branch name can match, such as `.main`.
fn check_can_match(pattern: &str) -> Result<(), Error> {
    if BranchName::new(pattern.replace(['*', '?'], "x")).is_ok() {
        return Ok(());
    }
    let message = format!(
        "pattern '{pattern}' can match no branch: no name begins with '-' or '.', has '..', or ends in '.' or '.lock'"
    );
    Err(Error::new(Code::InvalidArgument, pattern, message))
}

/// Converts rules that are to be set or tried. Refuses them if they are too many, or contradict each other.
pub fn accept_retention(retention: &wire::Retention) -> Result<RetentionRules, Error> {
    let mut seen = BTreeMap::new();
    for wire::BranchRetention { branch, days } in &retention.branches {
        if let Some(other) = seen.insert(branch.as_str(), days).filter(|other| *other != days) {
            let message = format!("branch '{branch}' has two rules, of {other} and {days} days: give one");
            return Err(Error::new(Code::InvalidArgument, branch.as_str(), message));
        }
    }
    let rules = convert::retention_rules(retention);
    braid_catalog::check_retention(&rules).map(|()| rules)
}
