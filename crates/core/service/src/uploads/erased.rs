//! Refusing new objects whose data is erased. They would be acknowledged, and then be unreadable.

use std::collections::{BTreeMap, BTreeSet};

use braid_boxed::boxed;
use braid_catalog::{ApplyOperation, RepositoryRecord, StagedOperation, stat_many};
use braid_types::erasure::{DataRef, Tombstone};
use braid_types::{Code, Entry, Error, ObjectPath, Reason, RefExpression, RepositoryName, Result};

use crate::service::Service;
use crate::service::caller::Caller;

/// Refuses an upload that was erased, and inline data with the bytes of an erased inline object.
pub(super) fn refuse_erased_upload(
    service: &Service,
    repository: &RepositoryRecord,
    path: &ObjectPath,
    entry: &Entry,
) -> Result<()> {
    let data = DataRef::of(&repository.storage_namespace, entry);
    match service.namespaces.erased().find(data) {
        None => Ok(()),
        Some(Tombstone { time, erasure }) if data.is_inline() => {
            let message = format!(
                "'{path}' has the bytes of an inline object that was erased on {time} (receipt {erasure}): to store them \
                     again, upload them by a presigned URL or in parts, or after `braid repo options {} --inline-limit 0`",
                repository.name
            );
            Err(Error::new(Code::DataNotFound, path.as_str(), message).with_reason(Reason::Erased))
        }
        Some(tombstone) => Err(tombstone.error(path.as_str())),
    }
}

/// Refuses a link to erased data, by any address that may reach it or that was shown in its place.
pub(super) fn refuse_erased_address(service: &Service, path: &ObjectPath, data: DataRef<'_>) -> Result<()> {
    let address = data.address;
    if let Some(tombstone) = Tombstone::of_address(address) {
        return Err(tombstone.error(path.as_str()));
    }
    let erased = service.namespaces.erased();
    for spelling in [address.to_owned(), normalized(address)] {
        for alias in service.namespaces.storage_map().aliases(&spelling).into_iter().chain([spelling]) {
            erased.check(DataRef { address: &alias, ..data }, path.as_str())?;
        }
    }
    Ok(())
}

/// Refuses copies of erased objects. One that overtakes an erasure shares the address, and so is erased too.
#[boxed]
pub(super) async fn refuse_erased_copies(
    service: &Service,
    caller: &Caller,
    operations: &[ApplyOperation],
) -> Result<()> {
    let erased = service.namespaces.erased();
    if erased.is_empty() {
        return Ok(());
    }
    for ((repository, reference), paths) in copied_paths(operations) {
        let found =
            match stat_many(&service.catalog, caller, repository, &RefExpression::parse(reference)?, &paths)
                .await
            {
                // The transaction reports a missing ref, unless it is the retry of one that has succeeded.
                Err(error) if !error.is_retryable() => continue,
                found => found?,
            };
        for source in found.into_iter().flatten() {
            erased.check(DataRef::of(&source.namespace, &source.entry), source.path.as_str())?;
        }
    }
    Ok(())
}

/// Returns the sources of copies, by repository and ref. A source that the transaction deletes or replaces is moved, not copied.
fn copied_paths(operations: &[ApplyOperation]) -> BTreeMap<(&RepositoryName, &str), Vec<ObjectPath>> {
    use StagedOperation::{Copy, CopyData, Delete, Link};
    let mut replaced = BTreeSet::new();
    for ApplyOperation { at, operation, .. } in operations {
        if let Copy { path, .. } | CopyData { path, .. } | Delete { path, .. } | Link { path, .. } = operation
        {
            replaced.insert((&at.repository, at.branch.as_str(), path));
        }
    }
    let mut copied = BTreeMap::<_, Vec<_>>::new();
    for ApplyOperation { at, operation, .. } in operations {
        let (Copy { source, .. } | CopyData { source, .. }) = operation else { continue };
        let reference = source.reference.as_ref().map_or(at.branch.as_str(), RefExpression::text);
        if !replaced.contains(&(&at.repository, reference, &source.path)) {
            copied.entry((&at.repository, reference)).or_default().push(source.path.clone());
        }
    }
    copied
}

/// Returns an address as a store or a proxy that cleans paths would read it.
fn normalized(address: &str) -> String {
    let (mut segments, (scheme, place)) = (Vec::new(), address.split_once("://").unwrap_or_default());
    for segment in place.split(['/', '\\']) {
        match segment {
            "" | "." => {}
            ".." => segments.truncate(segments.len().saturating_sub(1)),
            _ => segments.push(segment),
        }
    }
    format!("{scheme}://{}", segments.join("/"))
}
