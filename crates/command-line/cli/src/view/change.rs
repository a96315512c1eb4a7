//! Output of diffs.

use std::fmt;

use braid_client::{Comparison, DiffEntry, DiffItem, DiffKind};
use braid_tables::TableChange;
use serde::Serialize;

use crate::text::{Count, Plain, Size};
use crate::view::ObjectJson;

/// A path that differs, or a directory with paths that do.
#[derive(Serialize)]
#[serde(untagged)]
#[expect(clippy::large_enum_variant, reason = "most are paths; a box would cost each an allocation")]
pub(crate) enum ChangeView {
    /// A path.
    Path {
        path: String,
        kind: &'static str,
        conflict: bool,
        left: Option<ObjectJson>,
        right: Option<ObjectJson>,
        #[serde(skip_serializing_if = "Option::is_none")]
        table: Option<Box<TableChange>>,
    },
    /// A common prefix of several paths.
    CommonPrefix { common_prefix: String, added: u64, removed: u64, changed: u64, conflicts: u64 },
}

impl From<DiffItem> for ChangeView {
    fn from(item: DiffItem) -> Self {
        match item {
            DiffItem::Entry(entry) => Self::of_entry(entry),
            DiffItem::CommonPrefix(changes) => Self::CommonPrefix {
                common_prefix: changes.prefix.as_str().to_owned(),
                added: changes.added,
                removed: changes.removed,
                changed: changes.changed,
                conflicts: changes.conflicts,
            },
        }
    }
}

impl ChangeView {
    /// Replaces what it says about a table.
    pub(crate) fn set_table(&mut self, change: Option<TableChange>) {
        if let Self::Path { table, .. } = self {
            *table = change.map(Box::new);
        }
    }

    fn of_entry(entry: DiffEntry) -> Self {
        let kind = match entry.kind {
            DiffKind::Added => "added",
            DiffKind::Removed => "removed",
            DiffKind::Changed => "changed",
        };
        let [old, new] = [&entry.left, &entry.right].map(|side| side.as_ref().map(|object| &object.entry));
        Self::Path {
            table: TableChange::between(entry.path.as_str(), old, new).map(Box::new),
            path: entry.path.as_str().to_owned(),
            kind,
            conflict: entry.conflict,
            left: entry.left.map(Into::into),
            right: entry.right.map(Into::into),
        }
    }
}

impl fmt::Display for ChangeView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Path { path, kind, conflict, table, .. } => {
                let sign = match *kind {
                    _ if *conflict => '!',
                    "added" => '+',
                    "removed" => '-',
                    _ => '~',
                };
                write!(f, "{sign} {}", Plain(path))?;
                table.iter().try_for_each(|table| write!(f, "  {}", Plain(&table.to_string())))
            }
            Self::CommonPrefix { common_prefix, added, removed, changed, conflicts } => {
                let sign = match (added, removed, changed) {
                    _ if *conflicts > 0 => '!',
                    (_, 0, 0) => '+',
                    (0, _, 0) => '-',
                    _ => '~',
                };
                write!(f, "{sign} {}  ({added} added, {removed} removed, ", Plain(common_prefix))?;
                write!(f, "{changed} changed{})", Conflicts(*conflicts))
            }
        }
    }
}

/// Displays the number of conflicting paths, if there are any.
struct Conflicts(u64);

impl fmt::Display for Conflicts {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.0 == 0 { Ok(()) } else { write!(f, "; {}", Count(self.0, "conflict")) }
    }
}

/// Totals of a diff.
#[derive(Default, Serialize)]
pub(crate) struct SummaryView {
    added: u64,
    removed: u64,
    changed: u64,
    conflicts: u64,
    bytes_added: u64,
    bytes_removed: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    source_commit_id: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    has_hidden_changes: Option<bool>,
    /// Whether a directory was listed in place of its paths, which are not counted.
    #[serde(skip)]
    has_directories: bool,
}

impl SummaryView {
    /// Returns empty totals that name what is compared, if that is known.
    pub(crate) fn of(comparison: Option<&Comparison>) -> Self {
        Self {
            source_commit_id: comparison.map(|found| found.source_commit_id.to_hex()),
            has_hidden_changes: comparison.map(|found| found.has_hidden_changes),
            ..Self::default()
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.added + self.removed + self.changed == 0 && !self.has_directories
    }

    pub(crate) fn has_conflicts(&self) -> bool {
        self.conflicts > 0
    }

    /// Adds a path to the totals. A changed object's old bytes count as removed, its new ones as added.
    pub(crate) fn count(&mut self, item: &DiffItem) {
        let DiffItem::Entry(entry) = item else {
            self.has_directories = true;
            return;
        };
        match entry.kind {
            DiffKind::Added => self.added += 1,
            DiffKind::Removed => self.removed += 1,
            DiffKind::Changed => self.changed += 1,
        }
        self.conflicts += u64::from(entry.conflict);
        self.bytes_removed += entry.left.as_ref().map_or(0, |object| object.entry.size);
        self.bytes_added += entry.right.as_ref().map_or(0, |object| object.entry.size);
    }
}

impl fmt::Display for SummaryView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // Only the diff of a merge has a source. Its sides may differ although it is empty.
        if self.is_empty() && self.source_commit_id.is_some() {
            return f.write_str("a merge would change no path");
        }
        let all = self.added + self.removed + self.changed;
        write!(
            f,
            "{} {}: {} added, {} removed, {} changed{} (+{}, -{})",
            Count(all, "path"),
            if all == 1 { "differs" } else { "differ" },
            self.added,
            self.removed,
            self.changed,
            Conflicts(self.conflicts),
            Size(self.bytes_added),
            Size(self.bytes_removed),
        )
    }
}
