//! The handlers of the requests for the rows of files, folders and tables.

use braid_preview::Table;
use braid_service::{Caller, Service};
use braid_types::Error;
use braid_wire::{DiffRows, RowDiffProgress, StatObject};
use bytes::Bytes;
use futures::Stream;

use crate::rows::page::read_page_of_rows;
use crate::rows::pdf::copy_of_pdf;
use crate::rows::{ReadRows, RowComparison};

/// Compares rows, and streams its progress. The last item has the result. Dropping the stream ends the work.
pub(crate) async fn diff_rows(
    service: &Service,
    caller: &Caller,
    request: DiffRows,
) -> Result<impl Stream<Item = Result<Vec<RowDiffProgress>, Error>> + Send + use<>, Error> {
    Ok(RowComparison::open(service, caller, request).await?.start())
}

/// Returns the columns and some consecutive rows. If only the rows cannot be read, a note says why.
pub(crate) async fn read_rows(service: &Service, caller: &Caller, request: ReadRows) -> Result<Table, Error> {
    read_page_of_rows(service, caller, request).await
}

/// Returns a copy of a PDF that has only its pages: no scripts, links or forms.
pub(crate) async fn read_pdf(
    service: &Service,
    caller: &Caller,
    request: StatObject,
) -> Result<Bytes, Error> {
    copy_of_pdf(service, caller, request).await
}
