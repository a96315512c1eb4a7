//! Repository settings.

use std::collections::BTreeMap;

use braid_catalog::{Protection, RequestContext};
use braid_types::integrity::StorageHistory;
use braid_types::{BranchName, Code, Error, Time, upload_urls};
use braid_wire as wire;
use serde_json::json;

use crate::call::{Reply, call};
use crate::convert;
use crate::service::Service;
use crate::service::caller::Caller;

impl Service {
    /// Makes a repository read-only, or writable.
    pub fn set_read_only<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::SetReadOnly,
    ) -> Reply<'a, wire::Repository> {
        let call = call!(SET_READ_ONLY, request.repository)
            .about(if request.read_only { "read-only" } else { "writable" }.to_owned());
        let handle = move |request: wire::SetReadOnly, by: RequestContext| async move {
            let record = self.catalog.set_read_only(&request.repository, request.read_only, &by).await?;
            Ok(convert::repository(record))
        };
        self.write(caller, call, request, handle)
    }

    /// Gives a repository the latest format of trees.
    pub fn upgrade_repository<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::UpgradeRepository,
    ) -> Reply<'a, wire::Repository> {
        let call = call!(UPGRADE_REPOSITORY, request.repository);
        let handle = move |request: wire::UpgradeRepository, by: RequestContext| async move {
            Ok(convert::repository(self.catalog.upgrade_repository(&request.repository, &by).await?))
        };
        self.write(caller, call, request, handle)
    }

    /// Changes a repository's default branch.
    pub fn set_default_branch<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::SetDefaultBranch,
    ) -> Reply<'a, wire::Repository> {
        let call = call!(SET_DEFAULT_BRANCH, request.repository)
            .about(format!("default branch '{}'", request.branch));
        let handle = move |request: wire::SetDefaultBranch, by: RequestContext| async move {
            let record = self.catalog.set_default_branch(&request.repository, &request.branch, &by).await?;
            Ok(convert::repository(record))
        };
        self.write(caller, call, request, handle)
    }

    /// Returns a repository's metadata.
    pub fn get_repository_metadata<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::GetRepositoryMetadata,
    ) -> Reply<'a, wire::RepositoryMetadata> {
        let call = call!(GET_REPOSITORY_METADATA, request.repository);
        let handle = move |request: wire::GetRepositoryMetadata| async move {
            let metadata = self.catalog.repository_metadata(&request.repository).await?;
            Ok(wire::RepositoryMetadata { metadata })
        };
        self.read(caller, call, request, handle)
    }

    /// Sets and removes keys of a repository's metadata.
    pub fn update_repository_metadata<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::UpdateRepositoryMetadata,
    ) -> Reply<'a, wire::RepositoryMetadata> {
        let call = call!(UPDATE_REPOSITORY_METADATA, request.repository)
            .about(json!({"set": request.set, "remove": request.remove}).to_string());
        let handle = move |request: wire::UpdateRepositoryMetadata, by: RequestContext| async move {
            let (repository, set, remove) = (&request.repository, &request.set, &request.remove);
            check_known_keys(set, self.clock.now())?;
            let metadata = self.catalog.update_repository_metadata(repository, set, remove, &by).await?;
            self.storage_histories.forget(repository).await;
            Ok(wire::RepositoryMetadata { metadata })
        };
        self.write(caller, call, request, handle)
    }

    /// Sets and removes keys of a repository's metadata, if some keys have the expected values.
    pub fn swap_repository_metadata<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::SwapRepositoryMetadata,
    ) -> Reply<'a, wire::RepositoryMetadata> {
        let call = call!(SWAP_REPOSITORY_METADATA, request.repository)
            .about(json!({"set": request.set, "remove": request.remove}).to_string());
        let handle = move |request: wire::SwapRepositoryMetadata, by: RequestContext| async move {
            let wire::SwapRepositoryMetadata { repository, expected, set, remove, .. } = &request;
            check_known_keys(set, self.clock.now())?;
            let metadata =
                self.catalog.swap_repository_metadata(repository, expected, set, remove, &by).await?;
            self.storage_histories.forget(repository).await;
            Ok(wire::RepositoryMetadata { metadata })
        };
        self.write(caller, call, request, handle)
    }

    /// Returns the patterns of protected branches.
    pub fn get_branch_protection<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::GetBranchProtection,
    ) -> Reply<'a, wire::BranchProtection> {
        let call = call!(GET_BRANCH_PROTECTION, request.repository);
        let handle = move |request: wire::GetBranchProtection| async move {
            Ok(shown(&self.catalog.repository(&request.repository).await?.protection))
        };
        self.read(caller, call, request, handle)
    }

    /// Replaces the patterns of protected branches.
    pub fn set_branch_protection<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::SetBranchProtection,
    ) -> Reply<'a, wire::BranchProtection> {
        let call = call!(SET_BRANCH_PROTECTION, request.repository)
            .about(json!({"patterns": request.patterns}).to_string());
        let handle = move |request: wire::SetBranchProtection, by: RequestContext| async move {
            let protection = Protection::new(request.patterns)?;
            protection.patterns().iter().try_for_each(|pattern| check_can_match(pattern))?;
            let expected = request.if_revision.as_deref();
            self.catalog.set_branch_protection(&request.repository, &protection, expected, &by).await?;
            let patterns = protection.patterns().iter().map(String::as_str).collect();
            self.warn_of_branches(caller, &request.repository, patterns).await;
            self.warn_of_protected_changes(caller, &request.repository, &protection).await;
            Ok(shown(&protection))
        };
        self.write(caller, call, request, handle)
    }

    /// Returns the retention rules.
    pub fn get_retention<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::GetRetention,
    ) -> Reply<'a, wire::Retention> {
        let call = call!(GET_RETENTION, request.repository);
        let handle = move |request: wire::GetRetention| async move {
            Ok(convert::retention(self.catalog.retention(&request.repository).await?))
        };
        self.read(caller, call, request, handle)
    }

    /// Replaces the retention rules.
    pub fn set_retention<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::SetRetention,
    ) -> Reply<'a, wire::Retention> {
        let call = call!(SET_RETENTION, request.repository).about(described_retention(&request.retention));
        let handle = move |request: wire::SetRetention, by: RequestContext| async move {
            check_one_rule_each(&request.retention)?;
            let rules = convert::retention_rules(&request.retention);
            self.catalog.set_retention(&request.repository, Some(&rules), &by).await?;
            let branches = request.retention.branches.iter().map(|rule| rule.branch.as_str()).collect();
            self.warn_of_branches(caller, &request.repository, branches).await;
            Ok(request.retention)
        };
        self.write(caller, call, request, handle)
    }

    /// Deletes the retention rules.
    pub fn delete_retention<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::DeleteRetention,
    ) -> Reply<'a, ()> {
        let call = call!(DELETE_RETENTION, request.repository);
        let handle = move |request: wire::DeleteRetention, by: RequestContext| async move {
            self.catalog.set_retention(&request.repository, None, &by).await?;
            Ok(())
        };
        self.write(caller, call, request, handle)
    }

    /// Sets or deletes the retention rules, if they are the expected ones.
    pub fn swap_retention<'a>(&'a self, caller: &'a Caller, request: wire::SwapRetention) -> Reply<'a, ()> {
        let about = request.retention.as_ref().map_or_else(|| "no rules".to_owned(), described_retention);
        let call = call!(SWAP_RETENTION, request.repository).about(about);
        let handle = move |request: wire::SwapRetention, by: RequestContext| async move {
            request.retention.iter().try_for_each(check_one_rule_each)?;
            let expected = request.expected.as_ref().map(convert::retention_rules);
            let rules = request.retention.as_ref().map(convert::retention_rules);
            self.catalog.swap_retention(&request.repository, expected.as_ref(), rules.as_ref(), &by).await?;
            let branches = request.retention.iter().flat_map(|retention| &retention.branches);
            let branches = branches.map(|rule| rule.branch.as_str()).collect();
            self.warn_of_branches(caller, &request.repository, branches).await;
            Ok(())
        };
        self.write(caller, call, request, handle)
    }

    /// Returns a repository's options.
    pub fn get_options<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::GetOptions,
    ) -> Reply<'a, braid_types::RepositoryOptions> {
        let call = call!(GET_OPTIONS, request.repository);
        let handle = move |request: wire::GetOptions| async move {
            Ok(self.catalog.repository(&request.repository).await?.options)
        };
        self.read(caller, call, request, handle)
    }

    /// Changes a repository's options.
    pub fn update_options<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::UpdateOptions,
    ) -> Reply<'a, braid_types::RepositoryOptions> {
        let call = call!(UPDATE_OPTIONS, request.repository).about(described_options(request.options));
        let handle = move |request: wire::UpdateOptions, by| async move {
            self.catalog.update_options(&request.repository, request.options, &by).await
        };
        self.write(caller, call, request, handle)
    }
}

fn shown(protection: &Protection) -> wire::BranchProtection {
    wire::BranchProtection { revision: protection.revision(), patterns: protection.patterns().to_vec() }
}

fn described_retention(retention: &wire::Retention) -> String {
    let branches: BTreeMap<_, _> =
        retention.branches.iter().map(|rule| (rule.branch.as_str(), rule.days)).collect();
    json!({"default_days": retention.default_days, "branches": branches}).to_string()
}

fn described_options(options: braid_types::RepositoryOptions) -> String {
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

/// Refuses rules that contradict each other.
fn check_one_rule_each(retention: &wire::Retention) -> Result<(), Error> {
    let mut seen = BTreeMap::new();
    for wire::BranchRetention { branch, days } in &retention.branches {
        if let Some(other) = seen.insert(branch.as_str(), days).filter(|other| *other != days) {
            let message = format!("branch '{branch}' has two rules, of {other} and {days} days: give one");
            return Err(Error::new(Code::InvalidArgument, branch.as_str(), message));
        }
    }
    Ok(())
}
