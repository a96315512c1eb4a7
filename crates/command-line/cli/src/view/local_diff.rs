//! The differences between a working copy and its commit.

use std::fmt;

use braid_client::RowDiff;
use serde::{Serialize, Serializer};

use super::{FileChangeView, RowDiffView};
use crate::text::{Count, Plain, ShortId};
use crate::working_copy::{Change, WorkingCopy};

/// A changed file, with the changes of its rows or the reason why they were not compared.
#[derive(Serialize)]
pub(crate) struct LocalChangeView {
    #[serde(flatten)]
    file: FileChangeView,
    #[serde(skip_serializing_if = "Option::is_none")]
    rows: Option<Rows>,
    #[serde(skip_serializing_if = "Option::is_none")]
    not_compared: Option<String>,
}

struct Rows(RowDiff);

impl Rows {
    fn view(&self) -> RowDiffView<'_> {
        RowDiffView(&self.0)
    }
}

impl Serialize for Rows {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.view().serialize(serializer)
    }
}

impl LocalChangeView {
    pub(crate) fn new(path: &str, change: &Change, rows: Option<Result<RowDiff, String>>) -> Self {
        let (rows, not_compared) = match rows.transpose() {
            Ok(rows) => (rows.map(Rows), None),
            Err(reason) => (None, Some(reason)),
        };
        Self { file: FileChangeView::local(path, change), rows, not_compared }
    }
}

impl fmt::Display for LocalChangeView {
    /// Rows are indented, so that an added row does not look like an added file.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.file)?;
        let rows = self.rows.as_ref().map(|rows| rows.view().to_string()).unwrap_or_default();
        for line in rows.lines() {
            write!(f, "\n{}{line}", if line.is_empty() { "" } else { "    " })?;
        }
        match &self.not_compared {
            Some(reason) => write!(f, "\n    not compared: {}", Plain(reason)),
            None => Ok(()),
        }
    }
}

/// The two states that were compared, and the number of changes.
#[derive(Serialize)]
pub(crate) struct LocalDiffSummary {
    summary: Summary,
}

#[derive(Serialize)]
struct Summary {
    source: String,
    commit_id: String,
    folder: String,
    /// The paths that the user has limited the diff to.
    paths: Vec<String>,
    added: u64,
    modified: u64,
    removed: u64,
}

impl LocalDiffSummary {
    pub(crate) fn new(copy: &WorkingCopy, paths: Vec<String>) -> Self {
        let (source, commit_id) = (copy.link.source.to_string(), copy.link.commit.to_hex());
        let folder = copy.folder.to_string_lossy().into_owned();
        Self { summary: Summary { source, commit_id, folder, paths, added: 0, modified: 0, removed: 0 } }
    }

    pub(crate) fn count(&mut self, change: &Change) {
        match change {
            Change::Added(_) => self.summary.added += 1,
            Change::Modified(_) => self.summary.modified += 1,
            Change::Removed => self.summary.removed += 1,
        }
    }
}

impl fmt::Display for LocalDiffSummary {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Summary { source, commit_id, paths, added, modified, removed, .. } = &self.summary;
        write!(f, "from commit {} of {} to the local files", ShortId(commit_id), Plain(source))?;
        if !paths.is_empty() {
            write!(f, " at {}", Plain(&paths.join(", ")))?;
        }
        match added + modified + removed {
            0 => write!(f, ": no changes"),
            _ => write!(f, ": {} added, {removed} removed, {modified} modified", Count(*added, "file")),
        }
    }
}
