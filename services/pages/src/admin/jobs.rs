//! The background jobs of all kinds.

use askama::Template;
use braid_metadata::Service;
use braid_wire::{CancelJob, Job, ListJobs};

use crate::confirm::{Question, is_confirmed};
use crate::format::When;
use crate::link::Link;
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
    if !is_confirmed(visit) {
        return Question::new(format!("Cancel {id}?"), consequence(&id), "Cancel job", &back).ask(visit);
    }
    visit.call(Service::cancel_job, CancelJob::new(id)).await?;
    done(&back, "cancelled")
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
