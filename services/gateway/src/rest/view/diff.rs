//! Differences.

use braid_wire::{DiffItem, DiffKind, DiffSummary};
use serde::Serialize;
use utoipa::ToSchema;

use super::object::PathType;
use super::{Listed, ObjectStats, Shown};

/// A path that differs, or a directory in which paths do.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, ToSchema)]
#[schema(as = Diff)]
pub(crate) struct DiffView {
    #[serde(rename = "type")]
    kind: DiffKindView,
    pub(crate) path: String,
    path_type: PathType,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    size_bytes: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    right: Option<ObjectStats>,
}

/// Type of a difference.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, ToSchema)]
#[schema(as = DiffKind)]
#[serde(rename_all = "snake_case")]
enum DiffKindView {
    Added,
    Removed,
    Changed,
    Conflict,
    PrefixChanged,
}

/// A page of differences.
pub(crate) type DiffList = Listed<DiffView>;

impl DiffView {
    pub(crate) fn of(summary: DiffSummary) -> Self {
        let (kind, path, path_type, size_bytes) = match summary {
            DiffSummary::Entry { path, kind, conflict, size } => {
                let kind = match kind {
                    _ if conflict => DiffKindView::Conflict,
                    DiffKind::Added => DiffKindView::Added,
                    DiffKind::Removed => DiffKindView::Removed,
                    DiffKind::Changed => DiffKindView::Changed,
                };
                (kind, path.into(), PathType::Object, size)
            }
            DiffSummary::CommonPrefix(prefix) => {
                (DiffKindView::PrefixChanged, prefix.to_string(), PathType::CommonPrefix, None)
            }
        };
        Self { kind, path, path_type, size_bytes, right: None }
    }

    /// Shows an uncommitted change as lakeFS does: a deletion has no bytes.
    pub(crate) fn into_staged(self) -> Self {
        if self.kind == DiffKindView::Removed { Self { size_bytes: Some(0), ..self } } else { self }
    }

    /// Converts a difference with the full details of its right side.
    pub(crate) fn with_right(item: DiffItem) -> Self {
        let view = Self::of(DiffSummary::from(&item));
        let DiffItem::Entry(entry) = item else { return view };
        Self { right: entry.right.map(|object| ObjectStats::of(object, Shown { metadata: true })), ..view }
    }
}
