//! The cost of dumping and restoring long histories: a few store calls per progress report, regardless of
//! size.

use std::sync::atomic::Ordering;

use braid_catalog::RefsManifest;
use braid_catalog::testing::lake::*;
use braid_types::{Commit, CommitId};

use crate::dump::start_dump;
use crate::restore::{RestoreEvent, start_restore};
use crate::testing::refs_dump::{child, crafted, first_commit, request, restored};

/// The two history sizes, in commits. Each commit has a tag.
const SIZES: [usize; 2] = [1000, 2500];
/// Number of records per progress report.
const WORD: u64 = 500;

/// Returns the cost of one report: point reads, scans, scanned rows, written rows, transactions.
fn take(lake: &Lake) -> [u64; 5] {
    let counters = &lake.world.counters;
    let taken = [&counters.gets, &counters.scans, &counters.rows, &counters.mutations, &counters.commits];
    taken.map(|counter| counter.swap(0, Ordering::Relaxed))
}

fn assert_within(words: &[[u64; 5]], most: [u64; 5]) {
    for (at, word) in words.iter().enumerate() {
        assert!(word.iter().zip(most).all(|(taken, most)| *taken <= most), "word {at}: {word:?}");
    }
}

/// Commits are read once.
fn assert_nothing_is_kept(lake: &Lake) {
    assert_eq!(lake.catalog.cached_commits().entry_count(), 0);
}

/// A lake with an empty repository, and a dump of `size` commits and tags.
async fn with_dump(size: usize) -> (Lake, RefsManifest) {
    let lake = Lake::new().await;
    let mut commits = vec![first_commit()];
    for number in 1..size {
        commits.push(child(&commits[number - 1], &format!("commit {number}")));
    }
    let ids: Vec<CommitId> = commits.iter().map(Commit::id).collect();
    let names: Vec<String> = (0..size).map(|number| format!("t{number:04}")).collect();
    let tags: Vec<_> = names.iter().zip(&ids).map(|(name, id)| (name.as_str(), *id)).collect();
    let dump = crafted(&lake, &commits, &[("main", ids[size - 1])], &tags).await;
    (lake, dump)
}

#[tokio::test]
async fn a_word_of_a_restore_costs_the_same_however_long_the_history_is() {
    for size in SIZES {
        let (lake, dump) = with_dump(size).await;
        let mut restore = start_restore(&lake.catalog, request(Some(dump)), &lake.by()).await.unwrap();
        let mut words = Vec::new();
        take(&lake);
        while let Some(RestoreEvent::Progress(_)) = restore.next().await.unwrap() {
            words.push(take(&lake));
        }
        let batches = size as u64 / WORD;
        // Reports for commits, the branch, tags and parents, each with a final empty batch, and one for
        // publishing.
        assert_eq!(words.len() as u64, 3 * batches + 6, "{words:?}");
        let (publishing, batched) = words.split_last().unwrap();
        assert_within(batched, [4, 1, WORD, WORD + 1, 1]);
        // The repository's fence has a row per lane, and the number of lanes depends on the store.
        assert_within(std::slice::from_ref(publishing), [20, 10, 10, 100, 1]);
        assert_nothing_is_kept(&lake);
    }
}

#[tokio::test]
async fn a_word_of_a_dump_costs_the_same_however_long_the_history_is() {
    for size in SIZES {
        let (lake, dump) = with_dump(size).await;
        restored(&lake, request(Some(dump))).await.unwrap();
        let mut dump = start_dump(&lake.catalog, &repo()).await.unwrap();
        let mut words = Vec::new();
        take(&lake);
        while dump.next().await.unwrap().is_some() {
            words.push(take(&lake));
        }
        // Tags end with the dump. For the branch, its open layer is read too.
        assert_eq!(words.len() as u64, 2 * (size as u64 / WORD) + 3, "{words:?}");
        let (publishing, batched) = words.split_last().unwrap();
        assert_within(batched, [1, 2, WORD, 0, 0]);
        // The owner, and whether a migration is unfinished, are checked before the previous dump is replaced.
        assert_within(std::slice::from_ref(publishing), [4, 1, 0, 0, 0]);
        assert_nothing_is_kept(&lake);
    }
}
