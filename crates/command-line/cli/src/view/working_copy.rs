//! Working copies.

use std::fmt;

use serde::Serialize;

use crate::text::{Count, Plain, ShortId};
use crate::view::RowConflictsView;
use crate::working_copy::{Change, Changes, FileSelection, Plan, Rows, SelectionRule, WorkingCopy};

/// A path that differs from the recorded commit, locally or on the branch.
#[derive(Serialize)]
pub(crate) struct FileChangeView {
    path: String,
    /// `added`, `modified`, `removed`, `merged` where a pull combines the rows of both sides, or `conflict` where both changed it.
    change: &'static str,
    /// The side that changed it: `local`, `remote`, or `both` if it is merged.
    source: &'static str,
    #[serde(skip_serializing_if = "Option::is_none")]
    rows: Option<RowConflictsView>,
}

impl FileChangeView {
    /// Returns the local changes.
    pub(crate) fn of_changes(changes: &Changes) -> Vec<Self> {
        changes.iter().map(|(path, change)| Self::local(path, change)).collect()
    }

    /// Returns the local changes and those that the plan would apply.
    pub(crate) fn of_plan(changes: &Changes, rows: &Rows, plan: &Plan) -> Vec<Self> {
        let remote =
            |path: &String, change| Self { path: path.clone(), change, source: "remote", rows: None };
        let kept = plan.kept.iter().map(|path| Self::local(path, &changes[path]));
        let fetched = plan.fetch.keys().map(|path| {
            let is_known = rows.contains_key(path);
            remote(path, if is_known { "modified" } else { "added" })
        });
        let deleted = plan.delete.iter().map(|path| remote(path, "removed"));
        let conflicts = plan.conflicts.iter().map(|path| Self::conflict(path, plan));
        let merged = plan.merge.keys().map(|path| Self { source: "both", ..remote(path, "merged") });
        let mut all: Vec<Self> = kept.chain(fetched).chain(deleted).chain(merged).chain(conflicts).collect();
        all.sort_by(|one, other| one.path.cmp(&other.path));
        all
    }

    pub(crate) fn conflict(path: &str, plan: &Plan) -> Self {
        let rows =
            plan.row_conflicts.get(path).map(|file| RowConflictsView::new(&file.object, file.rows.clone()));
        Self { path: path.to_owned(), change: "conflict", source: "local", rows }
    }

    pub(super) fn local(path: &str, change: &Change) -> Self {
        let change = match change {
            Change::Added(_) => "added",
            Change::Modified(_) => "modified",
            Change::Removed => "removed",
        };
        Self { path: path.to_owned(), change, source: "local", rows: None }
    }
}

impl fmt::Display for FileChangeView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let sign = match self.change {
            "added" => '+',
            "removed" => '-',
            "modified" | "merged" => '~',
            _ => '!',
        };
        write!(f, "{sign} {}", Plain(&self.path))?;
        match self.source {
            "remote" => write!(f, "  (on the branch)"),
            "both" => write!(f, "  (here and on the branch: the rows combine)"),
            _ => self.rows.iter().try_for_each(|rows| write!(f, "{rows}")),
        }
    }
}

/// The selection of a working copy.
#[derive(Serialize)]
pub(crate) struct SelectionView {
    /// Empty if all files are selected.
    selection: Vec<SelectionRule>,
    #[serde(skip)]
    options: String,
}

impl SelectionView {
    pub(crate) fn new(selection: &FileSelection) -> Self {
        Self { selection: selection.rules().unwrap_or_default().to_vec(), options: selection.to_string() }
    }
}

impl fmt::Display for SelectionView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "selected: {}", Plain(&self.options))
    }
}

/// The source of a working copy, and the amount of change.
#[derive(Serialize)]
pub(crate) struct StatusView {
    summary: Status,
    #[serde(skip)]
    way_out: Option<String>,
}

#[derive(Serialize)]
struct Status {
    source: String,
    commit_id: String,
    /// The unfinished operation.
    #[serde(skip_serializing_if = "String::is_empty")]
    unfinished: String,
    /// Only that of a partial working copy.
    #[serde(flatten)]
    selection: Option<SelectionView>,
    local: u64,
    remote: u64,
    conflicts: u64,
}

impl StatusView {
    pub(crate) fn new(copy: &WorkingCopy, changes: &[FileChangeView]) -> Self {
        let link = &copy.link;
        let is_behind = link.unfinished.is_empty() && copy.is_unfinished();
        let count =
            |fits: fn(&FileChangeView) -> bool| changes.iter().filter(|change| fits(change)).count() as u64;
        let conflicts = count(|change| change.change == "conflict");
        Self {
            summary: Status {
                source: link.source.to_string(),
                commit_id: link.commit.to_hex(),
                unfinished: if is_behind { "pull".to_owned() } else { link.unfinished.clone() },
                selection: link
                    .source
                    .selection
                    .is_partial()
                    .then(|| SelectionView::new(&link.source.selection)),
                local: count(|change| change.source != "remote") - conflicts,
                remote: count(|change| change.source != "local"),
                conflicts,
            },
            way_out: copy.way_out(),
        }
    }
}

impl fmt::Display for StatusView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Status { source, commit_id, local, remote, conflicts, .. } = &self.summary;
        write!(f, "{} at {}: ", Plain(source), ShortId(commit_id))?;
        match local {
            0 => write!(f, "nothing to commit")?,
            local => write!(f, "{} to commit", Count(*local, "change"))?,
        }
        if *remote > 0 {
            write!(f, ", {remote} on the branch: `braid pull` downloads them")?;
        }
        if *conflicts > 0 {
            write!(f, ", {}", Count(*conflicts, "conflict"))?;
        }
        if let Some(selection) = &self.summary.selection {
            write!(f, "\n{selection}")?;
        }
        if let Some(way_out) = &self.way_out {
            write!(f, "\n{}", Plain(way_out))?;
        }
        Ok(())
    }
}

/// Result of updating a working copy.
#[derive(Serialize)]
pub(crate) struct BroughtView {
    working_copy: WorkingCopyLocation,
}

#[derive(Serialize)]
struct WorkingCopyLocation {
    folder: String,
    source: String,
    repository: String,
    #[serde(rename = "ref")]
    reference: String,
    commit_id: String,
    deleted: u64,
    kept: u64,
}

impl BroughtView {
    pub(crate) fn new(copy: &WorkingCopy, plan: &Plan) -> Self {
        Self {
            working_copy: WorkingCopyLocation {
                folder: copy.folder.to_string_lossy().into_owned(),
                source: copy.link.source.to_string(),
                repository: copy.link.source.repository.to_string(),
                reference: copy.link.source.reference.to_string(),
                commit_id: copy.link.commit.to_hex(),
                deleted: plan.delete.len() as u64,
                kept: (plan.kept.len() + plan.merge.len()) as u64,
            },
        }
    }
}

impl fmt::Display for BroughtView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let WorkingCopyLocation { folder, source, commit_id, deleted, kept, .. } = &self.working_copy;
        write!(f, "{} has {} at {}", Plain(folder), Plain(source), ShortId(commit_id))?;
        if *deleted > 0 {
            write!(f, ", {} deleted", Count(*deleted, "file"))?;
        }
        if *kept > 0 {
            write!(f, ", {} of yours kept", Count(*kept, "change"))?;
        }
        Ok(())
    }
}
