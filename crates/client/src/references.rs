//! Calls about branches, tags and ref expressions.

use braid_types::{BranchName, Code, CommitId, Error, PathPrefix, RefExpression, RepositoryName, TagName};
use braid_wire::{
    Branch, DeleteBranch, DeleteTag, FindMergeBase, GetBranch, GetTag, HardResetBranch, ListBranches,
    ListReflog, ListTags, MergeBase, ReflogEntry, ResetBranch, ResetScope, ResolveRef, ResolvedRef, Tag, rpc,
};

use crate::call::Entries;
use crate::client::Client;

impl Client {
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
        self.call(rpc::GET_BRANCH, request).await
    }

    /// Streams all branches whose names begin with `prefix`, ordered by name.
    pub fn branches(&self, repository: &RepositoryName, prefix: &str) -> Entries<Branch> {
        let (repository, prefix) = (repository.clone(), prefix.to_owned());
        self.pages(
            |branch: &Branch| branch.name.clone(),
            move |client, page_token| {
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
            },
        )
    }

    /// Another name for [`branches`](Self::branches).
    pub fn branch_details(&self, repository: &RepositoryName, prefix: &str) -> Entries<Branch> {
        self.branches(repository, prefix)
    }

    /// Deletes a branch with its uncommitted changes. Returns the head that it had.
    ///
    /// # Errors
    /// `default_branch`.
    pub async fn delete_branch(
        &self,
        repository: &RepositoryName,
        branch: &BranchName,
    ) -> Result<Option<CommitId>, Error> {
        let (repository, branch) = (repository.clone(), branch.clone());
        let request = DeleteBranch { repository, branch, if_commit_id: None, if_changes_digest: None };
        self.call(rpc::DELETE_BRANCH, request).await
    }

    /// Like [`delete_branch`](Self::delete_branch), if the uncommitted changes have the [digest](Self::get_changes_digest).
    ///
    /// # Errors
    /// `precondition_failed`, `default_branch`.
    pub async fn delete_branch_if_changes(
        &self,
        repository: &RepositoryName,
        branch: &BranchName,
        digest: &str,
    ) -> Result<Option<CommitId>, Error> {
        let (repository, branch, if_changes_digest) =
            (repository.clone(), branch.clone(), Some(digest.to_owned()));
        let request = DeleteBranch { repository, branch, if_commit_id: None, if_changes_digest };
        self.call(rpc::DELETE_BRANCH, request).await
    }

    /// Another name for [`delete_branch`](Self::delete_branch).
    pub async fn delete_branch_returning_head(
        &self,
        repository: &RepositoryName,
        branch: &BranchName,
    ) -> Result<Option<CommitId>, Error> {
        self.delete_branch(repository, branch).await
    }

    /// Drops uncommitted changes of a branch.
    pub async fn reset_branch(
        &self,
        repository: &RepositoryName,
        branch: &BranchName,
        scope: ResetScope,
    ) -> Result<Branch, Error> {
        let (repository, branch) = (repository.clone(), branch.clone());
        self.call(rpc::RESET_BRANCH, ResetBranch { repository, branch, scope, if_changes_digest: None }).await
    }

    /// Like [`reset_branch`](Self::reset_branch), if the changes in the scope have the [digest](Self::get_changes_digest).
    ///
    /// # Errors
    /// `precondition_failed`.
    pub async fn reset_branch_if_changes(
        &self,
        repository: &RepositoryName,
        branch: &BranchName,
        scope: ResetScope,
        digest: &str,
    ) -> Result<Branch, Error> {
        let (repository, branch, if_changes_digest) =
            (repository.clone(), branch.clone(), Some(digest.to_owned()));
        self.call(rpc::RESET_BRANCH, ResetBranch { repository, branch, scope, if_changes_digest }).await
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
        self.call(rpc::HARD_RESET_BRANCH, request).await
    }

    /// Returns a tag.
    ///
    /// # Errors
    /// `tag_not_found`.
    pub async fn get_tag(&self, repository: &RepositoryName, tag: &TagName) -> Result<Tag, Error> {
        let request = GetTag { repository: repository.clone(), tag: tag.clone() };
        self.call(rpc::GET_TAG, request).await
    }

    /// Streams all tags whose names begin with `prefix`, ordered by name.
    pub fn tags(&self, repository: &RepositoryName, prefix: &str) -> Entries<Tag> {
        let (repository, prefix) = (repository.clone(), prefix.to_owned());
        self.pages(
            |tag: &Tag| tag.name.clone(),
            move |client, page_token| {
                let (repository, prefix) = (repository.clone(), prefix.clone());
                let request = ListTags { repository, prefix, page_size: None, page_token, after: None };
                async move { client.list_tags(request).await }
            },
        )
    }

    /// Deletes a tag. Returns the commit that it named.
    ///
    /// # Errors
    /// `tag_not_found`.
    pub async fn delete_tag(
        &self,
        repository: &RepositoryName,
        tag: &TagName,
    ) -> Result<Option<CommitId>, Error> {
        let request = DeleteTag { repository: repository.clone(), tag: tag.clone(), if_commit_id: None };
        self.call(rpc::DELETE_TAG, request).await
    }

    /// Another name for [`delete_tag`](Self::delete_tag).
    pub async fn delete_tag_returning_commit(
        &self,
        repository: &RepositoryName,
        tag: &TagName,
    ) -> Result<Option<CommitId>, Error> {
        self.delete_tag(repository, tag).await
    }

    /// Streams the changes of branches and tags that `request` selects, newest first, from its page on.
    pub fn reflog(&self, request: ListReflog) -> Entries<ReflogEntry> {
        self.pages(
            |entry: &ReflogEntry| format!("{entry:?}"),
            move |client, page_token| {
                let mut request = request.clone();
                request.page_token = page_token.or(request.page_token);
                async move { client.list_reflog(request).await }
            },
        )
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
        let request =
            ResolveRef { repository: repository.clone(), reference: reference.clone(), pin_prefix: None };
        self.call(rpc::RESOLVE_REF, request).await
    }

    /// Returns the commit that has what `reference` has under `prefix` now, so that later reads show that state however long they
    /// take.
    ///
    /// It returns `reference` itself if there are uncommitted changes under the prefix, or if the user's permissions depend on the
    /// ref's name. One stream still shows one state then, but two requests may not.
    ///
    /// # Errors
    /// `ref_not_found`, `ambiguous_ref`.
    pub async fn pin(
        &self,
        repository: &RepositoryName,
        reference: &RefExpression,
        prefix: &PathPrefix,
    ) -> Result<RefExpression, Error> {
        let pin_prefix = Some(prefix.clone());
        let request = ResolveRef { repository: repository.clone(), reference: reference.clone(), pin_prefix };
        match self.call(rpc::RESOLVE_REF, request).await {
            Ok(ResolvedRef { commit_id, can_pin: true, .. }) => RefExpression::parse(&commit_id.to_hex()),
            // A user may read objects without the permission to read commits.
            Err(error) if error.code() != Code::PermissionDenied => Err(error),
            Ok(_) | Err(_) => Ok(reference.clone()),
        }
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
        self.call(rpc::FIND_MERGE_BASE, request).await
    }
}
