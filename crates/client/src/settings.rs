//! Calls about repository settings.

use std::collections::BTreeMap;

use braid_types::{BranchName, Error, RepositoryName};
use braid_wire::{
    BranchProtection, DeleteRetention, GetBranchProtection, GetRepositoryMetadata, GetRetention, Repository,
    RepositoryMetadata, Retention, SetDefaultBranch, SetReadOnly, SetRetention, SwapRepositoryMetadata,
    UpdateRepositoryMetadata, UpgradeRepository, rpc,
};

use crate::Client;

impl Client {
    /// Sets whether a repository is read-only.
    pub async fn set_read_only(
        &self,
        repository: &RepositoryName,
        read_only: bool,
    ) -> Result<Repository, Error> {
        let request = SetReadOnly { repository: repository.clone(), read_only };
        self.call(rpc::SET_READ_ONLY, request).await
    }

    /// Lets a repository of an earlier release store large trees in pages. Once it has such a tree, those releases refuse it.
    pub async fn upgrade_repository(&self, repository: &RepositoryName) -> Result<Repository, Error> {
        let request = UpgradeRepository { repository: repository.clone() };
        self.call(rpc::UPGRADE_REPOSITORY, request).await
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
        self.call(rpc::SET_DEFAULT_BRANCH, request).await
    }

    /// Returns a repository's metadata.
    pub async fn get_repository_metadata(
        &self,
        repository: &RepositoryName,
    ) -> Result<BTreeMap<String, String>, Error> {
        let request = GetRepositoryMetadata { repository: repository.clone() };
        self.call(rpc::GET_REPOSITORY_METADATA, request).await.map(|RepositoryMetadata { metadata }| metadata)
    }

    /// Sets some keys of a repository's metadata and removes others. Returns the resulting metadata.
    ///
    /// # Errors
    /// `limit_exceeded`.
    pub async fn update_repository_metadata(
        &self,
        request: UpdateRepositoryMetadata,
    ) -> Result<BTreeMap<String, String>, Error> {
        self.call(rpc::UPDATE_REPOSITORY_METADATA, request)
            .await
            .map(|RepositoryMetadata { metadata }| metadata)
    }

    /// Like [`Self::update_repository_metadata`], if some keys have the expected values.
    ///
    /// # Errors
    /// `precondition_failed` with the reason `revision_changed`.
    pub async fn swap_repository_metadata(
        &self,
        request: SwapRepositoryMetadata,
    ) -> Result<BTreeMap<String, String>, Error> {
        self.call(rpc::SWAP_REPOSITORY_METADATA, request)
            .await
            .map(|RepositoryMetadata { metadata }| metadata)
    }

    /// Returns the rules that protect branches from direct changes.
    pub async fn get_branch_protection(
        &self,
        repository: &RepositoryName,
    ) -> Result<BranchProtection, Error> {
        let request = GetBranchProtection { repository: repository.clone() };
        self.call(rpc::GET_BRANCH_PROTECTION, request).await
    }

    /// Returns the retention rules for commits that no branch needs.
    ///
    /// # Errors
    /// `setting_not_found` if that was never set.
    pub async fn get_retention(&self, repository: &RepositoryName) -> Result<Retention, Error> {
        let request = GetRetention { repository: repository.clone() };
        self.call(rpc::GET_RETENTION, request).await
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
        self.call(rpc::SET_RETENTION, request).await
    }

    /// Deletes the retention rules for commits.
    pub async fn delete_retention(&self, repository: &RepositoryName) -> Result<(), Error> {
        let request = DeleteRetention { repository: repository.clone() };
        self.call(rpc::DELETE_RETENTION, request).await
    }
}
