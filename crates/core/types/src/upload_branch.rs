//! Names of the hidden branches that working copies upload to: `working-copy-`, 16 hexadecimal digits, and optionally `-` and the
//! branch that the upload is for.

use crate::{BranchName, Error};

const PREFIX: &str = "working-copy-";
const DIGITS: usize = 16;

/// Returns the name of an upload for `target`. It leaves `target` out if that is too long.
pub fn name(id: [u8; 8], target: &BranchName) -> Result<BranchName, Error> {
    let short = format!("{PREFIX}{}", hex::encode(id));
    BranchName::new(format!("{short}-{target}")).or_else(|_| BranchName::new(short))
}

fn suffix(name: &str) -> Option<&str> {
    let (id, suffix) = name.strip_prefix(PREFIX)?.split_at_checked(DIGITS)?;
    id.bytes().all(|digit| digit.is_ascii_hexdigit()).then_some(suffix)
}

/// Returns whether a branch has such a name.
pub fn is_one(name: &str) -> bool {
    suffix(name) == Some("") || target(name).is_some()
}

/// Returns the branch that an upload is for, if its name has one.
pub fn target(name: &str) -> Option<&str> {
    suffix(name)?.strip_prefix('-').filter(|target| !target.is_empty())
}
