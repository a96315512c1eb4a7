//! Importing again: unchanged objects keep their entries, and an import that changes nothing leaves the branch alone.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use braid_catalog::testing::lake::*;
use braid_catalog::{Condition, StagedOperation, SystemScope, stat_object};
use braid_types::{Code, Entry, Time};
use easy_ext::ext;

use crate::import::ImportRequest;
use crate::import::record::{ImportChanges, ImportState};
use crate::tests::imports::{Bucket, LakeWithImports, directory, import_of, imported, object};

fn pictures(etags: &[(&str, &str)]) -> Arc<Bucket> {
    let object = |(name, etag): &(&str, &str)| (format!("s3://bucket/in/{name}"), (*etag).to_owned());
    Arc::new(Bucket::of(etags.iter().map(object)))
}

fn all(is_committed: bool) -> ImportRequest {
    import_of(vec![directory("s3://bucket/in/", "raw/"), object("s3://bucket/in/1", "single")], is_committed)
}

fn changes(state: &ImportState) -> ImportChanges {
    match state {
        ImportState::Finished { changes: Some(changes), .. } => *changes,
        other => panic!("it did not finish: {other:?}"),
    }
}

#[ext(LakeWithAgain)]
pub(crate) impl Lake {
    async fn entry_at(&self, at: &str) -> Entry {
        stat_object(&self.catalog, &SystemScope, &repo(), &expr("main"), &path(at)).await.unwrap().entry
    }

    /// Gives an object an attribute, another content type and another time.
    async fn label(&self, at: &str) -> Entry {
        let entry = Entry {
            metadata: [("label".into(), "cat".into())].into(),
            content_type: "image/png".into(),
            mtime: Time::from_seconds(77),
            ..self.entry_at(at).await
        };
        let put = StagedOperation::Put { path: path(at), entry: entry.clone(), condition: Condition::Always };
        self.stage("main", &[put]).await.unwrap();
        entry
    }
}

#[tokio::test]
async fn only_a_changed_object_loses_its_entry() {
    for is_committed in [true, false] {
        let lake = Lake::with_layers().await;
        lake.done(&all(is_committed), &pictures(&[("1", "a"), ("2", "b"), ("3", "c"), ("4", "d")])).await;
        let inside = lake.label("raw/1").await;
        let single = lake.label("single").await;
        lake.label("raw/2").await;
        if is_committed {
            lake.commit("main").await;
        }
        let later = pictures(&[("0", "new"), ("1", "a"), ("2", "changed"), ("3", "c")]);
        let ended = lake.done(&all(is_committed), &later).await;
        assert_eq!(changes(&ended), ImportChanges { kept: 3, losing_attributes: 1, is_skipped: false });
        assert_eq!([lake.entry_at("raw/1").await, lake.entry_at("single").await], [inside, single]);
        assert!(lake.entry_at("raw/2").await.metadata.is_empty());
        assert_eq!(lake.content("main").await, imported(&Content::new(), &all(true).sources, &later));
    }
}

#[tokio::test]
async fn the_same_content_at_another_address_or_of_another_size_is_another_object() {
    let edits: [fn(&mut Entry); 2] = [|entry| entry.address.push('x'), |entry| entry.size += 1];
    for edit in edits {
        let lake = Lake::with_layers().await;
        let bucket = pictures(&[("1", "a")]);
        lake.done(&all(false), &bucket).await;
        let listed = lake.entry_at("raw/1").await;
        let mut entry = lake.label("raw/1").await;
        edit(&mut entry);
        let put = StagedOperation::Put { path: path("raw/1"), entry, condition: Condition::Always };
        lake.stage("main", &[put]).await.unwrap();
        assert_eq!(changes(&lake.done(&all(false), &bucket).await).losing_attributes, 1);
        assert_eq!(lake.entry_at("raw/1").await, listed);
    }
}

#[tokio::test]
async fn an_import_that_changes_nothing_makes_a_commit_only_on_request() {
    let lake = Lake::with_layers().await;
    let bucket = pictures(&[("1", "a"), ("2", "b")]);
    lake.done(&all(true), &bucket).await;
    lake.label("raw/1").await;
    let head = lake.commit("main").await;
    let before = lake.record_of("main").await;
    for is_committed in [true, false] {
        let ended = lake.done(&all(is_committed), &bucket).await;
        assert_eq!(changes(&ended), ImportChanges { kept: 3, losing_attributes: 0, is_skipped: true });
        assert!(
            matches!(ended, ImportState::Finished { commit, .. } if commit == is_committed.then_some(head))
        );
        assert_eq!(lake.record_of("main").await, before);
    }
    assert!(
        !changes(&lake.done(&ImportRequest { allow_empty: true, ..all(true) }, &bucket).await).is_skipped
    );
    assert_ne!(lake.branch_head("main").await, head);

    assert!(
        !changes(&lake.done(&all(true), &pictures(&[("1", "a")])).await).is_skipped,
        "it removes an object"
    );
    lake.put("main", "staged", "1").await;
    let ended = lake.done(&all(true), &pictures(&[("1", "a")])).await;
    assert!(matches!(ended, ImportState::Failed(error) if error.code() == Code::DirtyBranch));
}

