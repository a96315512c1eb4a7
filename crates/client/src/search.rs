//! Search by path, attributes, size, time and content type.

use braid_types::Error;
use braid_wire::rpc::search_service;
use braid_wire::{Search, SearchResults, proto};

use crate::Client;
use crate::call::answer;

impl Client {
    /// Returns one page of the objects that match a query. All pages show one state.
    pub async fn search(&self, request: Search) -> Result<SearchResults, Error> {
        answer(self.read_long(proto::SearchRequest::from(request), search_service::SEARCH).await?)
    }
}
