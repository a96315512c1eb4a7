//! Restoring a branch from the reflog passes the checks of creating it.

use braid_catalog::testing::lake::*;

use crate::testing::checks::judge::LakeWithJudge;

#[tokio::test]
async fn restoring_a_branch_passes_the_checks_of_creating_it() {
    let (lake, judge) = crate::testing::checks::judge::Judge::of(Lake::new().await);
    lake.side("main-2", "bad").await;
    lake.remove_branch("main-2").await;
    lake.guard().await;
    let refusal = lake.restore_branch("main-2").await.unwrap_err();
    assert_eq!(refusal.reason(), Some(braid_types::Reason::CheckFailed));
    assert_eq!(judge.seen(), ["pre-create-branch"]);
}
