//! Who has written a commit's changes. Its committer may have taken them from others.

use std::collections::BTreeSet;

use braid_types::Commit;

/// The metadata key with the writers beside the committer, as a JSON array of names. Only the catalog sets it.
pub const WRITERS_KEY: &str = ".braid.writers";

/// The names of users.
pub(crate) type Writers = BTreeSet<String>;

/// Returns the committer, and whoever staged a commit's changes or wrote the commits whose content it takes.
pub fn list_writers(commit: &Commit) -> BTreeSet<String> {
    let noted = commit.metadata.get(WRITERS_KEY).and_then(|names| serde_json::from_str(names).ok());
    let mut writers: BTreeSet<String> = noted.unwrap_or_default();
    writers.insert(commit.committer.clone());
    writers
}
