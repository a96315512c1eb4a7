//! Queued requests: one update, or a set of updates that is published atomically.

use std::sync::Arc;

use braid_resources::shares::Tenant;
use braid_stopwatch::{Part, Stopwatch};
use braid_types::{CommitId, Error, IdentityHasher, RepositoryName, Result};
use bytes::Bytes;
use tokio::sync::oneshot;
use tokio::time::Instant;
use tracing::Span;

use crate::context::Context;
use crate::model::branch_address::BranchAddress;
use crate::model::commit_text::CommitText;
use crate::model::expected::ExpectedBranchState;
use crate::model::request_context::RequestContext;
use crate::operation::forwarding::Route;
use crate::operation::heads::head_update::HeadUpdate;
use crate::operation::heads::plan::{PublishPlan, StepContext};
use crate::operation::heads::publish::Completion;
use crate::operation::merge::rows::work::RowRound;
use crate::ports::checker::ChangeKind;
use crate::ports::observer::{Observed, Observer};
use crate::record::request::StoredRequestResult;
use crate::scope::{OwnedScope, Scope};
use crate::transaction::branch_state::build_dirty_branch_error;
use crate::transaction::write::WriteRequest;

/// The result of a request: the commit that each step created or named.
pub(super) type RequestResult = Result<Vec<CommitId>>;

/// A request and the channel for its result.
#[derive(Debug)]
pub(super) struct HeadRequest {
    pub(super) steps: Vec<Step>,
    /// Whether its steps are the members of a set. The result of a set of one is stored differently from that
    /// of a single update.
    pub(super) is_set: bool,
    pub(super) by: RequestContext,
    pub scope: OwnedScope,
    fingerprint: [u8; 32],
    answer: oneshot::Sender<RequestResult>,
    is_observed: bool,
    asked: Instant,
    /// Whose share of memory its merges count against.
    tenant: Tenant,
    pub(super) route: Route,
    row_round: RowRound,
    /// The caller's tracing span.
    pub(super) span: Span,
    pub(super) stopwatch: Stopwatch,
}

/// One update of a request.
#[derive(Debug, Clone)]
pub(crate) struct Step {
    pub(crate) repository: RepositoryName,
    pub(crate) update: Arc<dyn HeadUpdate>,
    /// The name of a set member in errors.
    pub(crate) name: Option<String>,
}

impl HeadRequest {
    pub(super) fn of_one(
        context: &Context,
        scope: &dyn Scope,
        repository: &RepositoryName,
        update: Arc<dyn HeadUpdate>,
        by: &RequestContext,
    ) -> (Self, oneshot::Receiver<RequestResult>) {
        let identity = update.identity(repository);
        let step = Step { repository: repository.clone(), update, name: None };
        Self::new(context, scope, vec![step], false, by, identity)
    }

    pub(super) fn of_set(
        context: &Context,
        scope: &dyn Scope,
        steps: Vec<Step>,
        by: &RequestContext,
        identity: IdentityHasher,
    ) -> (Self, oneshot::Receiver<RequestResult>) {
        Self::new(context, scope, steps, true, by, identity)
    }

    fn new(
        context: &Context,
        scope: &dyn Scope,
        steps: Vec<Step>,
        is_set: bool,
        by: &RequestContext,
        identity: IdentityHasher,
    ) -> (Self, oneshot::Receiver<RequestResult>) {
        let (answer, answered) = oneshot::channel();
        let expected = scope.expected().to_vec();
        let identity = expected.iter().fold(identity, |identity, expected| expected.identify(identity));
        let (by, fingerprint) = (by.clone(), identity.finish());
        let span = Span::current();
        let (guard, checker) = (scope.clone_guard(), context.choose_checker(scope));
        let scope = OwnedScope { guard, expected, checker, job_credentials: Bytes::new() };
        (
            Self {
                steps,
                is_set,
                by,
                scope,
                fingerprint,
                answer,
                is_observed: false,
                asked: Instant::now(),
                tenant: Tenant::current(),
                route: Route::Here,
                row_round: RowRound::default(),
                span,
                stopwatch: Stopwatch::current(),
            },
            answered,
        )
    }

    /// Lets it put off long merges of rows. The observer has heard of it in its first round.
    pub(super) fn begin_round(&mut self, round: RowRound) {
        self.is_observed = round.is_repeated;
        self.row_round = round;
        self.row_round.is_forwarded = self.route.term().is_some();
    }

