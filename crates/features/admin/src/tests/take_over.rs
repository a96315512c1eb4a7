//! The lease for writes, at the moments that a test with real processes cannot choose.

use std::sync::atomic::Ordering;
use std::time::Duration;

use braid_catalog::extend::{check_owner, get_writable_repository};
use braid_catalog::testing::lake::{Lake, branch, put, repo};
use braid_catalog::testing::world::World;
use braid_catalog::{Catalog, RequestContext, Settings, SystemScope, delete_repository};
use braid_feature_exchange::testing::refs_dump::{dumped, made_again, request, restored};
use braid_types::{Code, Reason, Result};
use bytes::Bytes;

use crate::backups::record_new_backup;
use crate::backups::take_over::take_over_as_primary;

const LEASE: Duration = Duration::from_secs(30);
const FILE: &str = "mem://storage/_braid/installations/test";

/// Returns an installation whose storage others can reach.
async fn sharing_storage() -> Lake {
    let Lake { catalog, world } = Lake::new().await;
    let owner_location = Some("mem://storage".to_owned());
    let settings = Settings { owner_location, owner_lease: LEASE, ..(*catalog.settings).clone() };
    Lake { catalog: Catalog::new(catalog.parts.clone(), settings), world }
}

/// Returns an installation that has begun a backup, and holds a lease.
async fn original() -> Lake {
    let lake = sharing_storage().await;
    record_new_backup(&lake.catalog, "s3://backups", None).await.unwrap();
    lake.put("main", "a", "1").await;
    lake
}

/// Does what the take-over of another installation does.
fn replace(world: &World) {
    world.ranges.owners.files.lock().insert(FILE.to_owned(), Bytes::from_static(&[7; 8]));
    world.clock.advance(LEASE);
}

fn assert_replaced<T>(result: Result<T>) {
    assert_eq!(result.err().and_then(|error| error.reason()), Some(Reason::Replaced));
}

#[tokio::test]
async fn writes_read_the_owner_file_once_in_each_lease() {
    let lake = original().await;
    lake.world.ranges.owners.take_reads();
    lake.world.clock.advance(LEASE);
    lake.put("main", "b", "1").await;
    lake.commit("main").await;
    lake.branch("side", "main").await;
    assert_eq!(lake.world.ranges.owners.take_reads(), 1);
}

#[tokio::test]
async fn a_replaced_installation_stays_so_without_the_owner_file() {
    let lake = original().await;
    replace(&lake.world);
    assert_replaced(lake.catalog.begin_write(braid_kv::Mode::Optimistic).await);
    lake.world.ranges.owners.files.lock().clear();
    assert_replaced(lake.stage("main", &[put("a", "2")]).await);
    assert_replaced(check_owner(&lake.catalog, "mem://lake").await);
    assert_eq!(lake.get("main", "a").await.as_deref(), Some("1"));
}

#[tokio::test]
async fn a_write_that_began_before_a_take_over_is_not_committed_after_it() {
    let lake = original().await;
    let write = lake.catalog.begin_write(braid_kv::Mode::Optimistic).await.unwrap();
    replace(&lake.world);
    assert_replaced(write.finish("a").await);
}

#[tokio::test]
async fn a_write_that_commits_during_a_take_over_is_never_acknowledged() {
    let lake = original().await;
    let (world, by) = (lake.world.clone(), lake.by());
    let stage = async |by: &RequestContext| {
        lake.catalog.stage(&SystemScope, &repo(), &branch("main"), &[put("a", "2")], by).await
    };
    lake.world.interrupt(move || async move { replace(&world) });
    assert_eq!(stage(&by).await.unwrap_err().code(), Code::OutcomeUnknown);
    assert_replaced(stage(&by).await);
}

#[tokio::test]
async fn a_replaced_installation_does_not_acknowledge_a_retried_commit() {
    let lake = original().await;
    let (request, by) = (lake.commit_request("main", "first"), lake.by());
    lake.catalog.commit(&SystemScope, &repo(), &request, &by).await.unwrap();
    replace(&lake.world);
    assert_replaced(lake.catalog.commit(&SystemScope, &repo(), &request, &by).await);
}

