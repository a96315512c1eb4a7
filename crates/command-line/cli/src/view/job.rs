//! Jobs of all kinds.

use std::fmt;

use braid_client::Job;
use serde::Serialize;

use crate::columns::{TableCell, TableRow};
use crate::text::Plain;

/// A job, with one field on each line.
#[derive(Serialize)]
pub(crate) struct JobView {
    id: String,
    kind: String,
    repository: Option<String>,
    state: String,
    user: Option<String>,
    started_at: Option<String>,
    progress: String,
    runs: Option<u64>,
    error: Option<String>,
}

impl From<Job> for JobView {
    fn from(Job { id, kind, repository, state, user, started_at, progress, runs, error, .. }: Job) -> Self {
        let repository = repository.map(|name| name.to_string());
        let started_at = started_at.map(|time| time.whole_seconds().to_string());
        Self { id, kind, repository, state, user, started_at, progress, runs, error }
    }
}

impl fmt::Display for JobView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let runs = self.runs.map(|runs| runs.to_string());
        let fields = [
            ("state:", Some(&self.state)),
            ("user:", self.user.as_ref()),
            ("started:", self.started_at.as_ref()),
            ("progress:", Some(&self.progress)),
            ("runs:", runs.as_ref()),
            ("error:", self.error.as_ref()),
        ];
        write!(f, "job:      {}", Plain(&self.id))?;
        for (label, value) in fields {
            value.iter().try_for_each(|value| write!(f, "\n{label:<9} {}", Plain(value)))?;
        }
        Ok(())
    }
}

/// A job, on one line.
#[derive(Serialize)]
pub(crate) struct JobLine(pub(crate) JobView);

impl TableRow for JobLine {
    fn list_cells(&self) -> Vec<TableCell> {
        let job = &self.0;
        vec![
            TableCell::new("STATE", &job.state).padded(9),
            TableCell::new("STARTED", job.started_at.as_deref().unwrap_or("-")).padded(20),
            TableCell::new("JOB", &job.id).padded(24),
            TableCell::new("USER", job.user.as_deref().unwrap_or("-")),
            TableCell::new("PROGRESS", &job.progress),
            TableCell::optional("ERROR", job.error.as_ref()),
        ]
    }
}

/// A job that was cancelled.
#[derive(Serialize)]
pub(crate) struct CancelledJobView {
    pub(crate) cancelled: String,
    pub(crate) outcome: String,
}

impl fmt::Display for CancelledJobView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "cancelled {}: {}", Plain(&self.cancelled), Plain(&self.outcome))
    }
}
