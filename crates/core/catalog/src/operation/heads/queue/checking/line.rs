//! The task that plans, orders and publishes the candidates of one branch.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use braid_kv::Snapshot;
use braid_types::{CommitId, Error, Result};
use futures::future::try_join_all;
use tokio::time::{Instant, timeout};

use super::Inbox;
use super::candidate::{Candidate, CandidateState, Waiting, changes};
use super::turns::Turns;
use crate::context::Context;
use crate::guards::checks::store_runs;
use crate::model::branch_address::BranchAddress;
use crate::operation::heads::plan::PublishPlan;
use crate::operation::heads::prepared::store_prepared;
use crate::operation::heads::publish::{PublishOutcome, Retries};
use crate::operation::heads::queue::request::join_stopwatches;
use crate::operation::heads::queue::{BranchQueues, prefetch};
use crate::operation::heads::tree_files::TreeUploads;
use crate::ports::checker::{CheckedChange, VerdictStanding};
use crate::transaction::attempt::{Attempts, build_lost_race_error};

/// Maximum number of candidates in the line, and of those that are overtaken.
const CANDIDATES: usize = 64;
/// Maximum size of the commits and verdicts of several candidates in one transaction, in bytes.
const PUBLISH_BYTES: usize = 1 << 20;
/// Time between two looks for callers that are gone, for slow checks, and for the turn.
const TICK: Duration = Duration::from_millis(20);
/// Shortest time that a candidate whose checks have ended waits for those before it.
const GRACE: Duration = Duration::from_millis(250);
/// Time that a request waits which cannot be planned on top of the line.
const STACK_WAIT: Duration = Duration::from_secs(1);

pub(super) struct CheckLine<'a> {
    queues: &'a BranchQueues,
    context: &'a Context,
    inbox: &'a Inbox,
    turns: Turns<'a>,
    waiting: VecDeque<Waiting>,
    candidates: VecDeque<Candidate<'a>>,
    /// Each with whether it was planned on the real head.
    overtaken: Vec<(Candidate<'a>, bool)>,
    round: u64,
}

impl<'a> CheckLine<'a> {
    pub(super) fn new(queues: &'a BranchQueues, inbox: &'a Inbox, at: Option<BranchAddress>) -> Self {
        let (context, (waiting, candidates, overtaken)) = (&queues.context, Default::default());
        Self {
            queues,
            context,
            inbox,
            turns: Turns::new(context, at),
            waiting,
            candidates,
            overtaken,
            round: 0,
        }
    }

    pub(super) async fn run(mut self) {
        while self.take_arrivals() {
            self.take_verdicts();
            self.overtake();
            self.end_overtaken().await;
            self.end_front().await;
            if let Err(error) = Box::pin(self.plan_round()).await {
                self.waiting.drain(..).for_each(|waiting| waiting.fail(error.clone()));
            }
            if !self.is_empty() && self.candidates.front().is_none_or(|front| front.took().is_none()) {
                let _ = timeout(TICK, self.inbox.changed.notified()).await;
            }
        }
        self.turns.leave().await;
    }

    fn is_empty(&self) -> bool {
        self.waiting.is_empty() && self.candidates.is_empty() && self.overtaken.is_empty()
    }

    /// Returns `false`, and marks the task as ended, if nothing is left to do.
    fn take_arrivals(&mut self) -> bool {
        self.waiting.retain(|waiting| waiting.request.is_wanted());
        let mut inbox = self.inbox.waiting.lock();
        if let Some(arrived) = &mut *inbox {
            self.waiting
                .extend(arrived.drain(..arrived.len().min(CANDIDATES.saturating_sub(self.waiting.len()))));
        }
        inbox.take_if(|_| self.is_empty()).is_none()
    }

    /// What is behind a candidate that has failed, or whose caller is gone, was planned on a commit that will not land.
    fn take_verdicts(&mut self) {
        let is_out =
            |candidate: &mut Candidate<'_>| candidate.poll() || !candidate.waiting.request.is_wanted();
        if let Some(index) = self.candidates.iter_mut().position(is_out) {
            self.replan_from(index + 1);
            self.candidates.retain(|candidate| candidate.waiting.request.is_wanted());
        }
        self.overtaken.retain(|(candidate, _)| candidate.waiting.request.is_wanted());
    }

