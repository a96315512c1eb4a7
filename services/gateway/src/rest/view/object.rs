//! Objects.

use std::collections::BTreeMap;

use braid_types::Time;
use braid_wire::Object;
use serde::Serialize;
use utoipa::ToSchema;

use super::Listed;

/// Content type reported for objects that have none.
pub(crate) const DEFAULT_CONTENT_TYPE: &str = "application/octet-stream";

/// An object or a common prefix.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, ToSchema)]
pub(crate) struct ObjectStats {
    pub(crate) path: String,
    path_type: PathType,
    physical_address: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    physical_address_expiry: Option<i64>,
    checksum: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    size_bytes: Option<u64>,
    mtime: i64,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    metadata: Option<BTreeMap<String, String>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    content_type: Option<String>,
}

/// A page of objects.
pub(crate) type ObjectList = Listed<ObjectStats>;

/// Type of a listed path.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub(crate) enum PathType {
    Object,
    CommonPrefix,
}

/// The optional fields of an object to include.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Shown {
    /// Whether to include user metadata.
    pub(crate) metadata: bool,
}

impl ObjectStats {
    /// Converts an object.
    pub(crate) fn of(object: Object, shown: Shown) -> Self {
        let entry = object.entry;
        Self {
            path: object.path.into(),
            path_type: PathType::Object,
            physical_address: entry.address,
            physical_address_expiry: None,
            checksum: entry.checksum,
            size_bytes: Some(entry.size),
            mtime: entry.mtime.seconds,
            metadata: shown.metadata.then_some(entry.metadata),
            content_type: Some(content_type(entry.content_type)),
        }
    }

    /// Creates a common prefix, with all fields that are required of an object.
    pub(crate) fn common_prefix(prefix: String) -> Self {
        Self {
            path: prefix,
            path_type: PathType::CommonPrefix,
            physical_address: String::new(),
            physical_address_expiry: None,
            checksum: String::new(),
            size_bytes: None,
            mtime: 0,
            metadata: None,
            content_type: None,
        }
    }

    /// Replaces the address with a presigned URL. An erased object has none, and keeps the address that says so.
    pub(crate) fn presigned(self, url: String, expires: Time) -> Self {
        if url.is_empty() {
            return self;
        }
        Self { physical_address: url, physical_address_expiry: Some(expires.seconds), ..self }
    }
}

/// Returns the content type, or the default if there is none.
pub(crate) fn content_type(given: String) -> String {
    if given.is_empty() { DEFAULT_CONTENT_TYPE.to_owned() } else { given }
}
