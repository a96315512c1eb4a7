//! Attributes of branches and commits. They take effect at once, and the feed has their history.

use std::collections::BTreeMap;

use braid_boxed::boxed;
use braid_kv::{Mode, Prefetch};
use braid_types::{
    AttributeEdit, BranchName, IdentityHasher, RefExpression, RepositoryName, Result, View, check_metadata,
};
use bytes::Bytes;

use crate::context::Context;
use crate::guards::resolution::{Annotation, resolve, resolve_annotated};
use crate::model::request_context::RequestContext;
use crate::record::attributes::{self, AttributesRecord};
use crate::record::ref_change::{RefEvent, RefMove};
use crate::record::request::StoredRequestResult;
use crate::record::{self, RepositoryRecord, Row};
use crate::scope::Scope;
use crate::transaction::attempt::{Attempt, retry};
use crate::transaction::load::{load_repository, load_row};
use crate::transaction::resolve::ResolvedExpression;
use crate::transaction::write::AttemptStart;
use crate::view::Reads;

/// A branch if the expression is its bare name, else a commit.
struct Subject {
    key: Bytes,

    /// The change to log, with the current attributes.
    change: RefMove,
}

/// Returns the attributes of a branch if `reference` is its bare name, else those of the commit.
#[boxed]
pub async fn get_ref_attributes(
    context: &Context,
    scope: &dyn Scope,
    repository: &RepositoryName,
    reference: &RefExpression,
) -> Result<BTreeMap<String, String>> {
    let snapshot = context.snapshot().await?;
    let repository = load_repository(&snapshot, repository).await?;
    let resolved = resolve(context, scope, &snapshot, &repository, reference).await?;
    Ok(resolve_subject(&snapshot, &repository, &resolved).await?.change.attributes)
}

/// Edits the attributes of a branch or commit, and returns all of them.
#[boxed]
pub async fn edit_ref_attributes(
    context: &Context,
    scope: &dyn Scope,
    repository: &RepositoryName,
    reference: &RefExpression,
    edit: &AttributeEdit,
    by: &RequestContext,
) -> Result<BTreeMap<String, String>> {
    edit.check()?;
    let request = by.with(
        IdentityHasher::new()
            .strings(&["edit attributes", repository.as_str(), reference.text()])
            .map(&edit.set)
            .strings(&edit.remove),
    );
    let rows = |known: &RepositoryRecord| match BranchName::new(reference.base()) {
        Ok(name) => {
            Prefetch::keys([record::branch::key(&known.id, &name), attributes::branch_key(&known.id, &name)])
        }
        Err(_) => Prefetch::default(),
    };
    retry(context, || async {
        let mut txn = context.begin_request(Mode::Optimistic, &request, repository, rows).await?;
        let AttemptStart::Writable(repository) = request.open(context, &txn, repository).await? else {
            return get_ref_attributes(context, scope, repository, reference).await.map(Attempt::Done);
        };
        let resolved =
            resolve_annotated(context, scope, &txn, &repository, reference, Annotation::Attributes).await?;
        let Subject { key, mut change } = resolve_subject(&txn, &repository, &resolved).await?;
        edit.apply(&mut change.attributes);
        check_metadata(reference.text(), &change.attributes)?;
        let record = AttributesRecord { values: change.attributes.clone() };
        // A concurrent deletion of the branch deletes this key, and so conflicts.
        txn.put(key, record.to_row());
        request.log(context, &mut txn, &repository.id, change);
        Ok(request
            .finish(context, txn, StoredRequestResult::Done, reference.text())
            .await?
            .map(|()| record.values))
    })
    .await
}

async fn resolve_subject(
    reads: &dyn Reads,
    repository: &RepositoryRecord,
    resolved: &ResolvedExpression,
) -> Result<Subject> {
    let id = &repository.id;
    let (key, event, name) = match &resolved.branch {
        Some((name, _)) if resolved.view != View::Committed => {
            (attributes::branch_key(id, name), RefEvent::BranchAttributesChanged, name.as_str())
        }
        _ => (attributes::commit_key(id, &resolved.commit), RefEvent::CommitAttributesChanged, ""),
    };
    let attributes = load_row::<AttributesRecord>(reads, &key).await?.unwrap_or_default().values;
    Ok(Subject {
        key,
        change: RefMove { attributes, ..RefMove::new(event, name, None, Some(resolved.commit)) },
    })
}
