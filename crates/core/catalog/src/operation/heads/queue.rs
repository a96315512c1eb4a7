//! Per-branch queues, in which head updates wait and are published in batches.
//!
//! | word | meaning |
//! |---|---|
//! | update | a commit, a merge, a hard reset …: one step of a plan ([`HeadUpdate`]) |
//! | request | one update, or a set of them, with the caller that waits for the answer |
//! | batch | requests that are planned one on top of the other and published in one transaction |
//! | slot | a place in the queue during which no batch of it runs: a set has one in the queue of each of its branches |
//!
//! One task at a time drains a queue. A batch holds either one commit of the branch's own layers, or any
//! number of other updates, which need a clean branch and each see the result of the previous one. An update
//! that cannot be planned fails alone and leaves the batch. A set is a batch of its own and is published
//! atomically. A cancelled request leaves the queue, unless its batch is already being published.
//!
//! A request that has checks leaves the queue, and is published by the branch's [check stage](checking). One that has many rows
//! to merge [leaves it for that time](crate::operation::merge::rows::work).
//!
//! The queue only keeps the requests of one process from invalidating each other's work, and an
//! [owner](crate::operation::forwarding) those of several.
//! Correctness comes from the comparison at publish time.

mod batch;
mod branch_queue;
mod checking;
mod forwarded;
mod prefetch;
mod request;
mod sealing;
mod under_way;

use std::sync::Arc;
use std::time::Duration;

use braid_resources::memory_cache::{Cache, CacheBuilder};
use braid_stopwatch::{Part, Stopwatch};
use braid_types::{Code, CommitId, Error, IdentityHasher, RepositoryName, Result};
use tokio::sync::oneshot;

use super::head_update::HeadUpdate;
use crate::context::Context;
use crate::model::branch_address::BranchAddress;
use crate::model::request_context::RequestContext;
use crate::operation::forwarding::{Route, build_declined_error};
use crate::operation::merge::rows::work::{RowRound, is_put_off, run_in_rounds};
use crate::ports::observer::Observer;
use crate::scope::Scope;
use branch_queue::{BranchQueue, QueueSlot};
pub(crate) use request::Step;
use request::{HeadRequest, RequestResult};
use under_way::InFlight;

/// The queues of all branches in this process. Cheap to clone.
#[derive(Clone)]
pub struct BranchQueues {
    pub(super) context: Context,
    queues: Cache<BranchAddress, Arc<BranchQueue>>,
}

impl BranchQueues {
    /// Creates the set without any queue. A branch's queue is dropped after ten idle minutes.
    pub fn new(context: Context) -> Self {
        let idle = Duration::from_secs(600);
        let queues = CacheBuilder::new(10_000).time_to_idle(idle).build();
        Self { context, queues }
    }

    fn observer(&self) -> Option<&dyn Observer> {
        self.context.parts.observer.as_deref()
    }

    fn of(&self, branch: &BranchAddress) -> Arc<BranchQueue> {
        self.queues.get_with(branch, Arc::default)
    }

    /// Queues an update of a branch and waits for its result.
    ///
    /// # Errors
    /// [`Code::Busy`] if the branch's queue is full.
    pub async fn update(
        &self,
        scope: &dyn Scope,
        repository: &RepositoryName,
        update: Box<dyn HeadUpdate>,
        by: &RequestContext,
    ) -> Result<CommitId> {
        update.check()?;
        let branch = update.branch().expect("only members of a set may move no branch");
        let at = BranchAddress::new(repository, branch);
        self.submit(scope, &at, update, by, Route::Here).await
    }

    async fn submit(
        &self,
        scope: &dyn Scope,
        at: &BranchAddress,
        update: Box<dyn HeadUpdate>,
        by: &RequestContext,
        route: Route,
    ) -> Result<CommitId> {
        let update = Arc::<dyn HeadUpdate>::from(update);
        let attempt = |round| {
            let (mut request, answer) =
                HeadRequest::of_one(&self.context, scope, &at.repository, Arc::clone(&update), by);
            request.route = route.clone();
            request.begin_round(round);
            self.wait_in_queue(at, request, answer)
        };
        run_in_rounds(&self.context, scope, attempt).await
    }

    async fn wait_in_queue(
        &self,
        at: &BranchAddress,
        request: HeadRequest,
        answer: oneshot::Receiver<RequestResult>,
    ) -> Result<CommitId> {
        let is_forwarded = request.route.term().is_some();
        Stopwatch::current().note_branch(at.repository.as_str(), at.branch.as_str());
        let _under_way = (InFlight::begin(), Part::Queue.begin());
        self.of(at).enter(self, at, request)?;
        let made = answer.await.unwrap_or_else(|_| {
            let message =
                format!("outcome unknown for branch '{}': the branch queue stopped unexpectedly", at.branch);
            Err(Error::new(Code::OutcomeUnknown, at.branch.as_str(), message))
        });
        match made {
            // Its origin would not wait for so long, and can do that work itself.
            Err(error) if is_forwarded && is_put_off(&error) => {
                let declined = build_declined_error();
                Err(if error.may_have_happened() { declined.that_may_have_happened() } else { declined })
            }
            made => Ok(made?[0]),
        }
    }

    /// Publishes a set of updates atomically, while no other batch of its branches runs. Returns the commit
    /// that each created or named. `identity` identifies the set.
    ///
    /// # Errors
    /// The errors of the steps; [`Code::Busy`] if the queue of one of the branches is full.
    pub(crate) async fn update_set(
        &self,
        scope: &dyn Scope,
        steps: Vec<Step>,
        identity: IdentityHasher,
        by: &RequestContext,
        round: RowRound,
    ) -> Result<Vec<CommitId>> {
        let branches: Vec<BranchAddress> = steps.iter().filter_map(Step::address).collect();
        let _under_way = (InFlight::begin(), Part::Queue.begin());
        let slots = self.reserve(&branches).await?;
        let (mut set, answer) = HeadRequest::of_set(&self.context, scope, steps, by, identity);
        set.begin_round(round);
        self.run_batch(None, vec![set]).await;
        // A set that has checks waits for them without its slots.
        drop(slots);
        answer.await.unwrap_or_else(|_| {
            Err(Error::new(
                Code::OutcomeUnknown,
                "members",
                "outcome unknown: the checks stopped unexpectedly",
            ))
        })
    }

    /// Reserves a slot in the queue of each branch, in order, to avoid deadlocks.
    ///
    /// # Errors
    /// [`Code::Busy`] if one of the queues is full.
    pub(crate) async fn reserve(
        &self,
        branches: impl IntoIterator<Item = &BranchAddress>,
    ) -> Result<Vec<QueueSlot>> {
        let _activity = Part::Queue.begin();
        let mut in_order: Vec<&BranchAddress> = branches.into_iter().collect();
        in_order.sort();
        in_order.dedup();
        let mut slots = Vec::with_capacity(in_order.len());
        for at in in_order {
            slots.push(self.of(at).reserve(self, at).await?);
        }
        Ok(slots)
    }
}
