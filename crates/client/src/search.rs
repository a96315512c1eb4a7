//! Search by path, attributes, size, time and content type.

use braid_types::Error;
use braid_wire::{Page, Search, SearchHit};

use crate::Client;

impl Client {
    /// Calls [`search`](Self::search) with [`omit_total`](Search::omit_total).
    pub async fn search_without_total(&self, request: Search) -> Result<Page<SearchHit>, Error> {
        let found = self.search(Search { omit_total: true, ..request }).await?;
        Ok(Page { items: found.hits, next_page_token: found.next_page_token })
    }
}
