//! Garbage collection of old versions in the key-value store.

use braid_boxed::boxed;
use braid_catalog::extend::{BackgroundTask, Context, finish, take_lease};
use braid_types::Result;

/// Discards the versions that are past the key-value store's retention, unless another node has this
/// task. Returns whether it ran here. A clustered store does not do this by itself.
#[boxed]
pub async fn collect_garbage(context: &Context) -> Result<bool> {
    let Some(lease) = take_lease(context, BackgroundTask::OldVersions).await? else {
        return Ok(false);
    };
    let mut txn = context.begin().await?;
    lease.check(&mut *txn).await?;
    finish(txn, "garbage").await?.into_result()?;
    // Concurrent runs are harmless: the store's cutoff only advances.
    context.parts.kv.collect_garbage().await?;
    Ok(true)
}