    fn replan_from(&mut self, index: usize) {
        for candidate in self.candidates.split_off(index).into_iter().rev() {
            self.waiting.push_front(candidate.into_waiting());
        }
    }

    /// Takes the candidates at the front out of the line, if they have kept others waiting.
    fn overtake(&mut self) {
        let slow = self.candidates.iter().take_while(|candidate| candidate.took().is_none()).count();
        let is_waited_for = match self.candidates.get(slow) {
            Some(ended) => ended.took().is_some_and(|took| ended.begun.elapsed() > took + took.max(GRACE)),
            None => {
                let is_blocked = self
                    .waiting
                    .front()
                    .is_some_and(|next| !self.can_plan(next) && next.since.elapsed() > STACK_WAIT);
                is_blocked && self.candidates.iter().all(|candidate| candidate.begun.elapsed() > STACK_WAIT)
            }
        };
        if slow > 0
            && is_waited_for
            && !self.has_patient_candidate()
            && self.overtaken.len() + slow <= CANDIDATES
        {
            self.replan_from(slow);
            let taken = self.candidates.drain(..).enumerate();
            self.overtaken.extend(taken.map(|(index, candidate)| (candidate, index == 0)));
        }
    }

    /// Returns whether checks run that have passed before, and are still within their time.
    fn has_patient_candidate(&self) -> bool {
        let is_patient = |candidate: &Candidate<'_>| {
            candidate.took().is_none() && candidate.begun.elapsed() < candidate.waiting.patience
        };
        self.candidates.iter().any(is_patient)
    }

    async fn end_overtaken(&mut self) {
        self.overtaken.iter_mut().for_each(|(candidate, _)| _ = candidate.poll());
        let ended: Vec<_> =
            self.overtaken.extract_if(.., |(candidate, _)| candidate.took().is_some()).collect();
        for (candidate, is_on_real_head) in ended {
            match (candidate.has_failed(), is_on_real_head) {
                (true, true) => self.refuse(candidate).await,
                (true, false) => {
                    self.waiting.push_back(Waiting { needs_real_head: true, ..candidate.waiting });
                }
                (false, true) => {
                    if self.publish(vec![candidate]).await {
                        self.replan_from(0);
                    }
                }
                (false, false) => self.waiting.push_front(candidate.into_waiting()),
            }
        }
    }

    /// Refuses or publishes the candidates at the front whose checks have ended.
    async fn end_front(&mut self) {
        while let Some(first) = self.candidates.pop_front_if(|first| first.took().is_some()) {
            if first.has_failed() {
                self.refuse(first).await;
                continue;
            }
            let mut passed = vec![first];
            while let Some(next) = self.candidates.pop_front_if(|next| can_join(&passed, next)) {
                passed.push(next);
            }
            let waiting = self.waiting.len();
            if !self.publish(passed).await {
                // They stay before the others.
                let outdated: Vec<_> = self.waiting.drain(..self.waiting.len() - waiting).collect();
                self.replan_from(0);
                outdated.into_iter().rev().for_each(|waiting| self.waiting.push_front(waiting));
            }
        }
    }

    async fn refuse(&self, candidate: Candidate<'_>) {
        let CandidateState::Failed { checked, error, .. } = candidate.state else { return };
        let stored = candidate.waiting.request.stopwatch.scope(store_runs(self.context, &checked)).await;
        candidate.waiting.fail(stored.err().unwrap_or(error));
    }

    /// Publishes candidates that have passed. Returns `false` if they were not made: they have then failed, or wait again.
    async fn publish(&mut self, mut passed: Vec<Candidate<'a>>) -> bool {
        let plans = passed.iter_mut().filter_map(|candidate| {
            let mut plan = candidate.plan.take()?;
            plan.verdicts.extend(verdicts(candidate).iter().flat_map(CheckedChange::rows));
            Some(plan)
        });
        let join = |mut all: PublishPlan<'a>, later| {
            all.append(later);
            all
        };
        let mut plan = plans.reduce(join).expect("a candidate that has passed has a plan");
        plan.end_preparation();
        let mut in_doubt = false;
        let stopwatch = join_stopwatches(passed.iter().map(|candidate| &candidate.waiting.request));
        let outcome = stopwatch.scope(Box::pin(self.publish_plan(&mut plan, &passed, &mut in_doubt))).await;
        for mut candidate in passed.into_iter().rev() {
            candidate.waiting.in_doubt |= in_doubt;
            if in_doubt || matches!(outcome, Ok(PublishOutcome::Published)) {
                verdicts(&candidate)
                    .iter()
                    .for_each(|checked| checked.wake(candidate.waiting.request.scope.checker.as_deref()));
            }
            match &outcome {
                Ok(PublishOutcome::Published) => self.answer(candidate.waiting, candidate.made),
                Ok(PublishOutcome::Dirty(at)) => {
                    let error = candidate.waiting.request.dirty(at);
                    candidate.waiting.fail(error);
                }
                Ok(PublishOutcome::Outdated(lost)) => {
                    self.turns.has_lost = true;
                    self.try_again(candidate.into_waiting(), lost);
                }
                Err(error) => candidate.waiting.fail(error.clone()),
            }
        }
        matches!(outcome, Ok(PublishOutcome::Published))
    }

    /// Publishes the plan, provided that the verdicts of its candidates still hold.
    async fn publish_plan(
        &self,
        plan: &mut PublishPlan<'_>,
        passed: &[Candidate<'_>],
        in_doubt: &mut bool,
    ) -> Result<PublishOutcome> {
        let confirmations = passed.iter().flat_map(|one| {
            let checker = one.waiting.request.scope.checker.as_deref();
            verdicts(one).iter().filter_map(move |checked| Some(checker?.still_holds(&checked.change)))
        });
        for standing in try_join_all(Vec::from_iter(confirmations)).await? {
            match standing {
                VerdictStanding::Final => {}
                VerdictStanding::While(reviews) => plan.reviews.push(reviews),
                VerdictStanding::Void => {
                    return Ok(PublishOutcome::Outdated(build_lost_race_error("the review")));
                }
            }
        }
        let completions: Vec<_> =
            passed.iter().map(|one| one.waiting.request.completion(&one.made)).collect();
        let attempts = &mut Attempts::new(self.context);
        plan.publish(&completions, Retries { attempts, in_doubt, locks_in_doubt: true }).await
    }

    fn try_again(&mut self, mut waiting: Waiting, lost: &Error) {
        waiting.losses += 1;
        match waiting.losses > self.context.settings.attempts {
            true => waiting.fail(lost.clone()),
            false => self.waiting.push_front(waiting),
        }
    }

    fn answer(&self, waiting: Waiting, made: Vec<CommitId>) {
        waiting.request.observe_made(self.queues.observer(), &made);
        waiting.request.answer(Ok(made));
    }

    /// Returns whether a request can join the line now. A duplicate waits for the result of the first.
    fn can_plan(&self, next: &Waiting) -> bool {
        let mut all = self.candidates.iter().chain(self.overtaken.iter().map(|(candidate, _)| candidate));
        let can_stack = next.can_stack() && !next.needs_real_head;
        self.candidates.len() < CANDIDATES
            && self.candidates.iter().all(|candidate| can_stack && candidate.waiting.can_stack())
            && all.all(|candidate| candidate.waiting.request.by != next.request.by)
    }

    /// Plans the requests that can join the line, stores their commits, and starts their checks.
    async fn plan_round(&mut self) -> Result<()> {
        let has_work = self.waiting.front().is_some_and(|next| self.can_plan(next));
        let is_patient = self.has_patient_candidate();
        if !self.turns.may_plan(has_work, !self.candidates.is_empty(), is_patient).await? {
            return Ok(());
        }
        let requests: Vec<_> = self.waiting.iter().map(|waiting| &waiting.request).collect();
        let stopwatch = join_stopwatches(requests.iter().copied());
        let snapshot = stopwatch.scope(prefetch::read(self.context, &requests, None)).await?;
        stopwatch.scope(prefetch::warm(self.context, &snapshot, &requests)).await;
        let (first, uploads) = (self.candidates.len(), TreeUploads::default());
        self.round += 1;
        while self.waiting.front().is_some_and(|next| self.can_plan(next))
            && let Some(next) = self.waiting.pop_front()
        {
            if !next.request.stopwatch.clone().scope(self.plan(next, &snapshot, &uploads)).await {
                break;
            }
        }
        let plans: Vec<_> =
            self.candidates.range(first..).filter_map(|candidate| candidate.plan.as_ref()).collect();
        let stopwatch = join_stopwatches(self.candidates.range(first..).map(|new| &new.waiting.request));
        let is_stored = if plans.is_empty() {
            Ok(true)
        } else {
            stopwatch.scope(store_prepared(self.context, &plans)).await
        };
        if let Ok(true) = is_stored {
            self.candidates
                .range_mut(first..)
                .for_each(|candidate| candidate.start_checks(&self.inbox.changed));
            return Ok(());
        }
        for candidate in self.candidates.split_off(first).into_iter().rev() {
            match &is_stored {
                Ok(_) => self.try_again(candidate.waiting, &build_lost_race_error("the garbage collection")),
                Err(error) => candidate.waiting.fail(error.clone()),
            }
        }
        Ok(())
    }

    /// Adds a request to the line, unless it has completed. Returns `false` if it needs a later snapshot.
    async fn plan(
        &mut self,
        mut waiting: Waiting,
        snapshot: &Arc<dyn Snapshot>,
        uploads: &TreeUploads,
    ) -> bool {
        let stored = snapshot.get(&waiting.request.key()).await.map_err(Error::from);
        match stored.map(|row| waiting.request.stored_result(self.context, row.as_ref())).transpose() {
            None => {}
            Some(result) => {
                match result.flatten() {
                    Ok(made) if waiting.in_doubt => self.answer(waiting, made),
                    Ok(made) => waiting.request.answer(Ok(made)),
                    Err(error) => waiting.fail(error),
                }
                return true;
            }
        }
        let planned = async {
            let mut plan = waiting.begin_plan(self.context, Arc::clone(snapshot), uploads).await?;
            let landing = self.candidates.iter_mut().filter(|earlier| !earlier.has_failed());
            let mut earlier: Vec<_> = landing.filter_map(|earlier| earlier.plan.as_mut()).collect();
            earlier.iter().for_each(|earlier| plan.see_commits_of(earlier));
            if let Some(last) = earlier.pop() {
                plan.continue_after(last).await?;
            }
            let Some(made) = waiting.request.plan(&mut plan).await.transpose()? else { return Ok(None) };
            if plan.turn_hooks_on().await? {
                return Ok(None);
            }
            let changes = changes(&plan, &waiting.request, None).await?;
            Ok(Some((plan, made, changes)))
        };
        let (plan, made, state) = match Box::pin(planned).await {
            Ok(Some((plan, made, changes))) => (Some(plan), made, CandidateState::Planned(changes)),
            Ok(None) => {
                self.waiting.push_front(waiting);
                return false;
            }
            Err(error) => (
                None,
                Vec::new(),
                CandidateState::Failed { checked: Vec::new(), took: Duration::ZERO, error },
            ),
        };
        self.candidates.push_back(Candidate {
            waiting,
            plan,
            made,
            round: self.round,
            begun: Instant::now(),
            state,
        });
        true
    }
}

fn verdicts<'c>(candidate: &'c Candidate<'_>) -> &'c [CheckedChange] {
    match &candidate.state {
        CandidateState::Passed { checked, .. } => checked,
        _ => &[],
    }
}

/// Returns whether a candidate has passed, and can be published together with those before it.
fn can_join<'a>(passed: &[Candidate<'a>], next: &Candidate<'a>) -> bool {
    let size = |candidate: &Candidate<'_>| {
        let runs = verdicts(candidate).iter().filter_map(|checked| checked.verdict.run.as_ref());
        candidate.waiting.request.text_size() + runs.map(prost::Message::encoded_len).sum::<usize>()
    };
    let fits = |earlier: &Candidate<'a>| {
        earlier.round == next.round
            && earlier.plan.as_ref().zip(next.plan.as_ref()).is_some_and(|(a, b)| a.can_append(b))
    };
    matches!(next.state, CandidateState::Passed { .. })
        && passed.iter().all(fits)
        && passed.iter().map(size).sum::<usize>() + size(next) <= PUBLISH_BYTES
}
