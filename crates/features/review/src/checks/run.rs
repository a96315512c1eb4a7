//! One run: the event of a change, and the results of all its checks.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;

use braid_auth::Principal;
use braid_catalog::extend::{
    ChangeKind, CheckPhase, CheckResult, CheckRun, CheckVerdict, HookUser, ProposedChange, new_run_id,
};
use braid_catalog::{JobCaller, Object, load_created_commit};
use braid_checks::{Event, Hook, Outcome, Runner};
use braid_service::{HookChain, ObjectData, Service, Warnings};
use braid_types::{COMMIT_VERSION, Commit, CommitId, Result, Time};
use bytes::Bytes;
use futures::try_join;
use parking_lot::Mutex;
use tokio::time::Instant;

use super::host::HookHost;
use super::identity::ScriptFile;

/// Maximum size of all logs of a run.
const LOG_BYTES: usize = 1 << 20;
/// Maximum number of hooks that may lead to each other, by the changes that their scripts make.
const DEPTH: u32 = 4;

pub(super) struct RunningChecks<'a> {
    pub(super) service: &'a Service,
    runner: &'a Runner,
    pub(super) change: &'a ProposedChange,
    pub(super) principal: Principal,
    pub(super) chain: HookChain,
    pub(super) event: Event,
    /// How often each DAG was started under each id of a hook.
    pub(super) dag_runs: Mutex<BTreeMap<[String; 2], usize>>,
}

impl<'a> RunningChecks<'a> {
    pub(super) async fn new(
        service: &'a Service,
        runner: &'a Runner,
        change: &'a ProposedChange,
        principal: Principal,
        chain: HookChain,
        is_trial: bool,
    ) -> Result<Self> {
        let commit = match (&change.phase, change.after) {
            (CheckPhase::Prepare(text), _) => Some(Commit {
                parents: Vec::new(),
                metarange: None,
                committer: text.committer.clone(),
                message: text.message.clone(),
                metadata: text.metadata.clone(),
                time: text.time.unwrap_or(service.clock.now()).whole_seconds(),
                generation: 0,
                version: COMMIT_VERSION,
            }),
            (_, Some(id)) if change.kind.makes_commit() || change.kind == ChangeKind::Reset => Some(
                Commit::clone(&*load_created_commit(&service.catalog, &change.repository.name, id).await?),
            ),
            _ => None,
        };
        let event = Event {
            run: new_run_id(service.clock.now(), &*service.random),
            commit,
            is_trial,
            ..event(change)
        };
        Ok(Self { service, runner, change, principal, chain, event, dag_runs: Mutex::default() })
    }

    pub(super) async fn verdict(self, warnings: &Warnings) -> Result<CheckVerdict> {
        let started = self.now();
        let (actions, required, has_due_hooks) = try_join!(
            Box::pin(self.run_actions(warnings)),
            Box::pin(self.run_required()),
            Box::pin(self.has_due_hooks(warnings))
        )?;
        let mut results = Vec::new();
        for (group, of_group) in actions.into_iter().chain([required]).enumerate() {
            let number = |(index, result)| CheckResult { id: format!("{group:04}_{index:04}"), ..result };
            results.extend(of_group.into_iter().enumerate().map(number));
        }
        if results.iter().map(|result| result.log.len()).sum::<usize>() > LOG_BYTES {
            let share = LOG_BYTES / results.len();
            for log in results.iter_mut().map(|result| &mut result.log).filter(|log| log.len() > share) {
                log.replace_range(log.floor_char_boundary(share).., "\n[the rest is left out]\n");
            }
        }
        let Event { run: id, name: event, branch, tag, user, .. } = self.event.clone();
        let commit = self
            .change
            .after
            .or(self.change.before)
            .filter(|_| !matches!(self.change.phase, CheckPhase::Prepare(_)));
        let (commit, ended) = (commit.map(|id| id.to_hex()).unwrap_or_default(), self.now());
        let user_id = self.change.by.user_number().or(self.principal.id());
        let run = CheckRun {
            id,
            event,
            branch,
            tag,
            commit,
            user,
            user_id,
            started,
            ended,
            results,
            has_landed: false,
            erased_at: None,
            pull: self.change.pull.map(|id| id.to_string()).unwrap_or_default(),
            pull_head: self.change.pull.and(self.change.merged).map(|id| id.to_hex()).unwrap_or_default(),
        };
        let run = Some(run).filter(|run| !run.results.is_empty());
        if let Some(run) = run.as_ref().filter(|_| !self.event.is_trial) {
            let result =
                if run.results.iter().all(|result| result.failure.is_none()) { "passed" } else { "failed" };
            metrics::counter!("braid_check_runs_total", "event" => run.event.clone(), "result" => result)
                .increment(1);
        }
        let due_hooks = has_due_hooks.then(|| HookUser {
            id: self.principal.author().filter(|_| !self.principal.is_scoped()).map(|author| author.id),
            token: self.principal.is_scoped().then(|| JobCaller {
                user: self.principal.user.clone(),
                user_id: self.principal.id(),
                credentials: self.principal.job_credentials().into(),
            }),
            depth: self.chain.depth,
            limits: self.chain.limits.clone(),
            pre_run: run.as_ref().map(|run| run.id.clone()).unwrap_or_default(),
        });
        Ok(CheckVerdict { run, due_hooks })
    }

