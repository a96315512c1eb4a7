//! Sealing the audit log into the bucket, and deleting its retired files.

use braid_audit::{Segment, sealed_before};
use braid_boxed::boxed;
use braid_catalog::{FileUsage, Folder, awaits_take_over, check_owner, guard_namespace};
use braid_types::{Result, Time};
use parking_lot::Mutex;

use crate::service::Service;
use crate::storage::audit_files::audit_location;

/// Seconds for which a retired file stays, since a search may be about to read it, or a paused process to write it.
const RETIRED_SECONDS: i64 = 3600;

/// The last hour before which this process has seen the log sealed.
#[derive(Default)]
pub(crate) struct SealedHour(Mutex<Option<Time>>);

/// Tries after each full hour, until that hour is sealed. Returns whether it is; `None` if that was known.
#[boxed]
pub(crate) async fn seal_audit_log(service: &Service) -> Result<Option<bool>> {
    let SealedHour(sealed) = &**service.features.get();
    let hour = sealed_before(service.clock.now());
    if *sealed.lock() == Some(hour) {
        return Ok(None);
    }
    let is_done = maintain_audit_files(service, hour).await?;
    *sealed.lock() = is_done.then_some(hour);
    Ok(Some(is_done))
}

/// Makes the chain account for the restore that this installation comes from. A failure must not prevent a recovery, so it
/// is returned as a warning.
#[boxed]
pub(crate) async fn take_over_audit_log(service: &Service) -> Option<String> {
    let location = audit_location(&service.default_prefix);
    let error = service.audit.follow_take_over(&service.keys, &*service.namespaces, &location).await.err()?;
    Some(format!("`braid audit verify` may report faults until you repeat the take-over: {error}"))
}

/// Returns `false` if the work is not for this process now.
#[boxed]
async fn maintain_audit_files(service: &Service, hour: Time) -> Result<bool> {
    if awaits_take_over(&service.catalog).await? {
        return Ok(false);
    }
    if service.audit.has_unsealed_before(hour).await? {
        let location = audit_location(&service.default_prefix);
        check_owner(&service.catalog, &location).await?;
        // The date of a file tells which backups need it.
        service.catalog.checked_now().await?;
        if !service.audit.begin_chain(&service.keys, &*service.namespaces, &location).await? {
            return Ok(false);
        }
        if !service.audit.seal(&service.keys, &*service.namespaces, &location, hour).await? {
            return Ok(false);
        }
    }
    let (mut after, mut result) = (String::new(), Ok(()));
    loop {
        let mut retired = service.audit.retired_segments(&after).await?;
        let Some(last) = retired.last() else { return result.map(|()| true) };
        after.clone_from(&last.name);
        retired.retain(|segment| segment.retired + RETIRED_SECONDS <= service.clock.now().seconds);
        let by_location: Vec<_> = retired.chunk_by(|one, next| one.location == next.location).collect();
        for segments in by_location {
            result = result.and(delete_audit_files(service, segments).await);
        }
    }
}

