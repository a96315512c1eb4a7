//! The states of an erasure, and the rules that guard its beginning.

use std::time::Duration;

use braid_types::{Code, ErasureId, Error, Reason, Result};

use super::home;
use crate::features::erasure::job::{
    approve_erasure, get_erasure, list_running_erasures, request_erasure, take_erasure,
};
use crate::features::erasure::rules::change_erasure_rules;
use crate::maintenance::jobs::cancel::cancel_job;
use crate::operation::refs::repositories::delete_repository;
use crate::scope::SystemScope;
use crate::tests::lake::{Lake, repo};
use crate::tests::scopes::ClientScope;
use crate::{
    Catalog, ErasedPaths, ErasureOutcome, ErasureRecord, ErasureRules, ErasureState, JobId, LegalHold,
};

const ID: ErasureId = ErasureId::from_bytes([1; 16]);

async fn erased(lake: &Lake) -> [ErasedPaths<'static>; 1] {
    [ErasedPaths { repository: home(lake).await, paths: vec!["a/b"], unowned: None }]
}

async fn request(lake: &Lake) -> Result<ErasureRecord> {
    request_erasure(
        &lake.catalog,
        &ClientScope::default(),
        &home(lake).await,
        ID,
        &ErasureRecord::default(),
        &erased(lake).await,
        &lake.by(),
    )
    .await
}

async fn approve(lake: &Lake, user: &str) -> Result<ErasureRecord> {
    approve_erasure(&lake.catalog, &home(lake).await, ID, &erased(lake).await, user).await
}

async fn set_rules(catalog: &Catalog, needs_approval: bool, held: Option<&'static str>) {
    let change = |rules: &mut ErasureRules| {
        rules.needs_approval = needs_approval;
        rules.holds = held.map(|path| (path.to_owned(), LegalHold::default())).into_iter().collect();
        Ok(())
    };
    change_erasure_rules(catalog, &repo(), &change).await.unwrap();
}

async fn cancel(lake: &Lake) -> Result<String> {
    cancel_job(&lake.catalog, &JobId::Erase(repo(), ID), &lake.by()).await
}

#[tokio::test]
async fn a_hold_that_is_set_during_the_request_stops_it() {
    let lake = Lake::new().await;
    let other = lake.restarted().catalog;
    lake.world.interrupt(move || async move { set_rules(&other, false, Some("a/")).await });
    assert_eq!(request(&lake).await.unwrap_err().reason(), Some(Reason::LegalHold));
    assert!(list_running_erasures(&lake.catalog,).await.unwrap().is_empty());
}

#[tokio::test]
async fn an_approval_needs_another_user_and_obeys_later_holds() {
    let lake = Lake::new().await;
    set_rules(&lake.catalog, true, None).await;
    assert_eq!(request(&lake).await.unwrap().state(), ErasureState::AwaitingApproval);
    assert!(take_erasure(&lake.catalog, home(&lake).await.id, ID).await.unwrap().is_none());
    assert_eq!(approve(&lake, "tester").await.unwrap_err().code(), Code::PermissionDenied);
    set_rules(&lake.catalog, true, Some("")).await;
    assert_eq!(approve(&lake, "bo").await.unwrap_err().reason(), Some(Reason::LegalHold));
    set_rules(&lake.catalog, true, Some("a/c")).await;
    let begun = approve(&lake, "bo").await.unwrap();
    assert_eq!(begun.state(), ErasureState::Running);
    assert_eq!([approve(&lake, "bo").await, request(&lake).await], [Ok(begun.clone()), Ok(begun)]);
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
    let record = get_erasure(&lake.catalog, &home(&lake).await, ID).await.unwrap();
    assert_eq!((record.state(), record.content_remains, record.error), (ErasureState::Finished, true, None));
    delete_repository(&lake.catalog, &repo(), &lake.by()).await.unwrap();
}
