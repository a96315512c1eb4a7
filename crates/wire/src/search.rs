//! Search by path, attributes, size, time and content type.

use braid_types::{PathPrefix, RefExpression, RepositoryName, SearchOrder, Time};

use crate::field::{enumeration, message};
use crate::object::Object;

/// Returns one page of the objects that match a query. All pages come from one snapshot.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Search {
    /// The repository.
    pub repository: RepositoryName,
    /// A branch with its uncommitted changes, or any commit.
    pub reference: RefExpression,
    /// Only paths with this prefix.
    pub prefix: PathPrefix,
    /// The query, such as `label:cat size>1MB`.
    pub query: String,
    /// The order of the results.
    pub order: SearchOrder,
    /// Whether each result gets a URL.
    pub presign: bool,
    /// Maximum number of results. The default and the limit are 1,000.
    pub page_size: Option<u32>,
    /// The token from the previous page.
    pub page_token: Option<String>,
}

/// One page of results.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SearchResults {
    /// The results.
    pub hits: Vec<SearchHit>,
    /// The number of results on all pages.
    pub total: u64,
    /// None on the last page.
    pub next_page_token: Option<String>,
}

/// An object that matches.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SearchHit {
    /// The object.
    pub object: Object,
    /// Its presigned URL, if requested.
    pub url: Option<String>,
    /// The time at which the URL expires.
    pub expires_at: Option<Time>,
}

message!(
    Search = SearchRequest { repository, reference, prefix, query, order, presign, page_size, page_token; omit_total }
);
message!(SearchResults = SearchResults { hits, total, next_page_token });
message!(SearchHit = SearchHit { object: required, url, expires_at: optional });
enumeration!(SearchOrder = SearchOrder {
    Path => Path,
    Smallest => Smallest,
    Largest => Largest,
    Oldest => Oldest,
    Newest => Newest,
});
