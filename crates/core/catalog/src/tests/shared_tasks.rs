//! Background tasks that are leased by repository.

use braid_types::Code;

use crate::jobs::tasks::{BackgroundTask, take_lease_for};
use crate::testing::shared_tasks::{HOUR, two_repositories};

#[tokio::test]
async fn a_lost_lease_stays_lost_after_its_row_was_deleted_and_written_again() {
    let (lake, [id, _]) = two_repositories(0).await;
    let take = async || {
        take_lease_for(&lake.world.catalog(), BackgroundTask::Events, Some(id)).await.unwrap().unwrap()
    };
    let paused = take().await;
    lake.world.clock.advance(HOUR);
    take().await.end(&lake.catalog).await.unwrap();
    take().await;
    assert_eq!(paused.end(&lake.catalog).await.unwrap_err().code(), Code::Conflict);
}
