//! The way to a new erasure: the form, the plan, and its confirmation.

use askama::Template;
use braid_metadata::{ErasureRequests, Service};
use braid_types::RequestId;
use braid_wire::{PlanErasure, StartErasure};

use super::draft::Draft;
use super::report::{Report, started};
use super::{check_confirmation, link};
use crate::advice::{WayOut, replace_command};
use crate::fields::invalid;
use crate::format::fingerprint;
use crate::frame::Frame;
use crate::link::Link;
use crate::problem::{sentence_of, status};
use crate::visit::{Answer, Visit, redirect};

const TITLE: &str = "Erase data";

#[derive(Template)]
#[template(path = "erase.html")]
struct Form<'a> {
    action: Link,
    back: Link,
    draft: &'a Draft,
    /// Why the form was refused.
    problem: Option<String>,
    way: Option<WayOut>,
}

#[derive(Template)]
#[template(path = "erasure_plan.html")]
struct Plan<'a> {
    action: Link,
    repository: &'a str,
    draft: &'a Draft,
    report: Report,
    /// Differs for each plan that is shown, so that its confirmation starts one erasure however often it is sent.
    request_id: String,
}

impl<'a> Form<'a> {
    fn new(visit: &Visit, draft: &'a Draft) -> Self {
        Self { action: visit.link("erase"), back: visit.link("erasures"), draft, problem: None, way: None }
    }
}

pub(crate) async fn form(visit: &Visit) -> Answer {
    visit.page(TITLE, &Form::new(visit, &Draft::of_path(visit.query.get("path"))))
}

/// Takes the next step. After a refusal, it shows the form with what was typed.
pub(crate) async fn step(visit: &Visit) -> Answer {
    let draft = Draft::of_form(&visit.form);
    let answer = match visit.form.get("do") {
        "edit" => visit.page(TITLE, &Form::new(visit, &draft)),
        "plan" => plan(visit, &draft).await,
        "start" => {
            // The plan is still good after a mistyped name, so this refusal does not lead back to the form.
            check_confirmation(visit)?;
            start(visit, &draft).await
        }
        other => Err(invalid(format!("the form has no action '{other}'"))),
    };
    answer.or_else(|error| {
        let (message, way) = replace_command(error.message(), Some(visit.repository()));
        let form = Form { problem: Some(sentence_of(&error, message)), way, ..Form::new(visit, &draft) };
        Ok(Frame::for_error(visit, &error).around(status(&error), TITLE, &form))
    })
}

async fn plan(visit: &Visit, draft: &Draft) -> Answer {
    let asked = PlanErasure::new(visit.repository().clone(), draft.selection()?);
    visit.form.required("reason", "the reason for the erasure")?;
    let report = Report::read(visit.call(Service::plan_erasure, asked).await?).await?;
    let now = visit.app.clock.now();
    let occasion = format!("{}.{} {} {}", now.seconds, now.nanos, report.summary.plan_digest, visit.user());
    let page = Plan {
        action: visit.link("erase"),
        repository: visit.repository().as_str(),
        draft,
        report,
        request_id: fingerprint(&occasion),
    };
    visit.page("Plan of the erasure", &page)
}

async fn start(visit: &Visit, draft: &Draft) -> Answer {
    let digest = visit.shown_state()?.to_owned();
    let mut asked =
        StartErasure::new(visit.repository().clone(), draft.selection()?, digest, draft.reason.clone());
    asked.expects_approval = visit.form.has("expects_approval");
    let mut service = visit.service.clone();
    service.caller.request_id = Some(RequestId::new(visit.form.get("request"))?);
    let erasure = started(service.call(Service::start_erasure, asked).await?).await?;
    Ok(redirect(&link(&erasure)))
}
