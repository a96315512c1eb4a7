//! Reading and setting a repository's checks.

use std::sync::Arc;

use braid_boxed::boxed;
use braid_catalog::extend::{
    Attempt, CheckSettings, Context, HookMode, RequiredChecks, build_setting_changed_error, finish,
    load_checks, load_repository, record, repeat_if_unknown, retry, scan_all, try_edit_checks,
};
use braid_catalog::{RepositoryRecord, RequestContext};
use braid_types::{Error, RepositoryName, Result};
use bytes::Bytes;
use futures::future::try_join_all;

/// Number of branches that are fenced concurrently.
const AT_ONCE: usize = 16;

/// Returns a repository's checks.
#[boxed]
pub(crate) async fn read_check_settings(
    context: &Context,
    name: &RepositoryName,
) -> Result<Arc<CheckSettings>> {
    let snapshot = context.snapshot().await?;
    let repository = load_repository(&snapshot, name).await?;
    let none =
        || Arc::new(CheckSettings { hooks: repository.checks.hooks, required: RequiredChecks::default() });
    Ok(load_checks(context, &snapshot, &repository).await?.unwrap_or_else(none))
}

/// Sets what is given. No commit that was planned under the former checks lands after this returns.
///
/// # Errors
/// [`braid_types::Code::PreconditionFailed`] if the present [revision](CheckSettings::revision) is not `expected`.
#[boxed]
pub async fn store_check_settings(
    context: &Context,
    name: &RepositoryName,
    (hooks, required): (Option<HookMode>, Option<&RequiredChecks>),
    expected: Option<&str>,
    by: &RequestContext,
) -> Result<()> {
    let given = format!("{hooks:?} {expected:?} {:?}", required.map(|required| &required.document));
    let request = by.of("set checks", &[name.as_str(), &given]);
    let edit = |settings: &mut CheckSettings| {
        if expected.is_some_and(|expected| expected != settings.revision()) {
            return Err(build_setting_changed_error(name, "checks"));
        }
        settings.hooks = hooks.unwrap_or(settings.hooks);
        required.into_iter().for_each(|required| settings.required = required.clone());
        Ok(true)
    };
    let repository =
        retry(context, || Box::pin(try_edit_checks(context, name, &edit, &request, true))).await?;
    fence_branches(context, &repository).await.map_err(Error::that_may_have_happened)
}

/// Makes every publish that has read the repository before either end now, or lose.
async fn fence_branches(context: &Context, repository: &RepositoryRecord) -> Result<()> {
    let branches = record::branch::range(&repository.id, "");
    let branches = scan_all(&context.snapshot().await?, branches, |key, _| Ok(key.clone())).await?;
    for branches in branches.chunks(AT_ONCE) {
        try_join_all(branches.iter().map(|key| retry(context, || try_rewrite_branch(context, key)))).await?;
    }
    Ok(())
}

async fn try_rewrite_branch(context: &Context, key: &Bytes) -> Result<Attempt<()>> {
    let mut txn = context.begin_exclusive().await?;
    let Some(row) = txn.lock_for_update(key, context.settings.lock_wait).await? else {
        return Ok(Attempt::Done(()));
    };
    txn.put(key.clone(), row);
    repeat_if_unknown(finish(txn, "checks").await)
}
