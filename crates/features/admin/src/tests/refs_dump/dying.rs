//! The clean-up after restores that were interrupted or have failed.

use std::time::Duration;

use braid_catalog::testing::lake::*;
use braid_catalog::{SystemScope, get_commit_at};
use braid_feature_exchange::start_restore;
use braid_feature_exchange::testing::refs_dump::{
    crafted, dumped, first_commit, lake, made_again, request, restored, restored_by, rows, seen,
};
use braid_types::{Code, CommitId, Error};

use crate::tests::lake::LakeWithAdmin;

#[tokio::test]
async fn a_restore_may_die_at_every_step_is_never_half_visible_and_can_be_done_again() {
    let mut died = 0;
    for steps in 1.. {
        let lake = lake().await;
        let whole = seen(&lake).await;
        dumped(&lake).await;
        made_again(&lake).await;
        let empty = seen(&lake).await;
        lake.world.fuse.set(steps);
        let by = lake.by();
        let answer = restored_by(&lake, request(None), &by).await;
        let burnt = lake.world.fuse.is_burnt();
        let next = lake.restarted();
        let found = seen(&next).await;
        let done = found == whole;
        assert!(done || found == empty, "after {steps} steps half of it is visible");
        assert!(done || answer.is_err(), "after {steps} steps it claimed what it did not do");
        let denied = answer.as_ref().is_err_and(|error: &Error| !error.may_have_happened());
        assert!(!(done && denied), "after {steps} steps it denied what it did: {answer:?}");
        for (_, commit) in whole.2.iter().filter(|_| !done) {
            let id = commit.id().to_hex();
            let resolved = get_commit_at(&next.catalog, &SystemScope, &repo(), &expr(&id)).await;
            assert!(resolved.is_err() || empty.2.iter().any(|(known, _)| known.to_hex() == id));
        }

        // A retry of the same request, or a new request, completes it.
        match steps % 2 {
            0 => drop(restored_by(&next, request(None), &by).await.unwrap()),
            _ if done => {}
            _ => drop(restored(&next, request(None)).await.unwrap()),
        }
        assert_eq!(seen(&next).await, whole);
        next.world.clock.advance(Duration::from_secs(3600));
        for _ in 0..3 {
            next.clean_up().await;
        }
        assert_eq!(rows(&next).await, 2 + 5 + 3 + 1 + 1, "after {steps} steps something is left");
        if !burnt {
            break;
        }
        died += 1;
    }
    assert!(died > 20, "a restore has more than {died} steps");
}

#[tokio::test]
async fn a_restore_that_rests_for_long_is_cleaned_up_and_one_that_lives_is_not() {
    let lake = lake().await;
    dumped(&lake).await;
    made_again(&lake).await;
    lake.clean_up().await;
    let before = rows(&lake).await;
    let mut restore = start_restore(&lake.catalog, request(None), &lake.by()).await.unwrap();
    restore.next().await.unwrap();
    lake.world.clock.advance(Duration::from_secs(3599));
    lake.clean_up().await;
    restore.next().await.unwrap();
    // Writing the branches counted as a heartbeat.
    restore.next().await.unwrap();
    lake.world.clock.advance(Duration::from_secs(3599));
    for _ in 0..2 {
        lake.clean_up().await;
    }
    assert!(rows(&lake).await > before + 5);
    lake.world.clock.advance(Duration::from_secs(1));
    for _ in 0..2 {
        lake.clean_up().await;
    }
    let error = loop {
        match restore.next().await {
            Ok(event) => assert!(event.is_some(), "it went on after it was cleaned up"),
            Err(error) => break error,
        }
    };
    assert_eq!(error.code(), Code::Conflict);
    assert!(error.message().contains("was aborted"), "{error}");
    for _ in 0..2 {
        lake.world.clock.advance(Duration::from_secs(3600));
        lake.clean_up().await;
    }
    assert!(rows(&lake).await <= before);
    restored(&lake, request(None)).await.unwrap();
}

#[tokio::test]
async fn a_restore_that_fails_leaves_everything_to_the_next_clean_up() {
    let lake = Lake::new().await;
    lake.clean_up().await;
    let before = rows(&lake).await;
    let first = first_commit();
    let unknown = CommitId::from_bytes([7; 32]);
    let dump = crafted(&lake, &[first], &[("main", unknown)], &[]).await;
    restored(&lake, request(Some(dump))).await.unwrap_err();
    assert!(rows(&lake).await > before);
    for _ in 0..2 {
        lake.clean_up().await;
    }
    assert_eq!(rows(&lake).await, before);
}
