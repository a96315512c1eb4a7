//! A collection as a job: its caller, its retries, and a clock that jumps.

use std::time::Duration;

use braid_catalog::extend::{Condemnation, GcKey, GcRun, Lease, Row, gc_run, release_deleted};
use braid_catalog::get_repository;
use braid_catalog::testing::lake::{Lake, repo};
use braid_catalog::testing::scopes::ClientScope;
use braid_feature_exchange::testing::callers::LakeWithCallers;
use braid_types::{Code, Error, GcOptions, GcState};

use crate::control::{find_collections_to_run, insert_gc_run, load_gc_status};
use crate::run::run_gc;
use crate::testing::bucket::{Bucket, DAY};

#[tokio::test]
async fn a_collection_deletes_nothing_after_its_user_was_suspended() {
    let (bucket, _) = Bucket::with_garbage().await;
    let before = (bucket.stored(), bucket.lake.world.ranges.ids().len());
    let Lake { catalog, .. } = bucket.lake.suspended_after(1);
    let options = GcOptions { quarantine_seconds: Some(0), ..GcOptions::default() };
    insert_gc_run(&catalog, &ClientScope::default(), &repo(), &options, &bucket.lake.by()).await.unwrap();
    Box::pin(run_gc(&catalog, &repo(), &*bucket, &|_, _| {})).await.unwrap();
    let status = load_gc_status(&catalog, &repo()).await.unwrap();
    assert_eq!((status.state, status.note.as_deref()), (GcState::Failed, Some("the user is suspended")));
    assert_eq!((bucket.stored(), bucket.lake.world.ranges.ids().len()), before);
}

#[tokio::test]
async fn a_jump_of_the_clock_does_not_end_a_deletion_that_this_process_is_waiting_for() {
    let (bucket, _) = Bucket::with_garbage().await;
    let Lake { catalog, world } = &bucket.lake;
    bucket.start(Duration::ZERO).await;
    let repository = get_repository(catalog, &repo()).await.unwrap();
    let (lease, run) = Lease::<GcRun>::take(catalog, gc_run::key(&repository.id)).await.unwrap().unwrap();
    let key = GcKey::Condemnation.key(&repository.id, &[7; 32]);
    let row = Condemnation { deleted_by: Some(run.leased_until) }.to_row();
    let mut txn = catalog.begin().await.unwrap();
    txn.put(key.clone(), row);
    assert!(txn.commit().await.may_have_happened());
    let is_released = async || {
        release_deleted(catalog, &repository, vec![key.clone()]).await.unwrap();
        catalog.snapshot().await.unwrap().get(&key).await.unwrap().is_none()
    };
    let deletion = async {
        world.clock.advance(DAY);
        assert!(!is_released().await);
        assert!(!Box::pin(run_gc(catalog, &repo(), &*bucket, &|_, _| {})).await.unwrap());
        Ok(braid_types::Deletions::default())
    };
    lease.delete(catalog, repository.id, deletion).await.unwrap();
    assert!(is_released().await);
    let late = lease.delete(catalog, repository.id, async { unreachable!("the lease has ended") }).await;
    assert_eq!(late.unwrap_err().code(), Code::DeadlineExceeded);
}

#[tokio::test]
async fn the_next_run_waits_out_the_lease_only_if_a_deletion_may_be_in_flight() {
    let (bucket, _) = Bucket::with_garbage().await;
    let Lake { catalog, world } = &bucket.lake;
    bucket.start(Duration::ZERO).await;
    let id = get_repository(catalog, &repo()).await.unwrap().id;
    let take =
        async || Lease::<GcRun>::take(catalog, gc_run::key(&id)).await.unwrap().map(|(lease, _)| lease);
    let transient = Error::new(Code::Unavailable, "bucket", "it does not answer");
    assert!(take().await.unwrap().postpone(catalog, &transient, &|_| {}).await.unwrap());
    assert!(take().await.is_none());
    world.clock.advance(Duration::from_secs(1));
    let second = take().await.unwrap();
    second.delete(catalog, id, async { Err(transient.clone()) }).await.unwrap_err();
    assert!(second.postpone(catalog, &transient, &|_| {}).await.unwrap());
    world.clock.advance(catalog.settings.lease_lifetime - Duration::from_secs(1));
    assert!(take().await.is_none());
    world.clock.advance(Duration::from_secs(1));
    assert_eq!(bucket.run().await.unwrap().state, GcState::Finished);
}

