//! One request in the check stage.

use std::sync::Arc;
use std::time::Duration;

use braid_kv::Snapshot;
use braid_types::{Code, CommitId, Error, Result, upload_branch};
use futures::future::try_join_all;
use tokio::sync::{Notify, oneshot};
use tokio::task::JoinSet;
use tokio::time::Instant;
use tracing::Instrument;

use crate::context::Context;
use crate::guards::checks::{load_checks, store_runs};
use crate::model::protection::DirectChange;
use crate::operation::heads::plan::PublishPlan;
use crate::operation::heads::queue::request::HeadRequest;
use crate::operation::heads::queue::sealing::Sealing;
use crate::operation::heads::tree_files::TreeUploads;
use crate::ports::checker::{ChangeKind, CheckPhase, CheckSettings, CheckedChange, ProposedChange};
use crate::record::HookMode;
use crate::transaction::attempt::Attempts;
use crate::transaction::load::{load_branch, load_writable};

/// A request without a plan.
#[derive(Debug)]
pub(super) struct Waiting {
    pub(super) request: HeadRequest,
    pub(super) sealing: Sealing,
    /// Number of its plans that were outdated when they were to be stored or published.
    pub(super) losses: u32,
    /// Whether a publish had an unknown outcome.
    pub(super) in_doubt: bool,
    /// Time for which it cannot be overtaken.
    pub(super) patience: Duration,
    /// Whether it waits for the real head, because it has failed slowly on another.
    pub(super) needs_real_head: bool,
    pub(super) since: Instant,
}

/// A request that was planned.
pub(super) struct Candidate<'a> {
    pub(super) waiting: Waiting,
    /// `None` if planning failed.
    pub(super) plan: Option<PublishPlan<'a>>,
    pub(super) made: Vec<CommitId>,
    /// Candidates of one round share their uploads.
    pub(super) round: u64,
    pub(super) begun: Instant,
    pub(super) state: CandidateState,
}

pub(super) enum CandidateState {
    /// Its commits are not stored yet.
    Planned(Vec<ProposedChange>),
    /// Dropping it ends the checks.
    Checking {
        verdicts: oneshot::Receiver<Result<Vec<CheckedChange>>>,
        _task: JoinSet<()>,
    },
    Passed {
        checked: Vec<CheckedChange>,
        took: Duration,
    },
    Failed {
        checked: Vec<CheckedChange>,
        took: Duration,
        error: Error,
    },
}

impl Waiting {
    pub(super) fn new(request: HeadRequest, in_doubt: bool) -> Self {
        let (losses, patience, needs_real_head) = Default::default();
        Self {
            request,
            sealing: Sealing::Due,
            losses,
            in_doubt,
            patience,
            needs_real_head,
            since: Instant::now(),
        }
    }

    /// Returns whether it can be planned on top of others, and others on top of it.
    pub(super) fn can_stack(&self) -> bool {
        !self.request.is_set && !self.request.commits_layers()
    }

    pub(super) fn fail(self, error: Error) {
        self.request.answer(Err(if self.in_doubt { error.that_may_have_happened() } else { error }));
    }

    /// Runs the hooks that come before its layers are sealed.
    pub(super) async fn prepare(&self, context: &Context) -> Result<()> {
        for step in self.request.steps.iter().filter(|step| step.update.commits_layers()) {
            let (Some(name), Some(text)) = (step.update.branch(), step.update.text()) else { continue };
            let run = async {
                let snapshot = context.snapshot().await?;
                let repository = load_writable(context, &snapshot, &step.repository).await?;
                let settings = load_checks(context, &snapshot, &repository).await?.filter(|settings| {
                    settings.hooks == HookMode::On && settings.covers(ChangeKind::Commit, name.as_str())
                });
                let Some(settings) = settings else { return Ok(()) };
                repository.protection.check(&repository.name, name, DirectChange::Commit)?;
                let commits = [Some(load_branch(&snapshot, &repository, name).await?.head), None];
                let change = ProposedChange::new(
                    ChangeKind::Commit,
                    (&repository, settings),
                    &self.request.by,
                    name.as_str(),
                    commits,
                );
                let change = ProposedChange { phase: CheckPhase::Prepare(text.clone()), ..change };
                let checked = [change.check(self.request.scope.checker.as_deref()).await?];
                store_runs(context, &checked).await?;
                checked[0].refusal().map_or(Ok(()), Err)
            };
            Box::pin(run).await.map_err(|error| step.failed(error))?;
        }
        Ok(())
    }

