//! Opening a ref for a read of its objects, in at most one round trip if this process has read it before.
//!
//! Under a [lease](crate::context::read_lease), a full commit id or a tag needs no request, and a branch needs no repository row.
//! The row of a branch always comes from a state that was read after the reader arrived. Readers of a [clean one](crate::operation::read::clean_branch) share that.
//!
//! A local store has no round trips to save. There, a ref whose rows are unchanged is [not decoded again](crate::context::opened_refs).

use std::sync::Arc;

use braid_boxed::boxed;
use braid_kv::{Prefetch, Snapshot};
use braid_tree::TreeId;
use braid_types::{BranchName, CommitId, RefExpression, RefKind, RepositoryName, Result, TagName};

use crate::context::Context;
use crate::context::opened_refs::{OpenedRef, RecordingReads};
use crate::context::read_lease::{KnownRef, ReadLeases, RefTarget};
use crate::context::shared_reads::Arrival;
use crate::guards::gc::load_live_tree;
use crate::guards::resolution::resolve;
use crate::operation::layers::flatten::create_deletion_alarm;
use crate::operation::read::clean_branch::share_clean_branch;
use crate::record::gc::GcKey;
use crate::record::{self, RepositoryRecord, RepositoryState};
use crate::scope::Scope;
use crate::transaction::attempt::finish;
use crate::transaction::load::{load_repository, reload_repository};
use crate::transaction::resolve::ResolvedExpression;
use crate::view::{Reads, View};

/// A ref, and what will be read there first.
#[derive(Clone, Copy)]
pub(super) struct RefRead<'a> {
    pub(super) repository: &'a RepositoryName,
    pub(super) reference: &'a RefExpression,
    /// The paths that will be looked up.
    pub(super) paths: &'a [&'a str],
    /// The prefix that will be listed.
    pub(super) listed: Option<&'a [u8]>,
    /// The path after which that begins; empty for its start.
    pub(super) after: &'a [u8],
    /// When the reader arrived, if it has waited since.
    pub(super) arrival: Option<Arrival>,
}

impl<'a> RefRead<'a> {
    /// Returns a read that looks up these paths.
    pub(super) fn of(
        repository: &'a RepositoryName,
        reference: &'a RefExpression,
        paths: &'a [&'a str],
    ) -> Self {
        Self { repository, reference, paths, listed: None, after: &[], arrival: None }
    }
}

/// One state of a ref.
pub(super) struct OpenRef {
    pub(super) snapshot: Arc<dyn Snapshot>,
    pub(super) repository: Arc<RepositoryRecord>,
    pub(super) view: View,
    /// The commit, or the head of the branch. A side of a diff has none.
    pub(super) head: Option<CommitId>,
    /// The time of the branch's last hard reset, in Unix seconds.
    pub(super) reset_at: Option<i64>,
    /// Whether the snapshot may be older than the request, and so must serve no other ref.
    pub(super) is_remembered: bool,
}

/// An open ref, and what it resolved to. That is `None` for a prepared commit, which expires by itself, and for the prefix of an
/// id, which a new ref or commit can take.
type ResolvedOpenRef = (OpenRef, Option<RefTarget>);

impl OpenRef {
    fn new(snapshot: Arc<dyn Snapshot>, OpenedRef { repository, view, head, reset_at }: OpenedRef) -> Self {
        Self { snapshot, repository, view, head: Some(head), reset_at, is_remembered: false }
    }
}

/// Opens a ref in the `pinned` state, or else in the newest.
pub(super) async fn open_ref(
    context: &Context,
    scope: &dyn Scope,
    read: RefRead<'_>,
    pinned: Option<Arc<dyn Snapshot>>,
) -> Result<OpenRef> {
    if context.parts.kv.is_remote() {
        return open_remote(context, scope, read, pinned).await;
    }
    let snapshot = context.or_newest(pinned).await?;
    let opened = match context.opened_refs.find(&snapshot, read.repository, read.reference.text()).await? {
        Some(opened) => opened,
        None => open_local(context, scope, &snapshot, read).await?,
    };
    Ok(OpenRef::new(snapshot, opened))
}

