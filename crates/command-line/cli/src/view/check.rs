//! Checks, their runs, approvals and statuses.

use std::fmt;
use std::path::Path;
use std::time::Duration;

use braid_client::{Approval, CheckResult, CheckRun, Checks, Statuses};
use braid_types::TimeTaken;
use serde::Serialize;

use crate::columns::{TableCell, TableRow};
use crate::text::{Plain, ShortId, WholeSeconds};

/// A repository's checks. As text, they can be set again.
#[derive(Serialize)]
pub(crate) struct ChecksView {
    document: String,
    hooks: String,
    revision: String,
}

impl From<Checks> for ChecksView {
    fn from(Checks { document, hooks, revision, .. }: Checks) -> Self {
        Self { document, hooks, revision }
    }
}

/// The beginning of the line that says whether hooks run.
const HOOKS: &str = "# hooks in _lakefs_actions/: ";

impl fmt::Display for ChecksView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let hooks = if self.hooks == "auto" { "on, as soon as there is one" } else { &self.hooks };
        write!(f, "{HOOKS}{}", Plain(hooks))?;
        if self.document.is_empty() {
            return write!(f, "\nchecks: []");
        }
        self.document
            .lines()
            .filter(|line| !line.starts_with(HOOKS))
            .try_for_each(|line| write!(f, "\n{}", Tabbed(line)))
    }
}

/// Like [`Plain`], but keeps tabs.
struct Tabbed<'a>(&'a str);

impl fmt::Display for Tabbed<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let parts: Vec<_> = self.0.split('\t').map(|part| Plain(part).to_string()).collect();
        f.write_str(&parts.join("\t"))
    }
}

/// A run, in full.
#[derive(Serialize)]
pub(crate) struct RunView {
    id: String,
    event: String,
    branch: String,
    tag: String,
    commit_id: String,
    user: String,
    started_at: String,
    ended_at: String,
    duration_ms: u64,
    passed: bool,
    results: Vec<ResultView>,
}

#[derive(Serialize)]
struct ResultView {
    id: String,
    action: String,
    name: String,
    status: String,
    failure: String,
    started_at: String,
    ended_at: String,
    duration_ms: Option<u64>,
    #[serde(skip_serializing_if = "String::is_empty")]
    log: String,
}

impl From<CheckRun> for RunView {
    fn from(run: CheckRun) -> Self {
        let duration_ms = run.duration().as_millis() as u64;
        let CheckRun {
            id, event, branch, tag, commit_id, user, started_at, ended_at, passed, results, ..
        } = run;
        let commit_id = commit_id.map(|id| id.to_hex()).unwrap_or_default();
        let results = results.into_iter().map(ResultView::from).collect();
        let (started_at, ended_at) = (started_at.to_string(), ended_at.to_string());
        Self { id, event, branch, tag, commit_id, user, started_at, ended_at, duration_ms, passed, results }
    }
}

impl From<CheckResult> for ResultView {
    fn from(result: CheckResult) -> Self {
        let duration_ms = result.duration().map(|time| time.as_millis() as u64);
        let CheckResult { id, action, name, status, failure, started_at, ended_at, log, .. } = result;
        let (started_at, ended_at) = (started_at.to_string(), ended_at.to_string());
        Self { id, action, name, status, failure, started_at, ended_at, duration_ms, log }
    }
}

fn show_millis(millis: u64) -> TimeTaken {
    TimeTaken(Duration::from_millis(millis))
}

impl RunView {
    fn verdict(&self) -> &'static str {
        if self.passed { "passed" } else { "failed" }
    }

    /// Returns a line for each result, for the view of a commit.
    pub(crate) fn verdicts(&self) -> impl Iterator<Item = String> {
        self.results.iter().map(|result| {
            format!("{result} ({} of {}, run {})", Plain(&self.event), Plain(&self.branch), self.id)
        })
    }
}

impl fmt::Display for ResultView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let separator = if self.action.is_empty() { "" } else { " / " };
        write!(f, "{:<7} {}{separator}{}", self.status, Plain(&self.action), Plain(&self.name))?;
        self.duration_ms.map_or(Ok(()), |millis| write!(f, "  {}", show_millis(millis)))
    }
}

