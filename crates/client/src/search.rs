//! Search by path, attributes, size, time and content type.

use braid_types::Error;
use braid_wire::{Page, Search, SearchHit, SearchResults};
use futures::{StreamExt, TryStreamExt};

use crate::{Client, Entries};

impl Client {
    /// Streams all pages of a [`search`](Self::search), from one state, however slowly they are read.
    pub fn search_pages(&self, request: Search) -> Entries<SearchResults> {
        let identify = |hit: &SearchHit| (hit.object.path.clone(), hit.object.entry.checksum.clone());
        let pages = self.whole_pages(identify, move |client, token| {
            let request = Search { page_token: token.or(request.page_token.clone()), ..request.clone() };
            async move {
                let SearchResults { hits, total, next_page_token } = client.search(request).await?;
                Ok((Page { items: hits, next_page_token }, total))
            }
        });
        pages
            .map_ok(|(page, total)| SearchResults {
                hits: page.items,
                total,
                next_page_token: page.next_page_token,
            })
            .boxed()
    }

    /// Calls [`search`](Self::search) with [`omit_total`](Search::omit_total).
    pub async fn search_without_total(&self, request: Search) -> Result<Page<SearchHit>, Error> {
        let found = self.search(Search { omit_total: true, ..request }).await?;
        Ok(Page { items: found.hits, next_page_token: found.next_page_token })
    }
}
