//! Search, and the cost of its indexes.

use std::sync::atomic::Ordering;

use braid_types::{Code, SearchOrder};

use super::lake::{Lake, expr, path, prefix, repo};
use crate::operation::read::search::SearchRequest;
use crate::page::PageRequest;
use crate::storage::Folder;

impl Lake {
    /// The paths of all pages.
    pub(super) async fn find(&self, at: &str, query: &str, order: SearchOrder) -> Vec<String> {
        let request = SearchRequest { prefix: prefix(""), query: query.parse().unwrap(), order };
        let (mut page, mut paths) = (PageRequest { token: String::new(), size: 3 }, Vec::new());
        loop {
            let (found, total) = self.catalog.search(&repo(), &expr(at), &request, &page).await.unwrap();
            paths.extend(found.items.into_iter().map(|object| String::from(object.path)));
            page.token = found.next_token;
            if page.token.is_empty() {
                assert_eq!(total, paths.len() as u64, "{query}");
                return paths;
            }
        }
    }
}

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
        let request =
            SearchRequest { prefix: prefix("d/"), query: query.parse().unwrap(), order: SearchOrder::Newest };
        lake.catalog
            .search(&repo(), &expr("main"), &request, &PageRequest { token: token.into(), size: 1 })
            .await
    };
    let token = search("d", "").await.unwrap().0.next_token;
    lake.delete("main", "d/01").await;
    assert_eq!(search("d", &token).await.unwrap().0.items[0].path, path("d/01"));
    assert_eq!(search("e", &token).await.unwrap_err().code(), Code::InvalidPageToken);
}
