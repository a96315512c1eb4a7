//! The background jobs of all kinds.

use askama::Template;
use braid_metadata::{AdminRequests, Service};
use braid_types::{Code, Error, Reason, Result};
use braid_wire::{CancelJob, Job, ListJobs};

use crate::confirm::Question;
use crate::format::When;
use crate::link::Link;
use crate::shown_state::digest_of;
use crate::visit::{Answer, Pager, ROWS, Visit, done};

#[derive(Template)]
#[template(path = "jobs.html")]
struct Page {
    /// Each job, and its start.
    rows: Vec<(Job, Option<When>)>,
    repository: String,
    include_ended: bool,
    here: Link,
    pager: Pager,
}

/// Returns what tells a job from an earlier one with its id.
fn digest_job(job: &Job) -> String {
    digest_of(&(&job.id, &job.user, job.started_at))
}

pub(crate) async fn list(visit: &Visit) -> Answer {
    let include_ended = visit.query.has("all");
    let asked = ListJobs {
        repository: visit.query.optional("repository")?,
        include_ended,
        page_size: Some(ROWS as u32),
        page_token: visit.query.optional_text("after"),
        ..ListJobs::default()
    };
    let found = visit.call(Service::list_jobs, asked).await?;
    let row = |job: Job| {
        let started = job.started_at.map(|time| visit.when(time));
        (job, started)
    };
    let page = Page {
        rows: found.items.into_iter().map(row).collect(),
        repository: visit.query.text("repository"),
        include_ended,
        here: visit.here_without(&[]),
        pager: visit.pager(found.next_page_token.as_deref()),
    };
    visit.page("Jobs", &page)
}

pub(crate) async fn cancel(visit: &Visit) -> Answer {
    let id = visit.form.text("id");
    let back = visit.here_without(&[]);
    let job = find_running(visit, &id).await?.ok_or_else(|| {
        let message = format!("the job {id} has ended since this page was loaded, so nothing was done");
        Error::new(Code::PreconditionFailed, &id, message).with_reason(Reason::UnexpectedState)
    })?;
    visit.check_state(&digest_job(&job), &format!("the job {id}"))?;
    let question = Question::new(format!("Cancel {id}?"), consequence(&id), "Cancel job", &back);
    if let Some(page) = question.ask_unless_confirmed(visit) {
        return Ok(page);
    }
    visit.call(Service::cancel_job, CancelJob::new(id)).await?;
    done(&back, "cancelled")
}

/// Returns the job unless it has ended.
async fn find_running(visit: &Visit, id: &str) -> Result<Option<Job>> {
    let kind = id.split(':').next().map(str::to_owned);
    let mut asked = ListJobs { repository: visit.form.optional("of")?, kind, ..ListJobs::default() };
    loop {
        let page = visit.call(Service::list_jobs, asked.clone()).await?;
        let found = page.items.into_iter().find(|job| job.id == id);
        if found.is_some() || page.next_page_token.is_none() {
            return Ok(found);
        }
        asked.page_token = page.next_page_token;
    }
}

fn consequence(id: &str) -> &'static str {
    match id.split(':').next() {
        Some("hooks" | "upkeep") => "Its current run ends, but the work stays due and begins again.",
        Some("erase") => super::erasures::CANCELLATION,
        Some("gc") => "The run pauses. The next one goes on from there.",
        Some("delete") => {
            "Deleted data does not come back. The repository stays marked and unusable until it is deleted again."
        }
        Some("webhook") => {
            "Delivery stops until the webhook is deleted and created again. The ended job will show where to go on."
        }
        _ => "The job ends, and does not begin again by itself.",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_text_of_jobs_stays_text_and_only_what_can_be_cancelled_has_a_button() {
        let markup = "\"><script>";
        let mut running = Job::new(markup, "fold", "running");
        running.user = Some(markup.into());
        running.progress = markup.into();
        running.error = Some(markup.into());
        running.can_cancel = true;
        let page = Page {
            rows: vec![(running, None), (Job::new("gc:lake", "gc", "finished"), None)],
            repository: markup.into(),
            include_ended: true,
            here: Link::top("jobs"),
            pager: Pager::default(),
        };
        let html = page.to_string();
        assert!(html.contains("gc:lake") && !html.contains("<script"), "{html}");
        assert_eq!(html.matches(">Cancel</button>").count(), 1);
    }
}
