//! The repository setting for presigned upload URLs that must work without headers, such as those of lakeFS's API.

use std::collections::BTreeMap;

use crate::{Code, Error};

/// The setting's key in a repository's metadata.
pub const KEY: &str = ".braid.upload.urls";
/// A URL can be used again until it expires, and readers refuse data that was replaced.
pub const PLAIN: &str = "plain";
/// The default: a URL stops working when its upload is linked.
pub const WRITE_ONCE: &str = "write-once";

/// Returns whether a repository's metadata asks for write-once URLs.
///
/// # Errors
/// [`Code::InvalidArgument`] if the setting has an unknown value.
pub fn are_write_once(metadata: &BTreeMap<String, String>) -> Result<bool, Error> {
    match metadata.get(KEY).map(String::as_str) {
        Some(PLAIN) => Ok(false),
        None | Some(WRITE_ONCE) => Ok(true),
        Some(other) => {
            let message = format!("'{KEY}' must be '{PLAIN}' or '{WRITE_ONCE}', not '{other:.64}'");
            Err(Error::new(Code::InvalidArgument, KEY, message))
        }
    }
}
