//! The response fields that are parsed.

use serde::Deserialize;

/// An object, or a directory.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
pub(super) struct Stats {
    pub(super) path: String,
    #[serde(default)]
    pub(super) physical_address: String,
    #[serde(default)]
    pub(super) checksum: String,
    #[serde(default)]
    pub(super) size_bytes: u64,
}

/// A page of a list.
#[derive(Debug, Deserialize)]
pub(super) struct Page<T> {
    pub(super) pagination: Pagination,
    pub(super) results: Vec<T>,
}

#[derive(Debug, Deserialize)]
pub(super) struct Pagination {
    pub(super) has_more: bool,
    pub(super) next_offset: String,
}

/// An item of which only the path matters.
#[derive(Debug, Deserialize)]
pub(super) struct Path {
    pub(super) path: String,
}

/// An item of which only the id matters.
#[derive(Debug, Deserialize)]
pub(super) struct Id {
    pub(super) id: String,
}

/// The status of an import.
#[derive(Debug, Deserialize)]
pub(super) struct Import {
    pub(super) completed: bool,
    #[serde(default)]
    pub(super) ingested_objects: u64,
    #[serde(default)]
    pub(super) error: Option<Message>,
}

#[derive(Debug, Deserialize)]
pub(super) struct Message {
    pub(super) message: String,
}

/// The upload location for an object's data.
#[derive(Debug, Deserialize)]
pub(super) struct Location {
    pub(super) physical_address: String,
    pub(super) presigned_url: Option<String>,
}