/// Deletes the files of retired segments in one location, unless a backup needs them.
#[boxed]
async fn delete_audit_files(service: &Service, segments: &[Segment]) -> Result<()> {
    let guard = guard_namespace(&service.catalog, &segments[0].location);
    for segment in segments {
        let usage = FileUsage::named_between(segment.created, segment.retired);
        if guard.backups_needing(usage).await?.is_empty() {
            guard
                .permit(usage)
                .await?
                .delete_files(Folder::Audit, std::slice::from_ref(&segment.name))
                .await?;
            service.audit.forget(segment).await?;
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use braid_audit::{Priority, Record};
    use braid_auth::installation::claim;
    use braid_catalog::{ImportStore, Storage, adopt_backup, load_backup_records, take_over};
    use braid_objects::{ObjectStore, PutOptions, SingleStore};

    use super::maintain_audit_files;
    use super::*;
    use crate::check_restored_audit_log;
    use crate::data::BucketLocation;
    use crate::features::backups::removal::remove_backup;
    use crate::features::backups::runner::begin_backup;
    use crate::installation::{Installation, metadata};
    use crate::{Metadata, Settings};

    async fn with_record() -> (Installation, Metadata) {
        let stores = Installation::new();
        let node = metadata(&stores, Settings { storage_kind: "s3".to_owned(), ..Settings::default() }).await;
        node.service.audit.add(Record::default(), Priority::High);
        node.service.audit.flush().await.unwrap();
        (stores, node)
    }

    /// Runs the task two hours later, and returns the keys of the log's files.
    async fn files_later(stores: &Installation, service: &Service) -> Vec<String> {
        stores.clock.advance(Duration::from_secs(7200));
        maintain_audit_files(service, sealed_before(service.clock.now())).await.unwrap();
        let all = stores.objects.list_all("").await.unwrap();
        all.into_iter().map(|file| file.key).filter(|key| key.contains("_braid_audit/")).collect()
    }

    #[tokio::test(start_paused = true)]
    async fn only_a_primary_seals() {
        let (stores, Metadata { service }) = with_record().await;
        adopt_backup(&service.catalog, "restored", 0, 0).await.unwrap();
        assert!(files_later(&stores, &service).await.is_empty());
        take_over(&service.catalog).await.unwrap();
        assert_eq!(files_later(&stores, &service).await.len(), 1);
    }

    #[tokio::test(start_paused = true)]
    async fn an_expired_file_stays_until_the_backup_that_names_it_is_deleted() {
        let (stores, Metadata { service }) = with_record().await;
        claim(&*stores.kv, "here").await.unwrap();
        files_later(&stores, &service).await;
        let backup = begin_backup(&service, None).await.unwrap().unwrap();
        while load_backup_records(&service.catalog).await.unwrap()[0].is_running(service.clock.now()) {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
        service.audit.expire(&service.keys, service.clock.now()).await.unwrap();
        assert_eq!(files_later(&stores, &service).await.len(), 1);
        remove_backup(&service, &backup).await.unwrap();
        assert!(files_later(&stores, &service).await.is_empty());
        assert_eq!(service.audit.retired_segments("").await, Ok(Vec::new()));
    }

    #[tokio::test]
    async fn repositories_cannot_reach_a_file_and_the_check_of_a_backup_names_its_damage() {
        const ENCODED: &str = "https://account.blob.core.windows.net/lake/%5Fbraid_audit/a";
        let (stores, node) = with_record().await;
        claim(&*stores.kv, "here").await.unwrap();
        let key = files_later(&stores, &node.service).await.remove(0);
        assert!(check_restored_audit_log(&node.service()).await.is_empty());
        stores.objects.put(&key, "other".into(), PutOptions::default()).await.unwrap();
        let uri = check_restored_audit_log(&node.service()).await.remove(0).subject;
        assert!(uri.ends_with(&key), "{uri}");

        let namespaces = &*node.service.namespaces;
        let around = namespaces.open("s3://braid.local").unwrap();
        for refused in [
            namespaces.locate_upload(&around, &uri).map(drop),
            namespaces.locate_upload(&around, &key).map(drop),
            namespaces.locate_upload(&around, ENCODED).map(drop),
            BucketLocation::at(&SingleStore::new(stores.objects.clone()), ENCODED).map(drop),
            namespaces.claim("s3://braid.local/_braid_audit").await,
            namespaces.take_over("s3://braid.local/_braid_audit/segments").await,
        ] {
            assert!(refused.unwrap_err().message().contains("reserved for the audit log"));
        }
        for listed in
            [namespaces.list("s3://braid.local/", None).await, namespaces.list_all("s3://braid.local/").await]
        {
            assert!(listed.unwrap().iter().all(|file| file.address.contains("/_braid/copies/")));
        }
    }
}
