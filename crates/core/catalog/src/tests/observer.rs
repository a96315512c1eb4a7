//! The observer: called once before a commit and once after it, however often its publish is retried.

use std::collections::BTreeMap;
use std::sync::Arc;

use braid_tree::Strategy;
use braid_types::Code;

use super::tables::{DELTA, diverged};
use crate::model::commit_text::CommitText;
use crate::operation::heads::commit::CommitRequest;
use crate::operation::heads::commit_set::{SetAction, SetMember};
use crate::operation::heads::merge::MergeRequest;
use crate::operation::refs::settings::update_repository_metadata;
use crate::scope::SystemScope;
use crate::testing::lake::*;
use crate::testing::observer::{Recorder, told};

impl Recorder {
    pub(super) fn take(&self) -> Vec<String> {
        std::mem::take(&mut *self.calls.lock())
    }
}

impl Lake {
    async fn with_recorder() -> (Self, Arc<Recorder>) {
        let (mut lake, recorder) = (Self::new().await, Arc::new(Recorder::default()));
        lake.catalog = lake.catalog_with(|parts| parts.observer = Some(recorder.clone()));
        (lake, recorder)
    }
}

#[tokio::test]
async fn a_change_whose_publish_loses_its_race_is_asked_about_and_told_of_once() {
    let (lake, recorder) = Lake::with_recorder().await;
    let sides = lake.sides(2).await;
    recorder.take();
    let (other, theirs) = (lake.restarted(), sides[1].clone());
    // Planned, and about to be published.
    lake.world.interrupt_begin(move || async move {
        other.merge(&theirs, "main").await;
    });
    let made = lake.merge("s0", "main").await;
    assert_eq!(lake.first_parents().await.len(), 3, "theirs came first, and ours was planned again");
    assert_eq!(recorder.take(), ["? merge of s0 to lake/main".to_owned(), told("merge", made)]);

    lake.put("main", "a", "1").await;
    lake.seal("main").await;
    let other = lake.restarted();
    lake.world.interrupt(move || async move {
        other.commit("main").await;
    });
    let commit = CommitRequest { allow_empty: true, ..lake.commit_request("main", "m") };
    let made = lake.catalog.commit(&SystemScope, &repo(), &commit, &lake.by()).await.unwrap();
    assert_eq!(lake.first_parents().await.len(), 5);
    assert_eq!(recorder.take(), ["? commit to lake/main".to_owned(), told("commit", made)]);
}

#[tokio::test]
async fn a_change_whose_reply_was_lost_is_told_of_once_and_a_repeated_request_not_at_all() {
    let (lake, recorder) = Lake::with_recorder().await;
    lake.sides(1).await;
    recorder.take();
    lake.world.lose_replies(1);
    let (request, by) = (lake.merge_request("s0", "main", Strategy::Refuse), lake.by());
    let made = lake.catalog.merge(&SystemScope, &repo(), &request, &by).await.unwrap();
    let once = ["? merge of s0 to lake/main".to_owned(), told("merge", made)];
    assert_eq!(recorder.take(), once);
    assert_eq!(lake.catalog.merge(&SystemScope, &repo(), &request, &by).await.unwrap(), made);
    assert!(recorder.take().is_empty());

    // A failed commit is only asked about.
    let empty = lake.try_commit("main").await.unwrap_err();
    assert_eq!(empty.code(), Code::NothingToCommit);
    assert_eq!(recorder.take(), ["? commit to lake/main"]);
}

#[tokio::test]
async fn every_kind_of_change_says_what_it_is() {
    let (lake, recorder) = Lake::with_recorder().await;
    lake.put("main", "a", "1").await;
    let commit = lake.commit("main").await;
    lake.branch("side", &format!("{}~1", commit.to_hex())).await;
    let picked =
        lake.catalog.cherry_pick(&SystemScope, &repo(), &lake.pick_request("side", "main"), &lake.by()).await;
    let reverted =
        lake.catalog.revert(&SystemScope, &repo(), &lake.pick_request("main", "main"), &lake.by()).await;
    lake.catalog.hard_reset(&SystemScope, &repo(), &branch("main"), &expr("side"), &lake.by()).await.unwrap();
    let expected = [
        "? commit to lake/main".to_owned(),
        told("commit", commit),
        "? cherry-pick of main to lake/side".to_owned(),
        told("cherry-pick", picked.unwrap()),
        "? revert of main to lake/main".to_owned(),
        told("revert", reverted.unwrap()),
    ];
    assert_eq!(recorder.take(), expected);
}

#[tokio::test]
async fn the_members_of_a_commit_set_are_asked_about_and_told_of_once() {
    let (lake, recorder) = Lake::with_recorder().await;
    lake.sides(3).await;
    lake.branch("dev", "main").await;
    recorder.take();
    let merge = |source: &str, to: &str, message: &str| {
        let request = lake.merge_request(source, to, Strategy::Refuse);
        let action = SetAction::Merge(MergeRequest { text: CommitText::new("tester", message), ..request });
        SetMember { repository: repo(), action }
    };
    let other = lake.restarted();
    lake.world.interrupt_begin(move || async move {
        other.merge("s2", "main").await;
    });
    let commit = SetAction::Commit(CommitRequest { allow_empty: true, ..lake.commit_request("s0", "m") });
    let members = [merge("s0", "main", "yes"), merge("s1", "dev", "yes")];
    let made = lake.catalog.commit_set(&SystemScope, &members, &lake.by()).await.unwrap();
    assert_eq!(lake.first_parents().await.len(), 3, "theirs came first, and the set was planned again");
    let asked = ["? merge of s0 to lake/main", "? merge of s1 to lake/dev"].map(str::to_owned);
    let expected = [asked.to_vec(), made.into_iter().map(|made| told("merge", made)).collect()].concat();
    assert_eq!(recorder.take(), expected);

    let members = [SetMember { repository: repo(), action: commit }];
    let made = lake.catalog.commit_set(&SystemScope, &members, &lake.by()).await.unwrap();
    assert_eq!(recorder.take(), ["? commit to lake/s0".to_owned(), told("commit", made[0])]);
}

#[tokio::test]
async fn a_catalog_that_combines_tables_keeps_its_observer() {
    let (mut lake, recorder) = (diverged(DELTA).await, Arc::new(Recorder::default()));
    lake.catalog = lake.catalog_with(|parts| {
        parts.observer = Some(recorder.clone());
        parts.tables = Some(recorder.clone());
    });
    let combine = BTreeMap::from([(".braid.merge.tables".to_owned(), "combine".to_owned())]);
    update_repository_metadata(&lake.catalog, &repo(), &combine, &[], &lake.by()).await.unwrap();
    let made = lake.merge("side", "main").await;
    assert_eq!(recorder.take(), ["? merge of side to lake/main", "combine t/", &told("merge", made)]);
}
