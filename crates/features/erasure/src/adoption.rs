//! Honouring the records of erasures in a bucket, which a backup or a dump may be too old to know.
//!
//! Whoever can write to a namespace can write such a record. So it deletes nothing, and it binds other repositories only for the
//! uploads of its own namespace.

use std::collections::BTreeSet;

use braid_boxed::boxed;
use braid_catalog::extend::awaits_take_over;
use braid_catalog::{DataStore, Folder, JobCaller, RepositoryRecord, Storage, list_all_repositories};
use braid_service::Service;
use braid_service::extend::upload_address_type;
use braid_types::erasure::{DataId, DataRef, Tombstone};
use braid_types::{ErasureId, Result, Time};

use crate::caches::purge_workers;
use crate::documents::{Documents, RECEIPT, RECORD, Record, RecordedData, RecordedRequest};
use crate::job::adopt_erasure;
use crate::record::{ErasureRecord, ErasureState};
use crate::runner::get_erasure_runner;

const INTERRUPTED: &str = "it had not finished in the installation that began it: its data is not served, but may still be stored, so erase it again";

/// Returns the ids of some data and of its address.
fn ids_with_marker(data: DataRef<'_>) -> BTreeSet<DataId> {
    data.address_marker().into_iter().chain([data]).map(|data| data.id()).collect()
}

/// Returns the ids of some data and of its address, under all names of its bucket.
pub(super) fn compute_data_ids(service: &Service, data: DataRef<'_>) -> Vec<DataId> {
    let aliases = service.namespaces.storage_map().aliases(&data.full_address());
    let others = aliases.iter().map(|alias| DataRef::at(alias, data.size, data.checksum));
    others.chain([data]).flat_map(ids_with_marker).collect()
}

fn load_recorded_ids(service: &Service, namespace: &str, record: &Record) -> Result<Vec<DataId>> {
    let places = service.namespaces.own_places(namespace)?;
    let mut ids = vec![DataId::of_namespace(namespace)];
    for RecordedData { address, size, checksum } in &record.data {
        let address_type = upload_address_type(address);
        let data = DataRef { namespace, address_type, address, size: *size, checksum };
        let full = data.full_address();
        match data.is_inline() || places.iter().any(|place| full.starts_with(place)) {
            true => ids.extend(compute_data_ids(service, data)),
            false => ids.extend(ids_with_marker(data).into_iter().map(|id| id.within(namespace))),
        }
    }
    Ok(ids)
}

/// Loads the tombstones when a process starts. After a failure, each request tries again.
#[boxed]
pub async fn load_erasures(service: &Service) {
    if let Err(error) = service.follow_erasures().await.and(adopt_erasures_on_standby(service).await) {
        tracing::warn!(%error, "cannot load the erasures; the next run tries again");
    }
}

/// Follows the erasures of the installation from which this one was restored or copied.
#[boxed]
pub async fn adopt_erasures_on_standby(service: &Service) -> Result<()> {
    if awaits_take_over(&service.catalog).await? {
        for warning in adopt_all_erasures(service).await? {
            tracing::warn!(%warning, "erased data may still be served");
        }
    }
    Ok(())
}

/// Adopts the erasures of all repositories. Returns a warning for each whose records cannot be read.
#[boxed]
pub async fn adopt_all_erasures(service: &Service) -> Result<Vec<String>> {
    let mut warnings = Vec::new();
    for repository in list_all_repositories(&service.catalog).await? {
        if let Err(error) = adopt_records(service, &repository.storage_namespace).await {
            warnings
                .push(format!("the erasures of repository '{}' cannot be read: {error}", repository.name));
        }
    }
    service.follow_erasures().await.map(|()| warnings)
}

/// Adopts the erasures that are recorded in a storage namespace. This process obeys them at once.
#[boxed]
pub async fn adopt_erasures(service: &Service, namespace: &str) -> Result<()> {
    adopt_records(service, namespace).await?;
    service.follow_erasures().await
}

/// Like [`adopt_erasures`], and waits until all processes obey them. Call it before a restored repository
/// appears.
#[boxed]
pub async fn honour_erasures(service: &Service, namespace: &str) -> Result<()> {
    if adopt_records(service, namespace).await? {
        tokio::time::sleep(service.keys.revision_delay()).await;
    }
    Ok(())
}

/// Returns whether any tombstone was new. A damaged record does not keep the others from being adopted.
#[boxed]
async fn adopt_records(service: &Service, namespace: &str) -> Result<bool> {
    let names: BTreeSet<String> =
        service.namespaces.files(namespace, Folder::Erasures)?.list().await?.into_iter().collect();
    let ids: Vec<ErasureId> =
        names.iter().filter_map(|name| name.strip_suffix(RECORD)?.strip_suffix('/')?.parse().ok()).collect();
    if ids.is_empty() {
        return Ok(false);
    }
    let repositories = list_all_repositories(&service.catalog).await?;
    let repository = repositories.iter().find(|repository| *repository.storage_namespace == *namespace);
    let mut tombstones = Vec::new();
    let mut adopted = Vec::new();
    let mut failure = None;
    for id in ids {
        let has_receipt = names.contains(&format!("{id}/{RECEIPT}"));
        let state =
            format!("{id} {has_receipt} {:?} {namespace}", repository.map(|repository| repository.id));
        if get_erasure_runner(service).adopted.lock().contains(&state) {
            continue;
        }
        let documents = Documents { service, namespace, id };
        let adoption = async {
            let record = documents.record().await?;
            let tombstone = Tombstone { time: Time::from_seconds(record.erased_at), erasure: id };
            tombstones.push((tombstone, load_recorded_ids(service, namespace, &record)?));
            let Some(repository) = repository else { return Ok(()) };
            adopt_job(service, repository, &documents, record, has_receipt).await
        };
        match adoption.await {
            Ok(()) => adopted.push(state),
            Err(error) => failure = Some(error),
        }
    }
    let has_added = !tombstones.is_empty() && service.publish_erasure_markers(tombstones).await?;
    get_erasure_runner(service).adopted.lock().extend(adopted);
    if has_added {
        // One that does not answer purges when a node next reaches it.
        purge_workers(service, &mut Vec::new()).await;
    }
    failure.map_or(Ok(has_added), Err)
}

/// Lists an erasure in the repository in which it was started.
#[boxed]
async fn adopt_job(
    service: &Service,
    repository: &RepositoryRecord,
    documents: &Documents<'_>,
    record: Record,
    has_receipt: bool,
) -> Result<()> {
    let Some(RecordedRequest { reason, requested_by, requested_at, approved_by, files }) = record.request
    else {
        return Ok(());
    };
    let receipt = match has_receipt {
        true => Some(documents.parse_receipt(&documents.read(RECEIPT).await?)?),
        false => None,
    };
    let found = ErasureRecord {
        repository: repository.name.to_string(),
        state: if has_receipt { ErasureState::Finished } else { ErasureState::Failed }.into(),
        reason,
        requester: JobCaller { user: requested_by, ..JobCaller::default() },
        requested_at,
        approved_by,
        erased_at: Some(record.erased_at),
        files,
        files_done: if has_receipt { files } else { 0 },
        content_remains: receipt.as_ref().is_none_or(|receipt| receipt.content_remains),
        verdict: receipt.map(|receipt| receipt.verdict).unwrap_or_default(),
        error: (!has_receipt).then(|| INTERRUPTED.to_owned()),
        ..ErasureRecord::default()
    };
    adopt_erasure(&service.catalog, repository, documents.id, &found).await
}
