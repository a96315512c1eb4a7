//! Checkpoints: Parquet files with a column for each kind of action, and one action in each row.
//!
//! They are written here, but read through a port. The Parquet library allocates what a page claims to need and recurses as deep as a
//! schema nests, so a user's file can end the process that decodes it.

mod write;

#[cfg(test)]
pub(super) mod tests;

use braid_boxed::boxed;
use braid_types::Result;
use bytes::Bytes;
use serde_json::Value;

pub(super) use self::write::CheckpointWriter;
pub use self::write::write_checkpoint;

/// Maximum number of rows in one file of a checkpoint.
pub const CHECKPOINT_ROWS: usize = 20_000_000;

/// What a value of an action takes in memory, apart from its text.
pub const VALUE_BYTES: usize = 64;

/// Returns what the pages of a checkpoint take beside its file, at most, unless its writer made unusually large ones. A reader of a log
/// reserves that.
pub fn page_bytes(file_size: u64) -> u64 {
    file_size.saturating_mul(8).min(16 << 20)
}

/// Takes the name and the content of an action.
pub type EachStored<'a> = dyn FnMut(&str, Value) -> Result<()> + Send + 'a;

/// Tells by the URI in its `path` whether an action on a data file without a deletion vector may be wanted.
pub type UriFilter<'a> = dyn Fn(&str) -> bool + Sync + 'a;

/// Decodes checkpoints.
#[boxed]
pub trait Checkpoints: Send + Sync {
    /// Calls `each` with the wanted actions in a checkpoint, a part of one, or a sidecar, whose data is stored at `address`. Only actions
    /// of the same name keep their order. It may leave out those that `may_want` refuses.
    ///
    /// Actions have the form that they have in a version, without null fields. Columns named `*_parsed` are left out, but an action
    /// with only parsed statistics gets its number of rows as `stats`.
    ///
    /// # Errors
    /// [`Code::InvalidArgument`](braid_types::Code::InvalidArgument) if the file is damaged or exceeds a limit, and any error of `each`.
    async fn read_actions(
        &self,
        address: &str,
        file: Bytes,
        wanted: &[&str],
        may_want: &UriFilter<'_>,
        each: &mut EachStored<'_>,
    ) -> Result<()>;
}
