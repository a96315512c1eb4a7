//! Warnings about hook files.

use std::sync::atomic::Ordering;

use braid_catalog::extend::HookMode;
use braid_catalog::testing::lake::*;
use braid_catalog::testing::scopes::ClientScope;
use braid_catalog::{
    ApplyOperation, ApplyRequest, BranchAddress, Condition, CopySource, StagedChange, StagedOperation,
    get_repository, load_created_commit, note_hook_files_in,
};

use crate::testing::checks::hooks::LakeWithHooks;

const HOOK: &str = "_lakefs_actions/check.yaml";

#[tokio::test]
async fn writes_of_hook_files_are_noted_and_other_changes_are_not() {
    let (lake, scope) = (Lake::with_layers().await, &ClientScope::default());
    lake.set_hooks(HookMode::Off).await;
    let copy = |to| StagedOperation::Copy {
        source: CopySource { reference: None, path: path("a") },
        path: path(to),
        metadata: None,
        condition: Condition::Always,
    };
    let moved =
        |from, to| StagedOperation::Move { source: path(from), destination: path(to), overwrite: true };
    for (operation, is_noted) in [
        (put("a", "1"), false),
        (put("b/_lakefs_actions/a", "1"), false),
        (put(HOOK, "1"), true),
        (put_if_absent(HOOK, "2"), false),
        (copy(HOOK), true),
        (moved(HOOK, "c"), false),
        (moved("c", HOOK), true),
        (delete(HOOK), false),
    ] {
        let operations = [operation];
        drop(lake.catalog.stage(scope, &repo(), &branch("main"), &operations, &lake.by()).await);
        assert_eq!(scope.take_warned(), is_noted, "{operations:?}");
        let [operation] = operations;
        if is_noted && !matches!(operation, StagedOperation::Move { .. }) {
            let repository = get_repository(&lake.catalog, &repo()).await.unwrap().into();
            let change = StagedChange {
                repository,
                branch: branch("main"),
                operation: operation.clone(),
                by: lake.by(),
            };
            lake.catalog.stage_each(scope, vec![change]).await;
            assert!(scope.take_warned());
            let at = BranchAddress::new(&repo(), &branch("main"));
            let operations = vec![ApplyOperation { at, repository_id: None, operation }];
            let apply = ApplyRequest { preconditions: Vec::new(), operations };
            lake.catalog.apply(scope, &apply, &lake.by()).await.unwrap();
            assert!(scope.take_warned());
        }
    }
    let moved = move_directory("main", "b/", "_lakefs_actions/", false);
    lake.catalog.move_directory(scope, &repo(), &moved, &lake.by()).await.unwrap();
    assert!(scope.take_warned());
}

#[tokio::test]
async fn a_tree_is_searched_without_the_key_value_store_and_mostly_without_its_ranges() {
    for (paths, is_noted, reads_a_range) in [
        (&["a", "b"][..], false, false),
        (&["A", "B"], false, false),
        (&[HOOK, "a"], true, false),
        (&["A", "_lakefs_actions.txt", "a"], false, true),
        (&["A", HOOK, "a"], true, true),
    ] {
        let lake = Lake::new().await;
        lake.set_hooks(HookMode::Off).await;
        lake.stage("main", &paths.iter().map(|at| put(at, "1")).collect::<Vec<_>>()).await.unwrap();
        let commit = lake.commit("main").await;
        let tree = load_created_commit(&lake.catalog, &repo(), commit).await.unwrap().metarange;
        let counters = &lake.world.counters;
        let reads = || [&counters.gets, &counters.ranges].map(|counter| counter.swap(0, Ordering::Relaxed));
        reads();
        let scope = ClientScope::default();
        note_hook_files_in(&lake.catalog, &scope, &repo(), tree).await;
        assert_eq!(scope.take_warned(), is_noted, "{paths:?}");
        let [gets, ranges] = reads();
        assert!(gets == 0 && (reads_a_range || ranges == 0), "{paths:?}: {gets} gets, {ranges} ranges");
    }
}
