//! The check stage of a branch: plan, store the commit without a ref, run the checks on its id, publish that very plan.
//!
//! | word | meaning |
//! |---|---|
//! | candidate | a request with its plan, while its checks run or it waits for those before it |
//! | line | the candidates in order, each planned on top of the one before |
//! | overtaken | taken out of the line because it is slow; its checks go on |
//!
//! A verdict counts only when all before it have landed, so it is one on the real head. When a candidate fails, those behind it
//! are planned and checked again. A slow one is overtaken. If it then passes, but the head has moved, it is checked again at
//! the front, and the others wait for it for twice as long as it took.
//!
//! No lock is held while checks run. Correctness comes from the publish, which compares the head and the revision of the checks.

mod candidate;
mod line;
mod trial;
mod turns;

use std::collections::{HashMap, VecDeque};
use std::sync::Arc;

use braid_kv::Snapshot;
use braid_types::{RepositoryId, Result};
use parking_lot::Mutex;
use tokio::sync::Notify;
use tracing::Instrument;

use self::candidate::Waiting;
use self::line::CheckLine;
use super::BranchQueues;
use super::branch_queue::{BranchQueue, WAITING, too_many};
use super::request::{HeadRequest, Step};
use crate::context::Context;
use crate::guards::checks::load_checks;
use crate::operation::heads::plan::PublishPlan;
use crate::record::{self, CheckState, RepositoryRecord};

/// The requests that the stage has not taken yet.
#[derive(Debug, Default)]
pub(super) struct Inbox {
    /// `None` while no task runs.
    waiting: Mutex<Option<VecDeque<Waiting>>>,
    /// Notified of a new request, and of a verdict.
    changed: Arc<Notify>,
}

/// Keeps the queue from publishing what has checks.
#[derive(Default)]
pub(super) struct Gate {
    seen: HashMap<RepositoryId, CheckState>,
}

impl Gate {
    pub(super) async fn has_checks(
        &mut self,
        context: &Context,
        snapshot: &Arc<dyn Snapshot>,
        request: &HeadRequest,
    ) -> Result<bool> {
        for step in &request.steps {
            // The plan says that it is missing.
            let Some(row) = snapshot.get(&record::repository::key(&step.repository)).await? else { continue };
            let repository = RepositoryRecord::decode(step.repository.clone(), &row)?;
            self.seen.insert(repository.id, repository.checks);
            let name = step.update.branch().map_or("", |branch| branch.as_str());
            let settings = load_checks(context, snapshot, &repository).await?;
            if settings.is_some_and(|settings| settings.covers(step.update.kind(), name)) {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Returns whether a plan, which may be on a later snapshot, has found the same checks.
    pub(super) fn holds_for(&self, plan: &PublishPlan<'_>) -> bool {
        plan.repositories().all(|repository| self.seen.get(&repository.id) == Some(&repository.checks))
    }
}

impl BranchQueues {
    /// Takes a request into the stage of the last branch that it moves.
    pub(super) fn check(&self, mut request: HeadRequest, in_doubt: bool) {
        request.observe(self.observer());
        let (queues, span, waiting) = (self.clone(), request.span.clone(), Waiting::new(request, in_doubt));
        if !waiting.request.commits_layers() {
            return queues.enter_stage(waiting);
        }
        let stopwatch = waiting.request.stopwatch.clone();
        let prepare = async move {
            match waiting.prepare(&queues.context).await {
                Ok(()) => queues.enter_stage(waiting),
                Err(error) => waiting.fail(error),
            }
        };
        tokio::spawn(stopwatch.scope(prepare.instrument(span)));
    }

    fn enter_stage(self, waiting: Waiting) {
        let at = waiting.request.steps.iter().rev().find_map(Step::address);
        let queue = at.as_ref().map_or_else(Arc::<BranchQueue>::default, |at| self.of(at));
        let mut inbox = queue.unchecked.waiting.lock();
        match (&mut *inbox, &at) {
            (Some(inbox), Some(at)) if inbox.len() >= WAITING => waiting.fail(too_many(at)),
            (Some(inbox), _) => {
                inbox.push_back(waiting);
                queue.unchecked.changed.notify_one();
            }
            (None, _) => {
                *inbox = Some([waiting].into());
                let running = Running(Arc::clone(&queue));
                tokio::spawn(
                    async move { Box::pin(CheckLine::new(&self, &running.0.unchecked, at).run()).await },
                );
            }
        }
    }
}

/// Lets the next request start a new task if this one stops unexpectedly.
struct Running(Arc<BranchQueue>);

impl Drop for Running {
    fn drop(&mut self) {
        if std::thread::panicking() {
            *self.0.unchecked.waiting.lock() = None;
        }
    }
}
