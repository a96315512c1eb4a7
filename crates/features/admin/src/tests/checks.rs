//! What a change that was checked or refused leaves behind.

use std::time::Duration;

use braid_catalog::testing::lake::*;
use braid_catalog::{SystemScope, create_branch, create_tag};
use braid_feature_review::load_check_run;
use braid_feature_review::testing::checks::judge::LakeWithJudge;
use braid_tree::Strategy;
use braid_types::{Code, Reason, TagName};
use futures::future::join;

use crate::tests::lake::LakeWithAdmin;

#[tokio::test]
async fn a_refused_change_moves_nothing_and_leaves_its_run() {
    let (lake, _) = Lake::guarded().await;
    lake.side("side", "bad").await;
    let head = lake.branch_head("main").await;
    let refusal = lake.try_merge("side", "main", Strategy::Refuse).await.unwrap_err();
    assert_eq!((refusal.code(), refusal.reason()), (Code::PreconditionFailed, Some(Reason::CheckFailed)));
    assert!(refusal.message().contains("check 'judge' failed: bad"), "{refusal}");
    assert_eq!(lake.branch_head("main").await, head);
    let run = load_check_run(&lake.catalog, &repo(), refusal.subject()).await.unwrap();
    assert_eq!((run.has_landed, run.results[0].log.as_str()), (false, "bad"));

    // What was refused can be read, but no ref can get it.
    assert_eq!(lake.content(&run.commit).await, content([("bad", "1")]));
    create_branch(&lake.catalog, &SystemScope, &repo(), &branch("way"), &expr(&run.commit), &lake.by())
        .await
        .unwrap_err();
    let tag = TagName::new("way").unwrap();
    create_tag(&lake.catalog, &SystemScope, &repo(), &tag, &expr(&run.commit), &lake.by()).await.unwrap_err();
    lake.catalog
        .hard_reset(&SystemScope, &repo(), &branch("side"), &expr(&run.commit), &lake.by())
        .await
        .unwrap_err();
    lake.try_merge(&run.commit, "side", Strategy::Refuse).await.unwrap_err();

    lake.world.clock.advance(Duration::from_secs(3 * 3600));
    lake.clean_up().await;
    lake.restarted().try_content(&run.commit).await.unwrap_err();
    lake.world.clock.advance(Duration::from_secs(91 * 24 * 3600));
    lake.clean_up().await;
    load_check_run(&lake.catalog, &repo(), &run.id).await.unwrap_err();
}

#[tokio::test]
async fn a_commit_has_the_tree_that_was_checked_and_later_writes_stay_staged() {
    let (lake, judge) = Lake::guarded().await;
    lake.put("main", "slow", "1").await;
    let write = async {
        judge.until_waiting(1).await;
        lake.put("main", "bad", "1").await;
        judge.release();
    };
    let (commit, ()) = join(lake.commit("main"), write).await;
    assert_eq!(lake.content(&commit.to_hex()).await, content([("slow", "1")]));
    assert_eq!(lake.uncommitted("main").await, ["+bad"]);
    assert_eq!(lake.try_commit("main").await.unwrap_err().reason(), Some(Reason::CheckFailed));
    assert_eq!(lake.uncommitted("main").await, ["+bad"], "a refusal loses nothing");
    lake.delete("main", "bad").await;
    lake.put("main", "good", "1").await;
    lake.commit("main").await;
    lake.assert_all_checked(1).await;

    lake.world.clock.advance(Duration::from_secs(91 * 24 * 3600));
    lake.clean_up().await;
    lake.assert_all_checked(1).await;
}
