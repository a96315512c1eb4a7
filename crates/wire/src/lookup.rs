//! Independent lookups in one call.

use braid_types::Error;

use crate::proto::{self, lookup_result};
use crate::status::{detail_of, error_from_detail};

/// Maximum number of independent lookups in one call.
pub const MAX_LOOKUPS: usize = 256;

impl proto::LookupResult {
    /// Creates the result of a lookup from the response of its single call.
    pub fn new(response: Result<lookup_result::Result, Error>) -> Self {
        Self {
            result: Some(response.unwrap_or_else(|error| lookup_result::Result::Failure(detail_of(&error)))),
        }
    }

    /// Returns the response of the single call, or `None` if it did not fit into the batch.
    pub fn into_response(self) -> Option<Result<lookup_result::Result, Error>> {
        self.result.map(|result| match result {
            lookup_result::Result::Failure(detail) => Err(error_from_detail(tonic::Code::Unknown, detail)),
            found => Ok(found),
        })
    }
}