    /// Seals the layers that it commits, and returns an empty plan.
    pub(super) async fn begin_plan<'a>(
        &mut self,
        context: &'a Context,
        mut snapshot: Arc<dyn Snapshot>,
        uploads: &TreeUploads,
    ) -> Result<PublishPlan<'a>> {
        let mut attempts = Attempts::new(context);
        loop {
            match self
                .sealing
                .seal(context, snapshot, std::slice::from_ref(&self.request), &mut attempts)
                .await?
            {
                Some(sealed) => {
                    return Ok(PublishPlan::new(context, sealed, uploads).cut_at(self.sealing.cut()));
                }
                None => snapshot = context.snapshot().await?,
            }
        }
    }
}

/// Returns the change of each step of a planned request. `settings` are those of its repository.
pub(super) async fn changes(
    plan: &PublishPlan<'_>,
    request: &HeadRequest,
    settings: Option<&Arc<CheckSettings>>,
) -> Result<Vec<ProposedChange>> {
    let mut changes = Vec::new();
    for (step, planned) in request.steps.iter().zip(&plan.log) {
        let (repository, what) = (plan.repository(&step.repository).await?, &planned.what);
        let Some(settings) = settings.cloned().or(load_checks(plan.context, &plan.draft, &repository).await?)
        else {
            continue;
        };
        // A working copy commits by a squash merge, which a protected branch takes only as a merge.
        let is_of_working_copy = what.squashed.as_deref().is_some_and(upload_branch::is_one)
            && step.update.pull().is_none()
            && step.update.branch().is_some_and(|branch| {
                repository.protection.check(&repository.name, branch, DirectChange::Commit).is_ok()
            });
        let kind = if is_of_working_copy { ChangeKind::Commit } else { step.update.kind() };
        if settings.covers(kind, &what.name) {
            let change = ProposedChange::new(
                kind,
                (&repository, settings),
                &request.by,
                &what.name,
                [what.old, what.new],
            );
            let source = step
                .update
                .source()
                .filter(|_| !is_of_working_copy)
                .map(ToString::to_string)
                .unwrap_or_default();
            let merged = planned.merged.filter(|_| !is_of_working_copy);
            let (pull, is_promotion) = (step.update.pull(), step.update.is_promotion());
            let decided_files = planned.decided_files.clone();
            changes.push(ProposedChange { source, merged, pull, is_promotion, decided_files, ..change });
        }
    }
    Ok(changes)
}

impl Candidate<'_> {
    /// Starts its checks, and notifies `ended` of their verdicts.
    pub(super) fn start_checks(&mut self, ended: &Arc<Notify>) {
        let CandidateState::Planned(changes) = &mut self.state else { return };
        let (changes, checker, ended) =
            (std::mem::take(changes), self.waiting.request.scope.checker.clone(), Arc::clone(ended));
        let ((send, verdicts), mut task) = (oneshot::channel(), JoinSet::new());
        let check = async move {
            let each: Vec<_> = changes.into_iter().map(|change| change.check(checker.as_deref())).collect();
            drop(send.send(try_join_all(each).await));
            ended.notify_one();
        };
        let request = &self.waiting.request;
        task.spawn(request.stopwatch.scope(check.instrument(request.span.clone())));
        (self.state, self.begun) = (CandidateState::Checking { verdicts, _task: task }, Instant::now());
    }

    /// Takes the verdicts, if they have come. Returns whether it has just failed.
    pub(super) fn poll(&mut self) -> bool {
        let CandidateState::Checking { verdicts, .. } = &mut self.state else { return false };
        let verdicts = match verdicts.try_recv() {
            Ok(verdicts) => verdicts,
            Err(oneshot::error::TryRecvError::Empty) => return false,
            Err(oneshot::error::TryRecvError::Closed) => {
                Err(Error::new(Code::Internal, "checks", "the checks stopped unexpectedly"))
            }
        };
        let took = self.begun.elapsed();
        self.state = match verdicts {
            Err(error) => CandidateState::Failed { checked: Vec::new(), took, error },
            Ok(checked) => match checked.iter().find_map(CheckedChange::refusal) {
                Some(error) => CandidateState::Failed { checked, took, error },
                None => CandidateState::Passed { checked, took },
            },
        };
        self.has_failed()
    }

    pub(super) fn has_failed(&self) -> bool {
        matches!(self.state, CandidateState::Failed { .. })
    }

    /// Returns the time that its checks took, once they have ended.
    pub(super) fn took(&self) -> Option<Duration> {
        match self.state {
            CandidateState::Planned(_) | CandidateState::Checking { .. } => None,
            CandidateState::Passed { took, .. } | CandidateState::Failed { took, .. } => Some(took),
        }
    }

    /// Gives up its plan. One that has passed gets the time to pass again.
    pub(super) fn into_waiting(mut self) -> Waiting {
        if let CandidateState::Passed { took, .. } = self.state {
            self.waiting.patience = 2 * took + Duration::from_secs(1);
        }
        self.waiting
    }
}
