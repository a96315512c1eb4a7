//! One erasure: its state, its approval or cancellation, and its receipt.

use askama::Template;
use axum::body::Body;
use axum::response::IntoResponse;
use braid_metadata::{AdminRequests, ErasureRequests, Service};
use braid_types::{ErasureId, Result};
use braid_wire::{
    ApproveErasure, CancelJob, Erasure, GetErasure, GetErasureReceipt, ReadErasure, VerifyErasure,
};
use futures::{StreamExt, TryStreamExt, stream};
use http::header::{CONTENT_DISPOSITION, CONTENT_TYPE};

use super::report::{Report, started};
use super::{CANCELLATION, check_confirmation, describe_state, link};
use crate::advice::replace_command;
use crate::confirm::Question;
use crate::fields::invalid;
use crate::format::{When, counted, number};
use crate::link::Link;
use crate::problem::sentence;
use crate::visit::{Answer, Visit, redirect};

#[derive(Template)]
#[template(path = "erasure.html")]
struct Page {
    here: Link,
    receipt: Link,
    state: String,
    requested: Option<When>,
    erased: Option<When>,
    is_own: bool,
    /// The plan or the receipt, or why it cannot be shown.
    report: Option<Result<Report, String>>,
    /// The legal hold that forbids its approval, and the page of that hold.
    hold: Option<(String, Link)>,
    erasure: Erasure,
}

#[derive(Template)]
#[template(path = "erasure_verdict.html")]
struct Verdict {
    back: Link,
    report: Report,
}

impl Page {
    fn is_running(&self) -> bool {
        self.erasure.state == "running"
    }

    fn is_finished(&self) -> bool {
        self.erasure.state == "finished"
    }

    fn awaits_approval(&self) -> bool {
        self.erasure.state == "awaiting_approval"
    }

    fn progress(&self) -> String {
        format!("{} of {}", number(self.erasure.files_done), counted(self.erasure.files, "file"))
    }

    fn can_cancel(&self) -> bool {
        self.awaits_approval() || (self.is_running() && self.erasure.error.is_some())
    }

    /// Nobody is asked to approve a plan that they cannot see, or that a hold forbids.
    fn can_approve(&self) -> bool {
        self.awaits_approval() && !self.is_own && matches!(self.report, Some(Ok(_))) && self.hold.is_none()
    }
}

pub(crate) async fn show(visit: &Visit) -> Answer {
    let id: ErasureId = visit.query.parsed("id")?;
    let erasure = visit.call(Service::get_erasure, GetErasure::new(visit.repository().clone(), id)).await?;
    let mut page = Page {
        here: link(&erasure),
        receipt: visit.link("receipt").with("id", id),
        state: describe_state(&erasure),
        requested: erasure.requested_at.map(|time| visit.when(time)),
        erased: erasure.erased_at.map(|time| visit.when(time)),
        is_own: erasure.requested_by == visit.user(),
        report: None,
        hold: None,
        erasure,
    };
    // The page of a running erasure is loaded every few seconds, and a plan can be large.
    if !page.is_running() {
        page.report = Some(read(visit, id, page.is_finished()).await.map_err(|error| sentence(&error)));
    }
    if let Some(Ok(report)) = &page.report {
        page.hold = report.summary.legal_hold.as_deref().map(|hold| describe_hold(visit, hold));
    }
    visit.page("Erasure", &page)
}

fn describe_hold(visit: &Visit, message: &str) -> (String, Link) {
    let (fact, _) = replace_command(message, Some(visit.repository()));
    (fact.to_owned(), visit.link("erasures"))
}

/// Refuses a form whose page has shown the erasure in another state.
async fn check_erasure_state(visit: &Visit, id: ErasureId) -> Result<()> {
    let erasure = visit.call(Service::get_erasure, GetErasure::new(visit.repository().clone(), id)).await?;
    visit.check_state(&erasure.state, "this erasure")
}

async fn read(visit: &Visit, id: ErasureId, is_finished: bool) -> Result<Report> {
    let asked = ReadErasure::new(visit.repository().clone(), id);
    let mut report = Report::read(visit.call(Service::read_erasure, asked).await?).await?;
    report.is_finished = is_finished;
    Ok(report)
}

