//! Changing a repository's checks.

use std::sync::Arc;

use braid_boxed::boxed;
use braid_kv::Mode;
use braid_types::{Code, Error, IdentityHasher, Reason, RepositoryName, Result};
use bytes::Bytes;
use futures::future::try_join_all;

use crate::attempt::{Attempt, finish, repeatable, retry};
use crate::checker::CheckSettings;
use crate::context::Context;
use crate::load::{load_feed_head, load_repository, load_row};
use crate::record::check::{self, CheckedRepository, RequiredChecks};
use crate::record::ref_change::{RefEvent, RefMove};
use crate::record::request::Answer;
use crate::record::setting::{self, Setting};
use crate::record::{self, CheckState, HookMode, RepositoryRecord, Row};
use crate::request_context::RequestContext;
use crate::view::scan_all;
use crate::write::Request;

/// Number of branches that are fenced concurrently.
const AT_ONCE: usize = 16;

/// Changes settings, and returns whether they are to be stored.
type Edit<'a> = dyn Fn(&mut CheckSettings) -> Result<bool> + Send + Sync + 'a;

impl CheckSettings {
    /// Returns an id that differs for different settings.
    pub fn revision(&self) -> String {
        hex::encode(
            &IdentityHasher::new().string(&self.required.document).int64(self.hooks as i64).finish()[..8],
        )
    }
}

impl Context {
    /// Returns a repository's checks.
    #[boxed]
    pub async fn checks(&self, name: &RepositoryName) -> Result<Arc<CheckSettings>> {
        let snapshot = self.snapshot().await?;
        let repository = load_repository(&snapshot, name).await?;
        let none = || {
            Arc::new(CheckSettings { hooks: repository.checks.hooks, required: RequiredChecks::default() })
        };
        Ok(self.checks_of(&snapshot, &repository).await?.unwrap_or_else(none))
    }

    /// Sets what is given. No commit that was planned under the former checks lands after this returns.
    ///
    /// # Errors
    /// [`Code::PreconditionFailed`] if the present [revision](CheckSettings::revision) is not `expected`.
    #[boxed]
    pub async fn set_checks(
        &self,
        name: &RepositoryName,
        (hooks, required): (Option<HookMode>, Option<&RequiredChecks>),
        expected: Option<&str>,
        by: &RequestContext,
    ) -> Result<()> {
        let given = format!("{hooks:?} {expected:?} {:?}", required.map(|required| &required.document));
        let request = by.of("set checks", &[name.as_str(), &given]);
        let edit = |settings: &mut CheckSettings| {
            if let Some(expected) = expected.filter(|expected| *expected != settings.revision()) {
                let message = format!(
                    "the checks of '{name}' have revision '{}', not '{expected}'",
                    settings.revision()
                );
                return Err(Error::new(Code::PreconditionFailed, name.as_str(), message)
                    .with_reason(Reason::RevisionChanged));
            }
            settings.hooks = hooks.unwrap_or(settings.hooks);
            required.into_iter().for_each(|required| settings.required = required.clone());
            Ok(true)
        };
        let repository = retry(self, || Box::pin(self.try_edit_checks(name, &edit, &request, true))).await?;
        self.fence_branches(&repository).await.map_err(Error::that_may_have_happened)
    }

    /// Turns on the hooks of a repository that gets its first, on behalf of the request that brings it.
    pub(crate) async fn turn_hooks_on(
        &self,
        repository: &RepositoryRecord,
        by: &RequestContext,
    ) -> Result<()> {
        let request = by.of("turn hooks on", &[]);
        let edit = |settings: &mut CheckSettings| {
            let is_new = settings.hooks == HookMode::Auto;
            settings.hooks = HookMode::On;
            Ok(is_new)
        };
        let attempt = || async {
            repeatable(Box::pin(self.try_edit_checks(&repository.name, &edit, &request, false)).await)
        };
        // No other change has hook files, so none needs to be stopped.
        retry(self, attempt).await.map(drop)
    }

    async fn try_edit_checks(
        &self,
        name: &RepositoryName,
        edit: &Edit<'_>,
        request: &Request<'_>,
        has_result: bool,
    ) -> Result<Attempt<RepositoryRecord>> {
        let (mut txn, key, wait) = (
            self.begin_write(Mode::Pessimistic).await?,
            record::repository::key(name),
            self.settings.lock_wait,
        );
        txn.lock_for_update(&key, wait).await?;
        let mut repository = load_repository(&txn, name).await?;
        // This stops the creations of branches and tags that are under way.
        repository.fence().exclusive(&mut *txn, wait).await?.keep_open(&mut *txn);
        let (checked_key, setting_key) =
            (check::checked_key(&repository.id), setting::key(&repository.id, Setting::Checks));
        let checked = txn
            .lock_for_update(&checked_key, wait)
            .await?
            .map(|row| CheckedRepository::from_row(&row))
            .transpose()?;
        let required = load_row(&txn, &setting_key).await?.unwrap_or_default();
        let mut settings = CheckSettings { hooks: repository.checks.hooks, required };
        if (has_result && request.replay(self, &txn).await?.is_some()) || !edit(&mut settings)? {
            return Ok(Attempt::Done(repository));
        }
        let runs_hooks = settings.hooks == HookMode::On;
        let has_checks = runs_hooks || !settings.required.branches.is_empty();
        let revision = if has_checks { u64::from_be_bytes(self.random().bytes()).max(1) } else { 0 };
        repository.checks = CheckState { revision, hooks: settings.hooks };
        if has_checks || checked.is_some() {
            let mut checked = CheckedRepository { name: name.to_string(), ..checked.unwrap_or_default() };
            if runs_hooks && !checked.runs_hooks {
                checked.offset = load_feed_head(&txn, &repository.id).await?.end;
            }
            txn.put(checked_key, CheckedRepository { runs_hooks, ..checked }.to_row());
        }
        txn.put(setting_key, settings.required.to_row());
        txn.put(key, repository.encode());
        request.log(
            self,
            &mut txn,
            &repository.id,
            RefMove::new(RefEvent::RepositoryChanged, name.as_str(), None, None),
        );
        if has_result {
            request.record(self, &mut txn, Answer::Done);
        }
        Ok(txn.finish(name.as_str()).await?.map(|()| {
            self.hints().forget(name);
            repository
        }))
    }

    /// Makes every publish that has read the repository before either end now, or lose.
    async fn fence_branches(&self, repository: &RepositoryRecord) -> Result<()> {
        let branches = record::branch::range(&repository.id, "");
        let branches = scan_all(&self.snapshot().await?, branches, |key, _| Ok(key.clone())).await?;
        for branches in branches.chunks(AT_ONCE) {
            try_join_all(branches.iter().map(|key| retry(self, || self.rewrite(key)))).await?;
        }
        Ok(())
    }

    async fn rewrite(&self, key: &Bytes) -> Result<Attempt<()>> {
        let mut txn = self.begin_exclusive().await?;
        let Some(row) = txn.lock_for_update(key, self.settings.lock_wait).await? else {
            return Ok(Attempt::Done(()));
        };
        txn.put(key.clone(), row);
        repeatable(finish(txn, "checks").await)
    }
}
