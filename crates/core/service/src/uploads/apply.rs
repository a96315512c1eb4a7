//! Apply: uploads, deletes and copies on several branches, in one transaction.

use std::collections::BTreeMap;

use braid_catalog::{
    Applied, ApplyOperation, ApplyRequest, BranchAddress, Condition, Precondition, RepositoryRecord,
    RequestContext, StagedOperation, get_repository_for_request,
};
use braid_types::{Code, Entry, Error, RepositoryId, RepositoryName, inline, limits};
use braid_wire::{self as wire, ApplyResult, ApplyStep, Operation, Rule};
use futures::{StreamExt, TryStreamExt, stream};

use crate::service::Service;
use crate::service::caller::Caller;
use crate::uploads::copies::{build_copy_operation, describe_applied_object};
use crate::uploads::erased::refuse_erased_copies;
use crate::uploads::markers::write_empty_object;
use crate::uploads::{
    CheckedLink, PARALLEL_HEADS, check_count, check_link, lift_inline_limit_for_retry, verify_uploaded_data,
    write_condition,
};

/// The repositories that objects are put in, by name.
type Repositories = BTreeMap<RepositoryName, RepositoryRecord>;

/// An operation that has passed all checks except those against the object store. If it needs none it is
/// ready, and bound to the repository id if one is given.
enum CheckedOperation {
    Put(RepositoryId, CheckedLink),
    Ready(StagedOperation, Option<RepositoryId>),
}

/// Applies all operations or none. Results are in the order of the operations.
pub(crate) async fn apply_all(
    service: &Service,
    caller: &Caller,
    asked: wire::ApplyWithAttributes,
    by: &RequestContext,
) -> Result<Vec<ApplyResult>, Error> {
    if let Some(known) = find_known_repositories(service, &asked.steps) {
        match apply_in(service, caller, asked.clone(), known, by).await {
            // Another repository may have taken a name.
            Err(gone) if gone.code() == Code::RepositoryNotFound => {}
            applied => return applied,
        }
    }
    let opened = open_repositories(service, &asked.steps, by).await?;
    apply_in(service, caller, asked, opened, by).await
}

async fn apply_in(
    service: &Service,
    caller: &Caller,
    asked: wire::ApplyWithAttributes,
    opened: Repositories,
    by: &RequestContext,
) -> Result<Vec<ApplyResult>, Error> {
    let request = check_steps(service, caller, asked, &opened).await?;
    let applied = service.catalog.apply(caller, &request, by).await?;
    if let Some(ApplyOperation { at, .. }) = request.operations.first() {
        service.suggest_ids(caller, &at.repository, &at.branch);
    }
    Ok(results(service, caller, request, &applied, &opened))
}

/// Returns the cached records of the repositories, if the steps are copies. Staging checks all that those depend on.
fn find_known_repositories(service: &Service, steps: &[ApplyStep]) -> Option<Repositories> {
    let mut known = BTreeMap::new();
    for step in steps {
        let ApplyStep::Object(wire::ApplyOperation { repository, operation: Operation::Copy(_), .. }) = step
        else {
            return None;
        };
        if !known.contains_key(repository) {
            known.insert(
                repository.clone(),
                RepositoryRecord::clone(&*service.catalog.known_repository(repository)?),
            );
        }
    }
    Some(known)
}

/// Applies uploads, deletes and copies in one transaction, under the file system's rule for names.
pub async fn apply_all_files(
    service: &Service,
    caller: &Caller,
    wire::ApplyFiles { preconditions, operations, .. }: wire::ApplyFiles,
    by: &RequestContext,
) -> Result<Vec<ApplyResult>, Error> {
    let asked = wire::ApplyWithAttributes::from(wire::Apply { preconditions, operations });
    let opened = open_repositories(service, &asked.steps, by).await?;
    let request = check_steps(service, caller, asked, &opened).await?;
    let applied = service.catalog.apply_files(caller, &request, by).await?;
    Ok(results(service, caller, request, &applied, &opened))
}

async fn check_steps(
    service: &Service,
    caller: &Caller,
    asked: wire::ApplyWithAttributes,
    opened: &Repositories,
) -> Result<ApplyRequest, Error> {
    check_count("operations", asked.steps.len(), limits::TRANSACTION_OPERATIONS)?;
    let mut known = Vec::with_capacity(asked.steps.len());
    let mut markers = BTreeMap::new();
    for step in asked.steps {
        known.push(match step {
            ApplyStep::Object(operation) => check_operation(service, operation, opened)?,
            ApplyStep::Attributes(edit) => check_edit(service, edit, opened, &mut markers).await?,
        });
    }
    let operations: Vec<ApplyOperation> = stream::iter(known)
        .map(|(at, known)| look(service, at, known))
        .buffered(PARALLEL_HEADS)
        .try_collect()
        .await?;
    refuse_erased_copies(service, caller, &operations).await?;
    let preconditions = asked
        .preconditions
        .into_iter()
        .map(precondition)
        .map(Ok)
        .chain(asked.conditions.into_iter().map(query_condition))
        .collect::<Result<_, _>>()?;
    Ok(ApplyRequest { preconditions, operations })
}

