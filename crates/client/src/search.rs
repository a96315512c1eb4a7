//! Search by path, attributes, size, time and content type.

use braid_types::Error;
use braid_wire::rpc::search_service;
use braid_wire::{Page, Search, SearchHit, SearchResults, proto};

use crate::Client;
use crate::call::answer;

impl Client {
    /// Returns one page of the objects that match a query. All pages show one state.
    pub async fn search(&self, request: Search) -> Result<SearchResults, Error> {
        answer(self.read_long(proto::SearchRequest::from(request), search_service::SEARCH).await?)
    }

    /// Like [`search`](Self::search), but counts nothing. In the order of paths, it stops as soon as the page is full.
    pub async fn search_without_total(&self, request: Search) -> Result<Page<SearchHit>, Error> {
        let request = proto::SearchRequest { omit_total: true, ..request.into() };
        let found: SearchResults = answer(self.read_long(request, search_service::SEARCH).await?)?;
        Ok(Page { items: found.hits, next_page_token: found.next_page_token })
    }
}
