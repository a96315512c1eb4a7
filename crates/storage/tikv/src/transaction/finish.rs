//! The second phase: the primary's commit decides, the other keys follow.

use std::sync::Arc;

use bytes::Bytes;
use tracing::Instrument;

use super::prewrite::Stopped;
use super::rollback::batch_limits;
use crate::core::Core;
use crate::failure::Failure;
use crate::outcome::{Conflict, ConflictReason, Outcome};
use crate::proto::kvrpcpb::{CommitRequest, CommitRole, KeyError};
use crate::region::Region;
use crate::retry::{Pause, RetryBudget};
use crate::send_by_region::{Batch, send_by_region};
use crate::store::Extras;
use crate::{Error, Timestamp};

const CALL: &str = "KvCommit";
/// Maximum number of keys of the primary's region that are committed with it.
const WITH_PRIMARY: usize = 512;

/// A transaction all of whose keys are locked.
pub(super) struct Finish<'a> {
    pub(super) core: &'a Arc<Core>,
    pub(super) start: Timestamp,
    pub(super) primary: &'a Bytes,
    /// All keys; the primary is the first.
    pub(super) keys: &'a [Bytes],
}

/// A store's response to the commit of the primary.
enum Answer {
    Committed(Timestamp),
    /// A reader came first: the commit must be later than this.
    TooEarly(Timestamp),
    RolledBack(Bytes),
    /// An error that leaves the outcome open. TiKV 8.5 returns one when the lock is gone.
    Unclear(String),
}

impl Finish<'_> {
    /// Commits the primary and other keys of its region. The remaining keys are committed in the background.
    ///
    /// # Errors
    /// The reason the transaction stopped, if it was not committed. Only the primary knows for certain
    /// whether it was.
    pub(super) async fn run(&self, budget: &mut RetryBudget) -> Result<Outcome, Stopped> {
        let mut unsure = false;
        match self.decide(budget, &mut unsure).await {
            Err(Stopped::Refused(error)) if !unsure => Ok(Outcome::Refused(error)),
            decided => decided,
        }
    }

    /// Sets `unsure` when a request got no response: the transaction may then have committed despite an
    /// error.
    async fn decide(&self, budget: &mut RetryBudget, unsure: &mut bool) -> Result<Outcome, Stopped> {
        let mut commit = self.core.pd.timestamp(budget).await?;
        loop {
            let (age, limit) = (commit.since(self.start), self.core.settings.commit_window());
            if age > limit {
                return Err(Error::TooOld { start: self.start, age, limit }.into());
            }
            let region = self.core.sender.directory().region(self.primary, budget).await?;
            let with = self.keys.iter().filter(|key| region.contains(key)).take(WITH_PRIMARY);
            let with: Vec<Bytes> = with.cloned().collect();
            match self.commit_primary(&region, with.clone(), commit, budget).await {
                Ok(Answer::Committed(commit)) => {
                    self.follow(&with, commit);
                    return Ok(Outcome::Committed(commit));
                }
                Ok(Answer::TooEarly(floor)) => {
                    commit = self.core.pd.timestamp(budget).await?;
                    if commit <= floor {
                        budget.pause(Pause::Growing, "readers are ahead of PD's time").await?;
                    }
                }
                Ok(Answer::RolledBack(key)) => {
                    let key = self.core.keyspace.leave(&key);
                    return Ok(Outcome::Conflict(Conflict { key, reason: ConflictReason::RolledBack }));
                }
                Ok(Answer::Unclear(reason)) => {
                    tracing::debug!(start = %self.start, reason, "a commit was refused");
                    let key = self.core.keyspace.leave(self.primary);
                    return Err(Stopped::Conflict(Conflict { key, reason: ConflictReason::RolledBack }));
                }
                Err(failure) => {
                    *unsure |= failure.is_unsure();
                    budget.after(failure).await?;
                }
            }
        }
    }

    async fn commit_primary(
        &self,
        region: &Region,
        keys: Vec<Bytes>,
        commit: Timestamp,
        budget: &RetryBudget,
    ) -> Result<Answer, Failure> {
        let request = self.request(keys, commit, CommitRole::Primary);
        let reply = self.core.sender.send(region, request, budget, Extras::default()).await?;
        let Some(error) = reply.error else {
            // A store that knows of an earlier commit returns its timestamp.
            let known = Some(reply.commit_version).filter(|&known| known != 0);
            return Ok(Answer::Committed(known.map_or(commit, Timestamp::from)));
        };
        Ok(read_error(error))
    }

    fn request(&self, keys: Vec<Bytes>, commit: Timestamp, role: CommitRole) -> CommitRequest {
        CommitRequest {
            start_version: self.start.into(),
            keys,
            commit_version: commit.into(),
            commit_role: role.into(),
            primary_key: self.primary.clone(),
            ..CommitRequest::default()
        }
    }

    /// Commits the keys that are not in `done`. The outcome is already decided, so unreachable keys are
    /// committed later by the clients that encounter their locks.
    pub(super) fn follow(&self, done: &[Bytes], commit: Timestamp) {
        let done: std::collections::HashSet<&Bytes> = done.iter().collect();
        let left: Vec<Bytes> = self.keys.iter().filter(|key| !done.contains(key)).cloned().collect();
        if left.is_empty() {
            return;
        }
        let (core, start, primary) = (Arc::clone(self.core), self.start, self.primary.clone());
        core.finishing.add(start, commit);
        let follow = async move {
            let finish = Finish { core: &core, start, primary: &primary, keys: &left };
            if let Err(error) = finish.commit_rest(commit).await {
                tracing::debug!(%start, %error, "leaving the remaining locks of a commit to lock resolution");
            }
            core.finishing.remove(start);
        };
        self.core.tasks.spawn(follow.in_current_span());
    }

    async fn commit_rest(&self, commit: Timestamp) -> Result<(), Error> {
        let mut budget = self.core.cleanup_budget("commit_rest");
        let part = budget.part();
        let sent = |batch: Batch<Bytes>| {
            let role =
                if batch.items.contains(self.primary) { CommitRole::Primary } else { CommitRole::Secondary };
            let (part, request) = (part.part(), self.request(batch.items.clone(), commit, role));
            async move {
                let reply = self.core.sender.send(&batch.region, request, &part, Extras::default()).await?;
                match reply.error {
                    None => Ok(()),
                    Some(error) => Err(Error::refused(CALL, &error).into()),
                }
            }
        };
        let directory = self.core.sender.directory();
        let keys = self.keys.to_vec();
        send_by_region(directory, keys, batch_limits(self.core), &mut budget, |()| false, sent).await?;
        Ok(())
    }
}

/// Classifies a key error. The transaction has certainly failed only if the store finds neither its lock nor
/// its commit.
fn read_error(error: KeyError) -> Answer {
    match error {
        KeyError { commit_ts_expired: Some(expired), .. } => Answer::TooEarly(expired.min_commit_ts.into()),
        KeyError { txn_lock_not_found: Some(missing), .. } => Answer::RolledBack(missing.key),
        other => Answer::Unclear(format!("{other:?}")),
    }
}
