//! The refs that a plan names for the data that they hold.

use braid_catalog::testing::lake::{Lake, expr, repo};
use braid_catalog::{Folder, SystemScope, create_tag};
use braid_types::{RefKind, TagName};

use crate::testing::bucket::Bucket;

#[tokio::test]
async fn a_ref_holds_the_uploads_that_the_default_branch_lacks() {
    for buffer_rows in [2, 1000] {
        let mut lake = Lake::with_layers().await;
        lake.world.has_tiny_trees = true;
        let bucket =
            Bucket::over(lake.restarted_with(|settings| settings.gc_buffer_rows = buffer_rows)).await;
        let lake = &bucket.lake;
        for number in 0..10 {
            bucket.put("main", &format!("dropped/{number}")).await;
            bucket.put("main", &format!("moved/{number}")).await;
        }
        lake.commit("main").await;
        lake.branch("old", "main").await;
        create_tag(
            &lake.catalog,
            &SystemScope,
            &repo(),
            &TagName::new("v1").unwrap(),
            &expr("main"),
            &lake.by(),
        )
        .await
        .unwrap();
        bucket.put("old", "staged").await;
        lake.put("old", "foreign", "not an upload").await;
        lake.erase("main", "dropped/").await;
        lake.rename("main", "moved/", "elsewhere/").await;
        lake.commit("main").await;
        lake.branch("same", "main").await;
        lake.branch("flat", "main").await;
        bucket.put("flat", "new").await;
        lake.seal("flat").await;
        assert!(lake.flatten("flat").await);

        let shares = bucket.plan().await.by_ref;
        let found: Vec<_> =
            shares.iter().map(|share| (share.name.as_str(), share.kind, share.objects)).collect();
        assert_eq!(
            found,
            [("old", RefKind::Branch, 11), ("v1", RefKind::Tag, 10), ("flat", RefKind::Branch, 1)]
        );
        assert_eq!(shares[1].bytes, 10 * shares[2].bytes);
        assert!(lake.world.ranges.folder(Folder::Gc).files.lock().is_empty());
    }
}

#[tokio::test]
async fn branches_at_the_head_of_the_default_branch_cost_no_range() {
    let bucket = Bucket::new().await;
    bucket.put("main", "a").await;
    bucket.lake.commit("main").await;
    let alone = bucket.plan().await.plan.files_read;
    for name in ["one", "two"] {
        bucket.lake.branch(name, "main").await;
    }
    assert_eq!(bucket.plan().await.plan.files_read, alone + 1, "only the metarange is read");
}