/// Opens a ref from its rows, and keeps it for the next read.
#[boxed]
async fn open_local(
    context: &Context,
    scope: &dyn Scope,
    reads: &dyn Reads,
    read: RefRead<'_>,
) -> Result<OpenedRef> {
    let reads = RecordingReads::new(reads);
    let repository = Arc::new(load_repository(&reads, read.repository).await?);
    let (opened, resolved) = open_at(context, scope, &reads, repository, read.reference, None).await?;
    // These depend on the time, or on the caller.
    let must_resolve_again = resolved.is_prepared || resolved.direct_name.is_some();
    // Each read of such a branch asks for its fold.
    let awaits_fold =
        resolved.branch.is_some_and(|(_, branch)| branch.has_many_layers(context.settings.fold_layers));
    if let Some(rows) = reads.into_rows().filter(|_| !must_resolve_again && !awaits_fold) {
        context.opened_refs.keep(read.reference.text(), rows, opened.clone());
    }
    Ok(opened)
}

#[boxed]
async fn open_remote(
    context: &Context,
    scope: &dyn Scope,
    read: RefRead<'_>,
    pinned: Option<Arc<dyn Snapshot>>,
) -> Result<OpenRef> {
    let key = ReadLeases::key(read.repository, read.reference);
    let began = pinned.is_none().then(|| context.moment());
    let known = context.read_leases.get(&key, began);
    if let Some(known) = &known
        && let Some((snapshot, tree)) = remembered_commit(known, pinned.as_ref())
    {
        let repository = Arc::clone(&known.target.repository);
        let view = View::committed(tree, context.ranges(&repository).await?);
        let head = known.target.commit.map(|(id, _)| id);
        return Ok(OpenRef { snapshot, repository, view, head, reset_at: None, is_remembered: true });
    }
    let last = known.as_ref().map(|known| &known.target);
    if let Some(known) = known.as_ref().filter(|known| can_skip_repository(known, read.reference)) {
        if let Some((snapshot, opened)) =
            share_clean_branch(context, known, read.reference, read.arrival).await?
        {
            return Ok(OpenRef::new(snapshot, opened));
        }
        match open_in(context, scope, read_ahead(context, None, read, last, true).await?, read, last, true)
            .await
        {
            Ok((open, Some(_))) => return Ok(open),
            Err(error) if error.is_retryable() => return Err(error),
            // A restore replaces an empty repository without a wait, but deletes its only ref.
            _ => {}
        }
    }
    let snapshot = read_ahead(context, pinned, read, last, false).await?;
    let opened = open_in(context, scope, Arc::clone(&snapshot), read, last, false).await;
    match &opened {
        Ok((open, Some(target))) => {
            let is_abandoned = context.read_leases.note(&key, target.clone(), snapshot, began);
            if is_abandoned && let Err(error) = resume_leases(context, &open.repository).await {
                tracing::debug!(%error, "read leases stay suspended");
            }
        }
        Err(error) if error.is_retryable() => {}
        _ => context.read_leases.forget(&key),
    }
    Ok(opened?.0)
}

/// Like [`open_ref`], for a read that may be streamed.
pub(super) async fn open_streamed_ref(
    context: &Context,
    scope: &dyn Scope,
    read: RefRead<'_>,
) -> Result<OpenRef> {
    let open = open_ref(context, scope, read, context.chosen_snapshot(scope).await?).await?;
    context.note_stream_snapshot(scope, open.snapshot.timestamp(), !open.is_remembered).await?;
    Ok(open)
}

/// Returns the view for object reads at `reference`.
pub async fn open_view(
    context: &Context,
    scope: &dyn Scope,
    snapshot: &Arc<dyn Snapshot>,
    repository: &RepositoryRecord,
    reference: &RefExpression,
) -> Result<View> {
    let resolved = resolve(context, scope, snapshot, repository, reference).await?;
    build_view(context, snapshot, repository, &resolved, None).await
}

