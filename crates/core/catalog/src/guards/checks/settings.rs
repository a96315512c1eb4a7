//! The transaction that changes a repository's checks. A commit needs it for the repository's first hook.

use braid_kv::Mode;
use braid_types::{RepositoryName, Result};

use crate::context::Context;
use crate::model::request_context::RequestContext;
use crate::ports::checker::CheckSettings;
use crate::record::check::{self, CheckedRepository};
use crate::record::ref_change::{RefEvent, RefMove};
use crate::record::request::Answer;
use crate::record::setting::{self, Setting};
use crate::record::{self, CheckState, HookMode, RepositoryRecord, Row};
use crate::transaction::attempt::{Attempt, repeatable, retry};
use crate::transaction::load::{load_feed_head, load_repository, load_row};
use crate::transaction::write::Request;

/// Changes settings, and returns whether they are to be stored.
pub(crate) type Edit<'a> = dyn Fn(&mut CheckSettings) -> Result<bool> + Send + Sync + 'a;

/// Turns on the hooks of a repository that gets its first, on behalf of the request that brings it.
pub(crate) async fn turn_hooks_on(
    context: &Context,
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
        repeatable(Box::pin(try_edit_checks(context, &repository.name, &edit, &request, false)).await)
    };
    // No other change has hook files, so none needs to be stopped.
    retry(context, attempt).await.map(drop)
}

pub async fn try_edit_checks(
    context: &Context,
    name: &RepositoryName,
    edit: &Edit<'_>,
    request: &Request<'_>,
    has_result: bool,
) -> Result<Attempt<RepositoryRecord>> {
    let (mut txn, key, wait) = (
        context.begin_write(Mode::Pessimistic).await?,
        record::repository::key(name),
        context.settings.lock_wait,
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
    if (has_result && request.replay(context, &txn).await?.is_some()) || !edit(&mut settings)? {
        return Ok(Attempt::Done(repository));
    }
    let runs_hooks = settings.hooks == HookMode::On;
    let has_checks = runs_hooks || !settings.required.branches.is_empty();
    let revision = if has_checks { u64::from_be_bytes(context.random().bytes()).max(1) } else { 0 };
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
        context,
        &mut txn,
        &repository.id,
        RefMove::new(RefEvent::RepositoryChanged, name.as_str(), None, None),
    );
    if has_result {
        request.record(context, &mut txn, Answer::Done);
    }
    Ok(txn.finish(name.as_str()).await?.map(|()| {
        context.hints().forget(name);
        repository
    }))
}