    /// Returns the time in Unix milliseconds.
    pub(super) fn now(&self) -> i64 {
        self.service.clock.now().since(Time::default()).as_millis() as i64
    }

    /// Returns the result of a check that has just ended. `names` are its action and its own.
    pub(super) fn result(&self, [action, name]: [&str; 2], started: i64, outcome: Outcome) -> CheckResult {
        let (action, name, Outcome { failure, log }) = (action.to_owned(), name.to_owned(), outcome);
        CheckResult {
            id: String::new(),
            action,
            name,
            failure,
            is_skipped: false,
            is_withheld: false,
            other_refs: Vec::new(),
            cannot_quote_data: true,
            started,
            ended: self.now(),
            log,
        }
    }

    /// Runs a hook that comes from these files, or else a required check.
    pub(super) async fn run_hook(
        &self,
        hook: &Hook,
        names: [&str; 2],
        files: Option<&[ScriptFile]>,
    ) -> CheckResult {
        let (started, host) = (self.now(), HookHost::new(self, names[1], files));
        let outcome = match self.chain.depth {
            DEPTH.. => make_failed_outcome(format!(
                "{DEPTH} hooks have led to each other by the changes that they make"
            )),
            depth => {
                let is_nested = depth > 0 && self.change.phase == CheckPhase::Before;
                let begun = Instant::now();
                let outcome = Box::pin(self.runner.run(hook, names, &self.event, &host, is_nested)).await;
                metrics::histogram!("braid_hook_seconds", "event" => self.event.name.clone())
                    .record(begun.elapsed());
                outcome
            }
        };
        CheckResult {
            is_withheld: host.has_read_hidden_data(),
            other_refs: host.other_refs(),
            cannot_quote_data: !host.has_made_requests(),
            ..self.result(names, started, outcome)
        }
    }

    /// Reads a part of an object's data, whatever the user's rights are.
    pub(super) async fn read(&self, object: &Object, range: Range<u64>) -> Result<Bytes> {
        let (stores, namespace) = (Arc::clone(&self.service.stores), Arc::clone(&object.namespace));
        let history = self.service.storage_history(&self.change.repository.name).await?;
        let shown = braid_service::extend::object(object.clone(), &self.service.namespaces.erased());
        let data = ObjectData::new(stores, namespace, history, shown, Bytes::new());
        data.bytes(range).await.map_err(|error| error.about(object.path.as_str()))
    }
}

pub(super) fn make_failed_outcome(mut failure: String) -> Outcome {
    let log = format!("Error: {}\n", &failure[..failure.floor_char_boundary(10_000)]);
    failure.truncate(failure.floor_char_boundary(1_000));
    Outcome { failure: Some(failure), log }
}

/// Returns what follows `pre-` and `post-`.
pub(super) fn event_name(kind: ChangeKind) -> &'static str {
    if kind == ChangeKind::Import { ChangeKind::Commit } else { kind }.name()
}

/// Returns a change's event with the refs that lakeFS gives it.
fn event(change: &ProposedChange) -> Event {
    use ChangeKind::*;
    let ProposedChange { kind, before, after, .. } = *change;
    let (phase, pre_run) = match &change.phase {
        CheckPhase::Prepare(_) => ("prepare", ""),
        CheckPhase::Before => ("pre", ""),
        CheckPhase::After(user) => ("post", user.pre_run.as_str()),
    };
    let hex = |id: Option<CommitId>| id.map(|id| id.to_hex()).unwrap_or_default();
    let (source_ref, commit_id) = match kind {
        CreateBranch => (change.source.clone(), after),
        DeleteBranch => (hex(before), None),
        DeleteTag => (hex(before), before),
        Merge if phase == "pre" => (hex(change.merged), after),
        Commit | Import | Revert | CherryPick if phase != "post" => (change.name.clone(), None),
        _ => (hex(after), after),
    };
    let only_if = |holds: bool, text: &String| if holds { text.clone() } else { String::new() };
    Event {
        name: format!("{phase}-{}", event_name(kind)),
        pre_run: pre_run.to_owned(),
        user: change.by.principal.clone(),
        repository: change.repository.name.to_string(),
        storage_namespace: change.repository.storage_namespace.to_string(),
        branch: only_if(!kind.is_of_tag(), &change.name),
        tag: only_if(kind.is_of_tag(), &change.name),
        source_ref,
        merge_source: only_if(kind == Merge, &change.source),
        commit_id,
        prepared: before.zip(after).filter(|_| phase == "pre").map(<[_; 2]>::from),
        ..Event::default()
    }
}
