//! Histories of a guarded branch under racing writers and mergers, crashes and lost replies.

use std::time::Duration;

use braid_catalog::testing::lake::*;
use braid_catalog::{RequestContext, SystemScope, load_created_commit};
use braid_tree::Strategy;
use braid_types::{Reason, Result};
use futures::future::{join, join_all};

use crate::testing::checks::judge::{Judge, LakeWithJudge};
use crate::tests::checks::judge::LakeWithJudgeTests;

const SOURCES: [&str; 8] = ["left", "a", "bad", "b", "right", "c", "d", "e"];

/// Two processes merge into `main`, while a writer stages and commits there. Returns whether each merge was acknowledged.
async fn race(lake: &Lake, requests: &[RequestContext], writes: bool) -> Vec<Result<()>> {
    let process = || Judge::of(Lake { catalog: lake.world.catalog(), world: lake.world.clone() }).0;
    let processes = [process(), process()];
    let merges = SOURCES.iter().zip(requests).enumerate().map(|(number, (source, by))| {
        let (catalog, merge) =
            (&processes[number / 4].catalog, lake.merge_request(source, "main", Strategy::Refuse));
        async move { catalog.merge(&SystemScope, &repo(), &merge, by).await.map(drop) }
    });
    let write = async {
        for operation in [put("w", "1"), put("bad", "2"), delete("bad")].into_iter().filter(|_| writes) {
            drop(processes[0].stage("main", &[operation]).await);
            drop(processes[1].try_commit("main").await);
        }
    };
    join(join_all(merges), write).await.0
}

#[tokio::test]
async fn every_commit_on_a_guarded_branch_has_a_passed_verdict_for_its_very_tree() {
    for (round, steps) in (1..).step_by(13).enumerate() {
        let (lake, _) = Lake::guarded().await;
        lake.named_sides(SOURCES.map(str::to_owned)).await;
        let requests = SOURCES.map(|_| lake.by());
        lake.world.lose_replies(round as u64 % 4);
        lake.world.fuse.set(steps);
        let first = race(&lake, &requests, round % 2 == 0).await;
        let has_crashed = lake.world.fuse.is_burnt();
        let (lake, _) = Judge::of(lake.restarted());
        lake.world.lose_replies(0);
        lake.assert_all_checked(1).await;
        let landed = lake.content("main@").await;
        for (source, result) in SOURCES.iter().zip(&first) {
            assert!(result.is_err() || landed.contains_key(*source), "'{source}' is lost at step {steps}");
        }

        // The clients repeat their requests, after the turns of the crashed processes have expired.
        lake.world.clock.advance(Duration::from_secs(10));
        lake.reset("main", braid_catalog::ResetScope::All).await;
        let second = race(&lake, &requests, false).await;
        let refusals: Vec<_> = second.into_iter().filter_map(|result| Some(result.err()?.reason())).collect();
        assert_eq!(refusals, [Some(Reason::CheckFailed); 2], "at step {steps}");
        lake.assert_all_checked(1).await;
        let mut merges = 0;
        for commit in lake.first_parents().await {
            merges += usize::from(
                load_created_commit(&lake.catalog, &repo(), commit).await.unwrap().parents.len() == 2,
            );
        }
        assert_eq!(merges, SOURCES.len() - 2, "at step {steps}");
        if !has_crashed {
            return assert!(round > 5);
        }
    }
}
