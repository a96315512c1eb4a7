//! Batches of requests, which are planned on top of each other and published together.
//!
//! A publish that lost a race is retried unchanged. The batch is replanned only if a branch has changed, and
//! trees that were already written are not written again.

use std::sync::Arc;

use braid_boxed::boxed;
use braid_kv::Snapshot;
use braid_types::{CommitId, Error, Result};
use bytes::Bytes;

use super::branch_queue::BranchQueue;
use super::checking::Gate;
use super::request::{HeadRequest, Step, join_stopwatches};
use super::sealing::Sealing;
use super::{BranchQueues, prefetch};
use crate::context::Context;
use crate::guards::ownership::check_writable;
use crate::model::branch_address::BranchAddress;
use crate::operation::forwarding::election::{find_owner, notice_owner};
use crate::operation::forwarding::turn::{Turn, end_turn, take_turn};
use crate::operation::forwarding::{build_declined_error, build_other_owner_error, has_peers};
use crate::operation::heads::plan::PublishPlan;
use crate::operation::heads::publish::{PublishOutcome, Retries};
use crate::operation::heads::tree_files::TreeUploads;
use crate::record::branch_owner;
use crate::transaction::attempt::Attempts;

/// Requests that are published together.
struct HeadBatch<'a> {
    queues: &'a BranchQueues,
    context: &'a Context,
    /// The branch, if it can have an owner.
    shared: Option<BranchAddress>,
    /// The turn that it has asked that owner for. A batch asks once.
    turn: Option<Turn>,
    /// The branch's queue; `None` for a set.
    queue: Option<&'a Arc<BranchQueue>>,
    /// The requests without a result yet, in order.
    requests: Vec<HeadRequest>,
    sealing: Sealing,
    /// Whether a publish had an unknown outcome. If so, no later result may claim that it did not happen.
    in_doubt: bool,
}

impl BranchQueues {
    /// Completes all of these requests, which belong to one branch or one set.
    pub(super) async fn run_batch(&self, queue: Option<&Arc<BranchQueue>>, requests: Vec<HeadRequest>) {
        let context = &self.context;
        let is_shared = queue.is_some() && has_peers(context);
        let shared = requests[0].steps.first().and_then(Step::address).filter(|_| is_shared);
        let mut batch = HeadBatch {
            queues: self,
            context,
            shared,
            turn: None,
            queue,
            requests,
            sealing: Sealing::default(),
            in_doubt: false,
        };
        let (uploads, mut attempts) = (TreeUploads::default(), Attempts::new(context));
        while !batch.requests.is_empty() {
            if let Err(error) = batch.run_round(&uploads, &mut attempts).await {
                let error = batch.doubted(error);
                batch.requests.drain(..).for_each(|request| request.answer(Err(error.clone())));
            }
        }
        if let Some(turn) = batch.turn {
            Box::pin(end_turn(context, turn)).await;
        }
    }
}

