//! Running the checks of a change on behalf of its user: the catalog's [`Checker`].

mod actions;
mod due;
mod host;
mod parquet;
mod required;
mod run;
mod violations;

use std::collections::HashMap;
use std::sync::{Arc, OnceLock, Weak};

use braid_auth::{Author, Principal};
use braid_boxed::boxed;
use braid_catalog::{Catalog, Change, Checker, Phase, Verdict};
use braid_checks::{Action, HookSettings, RequiredCheck, Rule, Runner, parse_required};
use braid_memory_budget::{CacheKind, budget};
use braid_memory_cache::{Cache, CacheBuilder};
use braid_policy::Rights;
use braid_types::{Code, Error, RepositoryName, Result};
use bytes::Bytes;
use parking_lot::Mutex;

pub use self::host::RestApi;
use self::run::Run;
use crate::outcome::stopping;
use crate::service::Service;

tokio::task_local! {
    /// The number of hooks that have led to the present call.
    static DEPTH: u32;
}

/// What the checks of one process share.
pub(crate) struct Checks {
    service: Weak<Service>,
    runner: Option<Runner>,
    pub(crate) api: OnceLock<Weak<dyn RestApi>>,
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
    depth: u32,
    pub(crate) is_trial: bool,
}

impl Checks {
    pub(crate) fn new(service: Weak<Service>, settings: Option<HookSettings>) -> Self {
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

    pub(crate) fn checker(&self, principal: Option<&Principal>) -> CallerChecks {
        let depth = DEPTH.try_with(|depth| *depth).unwrap_or(0);
        CallerChecks { service: self.service.clone(), principal: principal.cloned(), depth, is_trial: false }
    }

    /// Returns a catalog whose changes are checked on behalf of a caller.
    pub(crate) fn catalog(&self, catalog: Catalog, principal: Option<&Principal>) -> Catalog {
        if self.runner.is_some() { catalog.checked_by(Arc::new(self.checker(principal))) } else { catalog }
    }

    /// Parses a document of required checks.
    pub(crate) fn required(&self, document: &str) -> Result<Arc<[RequiredCheck]>> {
        let parsed =
            self.documents.try_get_with(document, || parse_required(document.as_bytes()).map(Arc::from));
        parsed.map_err(|error| {
            Error::new(Code::InvalidArgument, "document", format!("invalid required checks: {error}"))
        })
    }
}

impl CallerChecks {
    /// Returns whose rights scripts have. In the background, those of a token's scope are not known, so its user has none.
    async fn principal(&self, service: &Service, change: &Change) -> Result<Principal> {
        let user = &change.by.principal;
        let nobody = || Principal::in_process(user, Rights::new([]));
        let Phase::After(braid_catalog::HookUser { id: Some(id), .. }) = change.phase else {
            return Ok(self.principal.clone().unwrap_or_else(nobody));
        };
        match service
            .keys
            .author(&Author { user: user.clone(), id, expires: None })
            .await
            .map_err(Error::from)
        {
            Err(deleted) if deleted.code() == Code::Unauthenticated => Ok(nobody()),
            principal => principal,
        }
    }
}

#[boxed]
impl Checker for CallerChecks {
    async fn check(&self, change: &Change) -> Result<Verdict> {
        let service = self.service.upgrade().ok_or_else(stopping)?;
        let runner = service.checks.runner.as_ref().ok_or_else(stopping)?;
        let depth = if let Phase::After(user) = &change.phase { user.depth } else { self.depth };
        let principal = self.principal(&service, change).await?;
        Run::new(&service, runner, change, principal, depth, self.is_trial).await?.verdict().await
    }

    async fn still_holds(&self, change: &Change) -> Result<bool> {
        let service = self.service.upgrade().ok_or_else(stopping)?;
        let all = service.checks.required(&change.settings.required.document)?;
        let is_review = |check: &&RequiredCheck| {
            matches!(check.rule, Rule::Approvals { .. } | Rule::Status { .. }) && check.guards(&change.name)
        };
        let reviews: Vec<_> = all.iter().filter(is_review).filter(|_| change.merged.is_some()).collect();
        let (Some(runner), false) = (&service.checks.runner, reviews.is_empty()) else { return Ok(true) };
        let principal = self.principal(&service, change).await?;
        Run::new(&service, runner, change, principal, self.depth, false).await?.all_pass(&reviews).await
    }

    fn wake(&self, repository: &RepositoryName) {
        self.service.upgrade().into_iter().for_each(|service| service.follow_hooks(repository.clone()));
    }
}
