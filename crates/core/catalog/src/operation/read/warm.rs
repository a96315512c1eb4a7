//! Cache warming for the committed ranges under a prefix.

use braid_boxed::boxed;
use braid_tree::{Bounds, ranges_within};
use braid_types::{PathPrefix, RefExpression, RepositoryName, Result};
use futures::stream::{self, StreamExt, TryStreamExt};

use crate::context::Context;
use crate::operation::read::open::open_view;
use crate::scope::Scope;
use crate::transaction::load::load_repository;

/// Number of ranges loaded concurrently.
const AT_ONCE: usize = 16;

/// Loads the committed ranges that have paths under `prefix` into the workers' cache, or into this
/// process's if there are no workers. Returns their number.
#[boxed]
pub async fn warm_ranges(
    context: &Context,
    scope: &dyn Scope,
    repository: &RepositoryName,
    reference: &RefExpression,
    prefix: &PathPrefix,
) -> Result<u64> {
    let snapshot = context.snapshot().await?;
    let repository = load_repository(&snapshot, repository).await?;
    let view = open_view(context, scope, &snapshot, &repository, reference).await?;
    let under = ranges_within(&*view.ranges, view.stack.base, Bounds::under(prefix.as_bytes())).await?;
    let wanted: Vec<_> = under.into_iter().map(|range| range.id).collect();
    let bring = async |id| view.ranges.prefetch(&id).await;
    stream::iter(wanted.iter().copied())
        .map(bring)
        .buffer_unordered(AT_ONCE)
        .try_for_each(async |()| Ok(()))
        .await?;
    Ok(wanted.len() as u64)
}
