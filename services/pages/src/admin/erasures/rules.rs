//! A repository's legal holds, and whether its erasures need an approval.

use askama::Template;
use braid_metadata::{ErasureRequests, Service};
use braid_policy::Action;
use braid_preview::one_line;
use braid_types::{Code, Result};
use braid_wire::{
    AddLegalHold, ErasureRules, GetErasureRules, LegalHold, ReleaseLegalHold, SetErasureApproval,
};

use super::draft::unquoted;
use crate::confirm::Question;
use crate::fields::{decoded, invalid};
use crate::format::When;
use crate::link::{Link, encoded};
use crate::shown_state::{digest_of, outdated};
use crate::visit::{Answer, Visit, done};

#[derive(Template)]
#[template(path = "erasure_rules.html")]
pub(super) struct Rules {
    action: Link,
    holds: Vec<Row>,
    needs_approval: bool,
    waiver_requested_by: Option<String>,
    is_own_waiver: bool,
    approval_state: String,
    may_manage: bool,
}

struct Row {
    name: String,
    /// The path as a form carries it.
    value: String,
    created: Option<When>,
    state: String,
    hold: LegalHold,
}

impl Rules {
    pub(super) async fn of(visit: &Visit) -> Result<Self> {
        let rules = read_rules(visit).await?;
        let row = |hold: LegalHold| Row {
            name: name(&hold.path),
            value: encoded(&hold.path),
            created: hold.created_at.map(|time| visit.when(time)),
            state: digest_of(&hold),
            hold,
        };
        Ok(Self {
            action: visit.link("erasure-rules"),
            approval_state: name_approval_state(&rules),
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

async fn read_rules(visit: &Visit) -> Result<ErasureRules> {
    visit.call(Service::get_erasure_rules, GetErasureRules::new(visit.repository().clone())).await
}

fn name_approval_state(rules: &ErasureRules) -> String {
    digest_of(&(rules.needs_approval, &rules.waiver_requested_by))
}

pub(crate) async fn change(visit: &Visit) -> Answer {
    let back = visit.link("erasures");
    match visit.form.get("do") {
        "hold" => add_hold(visit, &back).await,
        "release" => release_hold(visit, &back).await,
        action @ ("require" | "keep" | "waive") => set_approval(visit, action, &back).await,
        other => Err(invalid(format!("the rules for erasures have no action '{other}'"))),
    }
}

async fn add_hold(visit: &Visit, back: &Link) -> Answer {
    let is_whole = visit.form.required("path", "a path, or / for the whole repository")? == "/";
    let path = if is_whole { String::new() } else { unquoted(visit.form.get("path"))? };
    let reason = visit.form.required("reason", "the reason for the hold")?;
    let mut request = AddLegalHold::new(visit.repository().clone(), &path, reason);
    let refusal = match visit.call(Service::add_legal_hold, request.clone()).await {
        Err(error) if error.code() == Code::ObjectNotFound => error,
        added => return added.and_then(|_| done(back, "saved")),
    };
    // The advice that follows is for programs.
    let (finding, _) = refusal.message().rsplit_once(": ").unwrap_or((refusal.message(), ""));
    let title = format!("Nothing was found at {}. Hold it anyway?", name(&path));
    let text = format!(
        "{}. A hold on a mistyped path protects no data. It does cover what is written there later.",
        one_line(finding)
    );
    let question = Question { is_dangerous: false, ..Question::new(title, text, "Hold anyway", back) };
    if let Some(page) = question.ask_unless_confirmed(visit) {
        return Ok(page);
    }
    request.allow_unmatched = true;
    visit.call(Service::add_legal_hold, request).await?;
    done(back, "saved")
}

async fn release_hold(visit: &Visit, back: &Link) -> Answer {
    let path = decoded(visit.form.get("path"))?;
    let holds = read_rules(visit).await?.holds;
    let hold = holds.iter().find(|hold| hold.path == path).ok_or_else(|| outdated("this hold"))?;
    visit.check_state(&digest_of(hold), "this hold")?;
    let consequence = match holds.len() {
        1 => "It is the last hold, so its data can then be erased, and GC can run again.",
        _ => "Its data can then be erased, unless another hold covers it.",
    };
    let text =
        format!("It was set by {} for the reason “{}”. {consequence}", hold.user, one_line(&hold.reason));
    let question = Question::new(format!("Release the hold on {}?", name(&path)), text, "Release hold", back);
    if let Some(page) = question.ask_unless_confirmed(visit) {
        return Ok(page);
    }
    visit.call(Service::release_legal_hold, ReleaseLegalHold::new(visit.repository().clone(), path)).await?;
    done(back, "saved")
}

async fn set_approval(visit: &Visit, action: &str, back: &Link) -> Answer {
    visit.check_state(&name_approval_state(&read_rules(visit).await?), "the rule for approvals")?;
    if action == "require" {
        let text = "Each erasure will wait for a second user. It also takes two users to end this rule.";
        let question = Question::new("Require an approval?".to_owned(), text, "Require approval", back);
        if let Some(page) = (Question { is_dangerous: false, ..question }).ask_unless_confirmed(visit) {
            return Ok(page);
        }
    }
    let asked = SetErasureApproval::new(visit.repository().clone(), action != "waive");
    visit.call(Service::set_erasure_approval, asked).await?;
    done(back, "saved")
}
