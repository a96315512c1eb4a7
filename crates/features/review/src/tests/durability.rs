//! The files of a preview are made durable.

use braid_catalog::testing::durability::with_pending_job;
use braid_catalog::testing::lake::*;
use braid_catalog::{SystemScope, copy_committed};
use braid_tree::Strategy;

use crate::publish::{Preview, prepare_preview};

#[tokio::test]
async fn the_files_of_a_preview_are_made_durable() {
    let lake = with_pending_job(false).await;
    copy_committed(&lake.catalog).await.unwrap();
    lake.put("main", "a", "1").await;
    lake.commit("main").await;
    lake.write_fast(true);
    let merge = Preview::Merge(lake.merge_request("job", "main", Strategy::Refuse));
    let preview =
        prepare_preview(&lake.catalog, &SystemScope, &repo(), merge, &lake.by()).await.unwrap().to_hex();
    lake.commit_tree_of(&preview, "main").await;
    for is_copied in [false, true] {
        assert_eq!(lake.is_durable(&preview).await, is_copied);
        assert_eq!(lake.is_durable("main").await, is_copied);
        copy_committed(&lake.catalog).await.unwrap();
    }
}
