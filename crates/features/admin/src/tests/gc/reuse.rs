//! Garbage that is used again, backed up and dropped between two collections stays while the backup does.

use std::sync::Arc;
use std::time::Duration;

use braid_catalog::extend::{GcKey, NO_REPOSITORY};
use braid_catalog::testing::lake::{branch, entry, path, repo};
use braid_catalog::testing::scopes::ClientScope;
use braid_catalog::{
    BackupRecord, Condition, CreateRepository, ImportSource, ImportStore, RepositoryRecord, StagedOperation,
    SystemScope, announce_link, create_repository, delete_repository, load_created_commit, reset_changes,
};
use braid_feature_exchange::{
    ImportRequest, find_imports_to_run, insert_import, restore_from_backup, run_import,
};
use braid_feature_gc::testing::bucket::{Bucket, DAY};
use braid_feature_gc::undo_expiry;
use braid_kv::ScanOptions;
use braid_types::{AddressType, Entry, RepositoryName, ResetScope};

use crate::backups::records::save_backup;
use crate::backups::{forget_backup, record_new_backup};
use crate::tests::lake::LakeWithAdmin;

const QUARANTINE: Duration = Duration::from_secs(7 * 24 * 3600);

/// A repository with two uploads that have been in quarantine for a day, and another repository that can borrow them.
struct Lender {
    bucket: Arc<Bucket>,
    pond: RepositoryRecord,
    borrowed: String,
    other: String,
}

impl Lender {
    async fn new() -> Self {
        let bucket = Bucket::new().await;
        let lake = &bucket.lake;
        let create = CreateRepository {
            name: RepositoryName::new("pond").unwrap(),
            storage_namespace: "mem://pond".into(),
            default_branch: branch("main"),
        };
        let pond = create_repository(&lake.catalog, create, &lake.by()).await.unwrap();
        let borrowed = format!("mem://lake/{}", bucket.upload().await);
        let other = format!("mem://lake/{}", bucket.upload().await);
        lake.world.clock.advance(2 * DAY);
        assert_eq!(bucket.collect(QUARANTINE).await.quarantined.objects, 2);
        lake.world.clock.advance(DAY);
        Self { bucket, pond, borrowed, other }
    }

    async fn link(&self) {
        let lake = &self.bucket.lake;
        announce_link(&lake.catalog, &self.pond, &self.borrowed).await.unwrap();
        let entry = Entry { address: self.borrowed.clone(), address_type: AddressType::Full, ..entry("a") };
        let put = StagedOperation::Put { path: path("a"), entry, condition: Condition::Always };
        lake.catalog.stage(&SystemScope, &self.pond.name, &branch("main"), &[put], &lake.by()).await.unwrap();
    }

    async fn import(&self, source: ImportSource) {
        let lake = &self.bucket.lake;
        let import = ImportRequest {
            branch: branch("main"),
            sources: vec![source],
            commit: None,
            allow_empty: false,
            inventory: None,
        };
        let store: Arc<dyn ImportStore> = self.bucket.clone();
        let id = insert_import(
            &lake.catalog,
            &ClientScope::default(),
            &self.pond.name,
            &import,
            &*store,
            &lake.by(),
        )
        .await
        .unwrap();
        assert!(
            Box::pin(run_import(&lake.catalog, &SystemScope, &self.pond.name, id, &store)).await.unwrap()
        );
    }

    async fn reset(&self) {
        let lake = &self.bucket.lake;
        reset_changes(
            &lake.catalog,
            &SystemScope,
            &self.pond.name,
            &branch("main"),
            &ResetScope::All,
            &lake.by(),
        )
        .await
        .unwrap();
    }

    /// Collects after the first quarantine, and returns whether the borrowed upload and the other one are left.
    async fn left_after_quarantine(&self) -> [bool; 2] {
        self.bucket.lake.world.clock.advance(QUARANTINE + DAY);
        find_imports_to_run(&self.bucket.lake.catalog).await.unwrap();
        self.bucket.collect(QUARANTINE).await;
        [&self.borrowed, &self.other].map(|address| self.bucket.stored().contains(address))
    }

    async fn assert_freed_without(&self, backup: &str) {
        assert!(self.left_after_quarantine().await[0], "the backup keeps it beyond a second quarantine");
        forget_backup(&self.bucket.lake.catalog, backup).await.unwrap();
        assert_eq!(self.left_after_quarantine().await, [false, false]);
    }
}

async fn back_up(bucket: &Bucket) -> String {
    let catalog = &bucket.lake.catalog;
    let (backup, _) = record_new_backup(catalog, "s3://backups", None).await.unwrap().unwrap();
    save_backup(catalog, &BackupRecord { is_finished: true, ..backup.clone() }).await.unwrap();
    backup.name
}

