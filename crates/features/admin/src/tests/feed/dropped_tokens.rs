//! The feed gets the change log of a staging token before that is removed.

use braid_catalog::extend::{BackgroundTask, scan_all, staged, take_lease_for};
use braid_catalog::testing::backend::crash_steps;
use braid_catalog::testing::lake::{Lake, branch, delete, put, repo};
use braid_catalog::{Settings, SystemScope, delete_branch, delete_repository};
use braid_feature_feed::testing::dropped_tokens::repository_id;
use braid_feature_feed::testing::feed::{LakeWithFeed, rows_in};
use braid_types::{Code, ResetScope};

use crate::clean_up::clean_up;
use crate::tests::lake::LakeWithAdmin;

fn pass_destroy_delay(lake: &Lake) {
    lake.world.clock.advance(Settings::default().destroy_delay);
}

async fn paths(lake: &Lake) -> Vec<String> {
    lake.events().await.into_iter().map(|event| event.path).filter(|path| !path.is_empty()).collect()
}

#[tokio::test]
async fn the_changes_of_committed_reset_and_deleted_layers_outlive_their_tokens() {
    let lake = Lake::new().await;
    lake.branch("side", "main").await;
    lake.stage("main", &[put("a", "1"), put("b", "1"), delete("a")]).await.unwrap();
    lake.put("side", "s", "1").await;
    lake.seal("main").await;
    lake.put("main", "a", "2").await;
    lake.commit("main").await;
    for path in ["c", "d", "e"] {
        lake.put("main", path, "1").await;
    }
    lake.reset("main", ResetScope::All).await;
    delete_branch(&lake.catalog, &SystemScope, &repo(), &branch("side"), &lake.by()).await.unwrap();
    pass_destroy_delay(&lake);
    assert_eq!(lake.clean_up().await.tokens, 4);
    assert_eq!(paths(&lake).await, ["a", "b", "a", "s", "a", "c", "d", "e"]);
}

#[tokio::test]
async fn a_run_may_die_at_any_step_while_only_a_watched_lane_has_changes() {
    for step in crash_steps(5) {
        let lake = Lake::new().await;
        let token = lake.record_of("main").await.open.token;
        let all: Vec<_> = (0..14).map(|number| format!("{number:02}")).collect();
        for (number, path) in all.iter().enumerate() {
            lake.put("main", path, "1").await;
            if number == 8 {
                lake.events().await;
            }
        }
        lake.commit("main").await;
        pass_destroy_delay(&lake);
        lake.world.fuse.set(step);
        let is_done = clean_up(&lake.catalog).await.is_ok() && !lake.world.fuse.is_burnt();
        let next = lake.restarted();
        next.world.clock.advance(Settings::default().lease_lifetime);
        next.clean_up().await;
        let left =
            scan_all(&next.catalog.snapshot().await.unwrap(), staged::content_range(&token), |_, _| Ok(()))
                .await;
        assert_eq!((left.unwrap().len(), paths(&next).await), (0, all), "step {step}");
        if is_done {
            return assert!(step > 20);
        }
    }
}

#[tokio::test]
async fn a_run_that_lost_its_lease_removes_nothing() {
    let lake = Lake::new().await;
    let token = lake.record_of("main").await.open.token;
    lake.put("main", "a", "1").await;
    lake.commit("main").await;
    pass_destroy_delay(&lake);
    let id = Some(repository_id(&lake).await);
    let lease = take_lease_for(&lake.catalog, BackgroundTask::CleanUp, id).await.unwrap().unwrap();
    let other = lake.restarted();
    lake.world.interrupt(move || async move {
        other.world.clock.advance(Settings::default().lease_lifetime);
        take_lease_for(&other.catalog, BackgroundTask::CleanUp, id).await.unwrap().unwrap();
    });
    assert_eq!(lake.clean_up_under(&lease).await.unwrap_err().code(), Code::Conflict);
    assert_eq!(lake.changes(&token).await.len(), 1);
}

#[tokio::test]
async fn the_log_of_a_deleted_repository_waits_for_no_feed() {
    let lake = Lake::new().await;
    lake.put("main", "a", "1").await;
    lake.commit("main").await;
    lake.put("main", "b", "1").await;
    delete_repository(&lake.catalog, &repo(), &lake.by()).await.unwrap();
    lake.clean_up().await;
    pass_destroy_delay(&lake);
    assert_eq!(lake.clean_up().await.tokens, 2);
    assert_eq!(rows_in(&lake, b"ewy").await, 0);
}