pub(crate) async fn act(visit: &Visit) -> Answer {
    let id: ErasureId = visit.query.parsed("id")?;
    let repository = visit.repository().clone();
    let back = visit.link("erasure").with("id", id);
    match visit.form.get("do") {
        "approve" => {
            check_confirmation(visit)?;
            check_erasure_state(visit, id).await?;
            started(visit.call(Service::approve_erasure, ApproveErasure::new(repository, id)).await?).await?;
            Ok(redirect(&back))
        }
        "cancel" => {
            check_erasure_state(visit, id).await?;
            let question =
                Question::new("Cancel this erasure?".to_owned(), CANCELLATION, "Cancel erasure", &back);
            if let Some(page) = question.ask_unless_confirmed(visit) {
                return Ok(page);
            }
            let asked = CancelJob::new(format!("erase:{repository}:{id}"));
            visit.call(Service::cancel_job, asked).await?;
            Ok(redirect(&back))
        }
        "verify" => {
            let asked = VerifyErasure::new(repository, id);
            let mut report = Report::read(visit.call(Service::verify_erasure, asked).await?).await?;
            report.is_finished = true;
            visit.page("Verification", &Verdict { back, report })
        }
        other => Err(invalid(format!("an erasure has no action '{other}'"))),
    }
}

pub(crate) async fn receipt(visit: &Visit) -> Answer {
    let id: ErasureId = visit.query.parsed("id")?;
    let asked = GetErasureReceipt::new(visit.repository().clone(), id);
    let mut parts = visit.service.stream(Service::get_erasure_receipt, asked).await?;
    // An error before the first part can still become a page.
    let first = parts.try_next().await?;
    let text = stream::iter(first.map(Ok)).chain(parts).map_ok(|part| part.text);
    let headers = [
        (CONTENT_TYPE, "application/json".to_owned()),
        (CONTENT_DISPOSITION, format!("attachment; filename=\"receipt-{id}.json\"")),
    ];
    Ok((headers, Body::from_stream(text)).into_response())
}

#[cfg(test)]
mod tests {
    use braid_types::{RepositoryName, Time};

    use super::*;

    fn page(state: &str) -> Page {
        let mut erasure = Erasure::new(ErasureId::from_bytes([1; 16]), RepositoryName::new("lake").unwrap());
        erasure.state = state.into();
        Page {
            here: link(&erasure),
            receipt: link(&erasure),
            state: describe_state(&erasure),
            requested: None,
            erased: None,
            is_own: false,
            report: Some(Ok(Report::default())),
            hold: None,
            erasure,
        }
    }

    #[test]
    fn only_what_can_be_done_is_offered() {
        let mut retrying = page("running");
        retrying.erasure.error = Some("the bucket does not answer".into());
        for (shown, expected) in [
            (page("awaiting_approval"), "approve cancel"),
            (Page { is_own: true, ..page("awaiting_approval") }, "cancel"),
            (Page { report: Some(Err("Denied.".into())), ..page("awaiting_approval") }, "cancel"),
            (Page { hold: Some(("held".into(), Link::top(""))), ..page("awaiting_approval") }, "cancel"),
            (page("running"), ""),
            (retrying, "cancel"),
            (page("finished"), "verify"),
            (page("failed"), ""),
        ] {
            let html = shown.to_string();
            let mut offered = vec!["approve", "cancel", "verify"];
            offered.retain(|action| html.contains(&format!("value=\"{action}\"")));
            assert_eq!(offered.join(" "), expected, "{html}");
        }
    }

    #[test]
    fn an_erasure_that_was_cancelled_midway_does_not_claim_to_have_erased_nothing() {
        let erased = Some(When::new(Time::default(), Time::default()));
        let html = Page { erased, ..page("cancelled") }.to_string();
        assert!(html.contains("stopped midway") && !html.contains("Nothing was erased"), "{html}");
    }

    #[test]
    fn a_fault_or_remaining_content_is_never_shown_as_success() {
        for (faults, content_remains, is_good) in [(0, false, true), (1, false, false), (0, true, false)] {
            let mut report = Report::default();
            report.faults.total = faults;
            report.summary.content_remains = content_remains;
            let html = Verdict { back: Link::top(""), report }.to_string();
            assert_eq!(html.contains("notice good"), is_good, "{html}");
        }
    }
}
