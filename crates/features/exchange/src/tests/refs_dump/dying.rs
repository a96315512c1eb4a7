//! Interrupted restores and dumps, and concurrent writers.

use braid_catalog::testing::fences::paused_writer;
use braid_catalog::testing::lake::*;
use braid_catalog::{CommitRequest, SystemScope};
use braid_kv::Outcome;
use braid_types::Code;

use crate::restore::{RestoreRequest, start_restore};
use crate::testing::refs_dump::{dumped, lake, made_again, request, restored, restored_by, seen, try_dump};

#[tokio::test]
async fn a_repository_that_is_written_to_meanwhile_is_refused_and_keeps_what_was_written() {
    for late in ["main", "side"] {
        let lake = lake().await;
        dumped(&lake).await;
        made_again(&lake).await;
        let mut restore = start_restore(&lake.catalog, request(None), &lake.by()).await.unwrap();
        restore.next().await.unwrap();
        match late {
            "main" => lake.put("main", "late", "1").await,
            _ => drop(lake.branch("side", "main").await),
        }
        let error = loop {
            match restore.next().await {
                Ok(event) => assert!(event.is_some(), "it claimed to be done"),
                Err(error) => break error,
            }
        };
        assert_eq!(error.code(), Code::RepositoryNotEmpty);
        assert_eq!(lake.content("main").await.len(), usize::from(late == "main"));
        assert_eq!(restore.next().await.unwrap(), None);
    }
}

#[tokio::test]
async fn a_paused_writer_does_not_write_to_the_empty_repository_that_is_gone() {
    let lake = lake().await;
    dumped(&lake).await;
    made_again(&lake).await;
    let txn = paused_writer(&lake, "main").await;
    restored(&lake, request(None)).await.unwrap();
    assert!(matches!(txn.commit().await, Outcome::Conflict(_)));
    assert_eq!(lake.get("main", "a").await.as_deref(), Some("1"));
}

#[tokio::test]
async fn a_commit_that_is_about_to_be_published_does_not_go_to_the_repository_that_is_gone() {
    let lake = lake().await;
    dumped(&lake).await;
    made_again(&lake).await;
    let other = lake.restarted();
    lake.world.interrupt(async move || {
        restored(&other, request(None)).await.unwrap();
    });
    let late = CommitRequest { allow_empty: true, ..lake.commit_request("main", "late") };
    let answer = lake.catalog.commit(&SystemScope, &repo(), &late, &lake.by()).await;
    let commits = seen(&lake).await.2;
    assert!(commits.len() >= 5, "it is restored");
    if let Ok(id) = answer {
        assert!(commits.iter().any(|(known, _)| *known == id), "an acknowledged commit is lost");
    }
}

#[tokio::test]
async fn a_retry_of_a_request_that_was_done_answers_as_the_first() {
    let lake = lake().await;
    dumped(&lake).await;
    made_again(&lake).await;
    let by = lake.by();
    let first = restored_by(&lake, request(None), &by).await.unwrap();
    lake.put("main", "later", "1").await;
    let again = restored_by(&lake, request(None), &by).await.unwrap();
    assert_eq!(again, first);
    assert!(lake.get("main", "later").await.is_some());
    let other = RestoreRequest { manifest: Some(dumped(&lake).await.manifest), ..request(None) };
    let reused = restored_by(&lake, other, &by).await.unwrap_err();
    assert_eq!(reused.code(), Code::RequestIdReused);
    let another = restored(&lake, request(None)).await.unwrap_err();
    assert_eq!(another.code(), Code::RepositoryNotEmpty);
}

#[tokio::test]
async fn a_dump_may_die_at_every_step_and_leaves_a_manifest_of_a_whole_one() {
    let mut died = 0;
    for steps in 1.. {
        let lake = lake().await;
        lake.world.fuse.set(steps);
        let answer = try_dump(&lake).await;
        let burnt = lake.world.fuse.is_burnt();
        let next = lake.restarted();
        let before = seen(&next).await;
        let kept = *next.world.ranges.manifest.lock();
        assert!(kept.is_some() || answer.is_err(), "after {steps} steps it claimed what it did not do");
        if let Some(manifest) = kept {
            made_again(&next).await;
            restored(&next, request(Some(manifest))).await.unwrap();
            assert_eq!(seen(&next).await, before);
        }
        if !burnt {
            break;
        }
        died += 1;
    }
    assert!(died > 10, "a dump has more than {died} steps");
}
