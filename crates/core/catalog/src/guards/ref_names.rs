//! Checks that a branch or tag name is not used by another kind of ref.

use braid_kv::ScanOptions;
use braid_types::{Code, Error, Result};

use crate::record::{self, RepositoryRecord};
use crate::view::Reads;

/// The length of the shortened ids that Braid prints. A shorter name, such as a date, can begin a commit's id by chance.
const SHORT_ID: usize = 12;

/// Rejects a name that is the id of a commit, also a shortened one: the ref would be read in its place.
pub(crate) async fn refuse_commit_id(
    reads: &dyn Reads,
    repository: &RepositoryRecord,
    name: &str,
) -> Result<()> {
    if name.len() >= SHORT_ID
        && let Some(range) = record::commit::prefix_range(&repository.id, &name.to_ascii_lowercase())
        && !reads.scan(&range, ScanOptions::first(1).keys_only()).await?.is_empty()
    {
        return Err(name_taken(name, "commit"));
    }
    Ok(())
}

/// Returns the error for a name that another kind of ref uses.
pub(crate) fn name_taken(name: &str, by: &str) -> Error {
    Error::new(Code::RefNameTaken, name, format!("'{name}' is already the name of a {by}"))
}
