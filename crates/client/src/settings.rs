//! Calls about repository settings.

use std::collections::BTreeMap;

use braid_types::{BranchName, Error, RepositoryName, RepositoryOptions};
use braid_wire::rpc::settings_service;
use braid_wire::{
    BranchProtection, DeleteRetention, GetBranchProtection, GetOptions, GetRepositoryMetadata, GetRetention,
    Repository, RepositoryMetadata, Retention, SetBranchProtection, SetDefaultBranch, SetReadOnly,
    SetRetention, UpdateOptions, UpdateRepositoryMetadata, UpgradeRepository, proto,
};

use crate::Client;
use crate::call::{answer, done};

impl Client {
    /// Sets whether a repository is read-only.
    pub async fn set_read_only(
        &self,
        repository: &RepositoryName,
        read_only: bool,
    ) -> Result<Repository, Error> {
        let request = SetReadOnly { repository: repository.clone(), read_only };
        done(self.mutate(proto::SetReadOnlyRequest::from(request), settings_service::SET_READ_ONLY).await?)
    }

    /// Lets a repository of an earlier release store large trees in pages. Once it has such a tree, those releases refuse it.
    pub async fn upgrade_repository(&self, repository: &RepositoryName) -> Result<Repository, Error> {
        let request =
            proto::UpgradeRepositoryRequest::from(UpgradeRepository { repository: repository.clone() });
        done(self.mutate(request, settings_service::UPGRADE_REPOSITORY).await?)
    }

    /// Makes another branch the default one, which cannot be deleted.
    ///
    /// # Errors
    /// `branch_not_found`.
    pub async fn set_default_branch(
        &self,
        repository: &RepositoryName,
        branch: &BranchName,
    ) -> Result<Repository, Error> {
        let request = SetDefaultBranch { repository: repository.clone(), branch: branch.clone() };
        done(
            self.mutate(proto::SetDefaultBranchRequest::from(request), settings_service::SET_DEFAULT_BRANCH)
                .await?,
        )
    }

    /// Returns a repository's metadata.
    pub async fn get_repository_metadata(
        &self,
        repository: &RepositoryName,
    ) -> Result<BTreeMap<String, String>, Error> {
        let request = GetRepositoryMetadata { repository: repository.clone() };
        let found = self
            .read(
                proto::GetRepositoryMetadataRequest::from(request),
                settings_service::GET_REPOSITORY_METADATA,
            )
            .await?;
        answer(found).map(|RepositoryMetadata { metadata }| metadata)
    }

    /// Sets some keys of a repository's metadata and removes others. Returns the resulting metadata.
    ///
    /// # Errors
    /// `limit_exceeded`.
    pub async fn update_repository_metadata(
        &self,
        request: UpdateRepositoryMetadata,
    ) -> Result<BTreeMap<String, String>, Error> {
        let made = self
            .mutate(
                proto::UpdateRepositoryMetadataRequest::from(request),
                settings_service::UPDATE_REPOSITORY_METADATA,
            )
            .await?;
        done(made).map(|RepositoryMetadata { metadata }| metadata)
    }

    /// Returns the rules that protect branches from direct changes.
    pub async fn get_branch_protection(
        &self,
        repository: &RepositoryName,
    ) -> Result<BranchProtection, Error> {
        let request = GetBranchProtection { repository: repository.clone() };
        answer(
            self.read(
                proto::GetBranchProtectionRequest::from(request),
                settings_service::GET_BRANCH_PROTECTION,
            )
            .await?,
        )
    }

    /// Replaces the rules that protect branches.
    ///
    /// # Errors
    /// `precondition_failed`, `invalid_argument`, `limit_exceeded`.
    pub async fn set_branch_protection(
        &self,
        request: SetBranchProtection,
    ) -> Result<BranchProtection, Error> {
        done(
            self.mutate(
                proto::SetBranchProtectionRequest::from(request),
                settings_service::SET_BRANCH_PROTECTION,
            )
            .await?,
        )
    }

    /// Returns the retention rules for commits that no branch needs.
    ///
    /// # Errors
    /// `setting_not_found` if that was never set.
    pub async fn get_retention(&self, repository: &RepositoryName) -> Result<Retention, Error> {
        let request = GetRetention { repository: repository.clone() };
        answer(self.read(proto::GetRetentionRequest::from(request), settings_service::GET_RETENTION).await?)
    }

    /// Sets the retention rules for commits.
    ///
    /// # Errors
    /// `limit_exceeded`.
    pub async fn set_retention(
        &self,
        repository: &RepositoryName,
        retention: Retention,
    ) -> Result<Retention, Error> {
        let request = SetRetention { repository: repository.clone(), retention };
        done(self.mutate(proto::SetRetentionRequest::from(request), settings_service::SET_RETENTION).await?)
    }

    /// Deletes the retention rules for commits.
    pub async fn delete_retention(&self, repository: &RepositoryName) -> Result<(), Error> {
        let request = DeleteRetention { repository: repository.clone() };
        self.mutate(proto::DeleteRetentionRequest::from(request), settings_service::DELETE_RETENTION).await?;
        Ok(())
    }

    /// Returns a repository's options.
    pub async fn get_options(&self, request: GetOptions) -> Result<RepositoryOptions, Error> {
        answer(self.read(proto::GetOptionsRequest::from(request), settings_service::GET_OPTIONS).await?)
    }

    /// Sets the options that are given, and returns all.
    pub async fn update_options(&self, request: UpdateOptions) -> Result<RepositoryOptions, Error> {
        done(self.mutate(proto::UpdateOptionsRequest::from(request), settings_service::UPDATE_OPTIONS).await?)
    }
}
