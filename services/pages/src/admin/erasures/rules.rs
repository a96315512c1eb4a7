//! A repository's legal holds, and whether its erasures need an approval.

use askama::Template;
use braid_metadata::Service;
use braid_policy::Action;
use braid_preview::one_line;
use braid_types::{Code, Result};
use braid_wire::{AddLegalHold, GetErasureRules, LegalHold, ReleaseLegalHold, SetErasureApproval};

use super::draft::unquoted;
use crate::confirm::{Question, is_confirmed};
use crate::fields::{decoded, invalid};
use crate::format::When;
use crate::link::{Link, encoded};
use crate::visit::{Answer, Visit, done};

#[derive(Template)]
#[template(path = "erasure_rules.html")]
pub(super) struct Rules {
    action: Link,
    holds: Vec<Row>,
    needs_approval: bool,
    waiver_requested_by: Option<String>,
    is_own_waiver: bool,
    may_manage: bool,
}

struct Row {
    name: String,
    /// The path as a form carries it.
    value: String,
    created: Option<When>,
    hold: LegalHold,
}

impl Rules {
    pub(super) async fn of(visit: &Visit) -> Result<Self> {
        let rules =
            visit.call(Service::get_erasure_rules, GetErasureRules::new(visit.repository().clone())).await?;
        let row = |hold: LegalHold| Row {
            name: name(&hold.path),
            value: encoded(&hold.path),
            created: hold.created_at.map(|time| visit.when(time)),
            hold,
        };
        Ok(Self {
            action: visit.link("erasure-rules"),
            holds: rules.holds.into_iter().map(row).collect(),
            needs_approval: rules.needs_approval,
            is_own_waiver: rules.waiver_requested_by.as_deref() == Some(visit.user()),
            waiver_requested_by: rules.waiver_requested_by,
            may_manage: visit.may_in_repository(Action::ManageErasureRules),
        })
    }
}

fn name(path: &str) -> String {
    if path.is_empty() { "the whole repository".to_owned() } else { one_line(path) }
}

pub(crate) async fn change(visit: &Visit) -> Answer {
    let repository = visit.repository().clone();
    let back = visit.link("erasures");
    match visit.form.get("do") {
        "hold" => {
            let is_whole = visit.form.required("path", "a path, or / for the whole repository")? == "/";
            let path = if is_whole { String::new() } else { unquoted(visit.form.get("path"))? };
            let reason = visit.form.required("reason", "the reason for the hold")?;
            let mut request = AddLegalHold::new(repository, &path, reason);
            request.allow_unmatched = is_confirmed(visit);
            match visit.call(Service::add_legal_hold, request).await {
                Err(error) if error.code() == Code::ObjectNotFound => {
                    let title = format!("Nothing was found at {}. Hold it anyway?", name(&path));
                    let text = "A hold on a mistyped path protects no data. It does cover what is written there later.";
                    let question = Question::new(title, text, "Hold anyway", &back);
                    return Question { is_dangerous: false, ..question }.ask(visit);
                }
                added => drop(added?),
            }
        }
        "release" => {
            let path = decoded(visit.form.get("path"))?;
            if !is_confirmed(visit) {
                let title = format!("Release the hold on {}?", name(&path));
                let text = "Its data can then be erased, unless another hold covers it.";
                return Question::new(title, text, "Release hold", &back).ask(visit);
            }
            visit.call(Service::release_legal_hold, ReleaseLegalHold::new(repository, path)).await?;
        }
        "require" if !is_confirmed(visit) => {
            let text = "Each erasure will wait for a second user. It also takes two users to end this rule.";
            let question = Question::new("Require an approval?".to_owned(), text, "Require approval", &back);
            return Question { is_dangerous: false, ..question }.ask(visit);
        }
        action @ ("require" | "keep" | "waive") => {
            let asked = SetErasureApproval::new(repository, action != "waive");
            visit.call(Service::set_erasure_approval, asked).await?;
        }
        other => return Err(invalid(format!("the rules for erasures have no action '{other}'"))),
    }
    done(&back, "saved")
}
