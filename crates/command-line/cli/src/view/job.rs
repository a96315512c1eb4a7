//! Jobs of all kinds.

use std::fmt;

use braid_client::Job;
use serde::Serialize;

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

impl fmt::Display for JobLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let job = &self.0;
        let started = job.started_at.as_deref().unwrap_or("-");
        write!(
            f,
            "{:<9}  {started:<20}  {:<24}  ",
            Plain(&job.state).to_string(),
            Plain(&job.id).to_string()
        )?;
        write!(f, "{}  {}", Plain(job.user.as_deref().unwrap_or("-")), Plain(&job.progress))?;
        job.error.iter().try_for_each(|error| write!(f, "  {}", Plain(error)))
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
