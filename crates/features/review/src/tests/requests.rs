//! Retries of writes in a read-only repository, and of writes that were refused.

use braid_catalog::testing::lake::*;
use braid_catalog::{SystemScope, set_read_only};
use braid_types::Code;

use crate::pulls::reviews::store_commit_status;

#[tokio::test]
async fn a_write_is_replayed_in_a_read_only_repository_and_a_refused_one_stores_no_result() {
    let lake = Lake::new().await;
    let (earlier, later) = (lake.by(), lake.by());
    let report = async |by| {
        store_commit_status(&lake.catalog, &SystemScope, &repo(), &expr("main"), ["ci", "success", ""], by)
            .await
    };
    let first = report(&earlier).await.unwrap();
    lake.put("main", "a", "1").await;
    let second = lake.commit("main").await;
    set_read_only(&lake.catalog, &repo(), true, &lake.by()).await.unwrap();
    assert_eq!(report(&earlier).await.unwrap(), first);
    assert_eq!(report(&later).await.unwrap_err().code(), Code::ReadOnly);
    set_read_only(&lake.catalog, &repo(), false, &lake.by()).await.unwrap();
    assert_eq!(report(&later).await.unwrap(), second);
}
