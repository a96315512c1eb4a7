//! Blame. An object is attributed to the first commit in the log that has this version of it while none of
//! its parents does.

use std::cmp::Reverse;
use std::sync::Arc;

use braid_packs::{Extent, PathSpan, PrefixRow, Rank, Touch, version_of};
use braid_tree::{Cursor, TreeCursor, key_after};
use braid_types::{
    Code, Commit, CommitId, Error, ObjectPath, PathPrefix, RefExpression, RepositoryName, Result,
};
use bytes::Bytes;
use futures::Stream;

use crate::context::Context;
use crate::graph::{Ancestry, Commits, Walk, rank};
use crate::guards::gc::load_live_tree;
use crate::guards::packed::{ignore_damaged_packs, open_packs};
use crate::guards::resolution::resolve;
use crate::operation::history::changes::open_changes;
use crate::operation::history::witness_trees::load_witness_trees;
use crate::record::RepositoryRecord;
use crate::scope::{OwnedScope, Scope};
use crate::transaction::commits::{ReadAhead, RepositoryCommits};
use crate::transaction::load::load_repository;

/// Number of objects that share one pass over history.
const BATCH: usize = 50_000;

/// An object, and the commit that put it there.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Blamed {
    /// The object's path.
    pub path: ObjectPath,
    /// The commit's id.
    pub id: CommitId,
    /// The commit.
    pub commit: Arc<Commit>,
}

/// A non-empty batch of objects, ordered by path.
struct Batch {
    objects: Vec<Origin>,
    unknown: usize,
}

struct Origin {
    path: Bytes,
    version: i64,
    commit: Option<Rank>,
}

/// Returns the committed objects under `prefix` by path, each with its commit.
pub fn blame(
    context: &Context,
    scope: &dyn Scope,
    name: RepositoryName,
    reference: RefExpression,
    prefix: PathPrefix,
) -> impl Stream<Item = Result<Blamed>> + Send + use<> {
    let (context, scope) =
        (context.clone(), OwnedScope { guard: scope.clone_guard(), ..OwnedScope::system() });
    async_stream::try_stream! {
        let (repository, start, mut cursor) = open_blame(&context, &scope, &name, &reference, &prefix).await?;
        while let Some(mut batch) = Batch::read(&mut cursor, &prefix).await? {
            Box::pin(find_origins(&context, &repository, start, &mut batch)).await?;
            let snapshot = context.snapshot().await?;
            let ahead = ReadAhead::of(batch.origins());
            let commits = RepositoryCommits::new(&context, &snapshot, &repository).continuing(&ahead);
            for origin in batch.objects {
                let (path, id) = origin.found()?;
                yield Blamed { path, id, commit: commits.commit(&id).await? };
            }
        }
    }
}

async fn open_blame(
    context: &Context,
    scope: &dyn Scope,
    name: &RepositoryName,
    reference: &RefExpression,
    prefix: &PathPrefix,
) -> Result<(RepositoryRecord, CommitId, TreeCursor)> {
    let snapshot = context.snapshot().await?;
    let repository = load_repository(&snapshot, name).await?;
    let start =
        resolve(context, scope, &snapshot, &repository, reference).await?.committed(reference)?.commit;
    let tree = load_live_tree(context, &snapshot, &repository, &start).await?;
    let mut cursor = TreeCursor::new(context.ranges(&repository).await?, tree);
    cursor.seek(prefix.as_bytes()).await?;
    Ok((repository, start, cursor))
}

async fn find_origins(
    context: &Context,
    repository: &RepositoryRecord,
    start: CommitId,
    batch: &mut Batch,
) -> Result<()> {
    let snapshot = context.snapshot().await?;
    let commits = RepositoryCommits::new(context, &snapshot, repository);
    let span = batch.span();
    if let Some(packs) = open_packs(context, &snapshot, repository, std::slice::from_ref(&span)).await? {
        let ancestry = Ancestry::of(&commits, packs.graph(), start, false).await?;
        let reached = packs.graph().reachable(&ancestry.frontier, false);
        let visit = |touch: &Touch| {
            if reached[touch.position as usize] && !touch.is_merged {
                batch.note(touch.path(), touch.version, packs.graph().rank(touch.position));
            }
        };
        let extent = |PrefixRow { position, change, .. }: &PrefixRow| {
            let is_origin = reached[*position as usize] && change.is_added && !change.is_merged;
            if is_origin { Extent::All } else { Extent::Nothing }
        };
        let read =
            packs.touches(&load_witness_trees(context, repository).await?, &span, &extent, visit).await;
        if ignore_damaged_packs(context, repository, packs.manifest(), read).await?.is_some() {
            for rank in ancestry.unpacked {
                note_changes(context, repository, rank, batch).await?;
            }
            return Ok(());
        }
        batch.forget();
    }
    let mut walk = Walk::new(&commits, start, false).await?;
    while batch.unknown > 0
        && let Some((id, commit)) = walk.next(&commits).await?
    {
        note_changes(context, repository, rank(id, &commit), batch).await?;
    }
    Ok(())
}

async fn note_changes(
    context: &Context,
    repository: &RepositoryRecord,
    rank @ (_, _, Reverse(id)): Rank,
    batch: &mut Batch,
) -> Result<()> {
    let mut changes = open_changes(context, repository, id, batch.span()).await?;
    while let Some(change) = changes.next().await? {
        if !change.is_merged {
            batch.note(&change.path, change.new.as_ref().map(version_of), rank);
        }
    }
    Ok(())
}

impl Batch {
    async fn read(cursor: &mut TreeCursor, prefix: &PathPrefix) -> Result<Option<Self>> {
        let mut objects = Vec::new();
        while objects.len() < BATCH
            && let Some(record) = cursor.next().await?
            && record.key.starts_with(prefix.as_bytes())
        {
            if ObjectPath::is_shown(&record.key) {
                objects.push(Origin {
                    version: version_of(&record.entry()?),
                    path: record.key,
                    commit: None,
                });
            }
        }
        Ok((!objects.is_empty()).then_some(Self { unknown: objects.len(), objects }))
    }

    /// Returns the commits that were found, in the order of their objects.
    fn origins(&self) -> Vec<CommitId> {
        self.objects.iter().filter_map(|object| object.commit).map(|(_, _, Reverse(id))| id).collect()
    }

    fn span(&self) -> PathSpan {
        PathSpan {
            start: self.objects[0].path.clone(),
            end: self.objects.last().map(|last| key_after(&last.path)),
        }
    }

    /// Notes that a commit wrote this version of a path.
    fn note(&mut self, path: &[u8], version: Option<i64>, commit: Rank) {
        let Ok(place) = self.objects.binary_search_by(|object| object.path[..].cmp(path)) else { return };
        let object = &mut self.objects[place];
        if version == Some(object.version) {
            self.unknown -= usize::from(object.commit.is_none());
            object.commit = object.commit.max(Some(commit));
        }
    }

    fn forget(&mut self) {
        self.unknown = self.objects.len();
        self.objects.iter_mut().for_each(|object| object.commit = None);
    }
}

impl Origin {
    fn found(&self) -> Result<(ObjectPath, CommitId)> {
        let path = ObjectPath::from_key(&self.path);
        let Some((_, _, Reverse(id))) = self.commit else {
            let message =
                format!("no commit wrote '{path}': check the repository with `braid fsck --history`");
            return Err(Error::new(Code::Corrupt, path.as_str(), message));
        };
        Ok((path, id))
    }
}
