//! Promoting one directory.

use braid_catalog::testing::lake::*;
use braid_catalog::testing::merge_history::promotion::{diverged, request};
use braid_catalog::{SystemScope, load_created_commit};
use braid_types::Code;

use crate::publish::{Preview, prepare_preview};

#[tokio::test]
async fn the_destination_gets_exactly_the_directory_of_the_source_in_one_commit() {
    for at in ["t", "t/"] {
        let lake = diverged().await;
        let head = lake.branch_head("main").await;
        let preview = prepare_preview(
            &lake.catalog,
            &SystemScope,
            &repo(),
            Preview::Promote(request("job", at)),
            &lake.by(),
        )
        .await
        .unwrap();
        let made = lake.promote("job", at).await.unwrap();
        assert_eq!(lake.files("main").await, ["t/both=2", "t/sub/new=2", "t2/a=0", "u=1"]);
        assert_eq!(lake.content(&preview.to_hex()).await, lake.content("main").await);
        assert_eq!(load_created_commit(&lake.catalog, &repo(), made).await.unwrap().parents, [head]);
        assert_eq!(lake.promote("job", at).await.unwrap_err().code(), Code::NothingToMerge);
        lake.merge("job", "main").await;
        assert_eq!(lake.files("main").await, ["t/both=2", "t/sub/new=2", "t2/a=2", "u=1"]);
    }
}
