//! The reflog in clean-ups, backups and dumps.

use braid_catalog::extend::{reflog, scan_all};
use braid_catalog::testing::lake::*;
use braid_catalog::testing::reflog::{DAY, assert_refused};
use braid_catalog::testing::world::World;
use braid_catalog::{RetentionRules, get_repository, set_retention};
use braid_feature_exchange::restore_from_backup;
use braid_feature_exchange::testing::refs_dump::{dumped, made_again, request, restored};
use braid_types::limits;

use crate::clean_up::clean_up;
use crate::tests::lake::LakeWithAdmin;

#[tokio::test]
async fn old_entries_are_removed_unless_a_rule_needs_them() {
    let lake = Lake::new().await;
    let head = lake.commit_version("main", "1").await;
    let early = lake.moment();
    let rules =
        RetentionRules { default_days: 1, branches: [(branch("main"), 2 * limits::REFLOG_DAYS)].into() };
    set_retention(&lake.catalog, &repo(), Some(&rules), &lake.by()).await.unwrap();
    lake.world.clock.advance(DAY * 2 * limits::REFLOG_DAYS);
    let late = lake.moment();
    lake.commit_version("main", "2").await;
    lake.clean_up().await;
    assert_eq!(lake.as_of("main", early).await, Ok(head));

    set_retention(&lake.catalog, &repo(), None, &lake.by()).await.unwrap();
    clean_up(&lake.at_time(late.plus(DAY * 2 * limits::REFLOG_DAYS)).catalog).await.unwrap_err();
    assert_eq!(lake.entries(None).await.len(), 3, "a wrong clock removes nothing");
    lake.clean_up().await;
    assert_eq!(lake.reflog_keys().await.len(), 3, "the start, and the two rows of the last commit");
    assert_refused(lake.as_of("main", early).await, "before the reflog");
    assert_eq!(lake.as_of("main", late).await, Ok(head));
}

#[tokio::test]
async fn the_reflog_is_restored_from_a_backup_but_not_from_a_dump_and_goes_with_its_repository() {
    let lake = Lake::new().await;
    let head = lake.commit_version("main", "1").await;
    let early = lake.moment();
    lake.commit_version("main", "2").await;
    let original = get_repository(&lake.catalog, &repo()).await.unwrap();

    let world = World::new().await;
    let other = Lake { catalog: world.catalog(), world };
    other.world.clock.advance(DAY);
    restore_from_backup(&other.catalog, &lake.catalog, &original, repo()).await.unwrap();
    assert_eq!(other.entries(None).await, lake.entries(None).await);
    assert_eq!(other.as_of("main", early).await, Ok(head));

    dumped(&lake).await;
    made_again(&lake).await;
    restored(&lake, request(None)).await.unwrap();
    assert_eq!(lake.entries(Some("main")).await, []);
    assert_refused(lake.as_of("main", early).await, "before the reflog");
    lake.clean_up().await;
    let snapshot = lake.catalog.snapshot().await.unwrap();
    assert_eq!(scan_all(&snapshot, reflog::range(&original.id), |_, _| Ok(())).await, Ok(vec![]));
}
