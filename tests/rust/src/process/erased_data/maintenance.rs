//! Checks of data, hooks and warming, in a repository with erased objects.

use super::{BOTH, LARGE, Lake, assert_names, pause};
use crate::lake::{commit, listing, write};
use crate::process::binary::run;
use crate::process::data_cache::{caching_worker, until_heard};
use crate::process::ground::ClusterFixture;

const ACTION: &str = "_lakefs_actions/guard.yaml";
const GUARD: &str = "name: guard
on: {pre-commit: }
hooks:
  - {id: script, type: lua, properties: {script_path: guard.lua}}
";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn fsck_and_the_check_of_an_older_backup_find_no_fault() {
    let ground = ClusterFixture::new().await;
    let endpoint = format!("http://{}", ground.store.address());
    let lake = Lake::start_with(
        &["--storage", "s3://braid.local/lake", "--s3-endpoint", &endpoint],
        &ground.environment(),
    )
    .await;
    let backup = lake.run("backup -o json").json().remove(0);
    lake.erase(&BOTH).await;
    lake.run("fsck lake --history --data").ok();
    let verify = ["backup", "verify", backup["location"].as_str().unwrap(), "--s3-endpoint", &endpoint];
    let summary = run(&verify, &ground.environment()).ok();
    assert!(summary.contains("objects: 1, faults: 0"), "{summary}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_erased_script_or_action_is_not_run_from_the_cache_and_can_be_replaced() {
    let lake = Lake::start().await;
    write(&lake.grpc, "main", ACTION, GUARD).await;
    write(&lake.grpc, "main", "guard.lua", "local key = 'a leaked one'").await;
    commit(&lake.grpc, "main").await.unwrap();
    for (name, mended) in [("guard.lua", "local key = nil".to_owned()), (ACTION, format!("{GUARD}\n"))] {
        let receipt = lake.erase(&[name]).await;
        write(&lake.grpc, "main", "change", name).await;
        assert_names(commit(&lake.grpc, "main").await.unwrap_err().message(), &receipt);
        write(&lake.grpc, "main", name, &mended).await;
        commit(&lake.grpc, "main").await.unwrap();
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_script_exports_no_erased_object() {
    let lake = Lake::start().await;
    let receipt = lake.erase(&BOTH).await;
    write(&lake.grpc, "main", ACTION, GUARD).await;
    let script = "
        local _, page = require('lakefs').list_objects('lake', 'main', '', 'small')
        local event = {repository_id = 'lake', branch_id = 'main', commit_id = 'main'}
        local destination = require('lakefs/catalogexport/internal').destination('s3://exports', event, print)
        destination.address_of('small.csv', page.results[1].physical_address)";
    write(&lake.grpc, "main", "guard.lua", script).await;
    assert_names(commit(&lake.grpc, "main").await.unwrap_err().message(), &receipt);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn warming_loads_all_other_objects_and_then_fails() {
    let ground = ClusterFixture::new().await;
    let worker = caching_worker(&ground, "one", &[]).await;
    let node = ground.node_with(&["--workers", &worker.grpc.to_string()]).await;
    let lake = Box::pin(Lake::on(node, ground.key())).await;
    write(&lake.grpc, "main", "the-last", LARGE).await;
    until_heard(&lake.server, 1).await;
    let receipt = lake.start_erasure(&["large.csv"]).await.to_string();
    while !listing(&lake.grpc, "main").await["large.csv"].address.contains(&receipt) {
        pause().await;
    }
    lake.run("warm @main/ --data").refused(1, &["large.csv", &receipt]);
    assert_eq!(worker.counter("braid_data_cache_blocks_total{from=\"store\"}").await, 2);
}
