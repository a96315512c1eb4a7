//! Running the checks of a change on behalf of its user: the catalog's [`Checker`].

mod actions;
mod amounts;
mod approvals;
mod authorship;
pub(crate) mod changed_files;
mod clearance;
mod delta;
mod delta_rows;
pub(crate) mod due;
pub(crate) mod due_hooks;
mod due_warnings;
pub(crate) mod handlers;
pub(crate) mod host;
mod identity;
mod parquet;
mod preserving;
mod required;
mod review_rules;
mod reviews;
mod run;
pub(crate) mod settings;
pub(crate) mod stored_runs;
pub(crate) mod trees;
mod violations;
mod warnings;

use std::any::Any;
use std::collections::HashMap;
use std::sync::{Arc, OnceLock, Weak};

use braid_auth::{Author, Principal};
use braid_boxed::boxed;
use braid_catalog::extend::{CheckPhase, CheckVerdict, HookUser, ProposedChange, VerdictStanding};
use braid_catalog::{Checker, Checkers, Scope};
use braid_checks::{Action, HookSettings, RequiredCheck, Rule, Runner, parse_stored_required};
use braid_policy::Rights;
use braid_resources::memory_budget::{CacheKind, budget};
use braid_resources::memory_cache::{Cache, CacheBuilder};
use braid_service::extend::build_shutdown_error;
use braid_service::{Caller, HookChain, Service, Warnings};
use braid_stopwatch::Part;
use braid_types::{Code, Error, RepositoryName, Result};
use bytes::Bytes;
use parking_lot::Mutex;

use self::run::RunningChecks;
use crate::checks::due::follow_hooks;
use crate::checks::identity::narrow_to_limits;

pub(crate) use self::approvals::Proposal;
pub(crate) use self::changed_files::ChangedFiles;
pub(crate) use self::host::{RestApi, reads_all_of};
pub(crate) use self::review_rules::ReviewedChange;

/// What the checks of one process share.
pub struct Checks {
    service: Weak<Service>,
    runner: Option<Runner>,
    /// The REST API that scripts call. It is set once, after the service is created.
    pub api: OnceLock<Weak<dyn RestApi>>,
    /// By storage namespace, address and checksum.
    files: Cache<[String; 3], Bytes>,
    actions: Cache<Bytes, Arc<Result<Action, String>>>,
    documents: Cache<String, Arc<[RequiredCheck]>, String>,
    /// The repositories whose due hooks a task runs, each with whether more have become due since it began.
    following: Mutex<HashMap<RepositoryName, bool>>,
}

/// The checker of one caller.
#[derive(Debug)]
pub(crate) struct CallerChecks {
    service: Weak<Service>,
    /// `None` in the background.
    principal: Option<Principal>,
    warnings: Warnings,
    chain: HookChain,
    pub(crate) is_trial: bool,
}

/// Returns what the checks of this process share.
pub fn get_shared_checks(service: &Service) -> &Arc<Checks> {
    service.features.get()
}

impl Checks {
    /// Creates the shared state, with empty caches. Without `settings`, it has no runner for hooks and scripts.
    pub fn new(service: Weak<Service>, settings: Option<HookSettings>) -> Self {
        let capacity = budget().cache_bytes(CacheKind::Checks) / 3;
        let weight = |bytes: usize| bytes + 1024;
        Self {
            service,
            runner: settings.map(Runner::new),
            api: OnceLock::new(),
            files: CacheBuilder::new(capacity).weigher(move |_, file: &Bytes| weight(file.len())).build(),
            actions: CacheBuilder::new(capacity)
                .weigher(move |file: &Bytes, _| weight(8 * file.len()))
                .build(),
            documents: CacheBuilder::new(capacity)
                .weigher(move |text: &String, _| weight(8 * text.len()))
                .build(),
            following: Mutex::default(),
        }
    }