/// Looks up each repository that objects are put in, once.
async fn open_repositories(
    service: &Service,
    steps: &[ApplyStep],
    by: &RequestContext,
) -> Result<Repositories, Error> {
    let mut opened = BTreeMap::new();
    for step in steps {
        let name = match step {
            ApplyStep::Object(asked) if matches!(asked.operation, Operation::Delete(_)) => continue,
            ApplyStep::Object(asked) => &asked.repository,
            ApplyStep::Attributes(asked) => &asked.repository,
        };
        if !opened.contains_key(name) {
            opened.insert(name.clone(), get_repository_for_request(&service.catalog, name, by).await?);
        }
    }
    for (name, record) in &mut opened {
        let is_too_large = |step: &ApplyStep| {
            matches!(step, ApplyStep::Object(wire::ApplyOperation { repository, operation: Operation::Put(link), .. })
                    if repository == name && link.intent.starts_with(inline::PREFIX) && !record.options.is_inline(link.size))
        };
        if steps.iter().any(is_too_large) {
            lift_inline_limit_for_retry(service, record, by).await?;
        }
    }
    Ok(opened)
}

fn check_operation(
    service: &Service,
    asked: wire::ApplyOperation,
    opened: &Repositories,
) -> Result<(BranchAddress, CheckedOperation), Error> {
    let known = match asked.operation {
        Operation::Put(link) => {
            let repository = &opened[&asked.repository];
            CheckedOperation::Put(repository.id, check_link(service, repository, &asked.branch, link)?)
        }
        Operation::Delete(wire::Removal { path, if_etag, if_generation }) => {
            let condition = write_condition(&path, false, if_etag.as_deref(), if_generation)?;
            CheckedOperation::Ready(StagedOperation::Delete { path, condition }, None)
        }
        Operation::Copy(copy) => {
            CheckedOperation::Ready(build_copy_operation(copy)?, Some(opened[&asked.repository].id))
        }
    };
    Ok((BranchAddress { repository: asked.repository, branch: asked.branch }, known))
}

/// The directories of one transaction and repository share one empty object as their marker.
async fn check_edit(
    service: &Service,
    asked: wire::EditAttributes,
    opened: &Repositories,
    markers: &mut BTreeMap<RepositoryId, Entry>,
) -> Result<(BranchAddress, CheckedOperation), Error> {
    let wire::EditAttributes { repository, branch, path, edit, if_matches } = asked;
    let condition = match if_matches {
        Some(query) => Condition::IfMatches(path.clone(), query.parse()?),
        None => Condition::Always,
    };
    let (record, needs_marker) = (&opened[&repository], path.as_str().ends_with('/') && !edit.set.is_empty());
    if needs_marker && !markers.contains_key(&record.id) {
        markers.insert(record.id, write_empty_object(service, record).await?);
    }
    let marker = needs_marker.then(|| markers[&record.id].clone());
    Ok((
        BranchAddress { repository, branch },
        CheckedOperation::Ready(StagedOperation::Edit { path, edit, marker, condition }, Some(record.id)),
    ))
}

/// Verifies the uploaded data, if the operation is an upload.
async fn look(
    service: &Service,
    at: BranchAddress,
    known: CheckedOperation,
) -> Result<ApplyOperation, Error> {
    match known {
        CheckedOperation::Put(repository, checked) => Ok(ApplyOperation {
            at,
            repository_id: Some(repository),
            operation: verify_uploaded_data(service, checked).await?,
        }),
        CheckedOperation::Ready(operation, repository_id) => {
            Ok(ApplyOperation { at, repository_id, operation })
        }
    }
}

fn precondition(asked: wire::Precondition) -> Precondition {
    let condition = match asked.rule {
        Rule::Absent => Condition::IfAbsent,
        Rule::Etag(etag) => Condition::IfEtag(etag),
        Rule::Generation(generation) => Condition::IfGeneration(generation),
    };
    let at = BranchAddress { repository: asked.repository, branch: asked.branch };
    Precondition { at, path: asked.path, condition }
}

fn results(
    service: &Service,
    caller: &Caller,
    request: ApplyRequest,
    applied: &[Applied],
    opened: &Repositories,
) -> Vec<ApplyResult> {
    request
        .operations
        .into_iter()
        .zip(applied)
        .map(|(done, applied)| result(service, caller, done, applied, opened))
        .collect()
}

fn result(
    service: &Service,
    caller: &Caller,
    done: ApplyOperation,
    applied: &Applied,
    opened: &Repositories,
) -> ApplyResult {
    let namespace = opened.get(&done.at.repository).map(|record| &*record.storage_namespace);
    let is_edit = matches!(done.operation, StagedOperation::Edit { .. });
    match describe_applied_object(service, done.operation, applied, namespace.unwrap_or_default()) {
        Some(object) if is_edit => {
            ApplyResult::Put(caller.shown(&done.at.repository, &done.at.branch, object))
        }
        Some(object) => ApplyResult::Put(object),
        None => ApplyResult::Deleted(*applied != Applied::Missing),
    }
}

fn query_condition(
    wire::QueryCondition { repository, branch, path, query }: wire::QueryCondition,
) -> Result<Precondition, Error> {
    Ok(Precondition {
        at: BranchAddress { repository, branch },
        condition: Condition::IfMatches(path.clone(), query.parse()?),
        path,
    })
}
