//! Repository settings.

use std::collections::BTreeMap;

use braid_catalog::{Protection, RequestContext};
use braid_types::{BranchName, Code, Error};
use braid_wire::proto::settings_service_server::SettingsService;
use braid_wire::{self as wire, proto};
use tonic::{Request, async_trait};

use super::Core;
use crate::call_handler::{Answer, span};
use crate::convert;

#[async_trait]
impl SettingsService for Core {
    async fn set_read_only(&self, request: Request<proto::SetReadOnlyRequest>) -> Answer<proto::Repository> {
        let span = span!("grpc.settings.set_read_only", request.get_ref().repository);
        let answer = |asked: wire::SetReadOnly, by: RequestContext| async move {
            let record = self.catalog.set_read_only(&asked.repository, asked.read_only, &by).await?;
            Ok(convert::repository(record))
        };
        self.calls.write(span, request, answer).await
    }

    async fn set_default_branch(
        &self,
        request: Request<proto::SetDefaultBranchRequest>,
    ) -> Answer<proto::Repository> {
        let span = span!("grpc.settings.set_default_branch", request.get_ref().repository);
        let answer = |asked: wire::SetDefaultBranch, by: RequestContext| async move {
            let record = self.catalog.set_default_branch(&asked.repository, &asked.branch, &by).await?;
            Ok(convert::repository(record))
        };
        self.calls.write(span, request, answer).await
    }

    async fn get_repository_metadata(
        &self,
        request: Request<proto::GetRepositoryMetadataRequest>,
    ) -> Answer<proto::RepositoryMetadata> {
        let span = span!("grpc.settings.get_repository_metadata", request.get_ref().repository);
        let answer = |asked: wire::GetRepositoryMetadata| async move {
            let metadata = self.catalog.repository_metadata(&asked.repository).await?;
            Ok(wire::RepositoryMetadata { metadata })
        };
        self.calls.read(span, request, answer).await
    }

    async fn update_repository_metadata(
        &self,
        request: Request<proto::UpdateRepositoryMetadataRequest>,
    ) -> Answer<proto::RepositoryMetadata> {
        let span = span!("grpc.settings.update_repository_metadata", request.get_ref().repository);
        let answer = |asked: wire::UpdateRepositoryMetadata, by: RequestContext| async move {
            let (repository, set, remove) = (&asked.repository, &asked.set, &asked.remove);
            let metadata = self.catalog.update_repository_metadata(repository, set, remove, &by).await?;
            Ok(wire::RepositoryMetadata { metadata })
        };
        self.calls.write(span, request, answer).await
    }

    async fn get_branch_protection(
        &self,
        request: Request<proto::GetBranchProtectionRequest>,
    ) -> Answer<proto::BranchProtection> {
        let span = span!("grpc.settings.get_branch_protection", request.get_ref().repository);
        let answer = |asked: wire::GetBranchProtection| async move {
            Ok(shown(&self.catalog.repository(&asked.repository).await?.protection))
        };
        self.calls.read(span, request, answer).await
    }

    async fn set_branch_protection(
        &self,
        request: Request<proto::SetBranchProtectionRequest>,
    ) -> Answer<proto::BranchProtection> {
        let span = span!("grpc.settings.set_branch_protection", request.get_ref().repository);
        let answer = |asked: wire::SetBranchProtection, by: RequestContext| async move {
            let protection = Protection::new(asked.patterns)?;
            protection.patterns().iter().try_for_each(|pattern| check_can_match(pattern))?;
            let expected = asked.if_revision.as_deref();
            self.catalog.set_branch_protection(&asked.repository, &protection, expected, &by).await?;
            Ok(shown(&protection))
        };
        self.calls.write(span, request, answer).await
    }

    async fn get_retention(&self, request: Request<proto::GetRetentionRequest>) -> Answer<proto::Retention> {
        let span = span!("grpc.settings.get_retention", request.get_ref().repository);
        let answer = |asked: wire::GetRetention| async move {
            Ok(convert::retention(self.catalog.retention(&asked.repository).await?))
        };
        self.calls.read(span, request, answer).await
    }

    async fn set_retention(&self, request: Request<proto::SetRetentionRequest>) -> Answer<proto::Retention> {
        let span = span!("grpc.settings.set_retention", request.get_ref().repository);
        let answer = |asked: wire::SetRetention, by: RequestContext| async move {
            check_one_rule_each(&asked.retention)?;
            let rules = convert::retention_rules(&asked.retention);
            self.catalog.set_retention(&asked.repository, Some(&rules), &by).await?;
            Ok(asked.retention)
        };
        self.calls.write(span, request, answer).await
    }

    async fn delete_retention(
        &self,
        request: Request<proto::DeleteRetentionRequest>,
    ) -> Answer<proto::DeleteRetentionResponse> {
        let span = span!("grpc.settings.delete_retention", request.get_ref().repository);
        let answer = |asked: wire::DeleteRetention, by: RequestContext| async move {
            self.catalog.set_retention(&asked.repository, None, &by).await?;
            Ok(proto::DeleteRetentionResponse {})
        };
        self.calls.write(span, request, answer).await
    }

    async fn get_options(
        &self,
        request: Request<proto::GetOptionsRequest>,
    ) -> Answer<proto::RepositoryOptions> {
        let span = span!("grpc.settings.get_options", request.get_ref().repository);
        let handle = |asked: wire::GetOptions| async move {
            Ok(self.catalog.repository(&asked.repository).await?.options)
        };
        self.calls.read(span, request, handle).await
    }

    async fn update_options(
        &self,
        request: Request<proto::UpdateOptionsRequest>,
    ) -> Answer<proto::RepositoryOptions> {
        let span = span!("grpc.settings.update_options", request.get_ref().repository);
        let handle = |asked: wire::UpdateOptions, by| async move {
            self.catalog.update_options(&asked.repository, asked.options, &by).await
        };
        self.calls.write(span, request, handle).await
    }
}

fn shown(protection: &Protection) -> wire::BranchProtection {
    wire::BranchProtection { revision: protection.revision(), patterns: protection.patterns().to_vec() }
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
