//! When hooks are on, and the hooks after changes.

use std::time::Duration;

use braid_catalog::extend::{HookMode, transaction};
use braid_catalog::testing::lake::*;
use braid_tree::Strategy;
use braid_types::TagName;

use crate::checks::due_hooks::find_repositories_with_hooks;
use crate::checks::settings::read_check_settings;
use crate::checks::stored_runs::RunFilter;
use crate::testing::checks::hooks::{HOOK, LakeWithHooks};
use crate::testing::checks::judge::{Judge, LakeWithJudge};

#[tokio::test]
async fn the_first_hook_file_turns_hooks_on_unless_they_are_off() {
    for is_off in [false, true] {
        let (lake, judge) = Judge::of(Lake::new().await);
        if is_off {
            lake.set_hooks(HookMode::Off).await;
        }
        lake.side("side", "a").await;
        assert!(judge.seen().is_empty());
        lake.put("main", HOOK, "1").await;
        lake.commit("main").await;
        let expected: &[_] = if is_off { &[] } else { &["prepare-commit", "pre-commit"] };
        assert_eq!(judge.seen(), expected);
        assert_eq!(read_check_settings(&lake.catalog, &repo()).await.unwrap().hooks == HookMode::Off, is_off);
    }
}

#[tokio::test]
async fn each_search_for_left_hooks_reads_few_repositories_and_all_get_their_turn() {
    use braid_catalog::extend::Row;
    use braid_catalog::extend::{CheckedRepository, checked_key};

    let lake = Lake::new().await;
    let mut txn = lake.catalog.begin().await.unwrap();
    for number in 0..200 {
        let checked =
            CheckedRepository { name: format!("lake-{number}"), runs_hooks: true, ..Default::default() };
        txn.put(checked_key(&braid_types::RepositoryId::from_bytes([number; 16])), checked.to_row());
    }
    assert!(transaction::attempt::finish(txn, "").await.unwrap().is_done());
    let mut seen = std::collections::BTreeSet::new();
    for expected in [64, 64, 64, 8, 64] {
        let next = find_repositories_with_hooks(&lake.catalog).await.unwrap();
        assert_eq!(next.len(), expected);
        seen.extend(next);
    }
    assert_eq!(seen.len(), 200);
}

mod long {
    use super::*;
    use crate::checks::due_hooks::{find_repositories_with_hooks, run_due_hooks};
    use braid_catalog::SystemScope;
    use braid_catalog::create_tag;
    use braid_catalog::get_commit_at;

    #[tokio::test]
    async fn a_crash_at_any_step_loses_no_hook_after_a_change_and_runs_none_without_it() {
        for steps in 1.. {
            let (lake, judge) = Judge::of(Lake::new().await);
            lake.side("side", "a").await;
            lake.set_hooks(HookMode::On).await;
            lake.world.fuse.set(steps);
            let tag = TagName::new("v1").unwrap();
            drop(lake.try_merge("side", "main", Strategy::Refuse).await);
            drop(create_tag(&lake.catalog, &SystemScope, &repo(), &tag, &expr("main"), &lake.by()).await);
            drop(run_due_hooks(&lake.catalog, &repo(), &*judge).await);
            let has_crashed = lake.world.fuse.is_burnt();

            let (lake, judge) = Judge::of(lake.restarted());
            lake.world.clock.advance(Duration::from_secs(60));
            assert_eq!(find_repositories_with_hooks(&lake.catalog,).await.unwrap(), [repo()]);
            assert!(run_due_hooks(&lake.catalog, &repo(), &*judge).await.unwrap());
            let mut events: Vec<_> =
                lake.runs(RunFilter::All).await.into_iter().map(|run| run.event).collect();
            events.retain(|event| event.starts_with("post-"));
            events.sort();
            let is_tagged = get_commit_at(&lake.catalog, &SystemScope, &repo(), &expr("v1")).await.is_ok();
            let made =
                [("post-create-tag", is_tagged), ("post-merge", lake.get("main", "a").await.is_some())];
            let expected: Vec<_> =
                made.into_iter().filter_map(|(event, is_made)| is_made.then_some(event)).collect();
            assert_eq!(events, expected, "at step {steps}");
            if !has_crashed {
                return assert_eq!((events.len(), judge.seen().len()), (2, 0));
            }
        }
    }
}
