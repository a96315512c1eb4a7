//! The lease for writes, at the moments that a test with real processes cannot choose.

use std::time::Duration;

use braid_types::{Code, Reason, Result};
use bytes::Bytes;

use super::lake::{Lake, branch, put, repo};
use super::world::World;
use crate::{Catalog, RequestContext, Settings};

const LEASE: Duration = Duration::from_secs(30);
const FILE: &str = "mem://storage/_braid/installations/test";

/// Returns an installation that has begun a backup, and holds a lease.
async fn original() -> Lake {
    let Lake { catalog, world } = Lake::new().await;
    let owner_location = Some("mem://storage".to_owned());
    let settings = Settings { owner_location, owner_lease: LEASE, ..(*catalog.settings).clone() };
    let lake = Lake { catalog: Catalog::new(catalog.parts.clone(), settings), world };
    lake.catalog.begin_backup("s3://backups", None).await.unwrap();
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
    assert_replaced(lake.catalog.check_owner("mem://lake").await);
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
    let stage =
        async |by: &RequestContext| lake.catalog.stage(&repo(), &branch("main"), &[put("a", "2")], by).await;
    lake.world.interrupt(move || async move { replace(&world) });
    assert_eq!(stage(&by).await.unwrap_err().code(), Code::OutcomeUnknown);
    assert_replaced(stage(&by).await);
}

#[tokio::test]
async fn a_replaced_installation_does_not_acknowledge_a_retried_commit() {
    let lake = original().await;
    let (request, by) = (lake.commit_request("main", "first"), lake.by());
    lake.catalog.commit(&repo(), &request, &by).await.unwrap();
    replace(&lake.world);
    assert_replaced(lake.catalog.commit(&repo(), &request, &by).await);
}

#[tokio::test]
async fn an_owner_file_that_is_damaged_in_transit_is_read_again() {
    let lake = Lake::new().await;
    let file = "mem://lake/_braid/gc/owner/id";
    lake.world.ranges.owners.files.lock().insert(file.to_owned(), Bytes::from_static(b"bad"));
    assert!(lake.catalog.check_owner("mem://lake").await.unwrap_err().message().contains(file));
    lake.catalog.take_over().await.unwrap();
    lake.world.ranges.owners.damage_responses();
    lake.catalog.check_owner("mem://lake").await.unwrap();
}
