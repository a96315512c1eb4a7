//! Deletion of the data in a repository's storage namespace.

use braid_catalog::extend::{compact_layers, seal_branch, transaction};
use braid_catalog::testing::lake::*;
use braid_catalog::testing::read_leases::leasing;
use braid_catalog::testing::scopes::ClientScope;
use braid_catalog::{
    Condition, StagedOperation, SystemScope, announce_link, delete_repository, get_branch, get_repository,
};
use braid_feature_exchange::testing::callers::LakeWithCallers;
use braid_types::{AddressType, Code, Entry};
use futures::{StreamExt, TryStreamExt};
use tokio::sync::oneshot;

use crate::control::{AbandonedGcJob, find_collections_to_run};
use crate::repository_data::deletion::resume_deletion;
use crate::repository_data::{DataProgress, measure_data};
use crate::testing::data::{LEASE, delete_data, filled, other};

/// An object of the other repository whose data is at `address`.
async fn link(lake: &Lake, address: String) {
    let entry = Entry { address, address_type: AddressType::Full, ..entry("1") };
    let put = StagedOperation::Put { path: path("linked"), entry, condition: Condition::Always };
    let repository = get_repository(&lake.catalog, &other()).await.unwrap();
    lake.catalog.stage_in(&SystemScope, &repository, &branch("main"), &[put], &lake.by()).await.unwrap();
}

#[tokio::test]
async fn all_of_a_repository_is_deleted_and_nothing_beside_it() {
    let (lake, objects, namespace) = filled().await;
    lake.put("main", "a", "1").await;
    lake.commit("main").await;
    link(&lake, "s3://elsewhere/data/1".into()).await;
    let measured = measure_data(&lake.catalog, repo(), objects.clone());
    let measured: Vec<_> = measured.try_collect().await.unwrap();
    assert_eq!(measured.last(), Some(&DataProgress { searched: 0, objects: 5, bytes: 50 }));
    let deleted = delete_data(&lake, &objects).await.unwrap();
    assert_eq!((deleted.objects, deleted.bytes), (5, 50));
    assert_eq!(objects.0.lock().keys().collect::<Vec<_>>(), [&format!("{namespace}-other/data/x")]);
    delete_repository(&lake.catalog, &repo(), &lake.by()).await.unwrap();
    assert_eq!(get_repository(&lake.catalog, &repo()).await.unwrap_err().code(), Code::RepositoryNotFound);
}

#[tokio::test]
async fn no_lease_outlasts_the_data() {
    let (lake, objects, _) = filled().await;
    lake.put("main", "a", "1").await;
    let (id, reader) = (lake.commit("main").await.to_hex(), leasing(&lake));
    reader.try_content(&id).await.unwrap();
    delete_data(&leasing(&lake), &objects).await.unwrap();
    assert_eq!(reader.try_content(&id).await.unwrap_err().code(), Code::RepositoryNotFound);
}

#[tokio::test]
async fn a_deletion_that_broke_off_goes_on() {
    let (lake, objects, _) = filled().await;
    let mut deletion = Box::pin(crate::repository_data::deletion::delete_data(
        &lake.catalog,
        &ClientScope::default(),
        repo(),
        false,
        objects.clone(),
        lake.by(),
    ));
    while deletion.next().await.unwrap().unwrap().objects == 0 {}
    drop(deletion);
    assert_eq!(objects.0.lock().len(), 4);
    // Partly deleted data cannot be read.
    let error = get_branch(&lake.catalog, &repo(), &branch("main")).await.unwrap_err();
    assert_eq!(error.code(), Code::RepositoryNotFound);
    assert!(error.message().contains("being deleted"), "{error}");
    assert_eq!(lake.stage("main", &[put("a", "1")]).await.unwrap_err().code(), Code::RepositoryNotFound);
    let deleted = delete_data(&lake, &objects).await.unwrap();
    assert_eq!((deleted.objects, objects.0.lock().len()), (3, 1));
    assert_eq!(delete_data(&lake, &objects).await.unwrap().objects, 0);
    delete_repository(&lake.catalog, &repo(), &lake.by()).await.unwrap();
}

#[tokio::test]
async fn data_that_another_repository_uses_stays() {
    let (lake, objects, namespace) = filled().await;
    link(&lake, format!("{namespace}/data/3")).await;
    let refused = async || {
        let error = delete_data(&lake, &objects).await.unwrap_err();
        assert_eq!((error.code(), error.subject()), (Code::PreconditionFailed, "other"), "{error}");
        assert_eq!(objects.0.lock().len(), 6);
        // The repository is as it was.
        lake.put("main", "a", "1").await;
    };
    refused().await;
    // The link moves from its row into a delta.
    let (catalog, main) = (&lake.catalog, branch("main"));
    let repository = get_repository(catalog, &other()).await.unwrap();
    seal_branch(catalog, &repository, &main).await.unwrap();
    let snapshot = catalog.snapshot().await.unwrap();
    let record = transaction::load::load_branch(&snapshot, &repository, &main).await.unwrap();
    assert!(compact_layers(catalog, &repository, &main, record, &snapshot).await.unwrap());
    refused().await;
    let commit = lake.commit_request("main", "linked");
    lake.catalog.commit(&SystemScope, &other(), &commit, &lake.by()).await.unwrap();
    refused().await;
    // A use in history counts too.
    let delete = StagedOperation::Delete { path: path("linked"), condition: Condition::Always };
    lake.catalog.stage_in(&SystemScope, &repository, &branch("main"), &[delete], &lake.by()).await.unwrap();
    lake.catalog.commit(&SystemScope, &other(), &commit, &lake.by()).await.unwrap();
    refused().await;
    delete_repository(&lake.catalog, &other(), &lake.by()).await.unwrap();
    assert_eq!(delete_data(&lake, &objects).await.unwrap().objects, 5);
}

