//! A retried change without a stored result appears in the feed once.

use braid_catalog::testing::lake::*;
use braid_catalog::testing::unstored_results::send;
use braid_types::Code;

use crate::testing::feed::LakeWithFeed;

async fn count_changes(lake: &Lake, path: &str) -> usize {
    lake.events().await.iter().filter(|event| event.path == path).count()
}

#[tokio::test]
async fn a_commit_that_arrives_during_the_retry_counts_once() {
    let lake = Lake::new().await;
    let (by, operations) = (lake.without_id(), [put_if_absent("a", "1")]);
    lake.world.delay_next_commit();
    assert_eq!(send(&lake, &operations, &by).await.unwrap_err().code(), Code::OutcomeUnknown);
    send(&lake, &operations, &by).await.unwrap();
    assert!(!lake.world.has_delayed_commit());
    assert_eq!(count_changes(&lake, "a").await, 1);
}

#[tokio::test]
async fn the_row_of_another_transaction_is_no_proof() {
    let lake = Lake::new().await;
    let by = lake.without_id();
    lake.world.lose_next_commit();
    assert_eq!(send(&lake, &[put("a", "1")], &by).await.unwrap_err().code(), Code::OutcomeUnknown);
    // One of these takes the numbers of the lost transaction.
    for path in ["b", "c"] {
        send(&lake, &[put(path, "1")], &lake.without_id()).await.unwrap();
    }
    send(&lake, &[put("a", "1")], &by).await.unwrap();
    assert_eq!(count_changes(&lake, "a").await, 1);
}
