//! Integrity checks: faults are reported with their location, and intact data is not reported.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use braid_catalog::extend::{commit, record, tag};
use braid_catalog::testing::backend::Backend;
use braid_catalog::testing::lake::*;
use braid_catalog::testing::world::World;
use braid_catalog::testing::world::remote_ranges::{ROUND_TRIP, RemoteRanges};
use braid_catalog::{SystemScope, create_tag, delete_repository, get_commit_at, get_repository, resolve_ref};
use braid_kv::{Mode, Outcome};
use braid_tree::FileId;
use braid_types::{Code, Commit, CommitId, FsckProgress, RepositoryId, Result, TagName};
use bytes::Bytes;
use tokio::time::Instant;

use crate::fsck::{FaultPlace, Fsck, FsckEvent, FsckFault, FsckRequest, start_fsck};
use crate::tests::lake::LakeWithAdmin;

/// `main` with three commits, `side` from the second of them with one of its own, and the tag `v1` on the first.
///
/// ```text
/// created ── first ── second ── third   main
///             v1         └───── other   side
/// ```
async fn lake() -> Lake {
    let lake = Lake::new().await;
    for number in 0..60 {
        lake.put("main", &format!("{number:03}"), "1").await;
    }
    lake.commit("main").await;
    let name = TagName::new("v1").unwrap();
    create_tag(&lake.catalog, &SystemScope, &repo(), &name, &expr("main"), &lake.by()).await.unwrap();
    lake.put("main", "030", "2").await;
    lake.commit("main").await;
    lake.branch("side", "main").await;
    lake.put("main", "059", "3").await;
    lake.commit("main").await;
    lake.put("side", "000", "4").await;
    lake.commit("side").await;
    lake
}

async fn id(lake: &Lake, at: &str) -> CommitId {
    resolve_ref(&lake.catalog, &SystemScope, &repo(), &expr(at)).await.unwrap().commit
}

async fn repository(lake: &Lake) -> RepositoryId {
    get_repository(&lake.catalog, &repo()).await.unwrap().id
}

async fn write(lake: &Lake, key: Bytes, value: Option<Bytes>) {
    let mut txn = lake.world.kv.begin(Mode::Optimistic).await.unwrap();
    match value {
        Some(value) => txn.put(key, value),
        None => txn.delete(key),
    }
    assert!(matches!(txn.commit().await, Outcome::Committed(_)));
}

/// Overwrites or deletes the record under a commit's id.
async fn write_commit(lake: &Lake, id: &CommitId, value: Option<Bytes>) {
    write(lake, commit::key(&repository(lake).await, id), value).await;
}

fn request(at: Option<&str>, history: bool) -> FsckRequest {
    FsckRequest { reference: at.map(expr), history }
}

async fn finish(mut fsck: Fsck) -> Result<(Vec<FsckFault>, FsckProgress)> {
    let (mut faults, mut last) = (Vec::new(), None);
    while let Some(event) = fsck.next().await? {
        last = match event {
            FsckEvent::Fault(fault) => {
                faults.push(fault);
                None
            }
            FsckEvent::Progress(progress) => Some(progress),
        };
    }
    let last = last.expect("progress comes last");
    assert_eq!((last.faults, last.files), (faults.len() as u64, last.files_total));
    Ok((faults, last))
}

async fn check(lake: &Lake, request: &FsckRequest) -> (Vec<FsckFault>, FsckProgress) {
    finish(start_fsck(&lake.catalog, &SystemScope, &repo(), request).await.unwrap()).await.unwrap()
}

/// The faults that are found in branches and tags, as place and text.
async fn faults(lake: &Lake) -> Vec<(FaultPlace, String)> {
    let (faults, _) = check(lake, &request(None, false)).await;
    faults.into_iter().map(|fault| (fault.place, fault.what)).collect()
}

