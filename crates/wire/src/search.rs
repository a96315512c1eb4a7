//! Search by path, attributes, size, time and content type.

use braid_types::{PathPrefix, RefExpression, RepositoryName, SearchOrder, Time};

use crate::field::{enumeration, record};
use crate::object::Object;

record! {
    /// Returns one page of the objects that match a query. All pages come from one snapshot.
    Search = SearchRequest {
        /// The repository.
        repository: RepositoryName,
        /// A branch with its uncommitted changes, or any commit.
        reference: RefExpression,
        /// Only paths with this prefix.
        prefix: PathPrefix,
        /// The query, such as `label:cat size>1MB`.
        query: String,
        /// The order of the results.
        order: SearchOrder,
        /// Whether each result gets a URL.
        presign: bool,
        /// Maximum number of results. The default and the limit are 1,000.
        page_size: Option<u32>,
        /// The token from the previous page.
        page_token: Option<String>,
        /// Whether nothing is counted. In the order of paths, the search then stops as soon as the page is full.
        omit_total: bool,
    };

    /// One page of results.
    SearchResults = SearchResults {
        /// The results.
        hits: Vec<SearchHit>,
        /// The number of results on all pages. It has no meaning with `omit_total`.
        total: u64,
        /// None on the last page.
        next_page_token: Option<String>,
    };

    /// An object that matches.
    SearchHit = SearchHit {
        /// The object.
        object: Object as required,
        /// Its presigned URL, if requested.
        url: Option<String>,
        /// The time at which the URL expires.
        expires_at: Option<Time> as optional,
    };
}

enumeration!(SearchOrder = SearchOrder {
    Path => Path,
    Smallest => Smallest,
    Largest => Largest,
    Oldest => Oldest,
    Newest => Newest,
});
