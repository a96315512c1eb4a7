//! The URIs by which a table names its files.

use std::borrow::Cow;

/// Returns a URI with `s3://` in place of Hadoop's names for that scheme.
pub fn canonical_uri(uri: &str) -> Cow<'_, str> {
    match uri.split_once("://") {
        Some(("s3a" | "s3n", rest)) => format!("s3://{rest}").into(),
        _ => uri.into(),
    }
}
