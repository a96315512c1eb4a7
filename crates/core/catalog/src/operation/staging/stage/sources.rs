//! Sources of copies: their locations, and the values of committed ones.

use std::collections::{BTreeMap, HashMap};

use braid_tree::Value;
use braid_types::{
    BranchName, Code, CommitId, Error, ObjectPath, RefExpression, RefKind, Result, TagName, limits,
};
use bytes::Bytes;
use futures::{StreamExt, stream};

use super::StagedOperation;
use super::staging::StagingTransaction;
use super::write_batch::WriteBatch;
use crate::context::Context;
use crate::guards::gc::load_live_tree;
use crate::guards::resolution::resolve;
use crate::model::branch_address::BranchAddress;
use crate::record::{self, RepositoryRecord};
use crate::scope::Scope;
use crate::transaction::attempt::build_lost_race_error;
use crate::transaction::load::load_repository;
use crate::transaction::resolve::{ResolvedExpression, look_up};
use crate::view::View;

/// Maximum number of ranges read concurrently for the copies of one batch.
const PARALLEL_LOOKUPS: usize = 16;

/// The location of a copy's source.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Source {
    /// On the branch with this index, including the effects of earlier operations.
    Staged(usize),
    /// In a commit.
    Committed,
}

/// The committed sources of a batch, as its transaction sees them.
#[derive(Debug, Default)]
pub(super) struct Committed {
    /// By the index of the operation.
    values: HashMap<usize, Result<Option<Value>>>,
    /// Keys of the refs that the batch depends on. A concurrent update of one conflicts with the batch.
    refs: Vec<Bytes>,
}

/// A commit in which sources are looked up, or the error from resolving it.
struct At {
    view: Result<View>,
    refs: Vec<Bytes>,
}

impl Committed {
    /// Returns the source of the copy with this index, if there is one.
    pub(super) fn value(&self, index: usize) -> Result<Option<Value>> {
        self.values.get(&index).expect("every committed source was read").clone()
    }

    /// Returns the keys of the refs that the batch depends on.
    pub(super) fn refs(&self) -> &[Bytes] {
        &self.refs
    }
}

/// Finds the source refs that name branches with their staged changes, and adds those branches to the
/// batch, so that their lanes are taken before its transaction begins. Unknown refs are left for the
/// transaction to reject, since the request may already have completed.
///
/// # Errors
/// [`Code::LimitExceeded`] when there are too many branches.
pub(super) async fn place_sources(
    context: &Context,
    scope: &dyn Scope,
    batch: &mut WriteBatch,
) -> Result<()> {
    let named = named(batch);
    let Some((on, first)) = named.keys().next() else { return Ok(()) };
    // Copies usually name one ref, without a suffix.
    let snapshot = context.ref_snapshot(&batch.branches[*on].repository, first).await?;
    for ((on, text), copies) in named {
        let at = batch.branches[on].clone();
        let resolved = async {
            let repository = load_repository(&snapshot, &at.repository).await?;
            resolve(context, scope, &snapshot, &repository, &RefExpression::parse(&text)?).await
        };
        let source = match resolved.await {
            Ok(resolved) if resolved.direct_name.is_some() => pin(batch, &copies, resolved.commit)?,
            Ok(resolved) => place(batch, &at, &resolved)?,
            Err(error) if error.is_retryable() || error.code() == Code::PermissionDenied => {
                return Err(error);
            }
            Err(_) => Source::Committed,
        };
        batch.sources.extend(copies.into_iter().map(|index| (index, source)));
    }
    Ok(())
}

/// Groups copies by their source ref, paired with one branch of its repository.
fn named(batch: &WriteBatch) -> BTreeMap<(usize, String), Vec<usize>> {
    let mut first_on = HashMap::new();
    let mut named: BTreeMap<_, Vec<usize>> = BTreeMap::new();
    for (index, placed) in batch.operations.iter().enumerate() {
        if let Some((reference, _)) = reference(&placed.what) {
            let on = *first_on.entry(&batch.branches[placed.on].repository).or_insert(placed.on);
            named.entry((on, reference.text().to_owned())).or_default().push(index);
        }
    }
    named
}

fn reference(operation: &StagedOperation) -> Option<(&RefExpression, &ObjectPath)> {
    match operation {
        StagedOperation::Copy { source, .. } | StagedOperation::CopyData { source, .. } => {
            source.reference.as_ref().map(|reference| (reference, &source.path))
        }
        _ => None,
    }
}

