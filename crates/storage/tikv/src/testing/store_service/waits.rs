//! Lock waits of pessimistic lock requests.

use std::time::Duration;

use bytes::Bytes;
use tonic::Status;

use super::StoreService;
use crate::proto::kvrpcpb::{KeyError, PessimisticLockRequest, PessimisticLockResponse};
use crate::testing::api_version::misfit;
use crate::testing::call::Call;
use crate::testing::convert;
use crate::testing::deadlock::Wait;
use crate::testing::mvcc::{Conflict, ConflictReason, KeyOutcome, Refusal};
use crate::testing::shared::Shared;
use crate::testing::store_call::{Answer, LockAttempt, Misplaced, attempt};

impl StoreService {
    pub(super) async fn lock(
        &self,
        request: PessimisticLockRequest,
    ) -> Result<PessimisticLockResponse, Status> {
        let address = convert::address(request.context.as_ref());
        let keys: Vec<Bytes> = request.mutations.iter().map(|mutation| mutation.key.clone()).collect();
        let visit = self.arrive(Call::KvPessimisticLock, &keys).await?;
        if let Some(error) = self.injected(&visit, address, &keys) {
            return Ok(PessimisticLockResponse::refused(*error));
        }
        if let Some(error) =
            misfit(self.shared.api_v2, Call::KvPessimisticLock, request.context.as_ref(), &keys)
        {
            return Ok(PessimisticLockResponse::failed(error));
        }
        self.latched(&keys).await;
        let attempted = self.at_region(address, |site| match Misplaced::among(&keys, &site.region) {
            Some(misplaced) => misplaced.answer(&site.region).map(LockAttempt::Done),
            None => Ok(attempt(&request, site)),
        })?;
        self.shared.changed();
        let answer = match attempted {
            Ok(LockAttempt::Done(answer)) => Ok(answer),
            Ok(LockAttempt::Busy(wait, busy)) => {
                Ok(LockAttempt::refused(self.wait(&request, wait, busy).await))
            }
            Err(error) => Err(error),
        };
        let answer = self.undetermined(&visit, address, &keys).map_or(answer, Err);
        visit.leave().await?;
        Ok(answer.unwrap_or_else(|error| Answer::refused(*error)))
    }

    /// Waits until a key is free, then returns a conflict. The client retries and then sees the outcome of
    /// the previous holder.
    async fn wait(&self, request: &PessimisticLockRequest, wait: Wait, busy: KeyError) -> KeyError {
        let Some(time) = wait_time(request.wait_timeout, self.shared.lock_wait) else {
            return busy;
        };
        let begun = self.shared.state().waits.begin(wait.clone());
        if let Err(chain) = begun {
            return convert::deadlock_error(&wait, &chain);
        }
        self.shared.changed();
        let _waiting = Waiting { shared: &self.shared, waiter: wait.waiter };
        if tokio::time::timeout(time, self.released(&wait)).await.is_err() {
            return busy;
        }
        let fate = self.shared.state().mvcc.fate(&wait.key, wait.holder);
        let conflict_commit = if let KeyOutcome::Committed(commit) = fate { commit } else { 0 };
        convert::key_error(&Refusal::from(Conflict {
            start: wait.waiter,
            conflict_start: wait.holder,
            conflict_commit,
            key: wait.key.clone(),
            primary: request.primary_lock.clone(),
            reason: ConflictReason::PessimisticRetry,
        }))
    }

    async fn released(&self, wait: &Wait) {
        let mut changes = self.shared.changes();
        while self.shared.state().mvcc.holder(&wait.key) == Some(wait.holder) {
            let changed = changes.changed().await.is_ok();
            assert!(changed, "the sender is borrowed here, so it is not gone");
        }
    }
}

/// Returns the time to wait; `None`: do not wait.
fn wait_time(asked: i64, most: Duration) -> Option<Duration> {
    match u64::try_from(asked) {
        Err(_) => None,
        Ok(0) => Some(most),
        Ok(milliseconds) => Some(most.min(Duration::from_millis(milliseconds))),
    }
}

/// Keeps a wait registered until it ends or its caller is cancelled.
struct Waiting<'a> {
    shared: &'a Shared,
    waiter: u64,
}

impl Drop for Waiting<'_> {
    fn drop(&mut self) {
        self.shared.state().waits.end(self.waiter);
        self.shared.changed();
    }
}
