//! Reads under a lease: what they save, and what they never show.

use std::sync::atomic::Ordering;
use std::time::Duration;

use braid_policy::PathFilter;
use braid_types::{Code, TagName};
use tokio::time::{Instant, sleep, timeout};

use crate::operation::heads::tags::{delete_tag, get_tag};
use crate::operation::read::list_objects::{ListRequest, list_objects};
use crate::operation::read::stat::{open_object_lookup, stat_object};
use crate::operation::refs::repositories::{check_own_upload, delete_repository, get_repository};
use crate::operation::refs::settings::set_read_only;
use crate::scope::{Scope, StreamSnapshot, SystemScope};
use crate::testing::lake::*;
use crate::testing::read_leases::{LEASE, committed, leasing, read, rewrite_row, tag};
use crate::testing::scopes::ClientScope;
use crate::transaction::page::PageRequest;

/// Returns the number of requests for rows that one read makes.
async fn gets(lake: &Lake, at: &str) -> u64 {
    lake.world.counters.gets.store(0, Ordering::Relaxed);
    read(lake, at).await.unwrap();
    lake.world.counters.gets.load(Ordering::Relaxed)
}

#[tokio::test(start_paused = true)]
async fn a_warm_read_makes_one_request_at_most_also_after_a_collection() {
    let (lake, id) = committed().await;
    rewrite_row(&lake, |row| row.gc_epoch = 1).await;
    for (at, leased) in [("main", 1), ("main@", 1), ("v1", 0), (&id, 0)] {
        read(&lake, at).await.unwrap();
        assert_eq!(gets(&lake, at).await, leased, "{at}");
        sleep(LEASE / 2).await;
        assert_eq!([gets(&lake, at).await, gets(&lake, at).await], [1, leased], "{at}");
        lake.world.clock.advance(LEASE);
        assert_eq!(gets(&lake, at).await, 1, "{at}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_commit_is_read_and_paged_without_the_store_until_the_lease_ends() {
    let (lake, id) = committed().await;
    // A process reads the salt of page tokens once.
    lake.catalog.role_lease.token_salt().await.unwrap();
    let (at, list) = (expr(&id), ListRequest::default());
    read(&lake, &id).await.unwrap();
    // The first reader in the second half of the lease tries to renew it.
    sleep(LEASE / 2).await;
    lake.world.fuse.set(0);
    assert_eq!(read(&lake, &id).await, Err(Code::Unavailable));
    lake.world.fuse.off();
    let page = async |token| {
        let page = PageRequest { token, size: 1, unpinned: false };
        list_objects(&lake.catalog, &SystemScope, &PathFilter::ALL, &repo(), &at, &list, &page).await.unwrap()
    };
    lake.world.counters.gets.store(0, Ordering::Relaxed);
    let first = page(String::new()).await;
    let second = page(first.next_token).await;
    assert!(second.items.len() == 1 && second.items != first.items && second.next_token.is_empty());
    assert_eq!(lake.world.counters.gets.load(Ordering::Relaxed), 0);
    lake.world.fuse.set(0);
    assert!(
        open_object_lookup(&lake.catalog, &SystemScope, &repo(), &at, &["a"]).await.is_ok(),
        "it needs no timestamp"
    );
    sleep(LEASE / 2).await;
    assert!(open_object_lookup(&lake.catalog, &SystemScope, &repo(), &at, &["a"]).await.is_err());
}

#[tokio::test(start_paused = true)]
async fn changes_of_branches_and_tags_are_seen_at_once_whatever_their_names() {
    let (lake, id) = committed().await;
    let (reader, like_id, short_id) = (leasing(&lake), "a".repeat(64), &id[..8]);
    tag(&lake, "v2").await;
    lake.branch(&like_id, "main").await;
    let refs = ["main", "v1", "v2", &like_id, short_id];
    for at in refs {
        read(&reader, at).await.unwrap();
    }
    lake.delete("main", "a").await;
    lake.delete(&like_id, "a").await;
    let commit = lake.commit_request("main", "without a");
    lake.catalog.commit(&SystemScope, &repo(), &commit, &lake.by()).await.unwrap();
    for name in ["v1", "v2"] {
        delete_tag(&lake.catalog, &SystemScope, &repo(), &TagName::new(name).unwrap(), &lake.by())
            .await
            .unwrap();
    }
    tag(&lake, "v1").await;
    lake.branch("v2", "main").await;
    lake.branch(short_id, "main").await;
    for at in refs {
        assert_eq!(read(&reader, at).await, Err(Code::ObjectNotFound), "{at}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_stream_reads_no_branch_in_the_snapshot_of_a_lease() {
    let (lake, id) = committed().await;
    read(&lake, &id).await.unwrap();
    lake.delete("main", "a").await;
    let (scope, repository, a) = (ClientScope::default(), repo(), path("a"));
    let read = async |at: &str| {
        stat_object(&lake.catalog, &scope, &repository, &expr(at), &a)
            .await
            .map(drop)
            .map_err(|error| error.code())
    };
    scope.set_stream_snapshot(StreamSnapshot::default());
    read(&id).await.unwrap();
    assert!(scope.stream_snapshot().unwrap().used.is_some());
    assert_eq!(read("main").await, Err(Code::ObjectNotFound));
}

#[tokio::test(start_paused = true)]
async fn a_repeated_deletion_waits_again_unless_it_has_completed() {
    let (lake, id) = committed().await;
    let (reader, name, by) = (leasing(&lake), repo(), lake.by());
    read(&reader, &id).await.unwrap();
    timeout(LEASE / 10, delete_repository(&lake.catalog, &name, &by)).await.unwrap_err();
    delete_repository(&lake.catalog, &name, &by).await.unwrap();
    assert_eq!(read(&reader, &id).await, Err(Code::RepositoryNotFound));

    let (successor, began) = (Lake::over(lake.world.clone()).await, Instant::now());
    delete_repository(&lake.catalog, &name, &by).await.unwrap();
    assert_eq!(began.elapsed(), Duration::ZERO);
    assert_eq!(get_repository(&successor.catalog, &name).await.unwrap().lease_suspension, None);
}

#[tokio::test(start_paused = true)]
async fn leases_resume_after_an_abandoned_deletion() {
    let (lake, id) = committed().await;
    timeout(LEASE / 10, delete_repository(&lake.catalog, &repo(), &lake.by())).await.unwrap_err();
    for expected in [1, 0] {
        read(&lake, &id).await.unwrap();
        assert_eq!([gets(&lake, &id).await, gets(&lake, &id).await], [1, expected]);
        sleep(Duration::from_secs(60)).await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_leased_read_of_a_branch_skips_the_repository_row() {
    let lake = leasing(&committed().await.0);
    read(&lake, "main").await.unwrap();
    // This process does not wait for leases.
    delete_repository(&lake.restarted().catalog, &repo(), &lake.by()).await.unwrap();
    assert_eq!(read(&lake, "main").await, Ok(()));
}

#[tokio::test(start_paused = true)]
async fn no_process_reads_a_tag_once_another_has_found_it_deleted() {
    let (lake, _) = committed().await;
    let (reader, name, by) = (leasing(&lake), TagName::new("v1").unwrap(), lake.by());
    // The first deletion is interrupted, and leaves its suspension behind.
    timeout(LEASE / 10, delete_tag(&lake.catalog, &SystemScope, &repo(), &name, &by)).await.unwrap_err();
    read(&reader, "v1").await.unwrap();
    assert_eq!(gets(&reader, "v1").await, 1);
    for is_suspended in [true, false] {
        let reads = async {
            while get_tag(&lake.catalog, &repo(), &name).await.is_ok() {
                let _ = read(&reader, "v1").await;
                sleep(LEASE / 20).await;
            }
            assert_eq!(read(&reader, "v1").await, Err(Code::RefNotFound), "{is_suspended}");
        };
        let (lake_name, by) = (repo(), lake.by());
        tokio::join!(reads, delete_tag(&lake.catalog, &SystemScope, &lake_name, &name, &by)).1.unwrap();
        tag(&lake, "v1").await;
    }
}

#[tokio::test(start_paused = true)]
async fn readers_of_a_clean_branch_share_one_request_and_see_every_earlier_write() {
    let (lake, _) = committed().await;
    let (reader, counters) = (leasing(&lake), &lake.world.counters);
    reader.content("main").await;
    counters.gets.store(0, Ordering::Relaxed);
    counters.scans.store(0, Ordering::Relaxed);
    futures::future::join_all(
        (0..20).map(|_| async { tokio::join!(reader.get("main", "a"), reader.content("main")) }),
    )
    .await;
    assert_eq!([&counters.gets, &counters.scans].map(|count| count.load(Ordering::Relaxed)), [1, 1]);

    lake.put("main", "a", "2").await;
    assert_eq!(reader.get("main", "a").await.as_deref(), Some("2"));
    assert_eq!(gets(&reader, "main").await, 1, "it now reads the path with the branch");
    lake.commit("main").await;
    reader.get("main", "a").await;
    lake.delete("main", "a").await;
    lake.seal("main").await;
    assert_eq!(reader.get("main", "a").await, None);
}

#[tokio::test(start_paused = true)]
async fn listings_that_have_waited_share_a_request_that_began_after_they_arrived() {
    let (lake, _) = committed().await;
    let (reader, gets) = (leasing(&lake), &lake.world.counters.gets);
    let count_items = async |arrival| {
        let list = ListRequest { arrival: Some(arrival), ..ListRequest::default() };
        list_objects(
            &reader.catalog,
            &SystemScope,
            &PathFilter::ALL,
            &repo(),
            &expr("main"),
            &list,
            &PageRequest::default(),
        )
        .await
        .unwrap()
        .items
        .len()
    };
    count_items(reader.catalog.note_arrival()).await;
    let waiting = [(); 20].map(|()| reader.catalog.note_arrival());
    gets.store(0, Ordering::Relaxed);
    for arrival in waiting {
        assert_eq!(count_items(arrival).await, 2);
    }
    assert_eq!(gets.load(Ordering::Relaxed), 1);
    lake.put("main", "c", "1").await;
    assert_eq!(count_items(reader.catalog.note_arrival()).await, 3);
}

#[tokio::test(start_paused = true)]
async fn a_write_saves_the_check_of_the_next_upload_for_as_long_as_the_repository_must_stay() {
    let (lake, _) = committed().await;
    let check = async || {
        lake.world.counters.gets.store(0, Ordering::Relaxed);
        let checked = check_own_upload(&lake.catalog, &repo(), &branch("main")).await;
        checked.map(|_| lake.world.counters.gets.load(Ordering::Relaxed)).map_err(|error| error.code())
    };
    lake.put("main", "c", "1").await;
    sleep(LEASE).await;
    assert_eq!(check().await, Ok(1));
    lake.put("main", "c", "2").await;
    assert_eq!(check().await, Ok(0));
    set_read_only(&lake.catalog, &repo(), true, &lake.by()).await.unwrap();
    assert_eq!(check().await, Err(Code::ReadOnly));
    set_read_only(&leasing(&lake).catalog, &repo(), false, &lake.by()).await.unwrap();
    assert_eq!(check().await, Ok(1), "a refusal comes from the store");

    let other = leasing(&lake);
    let (name, by) = (repo(), other.by());
    let write = async {
        sleep(LEASE * 9 / 10).await;
        lake.put("main", "d", "1").await;
    };
    tokio::join!(delete_repository(&other.catalog, &name, &by), write).0.unwrap();
    assert_eq!(check().await, Err(Code::RepositoryNotFound));
}