/// Returns the `pinned` state or else the newest, with the rows that the ref's `last` target predicts.
async fn read_ahead(
    context: &Context,
    pinned: Option<Arc<dyn Snapshot>>,
    read: RefRead<'_>,
    last: Option<&RefTarget>,
    is_leased: bool,
) -> Result<Arc<dyn Snapshot>> {
    match (predict_rows(context, read, last, is_leased), pinned) {
        (None, pinned) => context.or_newest(pinned).await,
        (Some(rows), None) => context.snapshot_with(rows).await,
        (Some(rows), Some(pinned)) => Ok(rows.snapshot(pinned).await?),
    }
}

/// Resolves a ref in a snapshot. What it resolved to `last` saves some rows if it `is_leased`.
async fn open_in(
    context: &Context,
    scope: &dyn Scope,
    snapshot: Arc<dyn Snapshot>,
    read: RefRead<'_>,
    last: Option<&RefTarget>,
    is_leased: bool,
) -> Result<ResolvedOpenRef> {
    let leased = last.filter(|_| is_leased);
    let repository = match leased {
        Some(leased) => Arc::clone(&leased.repository),
        None => Arc::new(load_repository(&snapshot, read.repository).await?),
    };
    let (opened, resolved) = open_at(context, scope, &snapshot, repository, read.reference, leased).await?;
    let is_prefix = resolved.kind == RefKind::Commit && CommitId::spelled_by(read.reference.base()).is_none();
    let is_fixed = match resolved.kind {
        RefKind::Commit => true,
        RefKind::Tag if context.read_leases.are_granted() && resolved.direct_name.is_none() => {
            is_leased_tag(&snapshot, &opened.repository, read.reference.base()).await?
        }
        _ => false,
    };
    let target = (!is_prefix && !resolved.is_prepared).then(|| RefTarget {
        repository: Arc::clone(&opened.repository),
        kind: resolved.kind,
        commit: resolved.staged_branch().is_none().then_some((resolved.commit, opened.view.stack.base)),
        is_fixed,
    });
    Ok((OpenRef::new(snapshot, opened), target))
}

async fn open_at(
    context: &Context,
    scope: &dyn Scope,
    reads: &dyn Reads,
    repository: Arc<RepositoryRecord>,
    reference: &RefExpression,
    leased: Option<&RefTarget>,
) -> Result<(OpenedRef, ResolvedExpression)> {
    let resolved = resolve(context, scope, reads, &repository, reference).await?;
    let view = build_view(context, reads, &repository, &resolved, leased).await?;
    let reset_at = resolved.branch.as_ref().and_then(|(_, branch)| branch.reset_at);
    Ok((OpenedRef { repository, view, head: resolved.commit, reset_at }, resolved))
}

async fn build_view(
    context: &Context,
    reads: &dyn Reads,
    repository: &RepositoryRecord,
    resolved: &ResolvedExpression,
    leased: Option<&RefTarget>,
) -> Result<View> {
    match &resolved.branch {
        // A leased row must not replace a newer one in the hints.
        Some((name, branch)) if leased.is_some() => {
            context.hints().note_branch(repository, name, branch);
        }
        Some((name, branch)) if context.parts.kv.is_remote() => {
            context.hints().note(repository, name, branch);
        }
        Some((name, branch)) => context.hints().note_layers(repository, name, branch),
        None => {}
    }
    let ranges = context.ranges(repository).await?;
    if let Some((name, branch)) = resolved.staged_branch().and(resolved.branch.as_ref()) {
        return Ok(add_deletion_alarm(context, View::staged(branch, ranges), repository, name));
    }
    let tree = match leased.and_then(|leased| leased.commit) {
        Some((id, tree)) if id == resolved.commit => tree,
        _ => load_live_tree(context, reads, repository, &resolved.commit).await?,
    };
    Ok(View::committed(tree, ranges))
}

/// Lets the view of a branch ask for a fold, unless the repository is read-only.
pub(super) fn add_deletion_alarm(
    context: &Context,
    view: View,
    repository: &RepositoryRecord,
    name: &BranchName,
) -> View {
    match repository.state {
        RepositoryState::Active => view.with_alarm(create_deletion_alarm(context, &repository.name, name)),
        _ => view,
    }
}

