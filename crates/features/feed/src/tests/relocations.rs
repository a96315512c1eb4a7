//! Equal content at a new address: the address that was acknowledged stays.

use braid_catalog::testing::lake::*;
use braid_catalog::testing::relocations::{IMPORTED, lake_with, stat, write};
use braid_catalog::{Condition, StagedOperation};
use braid_types::{AttributeEdit, DiffMode, EventKind};

use crate::testing::feed::LakeWithFeed;

#[tokio::test]
async fn an_upload_over_an_import_is_committed_merged_and_announced() {
    let lake = lake_with(IMPORTED).await;
    write(&lake, "side", "data/own").await;
    lake.commit("side").await;
    assert!(lake.diff("main", "side", DiffMode::ThreeDot).await.is_empty());
    let edit = AttributeEdit { set: [("label".into(), "cat".into())].into(), remove: Vec::new() };
    let label = StagedOperation::Edit { path: path("a"), edit, marker: None, condition: Condition::Always };
    lake.branch("plain", "main").await;
    lake.stage("main", &[label]).await.unwrap();
    lake.commit("main").await;
    for into in ["main", "plain"] {
        lake.merge("side", into).await;
        assert_eq!(stat(&lake, &format!("{into}@")).await.address, "data/own");
        let last = lake.events().await.pop().unwrap();
        assert_eq!((last.kind, last.new.unwrap().address), (EventKind::ObjectChanged, "data/own".into()));
    }
    assert_eq!(stat(&lake, "main").await.metadata["label"], "cat");
}
