//! Resets, which drop all uncommitted changes or those of some paths or of a prefix.

use braid_boxed::boxed;
use braid_kv::Mode;
use braid_types::{BranchName, ObjectPath, RepositoryName, ResetScope, Result};
use bytes::Bytes;

use super::stage::{Ahead, StagingBranch, Step, staged_states};
use crate::attempt::{Attempt, retry};
use crate::branch_address::BranchAddress;
use crate::branch_state::drop_tokens;
use crate::branch_state::lock_branch;
use crate::context::Context;
use crate::operation::read::differences::{Changed, DiffQuery};
use crate::protection::DirectChange;
use crate::record::path_change::PathState;
use crate::record::ref_change::{RefEvent, RefMove};
use crate::record::request::Answer;
use crate::record::{self, BranchRecord};
use crate::request_context::RequestContext;
use crate::restriction::ChangeCheck;
use crate::view::View;
use crate::write::{Opened, Request};

impl Context {
    /// Drops uncommitted changes of a branch.
    #[boxed]
    pub async fn reset(
        &self,
        repository: &RepositoryName,
        branch: &BranchName,
        scope: &ResetScope,
        by: &RequestContext,
    ) -> Result<()> {
        let (kind, what) = match scope {
            ResetScope::All => ("all", ""),
            ResetScope::Path(path) => ("path", path.as_str()),
            ResetScope::Prefix(prefix) => ("prefix", prefix.as_str()),
        };
        let request = by.of("reset", &[repository.as_str(), branch.as_str(), kind, what]);
        match scope {
            ResetScope::Prefix(prefix) if !prefix.is_empty() => {
                self.reset_prefix(repository, branch, prefix, &request).await
            }
            ResetScope::All | ResetScope::Prefix(_) => {
                retry(self, || self.try_reset_all(repository, branch, &request)).await
            }
            ResetScope::Path(path) => {
                let paths = std::slice::from_ref(path);
                retry(self, || self.try_reset_paths(repository, branch, paths, &request)).await
            }
        }
    }

    /// Drops the uncommitted changes of several paths in one transaction.
    #[boxed]
    pub async fn reset_paths(
        &self,
        repository: &RepositoryName,
        branch: &BranchName,
        paths: &[ObjectPath],
        by: &RequestContext,
    ) -> Result<()> {
        let mut distinct = paths.to_vec();
        distinct.sort();
        distinct.dedup();
        let mut arguments = vec![repository.as_str(), branch.as_str()];
        arguments.extend(distinct.iter().map(ObjectPath::as_str));
        let request = by.of("reset paths", &arguments);
        retry(self, || self.try_reset_paths(repository, branch, &distinct, &request)).await
    }

    async fn try_reset_all(
        &self,
        repository: &RepositoryName,
        branch: &BranchName,
        request: &Request<'_>,
    ) -> Result<Attempt<()>> {
        let mut txn = self.begin_write(Mode::Pessimistic).await?;
        let Opened::Writable(repository) = request.open(self, &txn, repository).await? else {
            return Ok(Attempt::Done(()));
        };
        repository.protection.check(&repository.name, branch, DirectChange::Write)?;
        let current = lock_branch(self, &mut *txn, &repository, branch).await?;
        let held = current.open.fence().exclusive(&mut *txn, self.settings.lock_wait).await?;
        held.seal(&mut *txn);
        Box::pin(self.check_discarded(&repository.name, branch)).await?;
        let key = record::branch::key(&repository.id, branch);
        drop_tokens(&mut *txn, &key, current.tokens(), self.now());
        let record =
            BranchRecord { sealed: Vec::new(), open: self.fresh_layer(), hot_paths: Vec::new(), ..current };
        txn.put(key, record.encode());
        let head = Some(record.head);
        let what = RefMove::new(RefEvent::BranchReset, branch.as_str(), head, head);
        request.log(self, &mut txn, &repository.id, what);
        request.finish(self, txn, Answer::Done, branch.as_str()).await
    }

    /// Refuses to discard changes of paths that the caller may not change. Call it under the branch's fence.
    pub(crate) async fn check_discarded(
        &self,
        repository: &RepositoryName,
        branch: &BranchName,
    ) -> Result<()> {
        let Some(mut changes) = ChangeCheck::new(self.guard.as_deref(), repository, branch) else {
            return Ok(());
        };
        let mut differences = self.diff_branch(repository, branch, &DiffQuery::default()).await?;
        while let Some(Changed::Path(side)) = differences.next().await? {
            changes.check(side.path.as_bytes(), side.left.is_none())?;
        }
        Ok(())
    }

    /// Resets distinct paths to their values in the branch's head. A path that only the open layer mentions is removed
    /// from it. Sealed layers are immutable, so above them the head's entry (or a tombstone) is staged again.
    async fn try_reset_paths(
        &self,
        repository: &RepositoryName,
        branch: &BranchName,
        paths: &[ObjectPath],
        request: &Request<'_>,
    ) -> Result<Attempt<()>> {
        let at = BranchAddress::new(repository, branch);
        let paths: Vec<Bytes> = paths.iter().map(|path| Bytes::copy_from_slice(path.as_bytes())).collect();
        let ahead = Ahead {
            requests: vec![request.key()],
            paths: paths.iter().map(|path| (0, path.clone())).collect(),
        };
        let mut staging = match self.begin_staging(&[at], &ahead).await {
            Ok(Attempt::Done(staging)) => staging,
            Ok(Attempt::LostRace(lost)) => return Ok(Attempt::LostRace(lost)),
            Err(error) if error.is_retryable() => return Err(error),
            // An earlier attempt may have succeeded before the repository became read-only or the branch was deleted.
            Err(refusal) => {
                return request
                    .replay(self, &self.begin().await?)
                    .await?
                    .map(|_| Attempt::Done(()))
                    .ok_or(refusal);
            }
        };
        if request.replay(self, &staging.txn).await?.is_some() {
            return Ok(Attempt::Done(()));
        }
        let StagingBranch { repository, record, .. } = &staging.branches[0];
        repository.protection.check(&repository.name, branch, DirectChange::Write)?;
        let committed = PathState::Committed { tree: record.base, at: None };
        let states = staged_states(&staging.txn, record, &paths).await?;
        let mut steps = Vec::new();
        for (path, old) in paths.into_iter().zip(states) {
            if old == committed {
                continue;
            }
            let new = match record.sealed.is_empty() {
                true => PathState::Committed { tree: record.base, at: None },
                false => {
                    let view = View::committed(record.base, self.ranges(repository).await?);
                    PathState::staged(view.get(&staging.txn, &path).await?.map(|record| record.value))
                }
            };
            steps.push(Step { on: 0, path, old, new });
        }
        for step in steps {
            staging.step(self, step, request.by());
        }
        request.record(self, &mut staging.txn, Answer::Done);
        staging.finish(self, branch.as_str()).await
    }
}
