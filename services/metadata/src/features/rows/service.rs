//! The rows of files, folders and tables.

use braid_preview::Table;
use braid_wire::{DiffRows, RowDiffProgress, StatObject};
use bytes::Bytes;

use crate::call::stream::Batches;
use crate::call::{Reply, call};
use crate::features::rows::{ReadRows, RowComparison};
use crate::service::Service;
use crate::service::caller::Caller;

impl Service {
    /// Compares rows, and streams its progress. The last item has the result. Dropping the stream ends the work.
    pub fn diff_rows<'a>(
        &'a self,
        caller: &'a Caller,
        request: DiffRows,
    ) -> Reply<'a, Batches<RowDiffProgress>> {
        let call = call!(DIFF_ROWS, request.repository);
        let open =
            move |request| async move { Ok(RowComparison::open(self, caller, request).await?.start()) };
        self.stream_messages(caller, call, request, open)
    }

    /// Returns the columns and some consecutive rows. If only the rows cannot be read, a note says why.
    pub fn read_rows<'a>(&'a self, caller: &'a Caller, request: ReadRows) -> Reply<'a, Table> {
        let call = call!("grpc.row.read_rows", request.repository).unrepeated().cpu_bound();
        self.read(caller, call, request, move |request| self.page_of_rows(caller, request))
    }

    /// Returns a copy of a PDF that has only its pages: no scripts, links or forms.
    pub fn read_pdf<'a>(&'a self, caller: &'a Caller, request: StatObject) -> Reply<'a, Bytes> {
        let call = call!("grpc.row.read_pdf", request.repository).unrepeated().cpu_bound();
        self.read(caller, call, request, move |request| self.copy_of_pdf(caller, request))
    }
}
