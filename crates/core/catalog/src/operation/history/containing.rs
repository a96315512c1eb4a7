//! The commits that contain some data, under any path.

use std::cmp::Reverse;
use std::collections::HashMap;
use std::sync::Arc;

use braid_kv::Prefetch;
use braid_packs::{Fingerprint, PathSpan, Rank};
use braid_types::{Commit, CommitId, RepositoryName, Result};
use futures::Stream;

use super::changes::unpacked_commits;
use crate::context::Context;
use crate::graph::Commits;
use crate::guards::gc::is_collected;
use crate::guards::packed::{ignore_damaged_packs, open_packs};
use crate::operation::history::changes::open_changes;
use crate::operation::history::witness_trees::load_witness_trees;
use crate::record::gc::GcKey;
use crate::record::{self, RepositoryRecord};
use crate::transaction::commits::{ReadAhead, RepositoryCommits};
use crate::transaction::lazy_snapshot::LazySnapshot;
use crate::transaction::load::load_repository;

/// Number of the commits found that are read together.
const BATCH: usize = 128;

/// Returns all commits with an object of this content, in the order of a log, whether a ref reaches them or not.
pub fn find_commits_containing(
    context: &Context,
    name: RepositoryName,
    content: Fingerprint,
) -> impl Stream<Item = Result<(CommitId, Arc<Commit>)>> + Send + use<> {
    let context = context.clone();
    async_stream::try_stream! {
        let repository = load_repository(&context.snapshot().await?, &name).await?;
        let found = Box::pin(find_containing(&context, &repository, &content)).await?;
        let snapshot = context.snapshot().await?;
        let ids: Vec<_> = found.into_iter().rev().map(|(_, _, Reverse(id))| id).collect();
        for ids in ids.chunks(BATCH) {
            let snapshot = rows_of(&repository, ids).snapshot(Arc::clone(&snapshot)).await?;
            for id in ids {
                // The packs of a restored repository may have commits that were made after its dump.
                let is_known = snapshot.get(&record::commit::key(&repository.id, id)).await?.is_some();
                if !is_known || is_collected(&snapshot, &repository, id).await? {
                    continue;
                }
                yield (*id, context.load_commit(&snapshot, &repository, id).await?);
            }
        }
    }
}

/// A commit's number of copies is its first parent's plus those that it added.
async fn find_containing(
    context: &Context,
    repository: &RepositoryRecord,
    content: &Fingerprint,
) -> Result<Vec<Rank>> {
    let (mut found, mut graph) = (HashMap::new(), None);
    let trees = load_witness_trees(context, repository).await?;
    // Trees have the same answer, since collected commits are left out.
    if let Ok(Some(packs)) = open_packs(context, &context.snapshot().await?, repository, &[]).await
        && let Ok(Some(copies)) =
            ignore_damaged_packs(context, repository, packs.manifest(), packs.copies(&trees, content).await)
                .await
    {
        let packed = graph.insert(Arc::clone(packs.graph()));
        for (position, copies) in packed.positions().zip(copies).filter(|(_, copies)| *copies > 0) {
            found.insert(packed.id(position), (packed.rank(position), copies));
        }
    }
    let unpacked =
        unpacked_commits(&context.snapshot().await?, repository, graph.as_deref(), |_, _, _| Ok(())).await?;
    let ahead = ReadAhead::of(unpacked.iter().map(|(_, _, Reverse(id))| *id));
    for rank @ (_, _, Reverse(id)) in unpacked {
        // The changes then find their commit in the cache.
        let snapshot = LazySnapshot::new(context);
        RepositoryCommits::new(context, &snapshot, repository).continuing(&ahead).commit(&id).await?;
        let mut changes = open_changes(context, repository, id, PathSpan::default()).await?;
        let parent = changes.commit.parents.first().and_then(|parent| found.get(parent));
        let mut copies = parent.map_or(0, |(_, copies)| *copies);
        while let Some(change) = changes.next().await? {
            copies += change.copies_added(content);
        }
        if copies > 0 {
            found.insert(id, (rank, copies));
        }
    }
    let mut ranks: Vec<Rank> = found.into_values().map(|(rank, _)| rank).collect();
    ranks.sort_unstable();
    Ok(ranks)
}

/// Returns the rows of commits, and those that tell whether they were collected.
fn rows_of(repository: &RepositoryRecord, ids: &[CommitId]) -> Prefetch {
    Prefetch::keys(ids.iter().map(|id| record::commit::key(&repository.id, id)))
        .and_keys(ids.iter().map(|id| GcKey::Expiry.key(&repository.id, id.as_bytes())))
}
