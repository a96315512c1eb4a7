//! A tree without objects does not empty a branch.

use braid_catalog::testing::commit_trees::{commit_tree, two_trees};
use braid_catalog::testing::lake::*;
use braid_types::Code;

use crate::dump::{DumpEvent, start_dump};

#[tokio::test]
async fn a_tree_without_objects_does_not_empty_a_branch() {
    let (lake, _) = two_trees().await;
    let mut dump = start_dump(&lake.catalog, &repo()).await.unwrap();
    let empty = loop {
        if let Some(DumpEvent::Done(dumped)) = dump.next().await.unwrap() {
            break dumped.manifest.tags;
        }
    };
    let error = commit_tree(&lake, empty).await.unwrap_err();
    assert_eq!((error.code(), error.subject()), (Code::InvalidArgument, empty.to_hex().as_str()));
    assert_eq!(lake.content("main").await, content([("a", "1")]));
    lake.delete("main", "a").await;
    lake.commit("main").await;
    commit_tree(&lake, empty).await.unwrap();
}
