//! The option of a repository that says which rows its packs have.

use std::collections::BTreeMap;

use braid_types::{Code, Error, Result};

/// The key in a repository's metadata that chooses the rows of its packs: `prefixes`, the default, or `paths`.
pub const PACKS_KEY: &str = ".braid.packs";

/// Returns whether the metadata of a repository allows one row for a large directory.
pub(crate) fn allows_prefix_rows(metadata: &BTreeMap<String, String>) -> Result<bool> {
    match metadata.get(PACKS_KEY).map(String::as_str) {
        None | Some("prefixes") => Ok(true),
        Some("paths") => Ok(false),
        Some(other) => {
            let message = format!("'{PACKS_KEY}' must be 'prefixes' or 'paths', not '{other:.64}'");
            Err(Error::new(Code::InvalidArgument, PACKS_KEY, message))
        }
    }
}
