//! How backups and restores affect the deletion of a repository's data.

use braid_catalog::testing::lake::*;
use braid_catalog::testing::scopes::ClientScope;
use braid_catalog::{CreateRepository, create_repository, delete_repository};
use braid_feature_gc::find_collections_to_run;
use braid_feature_gc::testing::data::{LEASE, delete_data, filled};
use braid_types::Code;
use futures::StreamExt;

use super::deletion::back_up;
use crate::backups::adopt_backup;

#[tokio::test]
async fn a_backup_keeps_what_an_earlier_repository_left_in_the_namespace() {
    let (lake, objects, namespace) = filled().await;
    let (backup, old) = (back_up(&lake).await, format!("{namespace}/data/old"));
    delete_repository(&lake.catalog, &repo(), &lake.by()).await.unwrap();
    let create =
        CreateRepository { name: repo(), storage_namespace: namespace, default_branch: branch("main") };
    create_repository(&lake.catalog, create, &lake.by()).await.unwrap();
    objects.0.lock().insert(old.clone(), 10);
    let refused = delete_data(&lake, &objects).await.unwrap_err();
    assert!(refused.message().contains(&backup.name), "{refused}");
    objects.0.lock().remove(&old).unwrap();
    assert_eq!(delete_data(&lake, &objects).await.unwrap().objects, 5, "the rest is newer than the backup");
}

#[tokio::test]
async fn a_backup_that_begins_just_before_the_mark_keeps_the_data() {
    let (lake, objects, _) = filled().await;
    let other = lake.restarted();
    lake.world.interrupt_begin(move || async move { drop(back_up(&other).await) });
    assert_eq!(delete_data(&lake, &objects).await.unwrap_err().code(), Code::PreconditionFailed);
    assert_eq!(objects.0.lock().len(), 6);
    lake.put("main", "a", "1").await;
}

#[tokio::test]
async fn a_restored_installation_does_not_go_on_with_a_deletion_by_itself() {
    let (lake, objects, _) = filled().await;
    let mut running = Box::pin(braid_feature_gc::delete_data(
        &lake.catalog,
        &ClientScope::default(),
        repo(),
        false,
        objects.clone(),
        lake.by(),
    ));
    while running.next().await.unwrap().unwrap().objects == 0 {}
    let restored = lake.restarted().catalog;
    adopt_backup(&restored, "backup", 0, 0).await.unwrap();
    lake.world.clock.advance(LEASE);
    assert_eq!(find_collections_to_run(&restored,).await.unwrap(), []);
}
