//! Sealing the audit log into files, and how those expire and are backed up.

use std::time::Duration;

use braid_audit::{Priority, Record, sealed_before};
use braid_auth::installation::claim;
use braid_catalog::{ImportStore, Storage, load_backup_records};
use braid_feature_admin::{
    adopt_backup, begin_backup, check_restored_audit_log, maintain_audit_files, remove_backup,
    take_over_as_primary,
};
use braid_objects::{ObjectStore, PutOptions, SingleStore};
use braid_service::extend::BucketLocation;
use braid_service::{Service, Settings};

use crate::installation::{Installation, metadata};
use crate::startup::Metadata;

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
    take_over_as_primary(&service.catalog).await.unwrap();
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