impl fmt::Display for RunView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "run {}", Plain(&self.id))?;
        writeln!(f, "event:   {} of {}{}", Plain(&self.event), Plain(&self.branch), Plain(&self.tag))?;
        if !self.commit_id.is_empty() {
            // A commit that a check has refused can be read only by its whole id.
            writeln!(f, "commit:  {}", self.commit_id)?;
        }
        writeln!(f, "user:    {}", Plain(&self.user))?;
        writeln!(f, "started: {}", WholeSeconds(&self.started_at))?;
        writeln!(f, "took:    {}", show_millis(self.duration_ms))?;
        write!(f, "verdict: {}", self.verdict())?;
        for result in &self.results {
            write!(f, "\n\n{result}")?;
            let text = if result.log.is_empty() { &result.failure } else { &result.log };
            text.lines().try_for_each(|line| write!(f, "\n    {}", Tabbed(line)))?;
        }
        Ok(())
    }
}

/// A run, on one line.
#[derive(Serialize)]
#[serde(transparent)]
pub(crate) struct RunLine(RunView);

impl From<CheckRun> for RunLine {
    fn from(run: CheckRun) -> Self {
        let started_at = run.started_at.whole_seconds().to_string();
        Self(RunView { started_at, ..run.into() })
    }
}

impl TableRow for RunLine {
    fn list_cells(&self) -> Vec<TableCell> {
        let Self(run) = self;
        let failed = run.results.iter().filter(|result| result.status == "failed");
        let failed: Vec<_> = failed.map(|result| result.name.as_str()).collect();
        vec![
            TableCell::new("RUN", &run.id),
            TableCell::new("STARTED", &run.started_at),
            TableCell::new("TOOK", show_millis(run.duration_ms)).right_aligned(7),
            TableCell::new("VERDICT", run.verdict()),
            TableCell::new("EVENT", &run.event),
            TableCell::new("REF", format!("{}{}", run.branch, run.tag)),
            TableCell::new("FAILED", failed.join("  ")),
        ]
    }
}

/// An approval, on one line.
#[derive(Serialize)]
pub(crate) struct ApprovalLine {
    user: String,
    commit_id: String,
    approved_at: String,
    current: bool,
}

impl From<Approval> for ApprovalLine {
    fn from(Approval { user, commit_id, approved_at, current, .. }: Approval) -> Self {
        Self { user, commit_id: commit_id.to_hex(), approved_at: approved_at.to_string(), current }
    }
}

impl fmt::Display for ApprovalLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let void = if self.current { "" } else { ", which is outdated or counts for no check" };
        write!(f, "{} approved {}{void}", Plain(&self.user), ShortId(&self.commit_id))
    }
}

/// A status, on one line.
#[derive(Serialize)]
pub(crate) struct StatusLine {
    commit_id: String,
    name: String,
    state: String,
    description: String,
    user: String,
    reported_at: String,
}

impl StatusLine {
    pub(crate) fn all(Statuses { commit_id, statuses, .. }: Statuses) -> impl Iterator<Item = Self> {
        statuses.into_iter().map(move |status| Self {
            commit_id: commit_id.to_hex(),
            name: status.name,
            state: status.state,
            description: status.description,
            user: status.user,
            reported_at: status.reported_at.to_string(),
        })
    }
}

impl TableRow for StatusLine {
    fn list_cells(&self) -> Vec<TableCell> {
        vec![
            TableCell::new("STATE", &self.state).padded(7),
            TableCell::new("NAME", &self.name),
            TableCell::new("USER", &self.user).labelled("by"),
            TableCell::new("REPORTED", WholeSeconds(&self.reported_at)),
            TableCell::new("DESCRIPTION", &self.description),
        ]
    }
}

impl fmt::Display for StatusLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.format_line())
    }
}

/// What a file is, or what is wrong with it.
#[derive(Serialize)]
pub(crate) struct FileVerdict {
    file: String,
    valid: bool,
    message: String,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    warnings: Vec<String>,
}

impl FileVerdict {
    pub(crate) fn new(file: &Path, verdict: Result<String, String>, warnings: Vec<String>) -> Self {
        let (valid, Ok(message) | Err(message)) = (verdict.is_ok(), verdict);
        Self { file: file.display().to_string(), valid, message, warnings }
    }
}

impl fmt::Display for FileVerdict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "{:<7}  {}: {}",
            if self.valid { "valid" } else { "invalid" },
            Plain(&self.file),
            Plain(&self.message)
        )?;
        self.warnings.iter().try_for_each(|warning| write!(f, "\nwarning: {}", Plain(warning)))
    }
}