#[tokio::test]
async fn data_that_is_linked_while_others_are_searched_stays() {
    let (lake, objects, namespace) = filled().await;
    let restarted = lake.restarted();
    // Link just before the mark, so that the first search misses it.
    lake.world.interrupt(move || async move { link(&restarted, format!("{namespace}/data/3")).await });
    assert_eq!(delete_data(&lake, &objects).await.unwrap_err().code(), Code::PreconditionFailed);
    assert_eq!(objects.0.lock().len(), 6);
    lake.put("main", "a", "1").await;
}

#[tokio::test]
async fn a_link_and_a_deletion_never_both_succeed() {
    let (lake, objects, namespace) = filled().await;
    let (id, other) = ("9m4e2mr0ui3e8a215n4g", get_repository(&lake.catalog, &other()).await.unwrap());
    let address = format!("{namespace}/data/{id}/{id}");
    announce_link(&lake.catalog, &other, &address).await.unwrap();
    let error = delete_data(&lake, &objects).await.unwrap_err();
    assert!(
        error.code() == Code::PreconditionFailed && error.message().contains("may be linking"),
        "{error}"
    );
    announce_link(&lake.catalog, &other, &address).await.unwrap();

    lake.world.clock.advance(std::time::Duration::from_secs(3600));
    let mut deletion = Box::pin(crate::repository_data::deletion::delete_data(
        &lake.catalog,
        &ClientScope::default(),
        repo(),
        false,
        objects.clone(),
        lake.by(),
    ));
    while deletion.next().await.unwrap().unwrap().objects == 0 {}
    assert_eq!(announce_link(&lake.catalog, &other, &address).await.unwrap_err().code(), Code::Busy);
    assert_eq!(find_collections_to_run(&lake.catalog,).await, Ok(Vec::new()));
    drop(deletion);
    delete_data(&lake, &objects).await.unwrap();
    delete_repository(&lake.catalog, &repo(), &lake.by()).await.unwrap();
    announce_link(&lake.catalog, &other, &address).await.unwrap();
}

#[tokio::test]
async fn a_slow_deletion_keeps_the_namespace_and_then_spares_the_next_repository() {
    let (lake, objects, namespace) = filled().await;
    let (release, gate) = oneshot::channel();
    *objects.1.lock() = Some(gate);
    let other = lake.restarted();
    let new = format!("{namespace}/data/new");
    let replace = async {
        while objects.1.lock().is_some() {
            tokio::task::yield_now().await;
        }
        assert_eq!(
            delete_repository(&other.catalog, &repo(), &other.by()).await.unwrap_err().code(),
            Code::Busy
        );
        // The slow node still sends heartbeats, one of which may come in between.
        while delete_repository(&other.catalog, &repo(), &other.by()).await.is_err() {
            lake.world.clock.advance(LEASE);
        }
        Lake::over(lake.world.clone()).await;
        objects.0.lock().retain(|address, _| address.contains("-other"));
        objects.0.lock().insert(new.clone(), 10);
        // The slow run may have ended at a heartbeat.
        release.send(()).ok();
    };
    assert_eq!(tokio::join!(delete_data(&lake, &objects), replace).0.unwrap_err().code(), Code::Conflict);
    assert!(objects.0.lock().contains_key(&new));
}

#[tokio::test]
async fn another_node_finishes_a_deletion_whose_node_was_lost() {
    let (lake, objects, _) = filled().await;
    let mut lost = Box::pin(crate::repository_data::deletion::delete_data(
        &lake.catalog,
        &ClientScope::default(),
        repo(),
        false,
        objects.clone(),
        lake.by(),
    ));
    while lost.next().await.unwrap().unwrap().objects == 0 {}
    let other = lake.restarted().catalog;
    assert_eq!(find_collections_to_run(&other,).await.unwrap(), []);
    assert!(!resume_deletion(&other, &repo(), &*objects).await.unwrap());
    lake.world.clock.advance(LEASE);
    assert_eq!(find_collections_to_run(&other,).await.unwrap(), [AbandonedGcJob::Deletion(repo())]);
    assert!(resume_deletion(&other, &repo(), &*objects).await.unwrap());
    assert_eq!(objects.0.lock().len(), 1);
    assert_eq!(find_collections_to_run(&other,).await.unwrap(), []);
    delete_repository(&other, &repo(), &lake.by()).await.unwrap();
}

#[tokio::test]
async fn a_deletion_stops_when_its_user_is_suspended() {
    let (lake, objects, _) = filled().await;
    let refused = delete_data(&lake.suspended_after(1), &objects).await.unwrap_err();
    assert_eq!((refused.code(), objects.0.lock().len()), (Code::PermissionDenied, 4));
    lake.world.clock.advance(LEASE);
    assert_eq!(find_collections_to_run(&lake.catalog,).await.unwrap(), []);
}