#[tokio::test]
async fn an_owner_file_that_is_damaged_in_transit_is_read_again() {
    let lake = Lake::new().await;
    let file = "mem://lake/_braid/gc/owner/id";
    lake.world.ranges.owners.files.lock().insert(file.to_owned(), Bytes::from_static(b"bad"));
    assert!(check_owner(&lake.catalog, "mem://lake").await.unwrap_err().message().contains(file));
    take_over_as_primary(&lake.catalog).await.unwrap();
    lake.world.ranges.owners.damage_responses();
    check_owner(&lake.catalog, "mem://lake").await.unwrap();
}

/// Lets the marker of the namespace fail with `fault`, and the lease for it expire.
fn set_marker(lake: &Lake, fault: Option<Code>) {
    *lake.world.ranges.marker.fault.lock() = fault;
    lake.world.clock.advance(LEASE);
}

fn take_marker_reads(lake: &Lake) -> usize {
    lake.world.ranges.marker.reads.swap(0, Ordering::Relaxed)
}

#[tokio::test]
async fn writes_read_the_marker_only_after_a_dump_and_once_in_each_lease() {
    let lake = sharing_storage().await;
    lake.put("main", "a", "1").await;
    lake.commit("main").await;
    assert_eq!(take_marker_reads(&lake), 0);

    dumped(&lake).await;
    take_marker_reads(&lake);
    lake.put("main", "b", "1").await;
    lake.commit("main").await;
    lake.branch("side", "main").await;
    assert_eq!(take_marker_reads(&lake), 1);
}

#[tokio::test]
async fn a_busy_repository_renews_its_lease_before_it_expires() {
    let lake = sharing_storage().await;
    dumped(&lake).await;
    let check = async || get_writable_repository(&lake.catalog, &repo()).await;
    check().await.unwrap();
    lake.world.clock.advance(LEASE * 3 / 4);
    check().await.unwrap();
    tokio::time::sleep(Duration::from_millis(1)).await;

    *lake.world.ranges.marker.fault.lock() = Some(Code::NamespaceInUse);
    lake.world.clock.advance(LEASE / 2);
    check().await.unwrap();
    lake.world.clock.advance(LEASE / 2);
    assert_eq!(check().await.unwrap_err().code(), Code::ReadOnly);
}

#[tokio::test]
async fn a_repository_that_was_taken_over_refuses_writes_and_can_be_deleted() {
    let lake = sharing_storage().await;
    lake.put("main", "a", "1").await;
    dumped(&lake).await;
    set_marker(&lake, Some(Code::NamespaceInUse));

    let refusal = lake.stage("main", &[put("a", "2")]).await.unwrap_err();
    assert!(refusal.code() == Code::ReadOnly && refusal.message().contains("taken over"), "{refusal}");
    assert_eq!(lake.try_commit("main").await.unwrap_err().code(), Code::ReadOnly);
    assert_eq!(lake.try_move("main", "a/", "b/").await.unwrap_err().code(), Code::ReadOnly);
    assert_eq!(lake.get("main", "a").await.as_deref(), Some("1"));
    delete_repository(&lake.catalog, &repo(), &lake.by()).await.unwrap();
}

#[tokio::test]
async fn writes_fail_while_the_marker_of_a_restored_repository_cannot_be_read() {
    let lake = sharing_storage().await;
    let manifest = dumped(&lake).await.manifest;
    *lake.world.ranges.manifest.lock() = None;
    made_again(&lake).await;
    restored(&lake, request(Some(manifest))).await.unwrap();

    set_marker(&lake, Some(Code::PermissionDenied));
    assert_eq!(get_writable_repository(&lake.catalog, &repo()).await.unwrap_err().code(), Code::Unavailable);
    set_marker(&lake, None);
    lake.put("main", "a", "1").await;
}
