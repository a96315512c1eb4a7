//! The events of commits of only some paths.

use braid_catalog::testing::lake::*;
use braid_types::EventKind;

use crate::testing::feed::LakeWithFeed;

#[tokio::test]
async fn each_change_in_the_feed_names_the_commit_that_included_it() {
    let lake = Lake::with_layers().await;
    lake.put_all(&["d/1", "d/2"]).await;
    let first = lake.commit("main").await;
    lake.put_all(&["a", "b", "c"]).await;
    lake.rename("main", "d/", "e/").await;
    let (some, other) = (lake.commit_paths(&["b", "e"]).await.unwrap(), lake.restarted());
    lake.world.interrupt_optimistic(move || async move { other.put("main", "a", "2").await });
    let more = lake.commit_paths(&["a"]).await.unwrap();
    let commits = async || -> Vec<_> {
        lake.events().await.iter().filter(|event| !event.path.is_empty()).map(|event| event.commit).collect()
    };
    assert_eq!(commits().await, [Some(first), Some(first), Some(more), Some(some), None, None, None]);
    // More commits than are read at once.
    for number in 0..20 {
        lake.put("main", "z", &number.to_string()).await;
        lake.commit_paths(&["z"]).await.unwrap();
    }
    let rest = lake.commit("main").await;
    assert_eq!(commits().await[4..7], [Some(rest); 3]);
    let mut told = lake.events().await;
    told.retain(|event| event.kind == EventKind::BranchCommitted);
    let told: Vec<_> = told.iter().map(|event| (event.commit.unwrap(), event.layer.is_some())).collect();
    assert_eq!((&told[..3], told[23]), (&[(first, true), (some, false), (more, false)][..], (rest, true)));
}
