//! The number of Raft writes of a lone change of an object, on a cluster that has regions for each table.

use std::time::Duration;

use braid_catalog::{
    Condition, CopySource, IdUse, LocalResult, RequestContext, StagedOperation, SystemScope, check_upload,
    check_upload_to_layer, recall_open_token,
};
use braid_tikv::testing::Call;
use braid_types::{Clock, ObjectPath, Time};
use bytes::Bytes;

use super::asks::TRUNK;
use super::calls::{branch_at, entry};
use super::create_repositories;
use super::owners::by;
use super::world::World;

async fn start_world() -> World {
    let mut world = World::new(1, None).await;
    world.async_commit = Some(true);
    for table in (b'A'..=b'Z').chain(b'a'..=b'z') {
        world.cluster().split(&[b'B', table]);
    }
    create_repositories(&world).await;
    world
}

async fn take_writes(world: &World) -> u64 {
    // The commits follow the response.
    tokio::time::sleep(Duration::from_millis(10)).await;
    let calls = world.cluster().take_counts();
    [Call::KvPrewrite, Call::KvCommit, Call::KvPessimisticLock].map(|call| calls.of(call)).iter().sum()
}

/// Links uploads one after the other, and returns the writes of the first and of the last.
async fn count_writes(id_use: impl Fn() -> Option<IdUse>) -> [u64; 2] {
    let world = start_world().await;
    let (catalog, at, mut counted) = (&world.node(0).await.unwrap().catalog, branch_at(TRUNK), Vec::new());
    for number in 0..6 {
        let (repository, token) = check_upload_to_layer(catalog, &at.repository, &at.branch).await.unwrap();
        let name = format!("file-{number}");
        let link = [StagedOperation::Link {
            path: ObjectPath::new(name.clone()).unwrap(),
            entry: entry(&name),
            checksums: Bytes::new(),
            expires: Some(Time::from_seconds(world.clock.now().seconds + 3600)),
            issued_under: Some(token),
            restores: true,
            condition: Condition::Always,
        }];
        let by = RequestContext { id_use: id_use(), ..by(&name) };
        world.cluster().take_counts();
        catalog.stage_in(&SystemScope, &repository, &at.branch, &link, &by).await.unwrap();
        counted.push(take_writes(&world).await);
    }
    [counted[0], counted[5]]
}

#[tokio::test(start_paused = true)]
async fn a_put_to_a_layer_in_use_takes_one_write_unless_it_stores_a_result() {
    let without_id = count_writes(|| Some(IdUse::ThisProcess(LocalResult::default()))).await;
    let single_use = count_writes(|| Some(IdUse::OneRequest(None))).await;
    let other_id = count_writes(|| None).await;
    assert_eq!([without_id, single_use, other_id], [[4, 1], [4, 1], [6, 4]]);
}

#[tokio::test(start_paused = true)]
async fn other_changes_of_objects_take_one_write_if_their_id_names_the_open_layer() {
    let (world, at) = (start_world().await, branch_at(TRUNK));
    let catalog = &world.node(0).await.unwrap().catalog;
    let path = |name: &str| ObjectPath::new(name).unwrap();
    let repository = check_upload(catalog, &at.repository, &at.branch).await.unwrap();
    let put =
        |name| StagedOperation::Put { path: path(name), entry: entry(name), condition: Condition::Always };
    let (source, condition) = (CopySource { reference: None, path: path("a") }, Condition::Always);
    let changes = [
        put("a"),
        put("b"),
        put("c"),
        StagedOperation::Copy { source, path: path("d"), metadata: None, condition: condition.clone() },
        StagedOperation::Move { source: path("b"), destination: path("e"), overwrite: false },
        StagedOperation::Delete { path: path("c"), condition },
    ];
    let mut counted = Vec::new();
    for (number, change) in changes.into_iter().enumerate() {
        let id_use = Some(IdUse::OneRequest(recall_open_token(catalog, &at.repository, &at.branch)));
        let by = RequestContext { id_use, ..by(&format!("change-{number}")) };
        world.cluster().take_counts();
        catalog.stage_in(&SystemScope, &repository, &at.branch, &[change], &by).await.unwrap();
        counted.push(take_writes(&world).await);
    }
    assert_eq!(counted[3..], [1, 1, 1]);
}
