//! Search, and the cost of its indexes.

use braid_policy::PathFilter;
use braid_types::SearchOrder;

use super::lake::{Lake, expr, prefix, repo};
use crate::operation::read::search::{SearchRequest, search_objects};
use crate::scope::SystemScope;
use crate::transaction::page::PageRequest;

impl Lake {
    /// The paths of all pages.
    pub async fn find(&self, at: &str, query: &str, order: SearchOrder) -> Vec<String> {
        let request =
            SearchRequest { prefix: prefix(""), query: query.parse().unwrap(), order, with_total: true };
        let (mut page, mut paths) =
            (PageRequest { token: String::new(), size: 3, unpinned: false }, Vec::new());
        loop {
            let (found, total) = search_objects(
                &self.catalog,
                &SystemScope,
                &PathFilter::ALL,
                &repo(),
                &expr(at),
                &request,
                &page,
            )
            .await
            .unwrap();
            paths.extend(found.items.into_iter().map(|object| String::from(object.path)));
            page.token = found.next_token;
            if page.token.is_empty() {
                assert_eq!(total, Some(paths.len() as u64), "{query}");
                return paths;
            }
        }
    }
}
