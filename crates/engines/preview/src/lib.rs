//! Previews, diffs and merges of users' files. Each takes bounded time and memory, whatever the file holds.
//!
//! The decoder process, which makes some of them, also reads checkpoints, inventories and schemas from Parquet.

#[cfg(feature = "api")]
pub mod api;
mod batches;
mod blobs;
mod compare;
mod decoder;
mod dialect;
mod diff;
mod html;
mod in_process;
mod job;
mod json;
mod kind;
mod markdown;
mod merge;
mod notebook;
mod page;
mod parquet;
mod pdf;
mod row_diff;
mod row_merge;
mod rows;
mod safe_html;
mod sentences;
mod spelling;
mod table;
#[cfg(any(test, feature = "testing"))]
pub mod testing;
#[cfg(test)]
mod tests;
mod text;
mod value;

pub use self::batches::{BATCH_LIMIT_BYTES, for_each_action, for_each_record};
pub use self::decoder::{DECODER_ARGUMENT, FromDecoder, Parent, ToDecoder, run_job, serve_decoder};
pub use self::dialect::{CsvOptions, DIALECT_SAMPLE_BYTES, Dialect};
pub use self::diff::{Line, LineKind, Span, TextDiff, changed_words, diff};
pub use self::html::{escape, one_line};
pub use self::in_process::InProcess;
pub use self::job::{
    Blob, Contents, DataFile, Delete, DiffJob, Field, Format, Job, Literal, MergeJob, MergeSide, PageJob,
    RowDecision, RowSet,
};
pub use self::json::indent;
pub use self::kind::{Compression, Kind};
pub use self::markdown::{Prose, markdown};
pub use self::notebook::{Cell, Notebook, Part, notebook};
pub use self::parquet::{Element, FOOTER_END_BYTES, Repetition, footer_bytes, schema_elements};
pub use self::pdf::PDF_BYTES;
pub use self::row_diff::{ColumnDiff, Progress, RowChange, RowDiff};
pub use self::row_merge::{
    Contribution, MAX_LISTED_CONFLICTS, MergeOutcome, RowConflict, RowConflictKind, RowMerge,
};
pub use self::safe_html::{Resolve, Target};
pub use self::table::{Column, Table};
pub use self::text::{Text, decode};
