//! Differences by rows and cells.

use braid_types::{Code, Error};
use braid_wire::{DiffRows, RowDiff, RowDiffProgress, rpc};
use futures::TryStreamExt;

use crate::call::Entries;
use crate::client::Client;

impl Client {
    /// Compares the rows of a file, a folder or a table at two refs. `progress` is called about twice a second. Dropping the future
    /// ends the work on the server.
    ///
    /// # Errors
    /// `object_not_found` if neither side has the path; `invalid_argument` if it cannot be read as rows, or lacks a column of the
    /// key.
    pub async fn diff_rows(
        &self,
        request: DiffRows,
        mut progress: impl FnMut(&RowDiffProgress),
    ) -> Result<RowDiff, Error> {
        let mut items: Entries<RowDiffProgress> = self.stream(rpc::DIFF_ROWS, request);
        let mut result = None;
        while let Some(item) = items.try_next().await? {
            progress(&item);
            result = item.result;
        }
        result.ok_or_else(|| Error::new(Code::Internal, "", "the diff of rows ended without a result"))
    }
}
