//! Merges.

use serde::Serialize;
use utoipa::ToSchema;

/// Result of a merge.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, ToSchema)]
pub(crate) struct MergeResult {
    /// The commit's id; empty if paths are in conflict.
    pub(crate) reference: String,
    /// For a conflict, its first paths and their reasons.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub(crate) message: Option<String>,
}
