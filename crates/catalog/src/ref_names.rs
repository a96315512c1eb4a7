//! Checks that a branch or tag name is not used by another kind of ref.

use braid_types::{Code, Error, Result};

use crate::record::{self, RepositoryRecord};
use crate::view::Reads;

/// Rejects a name that is the id of a commit.
pub(crate) async fn refuse_commit_id(
    reads: &dyn Reads,
    repository: &RepositoryRecord,
    name: &str,
) -> Result<()> {
    if let Ok(id) = name.parse()
        && reads.get(&record::commit::key(&repository.id, &id)).await?.is_some()
    {
        return Err(name_taken(name, "commit"));
    }
    Ok(())
}

/// Returns the error for a name that another kind of ref uses.
pub(crate) fn name_taken(name: &str, by: &str) -> Error {
    Error::new(Code::RefNameTaken, name, format!("'{name}' is already the name of a {by}"))
}