/// Makes copies name their commit by its id. The transaction is shared, so it cannot ask whether the caller may have another.
fn pin(batch: &mut WriteBatch, copies: &[usize], commit: CommitId) -> Result<Source> {
    let id = RefExpression::parse(&commit.to_hex())?;
    for index in copies {
        if let StagedOperation::Copy { source, .. } | StagedOperation::CopyData { source, .. } =
            &mut batch.operations[*index].what
        {
            source.reference = Some(id.clone());
        }
    }
    Ok(Source::Committed)
}

/// Returns the source location for a ref, and adds its branch, if any, to the batch.
fn place(batch: &mut WriteBatch, beside: &BranchAddress, resolved: &ResolvedExpression) -> Result<Source> {
    let (Some((branch, _)), true) = (&resolved.branch, resolved.staged_branch().is_some()) else {
        return Ok(Source::Committed);
    };
    let at = BranchAddress::new(&beside.repository, branch);
    if let Some(on) = batch.branches.iter().position(|branch| *branch == at) {
        return Ok(Source::Staged(on));
    }
    let most = limits::TRANSACTION_BRANCHES;
    if batch.branches.len() == most {
        let message =
            format!("a transaction can use at most {most} branches, including those that it copies from");
        return Err(Error::new(Code::LimitExceeded, "branches", message));
    }
    batch.branches.push(at);
    batch.pins.push(None);
    Ok(Source::Staged(batch.branches.len() - 1))
}

/// Reads the committed sources of a batch in its transaction.
pub(super) async fn read_committed(
    context: &Context,
    staging: &StagingTransaction,
    batch: &WriteBatch,
) -> Committed {
    let mut found = Committed::default();
    let mut commits: BTreeMap<(usize, &str), Vec<(usize, &ObjectPath)>> = BTreeMap::new();
    for (&index, source) in &batch.sources {
        let placed = &batch.operations[index];
        if let (Source::Committed, Some((reference, path))) = (source, reference(&placed.what)) {
            commits.entry((placed.on, reference.text())).or_default().push((index, path));
        }
    }
    for ((on, text), copies) in commits {
        let at = commit_at(context, staging, &staging.branches[on].repository, text).await;
        found.refs.extend(at.refs);
        let look_up = |(index, path): (usize, &ObjectPath)| {
            let (view, path) = (&at.view, path.clone());
            async move {
                let value = match view {
                    Ok(view) => view.get(&staging.txn, path.as_bytes()).await,
                    Err(error) => Err(error.clone()),
                };
                (index, value.map(|record| record.map(|record| record.value)))
            }
        };
        let values: Vec<_> =
            stream::iter(copies).map(look_up).buffer_unordered(PARALLEL_LOOKUPS).collect().await;
        found.values.extend(values);
    }
    found
}

async fn commit_at(
    context: &Context,
    staging: &StagingTransaction,
    repository: &RepositoryRecord,
    text: &str,
) -> At {
    let mut refs = Vec::new();
    let view = async {
        let reference = RefExpression::parse(text)?;
        let resolved = look_up(context, &staging.txn, repository, &reference).await?;
        if resolved.staged_branch().is_some() || resolved.direct_name.is_some() {
            // The name has changed its meaning. The next attempt takes a lane of its branch, or pins its commit.
            return Err(build_lost_race_error(text));
        }
        refs = relied_on(repository, &reference, resolved.kind);
        let tree = load_live_tree(context, &staging.txn, repository, &resolved.commit).await?;
        Ok(View::committed(tree, context.ranges(repository).await?))
    };
    let view = view.await;
    At { view, refs }
}

/// Returns the keys of an expression's base ref, if that can move.
fn relied_on(repository: &RepositoryRecord, reference: &RefExpression, kind: RefKind) -> Vec<Bytes> {
    let branch =
        |name: &str| BranchName::new(name).ok().map(|name| record::branch::key(&repository.id, &name));
    let tag = |name: &str| TagName::new(name).ok().map(|name| record::tag::key(&repository.id, &name));
    match kind {
        RefKind::Branch => branch(reference.base()).into_iter().collect(),
        RefKind::Tag => tag(reference.base()).into_iter().collect(),
        RefKind::Commit => Vec::new(),
    }
}
