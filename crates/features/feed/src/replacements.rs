//! Whether a path has had other data, by the newest events. Nothing else can tell: a staged version that was reset, or renamed
//! away, leaves no trace in entries or commits.

use braid_boxed::boxed;
use braid_catalog::SystemScope;
use braid_catalog::extend::{Context, load_live_tree, load_repository, resolve};
use braid_tree::lookup;
use braid_types::{
    CommitId, Entry, Event, EventKind, ObjectPath, RefExpression, RefKind, RepositoryName, Result, Time, View,
};
use futures::{StreamExt, TryStreamExt, future, stream};

use crate::read::read_recent_events;

/// Maximum number of former heads in which the path is looked up.
const FORMER_HEADS: usize = 4_096;
/// Number of them that are read concurrently.
const LOOKUPS: usize = 32;
/// Maximum number of events that are searched.
const RECENT: u64 = 500_000;

/// Returns whether it is certain that a path has had no other data than that of `entry` since a time.
#[boxed]
pub async fn has_had_only(
    context: &Context,
    repository: &RepositoryName,
    reference: &RefExpression,
    path: &ObjectPath,
    entry: &Entry,
    since: Time,
) -> Result<bool> {
    let snapshot = context.snapshot().await?;
    let repository = load_repository(&snapshot, repository).await?;
    if resolve(context, &SystemScope, &snapshot, &repository, reference).await?.kind == RefKind::Commit {
        return Ok(true);
    }
    // The event of a restore names no ref.
    let refs = [reference.base(), reference.text(), ""];
    // Later events do not change a ref as of a time. An event is dated just after its entry in the reflog.
    let last_second = reference.as_of()?.map_or(i64::MAX, |time| time.seconds + 1);
    let matters = |event: &Event| {
        refs.contains(&&*event.reference)
            && event.time.seconds <= last_second
            && former_heads(std::slice::from_ref(event), reference, path.as_str(), entry)
                .is_none_or(|heads| !heads.is_empty())
    };
    let (events, is_complete) = read_recent_events(context, &repository, since, RECENT, &matters).await?;
    let heads = former_heads(&events, reference, path.as_str(), entry);
    let Some(heads) = heads.filter(|heads| is_complete && heads.len() <= FORMER_HEADS) else {
        return Ok(false);
    };
    let (snapshot, ranges) = (context.snapshot().await?, context.ranges(&repository).await?);
    let (snapshot, ranges, repository) = (&snapshot, &*ranges, &repository);
    let mut lookups = Vec::with_capacity(heads.len());
    for head in heads {
        lookups.push(async move {
            let tree = load_live_tree(context, snapshot, repository, &head).await?;
            let Some(former) = lookup(ranges, tree, path.as_bytes()).await? else { return Ok(true) };
            Result::<bool>::Ok(former.entry()?.has_data_of(entry))
        });
    }
    stream::iter(lookups).buffer_unordered(LOOKUPS).try_all(future::ready).await
}

/// Returns the commits in which the path may have had other data, or `None` if the events themselves leave that possible.
fn former_heads(
    events: &[Event],
    reference: &RefExpression,
    path: &str,
    entry: &Entry,
) -> Option<Vec<CommitId>> {
    use EventKind::*;
    let mut heads = Vec::new();
    for event in events {
        let may_replace = match event.kind {
            BranchCommitted | BranchMerged | BranchMoved if !reference.is_at_head() => true,
            BranchCommitted if reference.view() != View::Committed => false,
            BranchCommitted | BranchMerged | BranchMoved => {
                heads.push(event.old_commit?);
                false
            }
            DirectoryMoved => path.starts_with(&event.path) || path.starts_with(&event.source),
            DirectoryDeleted | DirectoryReplaced => path.starts_with(&event.path),
            BranchReset | BranchDeleted | TagDeleted | FeedIncomplete | Unknown => true,
            _ => {
                event.path == path
                    && event.old.iter().chain(&event.new).any(|other| !other.has_data_of(entry))
            }
        };
        if may_replace {
            return None;
        }
    }
    Some(heads)
}