/// Returns a lake whose imports begin their transactions one after the other, however slow the test is.
pub(super) async fn without_heartbeats() -> Lake {
    Lake::with_layers().await.restarted_with(|settings| settings.import_beat = Duration::from_secs(3600))
}

/// Runs `interruption` before the transaction of an import that begins after `skipped` others.
pub(super) fn interrupt_after(
    lake: &Lake,
    skipped: usize,
    interruption: futures::future::BoxFuture<'static, ()>,
) {
    let next = lake.restarted();
    lake.world.interrupt_begin(move || async move {
        match skipped.checked_sub(1) {
            Some(left) => interrupt_after(&next, left, interruption),
            None => interruption.await,
        }
    });
}

#[tokio::test]
async fn a_label_that_arrives_before_the_import_is_published_stays() {
    for is_committed in [true, false] {
        for skipped in 0.. {
            let lake = without_heartbeats().await;
            lake.done(&all(true), &pictures(&[("1", "a")])).await;
            let later = pictures(&[("1", "a"), ("2", "b")]);
            let id = lake.start(&all(is_committed), &later).await.unwrap();
            let other = lake.restarted();
            let (labelled, mut was_labelled) = futures::channel::oneshot::channel();
            let label = async move {
                other.label("raw/1").await;
                if is_committed {
                    other.commit("main").await;
                }
                labelled.send(()).unwrap();
            };
            interrupt_after(&lake, skipped, Box::pin(label));
            lake.run(id, &later).await.unwrap();
            if was_labelled.try_recv().unwrap().is_none() {
                assert!(skipped > 2);
                break;
            }
            assert_eq!(lake.entry_at("raw/1").await.metadata.len(), 1, "after {skipped} transactions");
            assert_eq!(lake.content("main").await.len(), 3);
        }
    }
}

/// Changes the branch before each transaction: by a new attribute of `at`, and perhaps by a commit.
fn keep_labelling(lake: &Lake, at: &'static str, commits: bool, rounds: Arc<AtomicU64>) {
    let other = lake.restarted();
    lake.world.interrupt_begin(move || async move {
        let round = rounds.fetch_add(1, Ordering::Relaxed) + 1;
        let entry =
            Entry { metadata: [("round".into(), round.to_string())].into(), ..other.entry_at(at).await };
        let put = StagedOperation::Put { path: path(at), entry, condition: Condition::Always };
        other.stage("main", &[put]).await.unwrap();
        if commits {
            other.commit("main").await;
        }
        keep_labelling(&other, at, commits, rounds);
    });
}

#[tokio::test]
async fn an_uncommitted_import_on_a_busy_branch_fails_only_if_it_would_lose_a_label() {
    for (at, commits) in
        [("raw/1", false), ("single", false), ("raw/1", true), ("other", false), ("other", true)]
    {
        let lake = without_heartbeats().await;
        lake.done(&all(true), &pictures(&[("1", "a")])).await;
        lake.put("main", "other", "1").await;
        let later = pictures(&[("1", "a"), ("2", "b")]);
        let id = lake.start(&all(false), &later).await.unwrap();
        let rounds = Arc::new(AtomicU64::new(0));
        keep_labelling(&lake, at, commits, Arc::clone(&rounds));
        lake.run(id, &later).await.unwrap();
        lake.world.interrupt_begin(|| async {});
        match lake.import_state(id).await {
            ImportState::Failed(error) => {
                assert!(at != "other" && error.message().contains("kept changing"), "{error}");
            }
            ended => assert!(at == "other" && !changes(&ended).is_skipped, "{at}"),
        }
        assert_eq!(lake.entry_at(at).await.metadata["round"], rounds.load(Ordering::Relaxed).to_string());
    }
}

#[tokio::test]
async fn a_small_import_reads_little_of_a_large_branch() {
    let mut lake = Lake::with_layers().await;
    lake.world.has_tiny_trees = true;
    let lake = lake.restarted();
    let bucket = pictures(&[("1", "a")]);
    let ends = import_of(vec![object("s3://bucket/in/1", "a"), object("s3://bucket/in/1", "z")], false);
    lake.fill("main", "m/", 3000).await;
    lake.done(&ends, &bucket).await;
    lake.commit("main").await;
    let all_ranges = lake.world.ranges.ids().len() as u64;
    let lake = lake.restarted();
    lake.world.counters.ranges.store(0, Ordering::Relaxed);
    assert!(changes(&lake.done(&ends, &bucket).await).is_skipped);
    let read = lake.world.counters.ranges.load(Ordering::Relaxed);
    assert!(read < all_ranges / 4, "{read} of {all_ranges}");
}
