//! The notice in a bucket that a run is deleting files whose names can be written again.
//!
//! A lease's end says when a run's deletions have arrived, but only to those who share its rows, and only if their clock has not
//! jumped ahead. The notice tells the same to a restored installation too, by the bucket's clock alone. A run writes it before it
//! asks for a permit, and a take-over reads it after it has withdrawn all permits, so one of them notices the other.

use std::time::Duration;

use braid_boxed::boxed;
use braid_types::{Code, Error, Reason, Result};
use tokio::time::Instant;

use super::lease::{JobRow, Lease};
use crate::context::Context;
use crate::record::RepositoryRecord;

/// A notice is written anew after this part of a lease's lifetime.
const RENEWALS: u32 = 10;

#[boxed]
impl<R: JobRow> Lease<R> {
    /// Makes sure that a fresh notice covers the next [deletion](Self::delete).
    pub async fn announce_deletion(&self, context: &Context, repository: &RepositoryRecord) -> Result<()> {
        let (noticed, now) = (self.term.lock().noticed, Instant::now());
        if noticed.is_some_and(|noticed| now - noticed < self.lifetime(context) / RENEWALS) {
            return Ok(());
        }
        match context.parts.storage.set_deletion_notice(&repository.storage_namespace, true).await {
            Err(error) if error.is_retryable() || error.may_have_happened() => return Err(error),
            // A bucket that is full must still be emptied.
            Err(error) => tracing::warn!(repository = %repository.name, %error, "deleting without a notice"),
            Ok(()) => {}
        }
        self.term.lock().noticed = Some(now);
        Ok(())
    }

    /// Removes this run's notice, unless a deletion may still arrive. A notice that is left only ages.
    pub async fn withdraw_notice(&self, context: &Context, repository: &RepositoryRecord) {
        let has_notice = !self.is_deleting() && self.term.lock().noticed.take().is_some();
        if has_notice
            && let Err(error) =
                context.parts.storage.set_deletion_notice(&repository.storage_namespace, false).await
        {
            tracing::debug!(repository = %repository.name, %error, "a notice of deletions is left");
        }
    }

    /// Counts the deletions of earlier runs as this run's, so that it [waits](Self::settle) for them too.
    pub async fn inherit_deletions(&self, context: &Context, repository: &RepositoryRecord) -> Result<()> {
        let rest = get_remaining_notice(context, repository, self.lifetime(context)).await?;
        let mut term = self.term.lock();
        term.unsettled_until = term.unsettled_until.max(Some(Instant::now() + rest));
        Ok(())
    }
}

/// Returns for how long the announced deletions of a run with this `lifetime` may still arrive.
#[boxed]
pub(crate) async fn get_remaining_notice(
    context: &Context,
    repository: &RepositoryRecord,
    lifetime: Duration,
) -> Result<Duration> {
    let age =
        context.parts.storage.age_of_deletion_notice(&repository.storage_namespace, context.random()).await?;
    Ok(age.map_or(Duration::ZERO, |age| lifetime.saturating_sub(age)))
}

/// Fails while a deletion by another installation may still arrive.
#[boxed]
pub async fn refuse_announced_deletions(context: &Context, repository: &RepositoryRecord) -> Result<()> {
    let rest = get_remaining_notice(context, repository, context.settings.lease_lifetime).await?;
    if rest.is_zero() {
        return Ok(());
    }
    let name = repository.name.as_str();
    let message = format!(
        "deletions by the previous primary in repository '{name}' may still reach the bucket: try again in {} seconds",
        rest.as_secs() + 1
    );
    Err(Error::new(Code::Busy, name, message).with_reason(Reason::CollectionRunning))
}
