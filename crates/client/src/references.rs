//! Calls about branches, tags and ref expressions.

use braid_types::{BranchName, Error, RefExpression, RepositoryName, TagName};
use braid_wire::rpc::ref_service;
use braid_wire::{
    Branch, CreateBranch, CreateTag, DeleteBranch, DeleteTag, FindMergeBase, GetBranch, GetTag,
    HardResetBranch, ListBranches, ListTags, MergeBase, Page, ResetBranch, ResetScope, ResolveRef,
    ResolvedRef, Tag, proto,
};

use crate::call::{Entries, answer, done};
use crate::client::Client;

impl Client {
    /// Creates a branch at a commit.
    ///
    /// # Errors
    /// `branch_exists`, `ref_name_taken`, `ref_not_found`.
    pub async fn create_branch(&self, request: CreateBranch) -> Result<Branch, Error> {
        done(self.mutate(proto::CreateBranchRequest::from(request), ref_service::CREATE_BRANCH).await?)
    }

    /// Returns a branch.
    ///
    /// # Errors
    /// `branch_not_found`, like all calls that name a branch.
    pub async fn get_branch(
        &self,
        repository: &RepositoryName,
        branch: &BranchName,
    ) -> Result<Branch, Error> {
        let request = GetBranch { repository: repository.clone(), branch: branch.clone() };
        answer(self.read(proto::GetBranchRequest::from(request), ref_service::GET_BRANCH).await?)
    }

    /// Lists a page of branches, ordered by name.
    pub async fn list_branches(&self, request: ListBranches) -> Result<Page<Branch>, Error> {
        answer(self.read(proto::ListBranchesRequest::from(request), ref_service::LIST_BRANCHES).await?)
    }

    /// Streams all branches whose names begin with `prefix`, ordered by name.
    pub fn branches(&self, repository: &RepositoryName, prefix: &str) -> Entries<Branch> {
        let (repository, prefix) = (repository.clone(), prefix.to_owned());
        self.pages(move |client, page_token| {
            let (repository, prefix) = (repository.clone(), prefix.clone());
            let request = ListBranches {
                repository,
                prefix,
                page_size: None,
                page_token,
                after: None,
                include_hidden: false,
            };
            async move { client.list_branches(request).await }
        })
    }

    /// Deletes a branch with its uncommitted changes.
    ///
    /// # Errors
    /// `default_branch`.
    pub async fn delete_branch(&self, repository: &RepositoryName, branch: &BranchName) -> Result<(), Error> {
        let request = DeleteBranch { repository: repository.clone(), branch: branch.clone() };
        self.mutate(proto::DeleteBranchRequest::from(request), ref_service::DELETE_BRANCH).await?;
        Ok(())
    }

    /// Drops uncommitted changes of a branch.
    pub async fn reset_branch(
        &self,
        repository: &RepositoryName,
        branch: &BranchName,
        scope: ResetScope,
    ) -> Result<Branch, Error> {
        let request = ResetBranch { repository: repository.clone(), branch: branch.clone(), scope };
        done(self.mutate(proto::ResetBranchRequest::from(request), ref_service::RESET_BRANCH).await?)
    }

    /// Moves a branch's head to another commit.
    ///
    /// # Errors
    /// `dirty_branch`, `ref_not_found`.
    pub async fn hard_reset_branch(
        &self,
        repository: &RepositoryName,
        branch: &BranchName,
        reference: &RefExpression,
    ) -> Result<Branch, Error> {
        let (repository, branch) = (repository.clone(), branch.clone());
        let request = HardResetBranch { repository, branch, reference: reference.clone() };
        done(
            self.mutate_long(proto::HardResetBranchRequest::from(request), ref_service::HARD_RESET_BRANCH)
                .await?,
        )
    }

    /// Creates a tag at a commit.
    ///
    /// # Errors
    /// `tag_exists`, `ref_name_taken`, `ref_not_found`.
    pub async fn create_tag(&self, request: CreateTag) -> Result<Tag, Error> {
        done(self.mutate(proto::CreateTagRequest::from(request), ref_service::CREATE_TAG).await?)
    }

    /// Returns a tag.
    ///
    /// # Errors
    /// `tag_not_found`.
    pub async fn get_tag(&self, repository: &RepositoryName, tag: &TagName) -> Result<Tag, Error> {
        let request = GetTag { repository: repository.clone(), tag: tag.clone() };
        answer(self.read(proto::GetTagRequest::from(request), ref_service::GET_TAG).await?)
    }

    /// Lists a page of tags, ordered by name.
    pub async fn list_tags(&self, request: ListTags) -> Result<Page<Tag>, Error> {
        answer(self.read(proto::ListTagsRequest::from(request), ref_service::LIST_TAGS).await?)
    }

    /// Streams all tags whose names begin with `prefix`, ordered by name.
    pub fn tags(&self, repository: &RepositoryName, prefix: &str) -> Entries<Tag> {
        let (repository, prefix) = (repository.clone(), prefix.to_owned());
        self.pages(move |client, page_token| {
            let (repository, prefix) = (repository.clone(), prefix.clone());
            let request = ListTags { repository, prefix, page_size: None, page_token, after: None };
            async move { client.list_tags(request).await }
        })
    }

    /// Deletes a tag.
    ///
    /// # Errors
    /// `tag_not_found`.
    pub async fn delete_tag(&self, repository: &RepositoryName, tag: &TagName) -> Result<(), Error> {
        let request = DeleteTag { repository: repository.clone(), tag: tag.clone() };
        self.mutate(proto::DeleteTagRequest::from(request), ref_service::DELETE_TAG).await?;
        Ok(())
    }

    /// Resolves a ref expression. Returns the commit and the kind of ref that led to it.
    ///
    /// # Errors
    /// `ref_not_found`, `ambiguous_ref`, like all calls that take an expression.
    pub async fn resolve_ref(
        &self,
        repository: &RepositoryName,
        reference: &RefExpression,
    ) -> Result<ResolvedRef, Error> {
        let request = ResolveRef { repository: repository.clone(), reference: reference.clone() };
        answer(self.read(proto::ResolveRefRequest::from(request), ref_service::RESOLVE_REF).await?)
    }

    /// Returns a best common ancestor of two commits.
    ///
    /// # Errors
    /// `no_merge_base`.
    pub async fn find_merge_base(
        &self,
        repository: &RepositoryName,
        left: &RefExpression,
        right: &RefExpression,
    ) -> Result<MergeBase, Error> {
        let (left, right) = (left.clone(), right.clone());
        let request = FindMergeBase { repository: repository.clone(), left, right };
        answer(self.read(proto::FindMergeBaseRequest::from(request), ref_service::FIND_MERGE_BASE).await?)
    }
}