#[tokio::test]
async fn a_sound_repository_has_no_faults_and_each_file_is_read_once() {
    let lake = lake().await;
    let files = lake.world.ranges.ids().len() as u64;
    let before = lake.world.counters.puts.load(Ordering::Relaxed);
    for (asked, commits, trees) in [
        (request(None, false), 3, 3),
        (request(None, true), 5, 4),
        (request(Some("main"), false), 1, 1),
        (request(Some("main"), true), 4, 3),
        (request(Some("v1~1"), true), 1, 0),
    ] {
        let (faults, progress) = check(&lake, &asked).await;
        assert_eq!(faults, [], "{asked:?}");
        assert_eq!((progress.commits, progress.trees), (commits, trees), "{asked:?}");
        if trees == 4 {
            assert_eq!(progress.files, files, "all that was ever written");
        }
        assert!(progress.files <= files && (trees == 0) == (progress.bytes + progress.entries == 0));
    }
    assert_eq!(lake.world.counters.puts.load(Ordering::Relaxed), before);
    let empty = Lake::new().await;
    let (faults, progress) = check(&empty, &request(None, true)).await;
    assert_eq!((faults.len(), progress), (0, FsckProgress { commits: 1, ..FsckProgress::default() }));
}

#[tokio::test]
async fn each_damaged_or_missing_file_is_told_once_by_its_id() {
    let lake = lake().await;
    let hex = |place: &FaultPlace| match place {
        FaultPlace::File(file) => file.to_hex(),
        other => panic!("{other:?}"),
    };
    for file in lake.world.ranges.ids() {
        let mut sound = Vec::new();
        lake.world.ranges.damage(&file, |bytes| {
            sound.clone_from(bytes);
            bytes[10] ^= 4;
        });
        let (found, _) = check(&lake, &request(None, true)).await;
        assert!(!found.is_empty());
        assert!(found.iter().all(|fault| hex(&fault.place) == hex::encode(file)), "{found:?}");
        assert!(found.iter().any(|fault| fault.offset == Some(0)), "{found:?}");
        assert!(lake.world.ranges.ids().contains(&file), "nothing is changed");
        lake.world.ranges.damage(&file, |bytes| bytes.clone_from(&sound));
    }
    let all = lake.world.ranges.ids();
    for file in &all[..2] {
        lake.world.ranges.damage(file, Vec::clear);
    }
    let (found, _) = check(&lake, &request(None, true)).await;
    let told: BTreeSet<_> = found.iter().map(|fault| hex(&fault.place)).collect();
    let lost: BTreeSet<_> = all[..2].iter().map(hex::encode).collect();
    assert!(told.is_subset(&lost) && !told.is_empty(), "{found:?}");
    assert!(found.iter().all(|fault| fault.offset.is_none() && fault.what.contains("missing")), "{found:?}");
}

#[tokio::test]
async fn what_is_in_memory_does_not_hide_what_is_stored() {
    let lake = lake().await;
    let main = id(&lake, "main").await;
    let (_, sound) = get_commit_at(&lake.catalog, &SystemScope, &repo(), &expr("main")).await.unwrap();
    let wrong = Commit { message: "another".into(), ..(*sound).clone() };
    write_commit(&lake, &main, Some(commit::encode(&wrong))).await;
    assert_eq!(get_commit_at(&lake.catalog, &SystemScope, &repo(), &expr("main")).await.unwrap().1, sound);
    let what = format!("the stored commit '{main}' has the hash '{}'", wrong.id());
    assert_eq!(faults(&lake).await, [(FaultPlace::Commit(main), what)]);
    write_commit(&lake, &main, Some(Bytes::from_static(b"\xff"))).await;
    assert!(matches!(&faults(&lake).await[..], [(FaultPlace::Commit(id), _)] if *id == main));
}

#[tokio::test]
async fn only_generations_that_are_not_above_the_parents_are_told() {
    let lake = lake().await;
    let main = id(&lake, "main").await;
    let (_, sound) = get_commit_at(&lake.catalog, &SystemScope, &repo(), &expr("main")).await.unwrap();
    let first = id(&lake, "main~3").await;
    let (_, created) = get_commit_at(&lake.catalog, &SystemScope, &repo(), &expr("main~3")).await.unwrap();
    let parent = sound.generation - 1;
    for generation in [parent - 1, parent] {
        write_commit(&lake, &main, Some(commit::encode(&Commit { generation, ..(*sound).clone() }))).await;
        let what = format!("its generation is {generation}, but must be above {parent}, that of a parent");
        assert_eq!(faults(&lake).await, [(FaultPlace::Commit(main), what)]);
    }
    let squash = Commit { generation: parent + 9, ..(*sound).clone() };
    write_commit(&lake, &main, Some(commit::encode(&squash))).await;
    assert_eq!(faults(&lake).await, []);
    write_commit(&lake, &first, Some(commit::encode(&Commit { generation: 0, ..(*created).clone() }))).await;
    let (found, _) = check(&lake, &request(Some("main~3"), false)).await;
    assert_eq!(found[0].what, "its generation is 0, but must be at least 1");
    assert_eq!(check(&lake, &request(Some("main"), true)).await.0, found);
}

