//! Whether hooks are on after a dump without settings is restored.

use braid_catalog::Folder;
use braid_catalog::extend::HookMode;
use braid_catalog::testing::lake::*;
use braid_feature_review::testing::checks::hooks::{HOOK, LakeWithHooks};
use braid_feature_review::testing::checks::judge::{Judge, LakeWithJudge};

use crate::testing::refs_dump::{dumped, made_again, request, restored};

#[tokio::test]
async fn the_hooks_of_a_dump_without_settings_run_unless_the_empty_repository_has_them_off() {
    for (path, own, expected) in
        [(HOOK, None, HookMode::On), (HOOK, Some(HookMode::Off), HookMode::Off), ("b", None, HookMode::Auto)]
    {
        let (lake, judge) = Judge::of(Lake::new().await);
        lake.side("side", "a").await;
        lake.put("side", path, "1").await;
        lake.commit("side").await;
        dumped(&lake).await;
        // Without its supplement, the dump is as lakeFS writes it.
        lake.world.ranges.folder(Folder::Dumps).files.lock().clear();
        made_again(&lake).await;
        if let Some(own) = own {
            lake.set_hooks(own).await;
        }
        assert_eq!(restored(&lake, request(None)).await.unwrap().repository.checks.hooks, expected);
        judge.seen();
        lake.merge("side", "main").await;
        assert_eq!(judge.seen().contains(&"pre-merge".to_owned()), expected == HookMode::On);
    }
}
