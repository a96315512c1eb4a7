//! Search, and the cost of its indexes.

use std::sync::atomic::Ordering;

use braid_policy::PathFilter;
use braid_types::{Code, ResetScope, SearchOrder};

use crate::operation::read::search::{SearchRequest, search_objects};
use crate::ports::storage::Folder;
use crate::scope::SystemScope;
use crate::testing::lake::{Lake, expr, path, prefix, repo};
use crate::transaction::page::PageRequest;

#[tokio::test]
async fn an_index_is_built_once_for_all_nodes_and_commits_and_again_if_it_is_damaged() {
    let lake = Lake::new().await;
    lake.fill("main", "d/", 100).await;
    lake.commit("main").await;
    let ranges_read = async |at| {
        lake.world.counters.ranges.store(0, Ordering::Relaxed);
        assert!(lake.restarted().find(at, "missing", SearchOrder::Path).await.is_empty());
        lake.world.counters.ranges.load(Ordering::Relaxed)
    };
    let all = ranges_read("main").await;
    assert!(all > 5);
    lake.put("main", "d/50", "2").await;
    lake.commit("main").await;
    assert_eq!((ranges_read("main~1").await, ranges_read("main").await), (0, 1));

    let folder = lake.world.ranges.folder(Folder::Search);
    folder.take_reads();
    assert_eq!(lake.find("main", "path:d/50", SearchOrder::Path).await, ["d/50"]);
    assert_eq!(folder.take_reads(), 1);
    folder.files.lock().values_mut().for_each(|file| file.truncate(40));
    assert_eq!((ranges_read("main").await, ranges_read("main").await), (all, 0));
}

#[tokio::test]
async fn pages_show_one_state_and_belong_to_one_query() {
    let lake = Lake::new().await;
    lake.fill("main", "d/", 2).await;
    let search = async |query: &str, token: &str| {
        let request = SearchRequest {
            prefix: prefix("d/"),
            query: query.parse().unwrap(),
            order: SearchOrder::Newest,
            with_total: true,
        };
        search_objects(
            &lake.catalog,
            &SystemScope,
            &PathFilter::ALL,
            &repo(),
            &expr("main"),
            &request,
            &PageRequest { token: token.into(), size: 1, unpinned: false },
        )
        .await
    };
    let token = search("d", "").await.unwrap().0.next_token;
    lake.delete("main", "d/01").await;
    assert_eq!(search("d", &token).await.unwrap().0.items[0].path, path("d/01"));
    assert_eq!(search("e", &token).await.unwrap_err().code(), Code::InvalidPageToken);
}

#[tokio::test]
async fn moved_deleted_and_grafted_directories_are_searched_by_their_indexes() {
    let lake = Lake::new().await;
    for directory in ["a/", "b/", "c/", "d/"] {
        lake.fill("main", directory, 100).await;
    }
    lake.commit("main").await;
    assert_eq!(lake.find("main", "42", SearchOrder::Path).await, ["a/42", "b/42", "c/42", "d/42"]);
    lake.rename("main", "a/", "z/y/").await;
    lake.erase("main", "b/").await;
    lake.erase("main", "c/").await;
    lake.reset("main", ResetScope::Prefix(prefix("c/"))).await;
    lake.delete("main", "z/y/43").await;
    lake.put("main", "b/43", "new").await;

    lake.world.counters.ranges.store(0, Ordering::Relaxed);
    for query in ["a", "path:a/", "path:b/42", "y 43"] {
        assert_eq!(lake.find("main", query, SearchOrder::Path).await, [""; 0], "{query}");
    }
    assert_eq!(lake.world.counters.ranges.load(Ordering::Relaxed), 0);
    assert_eq!(lake.find("main", "42", SearchOrder::Path).await, ["c/42", "d/42", "z/y/42"]);
    assert_eq!(lake.find("main", "43", SearchOrder::Path).await, ["b/43", "c/43", "d/43"]);
    assert_eq!(lake.find("main", "y path:z/y/4", SearchOrder::Newest).await.len(), 9);
    assert_eq!(
        lake.find("main", "", SearchOrder::Path).await,
        Vec::from_iter(lake.content("main").await.into_keys())
    );
}

#[tokio::test]
async fn without_a_total_only_the_ranges_of_the_page_are_indexed() {
    let lake = Lake::new().await;
    lake.fill("main", "d/", 100).await;
    lake.commit("main").await;
    let search = async |with_total, token| {
        let request = SearchRequest {
            prefix: prefix(""),
            query: "d".parse().unwrap(),
            order: SearchOrder::Path,
            with_total,
        };
        let page = PageRequest { token, size: 1, unpinned: false };
        let (found, total) = search_objects(
            &lake.catalog,
            &SystemScope,
            &PathFilter::ALL,
            &repo(),
            &expr("main"),
            &request,
            &page,
        )
        .await
        .unwrap();
        (found.items[0].path.clone(), total, found.next_token)
    };
    let (first, total, token) = search(false, String::new()).await;
    assert_eq!((first, total), (path("d/00"), None));
    assert_eq!(lake.world.ranges.folder(Folder::Search).files.lock().len(), 1);
    let (second, total, token) = search(false, token).await;
    assert_eq!((second, total), (path("d/01"), None));
    let (third, total, _) = search(true, token).await;
    assert_eq!((third, total), (path("d/02"), Some(100)));
}