    pub(crate) fn checker(&self, caller: Option<&Caller>) -> CallerChecks {
        CallerChecks {
            service: self.service.clone(),
            principal: caller.map(|caller| caller.principal.clone()),
            warnings: caller.map(|caller| caller.warnings.clone()).unwrap_or_default(),
            chain: caller.map(|caller| caller.hook_chain.clone()).unwrap_or_default(),
            is_trial: false,
        }
    }

    /// Parses a stored document of required checks.
    pub(crate) fn required(&self, document: &str) -> Result<Arc<[RequiredCheck]>> {
        let parsed = self
            .documents
            .try_get_with(document, || parse_stored_required(document.as_bytes()).map(Arc::from));
        parsed.map_err(|error| {
            Error::new(Code::InvalidArgument, "document", format!("invalid required checks: {error}"))
        })
    }
}

impl Checkers for Checks {
    fn create_checker(&self, scope: &dyn Scope) -> Option<Arc<dyn Checker>> {
        let caller = (scope as &dyn Any).downcast_ref();
        self.runner.is_some().then(|| Arc::new(self.checker(caller)) as _)
    }
}

impl CallerChecks {
    /// Returns who has triggered the checks. In the background, that is the user as it is now, within the scope of its token.
    async fn principal(&self, service: &Service, change: &ProposedChange) -> Result<Principal> {
        let user = &change.by.principal;
        let nobody = || Principal::in_process(user, Rights::new([]));
        let (found, limits) = match &change.phase {
            CheckPhase::After(HookUser { id: Some(id), limits, .. }) => {
                (service.keys.author(&Author { user: user.clone(), id: *id, expires: None }).await, limits)
            }
            CheckPhase::After(HookUser { token: Some(token), limits, .. }) => {
                (service.keys.caller_of_job(user, token.user_id, &token.credentials).await, limits)
            }
            _ => return Ok(self.principal.clone().unwrap_or_else(nobody)),
        };
        match found.map_err(Error::from) {
            Err(deleted) if deleted.code() == Code::Unauthenticated => Ok(nobody()),
            principal => narrow_to_limits(service, principal?, limits).await,
        }
    }
}

#[boxed]
impl Checker for CallerChecks {
    async fn check(&self, change: &ProposedChange) -> Result<CheckVerdict> {
        let _activity = Part::Hooks.begin();
        let service = self.service.upgrade().ok_or_else(build_shutdown_error)?;
        let runner = get_shared_checks(&service).runner.as_ref().ok_or_else(build_shutdown_error)?;
        let chain = match &change.phase {
            CheckPhase::After(user) => HookChain { depth: user.depth, limits: user.limits.clone() },
            _ => self.chain.clone(),
        };
        let principal = self.principal(&service, change).await?;
        RunningChecks::new(&service, runner, change, principal, chain, self.is_trial)
            .await?
            .verdict(&self.warnings)
            .await
    }

    async fn still_holds(&self, change: &ProposedChange) -> Result<VerdictStanding> {
        let service = self.service.upgrade().ok_or_else(build_shutdown_error)?;
        let all = get_shared_checks(&service).required(&change.settings.required.document)?;
        let is_review = |check: &&RequiredCheck| {
            matches!(check.rule, Rule::Approvals { .. } | Rule::Status { .. }) && check.guards(&change.name)
        };
        let reviews: Vec<_> = all.iter().filter(is_review).filter(|_| change.merged.is_some()).collect();
        let (Some(runner), false) = (&get_shared_checks(&service).runner, reviews.is_empty()) else {
            return Ok(VerdictStanding::Final);
        };
        let principal = self.principal(&service, change).await?;
        RunningChecks::new(&service, runner, change, principal, self.chain.clone(), false)
            .await?
            .standing(&reviews)
            .await
    }

    fn wake(&self, repository: &RepositoryName) {
        self.service.upgrade().into_iter().for_each(|service| follow_hooks(service, repository.clone()));
    }
}
