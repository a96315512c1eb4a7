//! Conflicts that strategies and choices resolve.

use braid_tree::{Side as MergeSide, Strategy};
use braid_types::{Code, limits};

use crate::operation::heads::conflicts::{
    list_cherry_pick_conflicts, list_merge_conflicts, list_revert_conflicts,
};
use crate::operation::heads::merge::MergeRequest;
use crate::operation::heads::pick::PickRequest;
use crate::scope::SystemScope;
use crate::testing::choosing::{choices, listed};
use crate::testing::lake::*;

/// `main` and `side` both changed `a/1`, `a/2` and `b`, and `side` also `c`.
async fn conflicting() -> Lake {
    let lake = Lake::new().await;
    for at in ["a/1", "a/2", "b", "c"] {
        lake.put("main", at, "0").await;
    }
    lake.commit("main").await;
    lake.branch("side", "main").await;
    for (on, paths) in [("main", &["a/1", "a/2", "b"][..]), ("side", &["a/1", "a/2", "b", "c"])] {
        for at in paths {
            lake.put(on, at, on).await;
        }
        lake.commit(on).await;
    }
    lake
}

#[tokio::test]
async fn choices_resolve_conflicts_and_nothing_else() {
    use MergeSide::{Dest, Source};
    let lake = conflicting().await;
    let merge = lake.merge_request("side", "main", Strategy::Refuse);
    // `c` does not conflict, so it is merged although the pattern would keep it.
    let some =
        MergeRequest { choices: choices(&[("**", Dest), ("a/", Source), ("a/2", Dest)]), ..merge.clone() };
    lake.branch("copy", "main").await;
    let copy = MergeRequest { destination: branch("copy"), ..some };
    lake.catalog.merge(&SystemScope, &repo(), &copy, &lake.by()).await.unwrap();
    let merged = content([("a/1", "side"), ("a/2", "main"), ("b", "main"), ("c", "side")]);
    assert_eq!(lake.content("copy").await, merged);

    let few = MergeRequest { choices: choices(&[("a/?", Dest), ("nothing", Source)]), ..merge };
    let error = lake.catalog.merge(&SystemScope, &repo(), &few, &lake.by()).await.unwrap_err();
    assert_eq!(
        (error.code(), error.message()),
        (Code::MergeConflict, "1 path conflicts on branch 'main': 'b'")
    );
    assert_eq!(
        listed(list_merge_conflicts(&lake.catalog, &SystemScope, &repo(), &few).await.unwrap()).await,
        ["b"]
    );
    let resolved = MergeRequest { strategy: Strategy::SourceWins, ..few };
    assert!(
        listed(list_merge_conflicts(&lake.catalog, &SystemScope, &repo(), &resolved).await.unwrap())
            .await
            .is_empty()
    );
    lake.catalog.merge(&SystemScope, &repo(), &resolved, &lake.by()).await.unwrap();
    let merged = content([("a/1", "main"), ("a/2", "main"), ("b", "side"), ("c", "side")]);
    assert_eq!(lake.content("main").await, merged);
}

#[tokio::test]
async fn a_cherry_pick_and_a_revert_resolve_conflicts_as_well() {
    use MergeSide::{Dest, Source};
    let lake = conflicting().await;
    let pick = lake.pick_request("main", "side");
    let error = lake.catalog.cherry_pick(&SystemScope, &repo(), &pick, &lake.by()).await.unwrap_err();
    assert_eq!(error.code(), Code::MergeConflict);
    let all = ["a/1", "a/2", "b"];
    assert_eq!(
        listed(list_cherry_pick_conflicts(&lake.catalog, &SystemScope, &repo(), &pick).await.unwrap()).await,
        all
    );
    let chosen = PickRequest { strategy: Strategy::DestWins, choices: choices(&[("b", Source)]), ..pick };
    lake.catalog.cherry_pick(&SystemScope, &repo(), &chosen, &lake.by()).await.unwrap();
    let picked = content([("a/1", "main"), ("a/2", "main"), ("b", "side"), ("c", "side")]);
    assert_eq!(lake.content("main").await, picked);

    // The paths of `main`'s first change have changed again since: only `a/1` and `a/2` are as that commit
    // left them.
    let revert = lake.pick_request("main", "main~1");
    assert_eq!(
        listed(list_revert_conflicts(&lake.catalog, &SystemScope, &repo(), &revert).await.unwrap()).await,
        ["b"]
    );
    let kept = PickRequest { choices: choices(&[("b", Dest)]), ..revert };
    lake.catalog.revert(&SystemScope, &repo(), &kept, &lake.by()).await.unwrap();
    let reverted = content([("a/1", "0"), ("a/2", "0"), ("b", "side"), ("c", "side")]);
    assert_eq!(lake.content("main").await, reverted);
}

#[tokio::test]
async fn a_retry_with_the_same_choices_gets_the_same_answer_and_one_with_others_is_refused() {
    let lake = conflicting().await;
    let merge = lake.merge_request("side", "main", Strategy::Refuse);
    let merge = MergeRequest { choices: choices(&[("**", MergeSide::Source)]), ..merge };
    let by = lake.by();
    let made = lake.catalog.merge(&SystemScope, &repo(), &merge, &by).await.unwrap();
    assert_eq!(lake.catalog.merge(&SystemScope, &repo(), &merge, &by).await.unwrap(), made);
    let other = MergeRequest { choices: choices(&[("**", MergeSide::Dest)]), ..merge };
    let error = lake.catalog.merge(&SystemScope, &repo(), &other, &by).await.unwrap_err();
    assert_eq!(error.code(), Code::RequestIdReused);
}

#[tokio::test]
async fn too_many_choices_are_refused() {
    let lake = conflicting().await;
    let many = choices(&vec![("a", MergeSide::Source); limits::CONFLICT_CHOICES + 1]);
    let merge =
        MergeRequest { choices: many.clone(), ..lake.merge_request("side", "main", Strategy::Refuse) };
    let error = lake.catalog.merge(&SystemScope, &repo(), &merge, &lake.by()).await.unwrap_err();
    assert_eq!(error.code(), Code::LimitExceeded);
    let pick = PickRequest { choices: many, ..lake.pick_request("main", "side") };
    let error = lake.catalog.cherry_pick(&SystemScope, &repo(), &pick, &lake.by()).await.unwrap_err();
    assert_eq!(error.code(), Code::LimitExceeded);
}