#[tokio::test]
async fn a_link_restarts_the_quarantine_of_its_object_alone() {
    let lender = Lender::new().await;
    lender.link().await;
    let backup = back_up(&lender.bucket).await;
    lender.reset().await;
    assert_eq!(lender.left_after_quarantine().await, [true, false]);
    lender.assert_freed_without(&backup).await;
}

#[tokio::test]
async fn an_import_restarts_the_quarantine_even_if_its_record_is_gone() {
    for is_prefix in [false, true] {
        let lender = Lender::new().await;
        let source = match is_prefix {
            true => ImportSource::Prefix { uri: "mem://lake/data/".into(), destination: Default::default() },
            false => ImportSource::Object { uri: lender.borrowed.clone(), destination: path("a") },
        };
        lender.import(source).await;
        let backup = back_up(&lender.bucket).await;
        lender.reset().await;
        assert_eq!(lender.left_after_quarantine().await, [true, is_prefix]);
        lender.assert_freed_without(&backup).await;
    }
}

#[tokio::test]
async fn a_deleted_borrower_matters_only_while_a_backup_has_it() {
    for is_backed_up in [false, true] {
        let lender = Lender::new().await;
        let lake = &lender.bucket.lake;
        lender.link().await;
        let backup = if is_backed_up { Some(back_up(&lender.bucket).await) } else { None };
        delete_repository(&lake.catalog, &lender.pond.name, &lake.by()).await.unwrap();
        assert_eq!(lake.clean_up().await.repositories, 1);
        assert_eq!(lender.left_after_quarantine().await[0], is_backed_up);
        if let Some(backup) = backup {
            lender.assert_freed_without(&backup).await;
        }
        let rows = GcKey::FormerBorrower.range(&NO_REPOSITORY);
        assert_eq!(
            lake.catalog.snapshot().await.unwrap().scan(&rows, ScanOptions::first(1)).await.unwrap(),
            []
        );
    }
}

#[tokio::test]
async fn a_restore_renews_the_links_that_it_brings() {
    let lender = Lender::new().await;
    let lake = &lender.bucket.lake;
    lender.link().await;
    lender.reset().await;
    lake.world.clock.advance(DAY);
    lender.bucket.collect(QUARANTINE).await;
    lake.world.clock.advance(DAY);
    // The copy has the old announcement of the link.
    let original = RepositoryRecord { storage_namespace: "mem://copy".into(), ..lender.pond.clone() };
    let name = RepositoryName::new("copy").unwrap();
    restore_from_backup(&lake.catalog, &lake.catalog, &original, name).await.unwrap();
    let backup = back_up(&lender.bucket).await;
    assert_eq!(lender.left_after_quarantine().await, [true, false]);
    lender.assert_freed_without(&backup).await;
}

#[tokio::test]
async fn a_layer_that_has_the_tree_of_an_expired_commit_restarts_its_quarantine() {
    for is_partial_commit in [false, true] {
        let bucket = Bucket::with_tiny_trees().await;
        let lake = &bucket.lake;
        bucket.put("main", "a").await;
        let old = lake.commit("main").await;
        let tree = load_created_commit(&lake.catalog, &repo(), old).await.unwrap().metarange.unwrap();
        let has_tree = || lake.world.ranges.ids().contains(tree.as_bytes());
        for at in ["b", "c"] {
            bucket.put("main", at).await;
        }
        lake.commit("main").await;
        lake.world.clock.advance(2 * DAY);
        bucket.collect(QUARANTINE).await;
        lake.world.clock.advance(DAY);

        for at in ["b", "c"] {
            lake.delete("main", at).await;
        }
        if is_partial_commit {
            lake.commit_paths(&["b"]).await.unwrap();
        } else {
            lake.seal("main").await;
            assert!(lake.flatten("main").await);
        }
        assert!(lake.record_of("main").await.layer_trees().any(|layer| layer == tree));
        let backup = back_up(&bucket).await;
        lake.reset("main", ResetScope::All).await;
        lake.world.clock.advance(QUARANTINE);
        bucket.collect(QUARANTINE).await;
        assert!(has_tree());
        forget_backup(&lake.catalog, &backup).await.unwrap();
        lake.world.clock.advance(QUARANTINE);
        bucket.collect(QUARANTINE).await;
        assert!(!has_tree());
    }
}

#[tokio::test]
async fn a_commit_that_was_restored_and_backed_up_expires_anew() {
    let (bucket, old) = Bucket::with_garbage().await;
    let lake = &bucket.lake;
    bucket.collect(QUARANTINE).await;
    lake.world.clock.advance(DAY);
    undo_expiry(&lake.catalog, &repo()).await.unwrap();
    back_up(&bucket).await;
    for _ in 0..2 {
        lake.world.clock.advance(QUARANTINE);
        bucket.collect(QUARANTINE).await;
    }
    undo_expiry(&lake.catalog, &repo()).await.unwrap();
    bucket.read(&old).await.unwrap();
}