    pub(super) fn request(&self) -> WriteRequest<'_> {
        self.by.with_fingerprint(self.fingerprint)
    }

    pub(super) fn key(&self) -> Bytes {
        self.request().key()
    }

    /// Returns what to store when these commits are published.
    pub(super) fn completion(&self, made: &[CommitId]) -> Completion<'_> {
        let answer = if self.is_set {
            StoredRequestResult::Commits(made.to_vec())
        } else {
            StoredRequestResult::Commit(made[0])
        };
        Completion { request: self.request(), answer, term: self.route.term() }
    }

    /// Returns the result in the row under its key, if it was already applied or its id belongs to another request.
    pub(super) fn stored_result(&self, context: &Context, row: Option<&Bytes>) -> Option<RequestResult> {
        match self.request().replayed(context, row) {
            Ok(Some(StoredRequestResult::Commit(made))) => Some(Ok(vec![made])),
            Ok(Some(StoredRequestResult::Commits(made))) => Some(Ok(made)),
            Ok(_) => None,
            Err(error) => Some(Err(error)),
        }
    }

    /// Returns whether it commits a branch's own layers.
    pub(super) fn commits_layers(&self) -> bool {
        self.steps.iter().any(|step| step.update.commits_layers())
    }

    /// Returns the size of its commit texts, in bytes.
    pub(super) fn text_size(&self) -> usize {
        self.steps.iter().filter_map(|step| step.update.text()).map(CommitText::size).sum()
    }

    /// Returns whether the caller is still waiting.
    pub(super) fn is_wanted(&self) -> bool {
        !self.answer.is_closed()
    }

    /// Sends the result, unless the caller is gone.
    pub(super) fn answer(self, made: RequestResult) {
        let _ = self.answer.send(made);
    }

    /// Adds its steps to a plan and returns their commits. Returns `None` if the caller is gone, or if it has waited for a
    /// commit job and needs a new plan.
    pub(super) async fn plan(&mut self, plan: &mut PublishPlan<'_>) -> Option<RequestResult> {
        plan.row_round = self.row_round.clone();
        let (steps, by, scope) = (&self.steps, &self.by, &self.scope);
        let (mut expected, asked) = (scope.expected.iter(), self.asked);
        let planned = async {
            let _activity = Part::Trees.begin();
            let mut made = Vec::with_capacity(steps.len());
            for step in steps {
                let result = step.plan(plan, by, scope, expected.next()).await;
                if let Some(job) = plan.job.take() {
                    return job
                        .wait(plan.context, asked)
                        .await
                        .map(|()| None)
                        .map_err(|error| step.failed(error));
                }
                made.push(result.map_err(|error| step.failed(error))?);
            }
            Ok(Some(made))
        };
        let planned = self.stopwatch.scope(self.tenant.scope(Box::pin(planned)));
        tokio::select! {
            biased;
            () = self.answer.closed() => None,
            made = planned => made.transpose(),
        }
    }

    /// Tells the observer of its steps, at most once.
    pub(super) fn observe(&mut self, observer: Option<&dyn Observer>) {
        if let Some(observer) = observer.filter(|_| !std::mem::replace(&mut self.is_observed, true)) {
            self.steps
                .iter()
                .filter_map(|step| step.observed(&self.by))
                .for_each(|step| observer.asked(&step));
        }
    }

    /// Tells the observer of the commits of the steps that it has seen.
    pub(super) fn observe_made(&self, observer: Option<&dyn Observer>, made: &[CommitId]) {
        for (step, made) in self.steps.iter().zip(made).filter(|_| self.is_observed) {
            if let (Some(observer), Some(step)) = (observer, step.observed(&self.by)) {
                observer.made(&step, *made);
            }
        }
    }

    /// Returns the error for a branch with uncommitted changes, attributed to the step that needs it clean.
    pub(super) fn dirty(&self, at: &BranchAddress) -> Error {
        let needs_clean = |step: &&Step| !step.update.commits_layers() && step.address().as_ref() == Some(at);
        let error = build_dirty_branch_error(&at.branch);
        match self.steps.iter().find(needs_clean) {
            Some(step) => step.failed(error),
            None => error,
        }
    }
}

/// Returns the stopwatch for work that serves all these requests.
pub(super) fn join_stopwatches<'a>(requests: impl IntoIterator<Item = &'a HeadRequest>) -> Stopwatch {
    requests.into_iter().map(|request| &request.stopwatch).collect()
}

impl Step {
    /// Returns the branch that it moves.
    pub(crate) fn address(&self) -> Option<BranchAddress> {
        Some(BranchAddress::new(&self.repository, self.update.branch()?))
    }

    /// Adds the member's name to an error, if the step belongs to a set.
    pub(crate) fn failed(&self, error: Error) -> Error {
        let Some(name) = &self.name else { return error };
        let mut failed = Error::new(error.code(), error.subject(), format!("{name}: {error}"));
        if let Some(reason) = error.reason() {
            failed = failed.with_reason(reason);
        }
        if error.may_have_happened() { failed.that_may_have_happened() } else { failed }
    }

    async fn plan(
        &self,
        plan: &mut PublishPlan<'_>,
        by: &RequestContext,
        scope: &dyn Scope,
        expected: Option<&ExpectedBranchState>,
    ) -> Result<CommitId> {
        let repository = plan.repository(&self.repository).await?;
        let (kind, guard) = (self.update.kind(), scope.guard());
        let step = StepContext { repository: &repository, by, kind, scope, guard, expected };
        if guard.is_some() || expected.is_some() {
            Box::pin(plan.check_refs(step, &*self.update)).await?;
        }
        self.update.plan(plan, step).await
    }

    fn observed<'a>(&'a self, by: &'a RequestContext) -> Option<Observed<'a>> {
        let (change, branch, source) = (self.update.kind(), self.update.branch()?, self.update.source());
        let is_observed = change.makes_commit() && change != ChangeKind::Import;
        is_observed.then_some(Observed { change, repository: &self.repository, branch, source, by })
    }
}