/// Returns the rows that a read will probably need, if its repository is known.
fn predict_rows(
    context: &Context,
    read: RefRead<'_>,
    last: Option<&RefTarget>,
    is_leased: bool,
) -> Option<Prefetch> {
    let repository = last.map(|last| Arc::clone(&last.repository));
    let repository = repository.or_else(|| context.known_repository(read.repository))?;
    let (id, base, commit) = (&repository.id, read.reference.base(), last.and_then(|last| last.commit));
    let mut keys = Vec::with_capacity(read.paths.len() + 3);
    if !is_leased {
        let expiry = |(commit, _): (CommitId, TreeId)| GcKey::Expiry.key(id, commit.as_bytes());
        keys.push(record::repository::key(read.repository));
        keys.extend(commit.filter(|_| repository.gc_epoch > 0).map(expiry));
    }
    keys.extend(CommitId::spelled_by(base).map(|commit| record::commit::key(id, &commit)));
    match last.map(|last| last.kind) {
        Some(RefKind::Commit) => return Some(Prefetch::keys(keys)),
        Some(RefKind::Tag) => keys.extend(TagName::new(base).map(|tag| record::tag::key(id, &tag))),
        _ => {}
    }
    // A branch takes precedence over a tag, so a tag needs this row too.
    let branch = BranchName::new(base).ok();
    keys.extend(branch.iter().map(|branch| record::branch::key(id, branch)));
    let hint =
        branch.filter(|_| commit.is_none()).and_then(|branch| context.hints().of(read.repository, &branch));
    let Some(hint) = hint else { return Some(Prefetch::keys(keys)) };
    keys.extend(read.paths.iter().flat_map(|path| hint.staged_keys(path.as_bytes())));
    Some(
        Prefetch::keys(keys)
            .scans(read.listed.into_iter().flat_map(|prefix| hint.later_pages(prefix, read.after))),
    )
}

/// Ends a suspension of leases. That is safe at any time: a deletion that still runs then suspends them again.
#[boxed]
async fn resume_leases(context: &Context, repository: &RepositoryRecord) -> Result<()> {
    let mut txn = context.begin().await?;
    let resumed = RepositoryRecord { lease_suspension: None, ..reload_repository(&txn, repository).await? };
    txn.put(record::repository::key(&repository.name), resumed.encode());
    finish(txn, repository.name.as_str()).await?.into_result()
}

/// Returns whether readers may rely on a tag. A new commit could take the place of one that is named like an id.
async fn is_leased_tag(reads: &dyn Reads, repository: &RepositoryRecord, name: &str) -> Result<bool> {
    let row = reads.get(&record::tag::key_of(&repository.id, name)).await?;
    let suspension = row.map(|row| record::tag::decode_suspension(&row)).transpose()?;
    Ok(suspension == Some(None) && CommitId::spelled_by(name).is_none())
}

/// Returns the tree of a full commit id or a tag, and a state that has it, if both are known without a request.
///
/// The empty tree is left out, because a restore replaces an empty repository without a wait.
fn remembered_commit(
    known: &KnownRef,
    pinned: Option<&Arc<dyn Snapshot>>,
) -> Option<(Arc<dyn Snapshot>, TreeId)> {
    let (_, tree) = known.target.commit.filter(|(_, tree)| known.target.is_fixed && tree.is_some())?;
    let was_found_at = |at| match known.target.kind {
        RefKind::Commit => known.found_in.contains(&at),
        // Between two reads, a tag may have named another commit.
        _ => [*known.found_in.start(), *known.found_in.end()].contains(&at),
    };
    let pinned = pinned.filter(|pinned| was_found_at(pinned.timestamp()));
    Some((Arc::clone(pinned.or(known.leased.as_ref())?), tree))
}

/// Returns whether the lease on the repository's row covers a read of this ref.
fn can_skip_repository(known: &KnownRef, reference: &RefExpression) -> bool {
    known.leased.is_some() && CommitId::spelled_by(reference.base()).is_none()
}
