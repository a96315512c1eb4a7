//! Long walks read commits in batches, whatever the history looks like and wherever it came from.

use std::sync::atomic::Ordering;
use std::time::Duration;

use braid_tree::Strategy;
use braid_types::{Code, Commit, CommitId, Result};
use bytes::Bytes;
use futures::TryStreamExt;

use crate::operation::heads::commit::CommitRequest;
use crate::operation::heads::merge::MergeRequest;
use crate::operation::history::log::{LogRequest, open_log};
use crate::operation::history::pack::pack_commits;
use crate::operation::read::stat::{get_commit_at, load_created_commit, resolve_ref};
use crate::operation::refs::branches::delete_branch;
use crate::operation::refs::repositories::get_repository;
use crate::record::{self, commit};
use crate::scope::SystemScope;
use crate::testing::backend::Backend;
use crate::testing::lake::*;
use crate::testing::world::World;
use crate::view::scan_all;

/// The reads of a request that walks some hundred commits, including those of its refs.
const FEW_READS: u64 = 20;

async fn lake() -> Lake {
    Lake::over(World::on(Backend::Memory).await).await
}

impl Lake {
    async fn add_empty_commits(&self, on: &str, count: usize, message: &str) -> Vec<CommitId> {
        let mut ids = Vec::new();
        for _ in 0..count {
            self.world.clock.advance(Duration::from_millis(300));
            let request = CommitRequest { allow_empty: true, ..self.commit_request(on, message) };
            ids.push(self.catalog.commit(&SystemScope, &repo(), &request, &self.by()).await.unwrap());
        }
        ids
    }

    /// Adds commits that no ref reaches, and that are too large for a scan of all commits.
    async fn add_ballast(&self) {
        let id = get_repository(&self.catalog, &repo()).await.unwrap().id;
        let (_, root) = get_commit_at(&self.catalog, &SystemScope, &repo(), &expr("main")).await.unwrap();
        let row = |number| {
            let made = Commit { message: format!("{number:60000}"), ..(*root).clone() };
            (commit::key(&id, &made.id()), Some(commit::encode(&made)))
        };
        for first in (0..300).step_by(20) {
            self.catalog.write_rows((first..first + 20).map(row).collect()).await.unwrap();
        }
    }

    /// Leaves the repository as the restore of a dump or a migration does.
    async fn drop_reflog(&self) {
        let range = record::reflog::range(&get_repository(&self.catalog, &repo()).await.unwrap().id);
        let rows =
            scan_all(&self.catalog.snapshot().await.unwrap(), range, |key, _| Ok((key.clone(), None))).await;
        self.catalog.write_rows(rows.unwrap()).await.unwrap();
    }

    async fn logged(&self, start: &str, limit: usize) -> Result<Vec<CommitId>> {
        let request = LogRequest {
            start: expr(start),
            first_parent: false,
            since: None,
            stop_at: None,
            after: None,
            paths: Vec::new(),
            prefixes: Vec::new(),
        };
        let (mut history, mut found) =
            (open_log(&self.catalog, &SystemScope, &repo(), request).await?, Vec::new());
        while found.len() < limit
            && let Some((id, _)) = history.next().await?
        {
            found.push(id);
        }
        Ok(found)
    }

    /// Runs `work` in a new process. Returns its reads of keys, its scans and the rows of those.
    async fn cold_reads(&self, work: impl AsyncFnOnce(&Self)) -> [u64; 3] {
        let counters = &self.world.counters;
        let take = || {
            [&counters.gets, &counters.scans, &counters.rows].map(|count| count.swap(0, Ordering::Relaxed))
        };
        take();
        work(&self.restarted()).await;
        take()
    }

    /// Asserts that a new process gives the log that this one gives from its cache, with few reads.
    async fn assert_quick_log(&self, start: &str, commits: usize) {
        let expected = self.logged(start, usize::MAX).await.unwrap();
        assert_eq!(expected.len(), commits);
        let log = async |cold: &Self| assert_eq!(cold.logged(start, usize::MAX).await.unwrap(), expected);
        let [reads, ..] = self.cold_reads(log).await;
        assert!(reads <= FEW_READS, "{reads} reads for the log of {start}");
    }
}

#[tokio::test]
async fn a_short_walk_reads_only_its_commits() {
    let lake = lake().await;
    lake.add_empty_commits("main", 30, "m").await;
    let ancestor = async |cold: &Lake| {
        drop(resolve_ref(&cold.catalog, &SystemScope, &repo(), &expr("main~6")).await.unwrap());
    };
    // The repository, the branch and six commits.
    assert_eq!(lake.cold_reads(ancestor).await, [8, 0, 0]);
}

