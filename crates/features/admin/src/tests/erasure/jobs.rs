//! Cancelling an erasure, and what an unfinished one keeps.

use std::time::Duration;

use braid_catalog::delete_repository;
use braid_catalog::testing::lake::{Lake, repo};
use braid_feature_erasure::testing::erasure::home;
use braid_feature_erasure::testing::jobs::{ID, approve, request, set_rules};
use braid_feature_erasure::{ErasureOutcome, ErasureState, load_erasure, take_erasure};
use braid_types::{Code, Error, Result};

use crate::jobs::cancel::cancel_stored_job;
use crate::jobs::id::JobId;

async fn cancel(lake: &Lake) -> Result<String> {
    cancel_stored_job(&lake.catalog, &JobId::Erase(repo(), ID), &lake.by()).await
}

#[tokio::test]
async fn a_cancelled_erasure_cannot_be_approved() {
    let lake = Lake::new().await;
    set_rules(&lake.catalog, true, None).await;
    request(&lake).await.unwrap();
    assert_eq!(cancel(&lake).await.unwrap(), "nothing was erased");
    assert_eq!(approve(&lake, "bo").await.unwrap_err().code(), Code::PreconditionFailed);
}

#[tokio::test]
async fn an_erasure_keeps_its_repository_and_is_tried_until_it_finishes() {
    let lake = Lake::new().await;
    let id = home(&lake).await.id;
    let take = async || {
        lake.world.clock.advance(Duration::from_secs(31));
        take_erasure(&lake.catalog, id, ID).await.unwrap().unwrap()
    };
    let finished = || {
        Box::pin(async {
            Ok(ErasureOutcome {
                content_remains: true,
                verdict: "unknown".into(),
                receipt_hash: "h".to_owned(),
            })
        })
    };
    request(&lake).await.unwrap();
    assert_eq!(cancel(&lake).await.unwrap_err().code(), Code::PreconditionFailed);
    assert_eq!(
        delete_repository(&lake.catalog, &repo(), &lake.by()).await.unwrap_err().code(),
        Code::PreconditionFailed
    );
    let paused = take().await;
    paused.save(3, 2).await.unwrap();
    for _ in 0..12 {
        let failing = Box::pin(async { Err(Error::new(Code::Internal, "", "it failed")) });
        take().await.complete(failing).await.unwrap_err();
    }
    let last = take().await;
    assert_eq!(last.record.uploads_gone, 2);
    assert_eq!([paused.complete(finished()).await, last.complete(finished()).await], [Ok(false), Ok(true)]);
    let record = load_erasure(&lake.catalog, &home(&lake).await, ID).await.unwrap();
    assert_eq!((record.state(), record.content_remains, record.error), (ErasureState::Finished, true, None));
    delete_repository(&lake.catalog, &repo(), &lake.by()).await.unwrap();
}
