//! The change log of a staging token is removed with the token, so the feed must have all of it before that.

use std::collections::HashSet;

use braid_boxed::boxed;
use braid_catalog::RepositoryState;
use braid_catalog::extend::{Context, load_feed_head, load_repositories, pending_changes};
use braid_kv::ScanOptions;
use braid_types::{RepositoryId, Result, StagingToken};

use crate::sequence::catch_up_feed;

/// Number of queued rows that are searched for the tokens. With more, the feed counts as behind.
const SEARCHED_ROWS: usize = 1000;

/// Returns once the feed has all changes of these dropped tokens, as it usually does already, or their repository is gone.
#[boxed]
pub async fn sequence_dropped(
    context: &Context,
    id: &RepositoryId,
    tokens: &HashSet<StagingToken>,
) -> Result<()> {
    let snapshot = context.snapshot().await?;
    let head = load_feed_head(&snapshot, id).await?;
    let queue = pending_changes::since(id, head.floor.into());
    let queued = snapshot.scan(&queue, ScanOptions::first(SEARCHED_ROWS).keys_only()).await?;
    let mut is_behind = queued.len() == SEARCHED_ROWS;
    for (key, _) in &queued {
        is_behind |= tokens.contains(&pending_changes::parse_key(id, key)?.1.token);
    }
    for lane in &head.watched {
        is_behind |= tokens.contains(&lane.position()?.token);
    }
    if !is_behind {
        return Ok(());
    }
    let repositories = load_repositories(&snapshot).await?;
    match repositories
        .iter()
        .find(|repository| repository.id == *id && repository.state != RepositoryState::Deleting)
    {
        Some(repository) => catch_up_feed(context, repository).await.map(drop),
        None => Ok(()),
    }
}
