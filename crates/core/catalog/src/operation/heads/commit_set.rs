//! Commit sets: commits, merges, hard resets and tags on any number of branches and repositories, all or none.
//!
//! Members are applied in order, each to the result of the previous ones, and published in one transaction. A
//! set reserves slots in the queues of its branches, and seals all branches that it commits in one
//! transaction, called the cut. It commits only what precedes the cut, even if others seal more later, so
//! changes staged atomically on several branches are also committed atomically.

use std::sync::Arc;

use braid_types::{
    BranchName, Code, CommitId, Error, IdentityHasher, RefExpression, RepositoryName, Result, TagName, limits,
};

use super::commit::CommitRequest;
use super::hard_reset::HardReset;
use super::head_update::HeadUpdate;
use super::merge::MergeRequest;
use super::queue::{BranchQueues, Step};
use super::tags::NewTag;
use crate::model::request_context::RequestContext;
use crate::operation::merge::rows::work::run_in_rounds;
use crate::scope::Scope;

/// A member of a commit set.
#[derive(Debug, Clone)]
pub struct SetMember {
    /// The repository.
    pub repository: RepositoryName,
    /// The action.
    pub action: SetAction,
}

/// The action of a commit set member.
#[derive(Debug, Clone)]
pub enum SetAction {
    /// Commits what is staged on a branch.
    Commit(CommitRequest),
    /// Merges a ref into a branch.
    Merge(MergeRequest),
    /// Moves the head of a branch.
    HardReset {
        /// The branch.
        branch: BranchName,
        /// The new head.
        to: RefExpression,
    },
    /// Creates a tag.
    Tag {
        /// Its name.
        name: TagName,
        /// The ref to tag.
        reference: RefExpression,
    },
}

impl BranchQueues {
    /// Applies a commit set.
    pub(crate) async fn commit_set(
        &self,
        scope: &dyn Scope,
        members: &[SetMember],
        by: &RequestContext,
    ) -> Result<Vec<CommitId>> {
        let most = limits::SET_MEMBERS;
        if members.is_empty() || members.len() > most {
            let message = format!("a commit set must have 1 to {most} members, not {}", members.len());
            return Err(Error::new(Code::LimitExceeded, "members", message));
        }
        let steps: Vec<Step> = (1..).zip(members).map(|(number, member)| member.step(number)).collect();
        for step in &steps {
            step.update.check().map_err(|error| step.failed(error))?;
        }
        let attempt = |round| {
            let start = IdentityHasher::new().string("commit set").int64(members.len() as i64);
            let identity = members.iter().fold(start, |hasher, member| hasher.bytes(&member.identity()));
            Box::pin(self.update_set(scope, steps.clone(), identity, by, round))
        };
        run_in_rounds(&self.context, scope, attempt).await
    }
}

impl SetMember {
    /// Converts the member with this index to a step.
    fn step(&self, number: usize) -> Step {
        let update: Arc<dyn HeadUpdate> = match self.action.clone() {
            SetAction::Commit(commit) => Arc::new(commit),
            SetAction::Merge(merge) => Arc::new(merge),
            SetAction::HardReset { branch, to } => Arc::new(HardReset { branch, to }),
            SetAction::Tag { name, reference } => Arc::new(NewTag { name, reference }),
        };
        let name = Some(format!("member {number} ({})", self.what()));
        Step { repository: self.repository.clone(), update, name }
    }

    fn identity(&self) -> [u8; 32] {
        let repository = &self.repository;
        let of = |words: [&str; 3]| IdentityHasher::new().strings(&words).string(repository.as_str());
        match &self.action {
            SetAction::Commit(commit) => commit.identity(repository),
            SetAction::Merge(merge) => merge.identity(repository),
            SetAction::HardReset { branch, to } => of(["hard reset", branch.as_str(), to.text()]),
            SetAction::Tag { name, reference } => of(["tag", name.as_str(), reference.text()]),
        }
        .finish()
    }

    fn what(&self) -> String {
        let repository = &self.repository;
        match &self.action {
            SetAction::Commit(commit) => format!("commit of '{repository}/{}'", commit.branch),
            SetAction::Merge(merge) => {
                format!("merge of '{}' into '{repository}/{}'", merge.source, merge.destination)
            }
            SetAction::HardReset { branch, to } => format!("hard reset of '{repository}/{branch}' to '{to}'"),
            SetAction::Tag { name, reference } => format!("tag '{repository}/{name}' of '{reference}'"),
        }
    }
}