#[tokio::test]
async fn missing_commits_are_told_where_they_are_named() {
    let lake = lake().await;
    let (main, side, second) = (id(&lake, "main").await, id(&lake, "side").await, id(&lake, "main~1").await);
    write_commit(&lake, &second, None).await;
    let what = format!("its parent '{second}' is missing");
    let told: BTreeSet<_> =
        faults(&lake).await.into_iter().map(|(place, what)| (format!("{place:?}"), what)).collect();
    let expected = [main, side].map(|child| (format!("{:?}", FaultPlace::Commit(child)), what.clone()));
    let of_reflog = format!("the commit '{second}' of its reflog is missing");
    let left =
        ["main", "side"].map(|name| (format!("{:?}", FaultPlace::Branch(branch(name))), of_reflog.clone()));
    assert_eq!(told, expected.into_iter().chain(left).collect());

    write_commit(&lake, &main, None).await;
    let first = id(&lake, "v1").await;
    write_commit(&lake, &first, None).await;
    let told = faults(&lake).await;
    let missing = |place: FaultPlace, commit| (place, format!("its commit '{commit}' is missing"));
    assert!(told.contains(&missing(FaultPlace::Branch(branch("main")), main)), "{told:?}");
    assert!(told.contains(&missing(FaultPlace::Tag(TagName::new("v1").unwrap()), first)), "{told:?}");
}

#[tokio::test]
async fn refs_that_cannot_be_read_are_told_and_all_of_them_are_looked_at() {
    let lake = lake().await;
    for number in 0..130 {
        lake.branch(&format!("b{number:03}"), "main").await;
    }
    let repository = repository(&lake).await;
    let garbage = || Some(Bytes::from_static(b"\x01"));
    write(&lake, record::branch::key(&repository, &branch("b129")), garbage()).await;
    let wrong = TagName::new("v2").unwrap();
    write(&lake, tag::key(&repository, &wrong), garbage()).await;
    let places: Vec<_> = faults(&lake).await.into_iter().map(|(place, _)| place).collect();
    assert_eq!(places, [FaultPlace::Branch(branch("b129")), FaultPlace::Tag(wrong)]);
}

#[tokio::test]
async fn a_damaged_parent_is_told_of_itself_also_without_history() {
    let lake = lake().await;
    let second = id(&lake, "main~1").await;
    write_commit(&lake, &second, Some(Bytes::from_static(b"\xff"))).await;
    for history in [false, true] {
        let (found, _) = check(&lake, &request(None, history)).await;
        let places: Vec<_> = found.into_iter().map(|fault| fault.place).collect();
        assert_eq!(places, [FaultPlace::Commit(second)]);
    }
}

#[tokio::test]
async fn a_repository_that_goes_meanwhile_is_no_fault() {
    let lake = lake().await;
    let begun = start_fsck(&lake.catalog, &SystemScope, &repo(), &request(Some("main"), true)).await.unwrap();
    delete_repository(&lake.catalog, &repo(), &lake.by()).await.unwrap();
    lake.clean_up().await;
    assert_eq!(finish(begun).await.unwrap_err().code(), Code::RepositoryNotFound);
}

#[tokio::test]
async fn wrong_requests_are_refused_and_stores_that_fail_end_the_check() {
    let lake = lake().await;
    let refused = async |at| {
        start_fsck(&lake.catalog, &SystemScope, &repo(), &request(Some(at), false))
            .await
            .err()
            .unwrap()
            .code()
    };
    assert_eq!(refused("nothing").await, Code::RefNotFound);
    assert_eq!(refused("main$").await, Code::InvalidArgument);
    let begun = start_fsck(&lake.catalog, &SystemScope, &repo(), &request(None, false)).await.unwrap();
    lake.world.fuse.set(0);
    assert_eq!(finish(begun).await.unwrap_err().code(), Code::Unavailable);
    lake.world.fuse.off();
    let tree = get_commit_at(&lake.catalog, &SystemScope, &repo(), &expr("main"))
        .await
        .unwrap()
        .1
        .metarange
        .unwrap();
    lake.world.ranges.damage(tree.as_bytes(), Vec::clear);
    let (found, _) = check(&lake, &request(Some("main"), false)).await;
    assert_eq!(found[0].place, FaultPlace::File(FileId::Metarange(tree)));
}