#[tokio::test]
async fn a_lost_answer_to_the_taking_of_the_lease_does_not_pause_a_collection() {
    let (bucket, _) = Bucket::with_garbage().await;
    bucket.start(Duration::ZERO).await;
    bucket.lake.world.lose_replies(1);
    assert_eq!(bucket.run().await.unwrap().state, GcState::Finished);
}

#[tokio::test]
async fn an_abandoned_run_keeps_its_job_while_a_deletion_may_be_in_flight() {
    let (bucket, _) = Bucket::with_garbage().await;
    let Lake { catalog, world } = &bucket.lake;
    bucket.start(Duration::ZERO).await;
    let id = get_repository(catalog, &repo()).await.unwrap().id;
    let take =
        async || Lease::<GcRun>::take(catalog, gc_run::key(&id)).await.unwrap().map(|(lease, _)| lease);
    let transient = Error::new(Code::Unavailable, "bucket", "it does not answer");
    let first = take().await.unwrap();
    world.fuse.set(0);
    first.postpone(catalog, &transient, &|_| {}).await.unwrap_err();
    world.fuse.off();
    let second = take().await.expect("the first run is over");
    assert!(take().await.is_none());
    second.delete(catalog, id, async { Err(transient.clone()) }).await.unwrap_err();
    second.abandon(catalog);
    assert!(take().await.is_none());
}

#[tokio::test]
async fn a_run_that_has_won_a_race_is_not_taken_for_the_one_whose_outcome_is_unknown() {
    let (bucket, _) = Bucket::with_garbage().await;
    let catalog = &bucket.lake.catalog;
    bucket.start(Duration::ZERO).await;
    let key = gc_run::key(&get_repository(catalog, &repo()).await.unwrap().id);
    let (mut winner, mut loser) = (catalog.begin().await.unwrap(), catalog.begin().await.unwrap());
    let row = GcRun::from_row(&winner.get(&key).await.unwrap().unwrap()).unwrap();
    Lease::grant(catalog, &mut *winner, key.clone(), &mut row.clone());
    let lost = Lease::grant(catalog, &mut *loser, key, &mut row.clone());
    assert!(winner.commit().await.may_have_happened());
    lost.note_grant(catalog, &Err(Error::new(Code::OutcomeUnknown, "job", "no answer")));
    assert!(find_collections_to_run(catalog,).await.unwrap().is_empty());
}

mod long {
    use super::*;
    use crate::control::find_collections_to_run;
    use braid_catalog::get_repository;

    #[tokio::test]
    async fn only_its_own_process_goes_on_at_once_after_a_run_that_could_not_store_its_end() {
        let (mut interrupted, mut at_last_commit) = (0, 0);
        for calls in 1.. {
            let (bucket, _) = Bucket::with_garbage().await;
            let Lake { catalog, world } = &bucket.lake;
            // In quarantine, nothing is deleted, so no deletion is left in flight.
            bucket.start(DAY).await;
            world.fuse.set(calls);
            if bucket.run().await.is_ok() {
                break;
            }
            let other = bucket.lake.restarted().catalog;
            let key = gc_run::key(&get_repository(catalog, &repo()).await.unwrap().id);
            let Some(row) = catalog.snapshot().await.unwrap().get(&key).await.unwrap() else {
                at_last_commit += 1;
                continue;
            };
            let has_begun = GcRun::from_row(&row).unwrap().runs > 0;
            interrupted += u32::from(has_begun);
            assert_eq!(
                find_collections_to_run(&other,).await.unwrap().is_empty(),
                has_begun,
                "after {calls} calls"
            );
            assert_eq!(bucket.run().await.unwrap().state, GcState::Finished, "after {calls} calls");
        }
        assert!(interrupted > 10 && at_last_commit > 0);
    }
}
