//! The end of a commit job, and the removal of its row.

use braid_catalog::delete_repository;
use braid_catalog::testing::commit_jobs::changed;
use braid_catalog::testing::lake::*;
use braid_types::ResetScope;

use crate::tests::lake::LakeWithAdmin;

#[tokio::test]
async fn a_job_ends_with_its_changes_and_its_row_goes_with_its_repository() {
    let lake = changed().await;
    let _stuck = lake.leave_job(&lake.by()).await;
    lake.reset("main", ResetScope::All).await;
    lake.until_job(false).await;
    assert_eq!(lake.content("main").await.len(), 2);
    delete_repository(&lake.catalog, &repo(), &lake.by()).await.unwrap();
    lake.clean_up().await;
    assert_eq!(lake.job_rows().await, 0);
}