#[tokio::test]
async fn the_reflog_leads_through_branches_of_branches_and_from_old_commits() {
    let lake = lake().await;
    lake.add_ballast().await;
    for (name, source) in [("first", "main"), ("second", "first"), ("third", "second")] {
        lake.branch(name, source).await;
        lake.add_empty_commits(name, 70, name).await;
    }
    delete_branch(&lake.catalog, &SystemScope, &repo(), &branch("second"), &lake.by()).await.unwrap();
    let old = lake.branch_head("third").await.to_hex();
    lake.add_empty_commits("third", 300, "later").await;
    lake.assert_quick_log(&old, 211).await;
    let ancestor = async |cold: &Lake| {
        assert_eq!(
            resolve_ref(&cold.catalog, &SystemScope, &repo(), &expr("third~300"))
                .await
                .unwrap()
                .commit
                .to_hex(),
            old
        );
    };
    assert!(lake.cold_reads(ancestor).await[0] <= FEW_READS);
}

#[tokio::test]
async fn merged_branches_are_read_with_the_line_that_merged_them() {
    let lake = lake().await;
    lake.add_ballast().await;
    for name in (0..100).map(|number| format!("job-{number}")) {
        lake.branch(&name, "main").await;
        lake.add_empty_commits(&name, 3, &name).await;
        let merge = MergeRequest { allow_empty: true, ..lake.merge_request(&name, "main", Strategy::Refuse) };
        lake.catalog.merge(&SystemScope, &repo(), &merge, &lake.by()).await.unwrap();
    }
    lake.assert_quick_log("main", 401).await;
}

#[tokio::test]
async fn cached_commits_among_the_others_do_not_end_a_batch() {
    let lake = lake().await;
    lake.add_ballast().await;
    lake.add_empty_commits("main", 300, "m").await;
    let ids = lake.logged("main", usize::MAX).await.unwrap();
    let lake = lake.restarted();
    for id in ids.iter().step_by(2) {
        load_created_commit(&lake.catalog, &repo(), *id).await.unwrap();
    }
    lake.world.counters.gets.store(0, Ordering::Relaxed);
    assert_eq!(lake.logged("main", usize::MAX).await.unwrap(), ids);
    assert!(lake.world.counters.gets.load(Ordering::Relaxed) <= FEW_READS);
}

#[tokio::test]
async fn a_small_repository_without_a_reflog_is_scanned() {
    let lake = lake().await;
    lake.add_empty_commits("main", 600, "m").await;
    lake.drop_reflog().await;
    lake.assert_quick_log("main", 601).await;
}

#[tokio::test]
async fn a_large_repository_without_a_reflog_is_not_scanned_and_packs_lead_through_it() {
    let lake = lake().await;
    lake.add_ballast().await;
    lake.add_empty_commits("main", 200, "m").await;
    lake.drop_reflog().await;
    let log = async |cold: &Lake| assert_eq!(cold.logged("main", usize::MAX).await.unwrap().len(), 201);
    let [_, scans, rows] = lake.cold_reads(log).await;
    assert!(scans <= 80 && rows <= 256, "{scans} scans of {rows} rows");
    let packer = lake.restarted_with(|settings| settings.pack_batch = 1_000);
    pack_commits(&packer.catalog, repo(), false).try_collect::<Vec<_>>().await.unwrap();
    lake.assert_quick_log("main", 201).await;
}

#[tokio::test]
async fn damage_and_wrong_guesses_matter_only_where_the_walk_goes() {
    let lake = lake().await;
    let ids = lake.add_empty_commits("main", 60, "m").await;
    let id = get_repository(&lake.catalog, &repo()).await.unwrap().id;
    let snapshot = lake.catalog.snapshot().await.unwrap();
    let damage = |key: &Bytes| (key.clone(), Some(Bytes::from_static(b"\x01\xff")));
    let entries = scan_all(&snapshot, record::reflog::range(&id), |key, _| Ok(damage(key))).await.unwrap();
    let mut rows: Vec<_> = entries.into_iter().step_by(25).collect();
    rows.push((commit::key(&id, &ids[29]), snapshot.get(&commit::key(&id, &ids[50])).await.unwrap()));
    rows.push(damage(&commit::key(&id, &ids[28])));
    lake.catalog.write_rows(rows).await.unwrap();
    let cold = lake.restarted();
    let newest: Vec<_> = ids.iter().rev().take(25).copied().collect();
    assert_eq!(cold.logged("main", 25).await.unwrap(), newest);
    assert!(!cold.catalog.cached_commits().contains_key(&(id, ids[32])), "only what was needed is cached");
    assert_eq!(cold.logged("main", 40).await.unwrap_err().code(), Code::Corrupt);
}

#[tokio::test]
async fn the_commits_that_a_blame_names_are_read_together() {
    let lake = lake().await;
    for number in 0..60 {
        lake.put("main", &format!("file-{number}"), "text").await;
        lake.commit("main").await;
    }
    let blame = async |cold: &Lake| {
        let found: Vec<_> = crate::operation::history::blame::blame(
            &cold.catalog,
            &SystemScope,
            repo(),
            expr("main"),
            prefix(""),
        )
        .try_collect()
        .await
        .unwrap();
        assert_eq!(found.len(), 60);
    };
    let unpacked = lake.cold_reads(blame).await[0];
    pack_commits(&lake.catalog, repo(), false).try_collect::<Vec<_>>().await.unwrap();
    let packed = lake.cold_reads(blame).await[0];
    assert!(unpacked.max(packed) <= FEW_READS, "{unpacked} reads without packs, {packed} with them");
}