#[tokio::test]
async fn a_damaged_entry_of_the_reflog_and_a_missing_former_head_are_faults() {
    let lake = lake().await;
    let head = lake.remove_branch("side").await.unwrap();
    write_commit(&lake, &head, None).await;
    let entries = record::reflog::ref_range(&repository(&lake).await, "main");
    write(&lake, entries.start, Some(Bytes::new())).await;
    let expected = [
        (
            FaultPlace::Branch(branch("main")),
            "the stored reflog entry cannot be read: it is empty".to_owned(),
        ),
        (FaultPlace::Branch(branch("side")), format!("the commit '{head}' of its reflog is missing")),
    ];
    assert_eq!(faults(&lake).await, expected);
}

/// Returns 100 commits on `main`, each with a tree of two new files, and a branch at every other one.
async fn build_long_history() -> Lake {
    // A paused clock would time out the calls to any other store, and would advance while other threads compute.
    let lake = Lake::over(World::on(Backend::Memory).await).await;
    let lake = lake.restarted_with(|settings| settings.compute_threads = 0);
    for number in 0..100 {
        lake.world.clock.advance(Duration::from_millis(300));
        lake.put("main", "a", &number.to_string()).await;
        lake.commit("main").await;
        if number % 2 == 0 {
            lake.branch(&format!("b{number:02}"), "main").await;
        }
    }
    lake
}

#[tokio::test(start_paused = true)]
async fn a_long_history_takes_few_reads_and_round_trips() {
    let lake = build_long_history().await;
    let remote = RemoteRanges::new(lake.world.ranges.clone());
    let catalog = lake.catalog_with(|parts| parts.storage = Arc::new(remote.clone()));
    let count_round_trips = |begun: Instant| begun.elapsed().as_millis() / ROUND_TRIP.as_millis();
    for (asked, trees) in
        [(request(Some("main"), true), 100), (request(None, true), 100), (request(None, false), 51)]
    {
        lake.world.counters.gets.store(0, Ordering::Relaxed);
        let (begun, mut progress) = (Instant::now(), FsckProgress::default());
        let mut fsck = start_fsck(&catalog, &SystemScope, &repo(), &asked).await.unwrap();
        while let Some(event) = fsck.next().await.unwrap() {
            if let FsckEvent::Progress(reported) = event {
                progress = reported;
            }
        }
        assert_eq!((progress.trees, progress.files, progress.faults), (trees, 2 * trees, 0), "{asked:?}");
        let (reads, round_trips) =
            (lake.world.counters.gets.load(Ordering::Relaxed), count_round_trips(begun));
        assert!(reads <= 30 && round_trips <= 40, "{asked:?}: {reads} reads, {round_trips} round trips");

        let (begun, mut scan, mut entries) = (Instant::now(), fsck.entries().await.unwrap(), 0);
        while let Some(batch) = scan.next_batch().await.unwrap() {
            entries += batch.entries.len() as u64;
        }
        let round_trips = count_round_trips(begun);
        assert!(
            entries == trees && round_trips <= 20,
            "{asked:?}: {entries} entries, {round_trips} round trips"
        );
    }
}

#[tokio::test(start_paused = true)]
async fn a_cached_commit_that_was_read_ahead_is_checked_as_it_is_stored() {
    let lake = build_long_history().await;
    let old = id(&lake, "main~70").await;
    let (_, sound) = get_commit_at(&lake.catalog, &SystemScope, &repo(), &expr("main~70")).await.unwrap();
    write_commit(
        &lake,
        &old,
        Some(commit::encode(&Commit { message: "another".into(), ..(*sound).clone() })),
    )
    .await;
    lake.world.counters.gets.store(0, Ordering::Relaxed);
    let (found, progress) = check(&lake, &request(Some("main"), true)).await;
    let places: Vec<_> = found.into_iter().map(|fault| fault.place).collect();
    assert_eq!((places, progress.commits), (vec![FaultPlace::Commit(old)], 71));
    let reads = lake.world.counters.gets.load(Ordering::Relaxed);
    assert!(reads <= 30, "{reads} reads");
}