impl HeadBatch<'_> {
    /// Makes one attempt. The requests that remain must be replanned. The time of a step counts for those that are still in the batch.
    #[boxed]
    async fn run_round(&mut self, uploads: &TreeUploads, attempts: &mut Attempts) -> Result<()> {
        let (snapshot, gate) = join_stopwatches(&self.requests).scope(self.sort_out()).await?;
        join_stopwatches(&self.requests).scope(self.plan_and_publish(snapshot, gate, uploads, attempts)).await
    }

    /// Reads the state to plan on, and lets the requests leave that are done or have checks.
    async fn sort_out(&mut self) -> Result<(Arc<dyn Snapshot>, Gate)> {
        let owner = self.shared.as_ref().map(branch_owner::key);
        let snapshot = prefetch::read(self.context, &Vec::from_iter(&self.requests), owner).await?;
        self.answer_done(&snapshot).await?;
        let gate = self.pass_on_checked(&snapshot).await?;
        Ok((snapshot, gate))
    }

    async fn plan_and_publish(
        &mut self,
        snapshot: Arc<dyn Snapshot>,
        gate: Gate,
        uploads: &TreeUploads,
        attempts: &mut Attempts,
    ) -> Result<()> {
        let context = self.context;
        if let Some(at) = &self.shared {
            notice_owner(context, at, &snapshot).await?;
        }
        if self.defer_to_owner().await {
            return Ok(());
        }
        let observer = self.queues.observer();
        self.requests.iter_mut().for_each(|request| request.observe(observer));
        if self.requests.is_empty() {
            return Ok(());
        }
        let Some(snapshot) = self.sealing.seal(context, snapshot, &self.requests, attempts).await? else {
            return Ok(());
        };
        let plan = PublishPlan::new(context, snapshot, uploads).cut_at(self.sealing.cut());
        let mut plan = plan.sealed_by(self.sealing.deferred().cloned());
        let Some(made) = self.plan(&mut plan).await else { return Ok(()) };
        if self.requests.is_empty() || !gate.holds_for(&plan) || Box::pin(plan.turn_hooks_on()).await? {
            return Ok(());
        }
        if !self.publish(&plan, &made, attempts).await? {
            return Ok(());
        }
        if let Some(queue) = self.queue {
            queue.remember(plan.take_known_ancestors());
        }
        for (request, made) in self.requests.drain(..).zip(made) {
            request.observe_made(observer, &made);
            request.answer(Ok(made));
        }
        Ok(())
    }

    /// If another process owns the branch, lets the requests leave that can go there, and waits for a turn for the rest. Returns
    /// whether there is such an owner.
    async fn defer_to_owner(&mut self) -> bool {
        let Some(at) = self.shared.as_ref().filter(|_| self.turn.is_none()) else { return false };
        let Some(owner) = self.context.owners.other(at) else { return false };
        // Only this batch can settle a publish whose outcome is unknown.
        if !self.in_doubt {
            let leaving = self.requests.extract_if(.., |request| request.route.may_leave());
            leaving.for_each(|request| request.answer(Err(build_other_owner_error())));
        }
        if !self.requests.is_empty() {
            self.turn = Some(Box::pin(take_turn(self.context, at, owner)).await);
        }
        true
    }

    /// Passes the requests that have checks to the check stage.
    async fn pass_on_checked(&mut self, snapshot: &Arc<dyn Snapshot>) -> Result<Gate> {
        let mut gate = Gate::default();
        let mut have_checks = Vec::with_capacity(self.requests.len());
        for request in &self.requests {
            have_checks.push(gate.has_checks(self.context, snapshot, request).await?);
        }
        for (request, has_checks) in std::mem::take(&mut self.requests).into_iter().zip(have_checks) {
            match has_checks {
                false => self.requests.push(request),
                // Only the process that has its caller can run them.
                true if request.route.term().is_some() => {
                    request.answer(Err(self.doubted(build_declined_error())));
                }
                true => self.queues.check(request, self.in_doubt),
            }
        }
        Ok(gate)
    }

    /// Completes the requests that were already applied, those whose id belongs to another request, and those that were
    /// forwarded in a term that is over.
    async fn answer_done(&mut self, snapshot: &Arc<dyn Snapshot>) -> Result<()> {
        let keys: Vec<Bytes> = self.requests.iter().map(HeadRequest::key).collect();
        let stored = snapshot.get_many(&keys).await?;
        check_writable(self.context).await?;
        if stored.iter().any(Option::is_some) {
            self.context.confirm_outcome().await?;
        }
        let mut results = Vec::with_capacity(stored.len());
        for (request, stored) in self.requests.iter().zip(stored) {
            results.push(
                match (request.stored_result(self.context, stored.as_ref()), request.route.term()) {
                    (None, Some(term)) if !term.lasts(snapshot.get(&term.key).await?.as_ref())? => {
                        Some(Err(build_other_owner_error()))
                    }
                    (result, _) => result,
                },
            );
        }
        for (request, result) in std::mem::take(&mut self.requests).into_iter().zip(results) {
            let Some(result) = result else {
                self.requests.push(request);
                continue;
            };
            // Applied by this batch, or by another process that received the same request.
            if let (Ok(made), true) = (&result, self.in_doubt) {
                request.observe_made(self.queues.observer(), made);
            }
            request.answer(result);
        }
        Ok(())
    }

    /// Plans the requests in order and returns the commits of each. Failed and cancelled requests leave the
    /// batch. Returns `None` for a commit, which is alone in its batch, that has waited for a job, or that failed before its seal:
    /// only sealed layers that change nothing can be dropped.
    async fn plan(&mut self, plan: &mut PublishPlan<'_>) -> Option<Vec<Vec<CommitId>>> {
        plan.set_known_ancestors(self.queue.and_then(|queue| queue.take_remembered()));
        prefetch::warm(self.context, plan.draft.snapshot(), &Vec::from_iter(&self.requests)).await;
        let mut all = Vec::with_capacity(self.requests.len());
        for mut request in std::mem::take(&mut self.requests) {
            match request.plan(plan).await {
                None if request.is_wanted() => {
                    self.requests.push(request);
                    return None;
                }
                None => {}
                Some(Ok(made)) => {
                    all.push(made);
                    self.requests.push(request);
                }
                Some(Err(_)) if self.sealing.deferred().is_some() => {
                    self.requests.push(request);
                    return None;
                }
                Some(Err(error)) => request.answer(Err(self.doubted(error))),
            }
        }
        Some(all)
    }

    /// Returns whether the plan was published; otherwise it must be replanned.
    async fn publish(
        &mut self,
        plan: &PublishPlan<'_>,
        made: &[Vec<CommitId>],
        attempts: &mut Attempts,
    ) -> Result<bool> {
        let completions: Vec<_> =
            self.requests.iter().zip(made).map(|(request, made)| request.completion(made)).collect();
        let retries = Retries { attempts, in_doubt: &mut self.in_doubt, locks_in_doubt: false };
        match plan.publish(&completions, retries).await? {
            PublishOutcome::Published => Ok(true),
            PublishOutcome::Dirty(at) => Err(self.requests[0].dirty(&at)),
            PublishOutcome::Outdated(_) if self.sealing.deferred().is_some() => Ok(false),
            PublishOutcome::Outdated(lost) => {
                if let Some(at) = &self.shared {
                    find_owner(self.context, at).await;
                }
                attempts.again(self.context, lost).await?;
                Ok(false)
            }
        }
    }

    fn doubted(&self, error: Error) -> Error {
        if self.in_doubt { error.that_may_have_happened() } else { error }
    }
}
