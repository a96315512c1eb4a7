//! Erasures and their outcomes.

mod plan;
mod rules;
mod verdict;

use std::fmt;

use braid_client::Erasure;
use serde::Serialize;

pub(crate) use self::plan::ErasurePlan;
use self::plan::write_remnants;
pub(crate) use self::rules::{ErasureApprovalView, HoldLine, ReleasedHoldView};
pub(crate) use self::verdict::ErasureVerdict;
use crate::text::{Count, Plain};

/// Returns what a verdict other than "complete" means.
fn remaining(verdict: Option<&str>) -> &'static str {
    if verdict == Some("unknown") { "content may remain" } else { "content remains" }
}

/// An erasure, on one line.
#[derive(Serialize)]
pub(crate) struct ErasureLine<'a> {
    id: String,
    repository: &'a str,
    state: &'a str,
    reason: &'a str,
    requested_by: &'a str,
    requested_at: Option<String>,
    approved_by: Option<&'a str>,
    erased_at: Option<String>,
    files: u64,
    files_done: u64,
    content_remains: bool,
    verdict: Option<&'a str>,
    error: Option<&'a str>,
}

impl<'a> From<&'a Erasure> for ErasureLine<'a> {
    fn from(erasure: &'a Erasure) -> Self {
        Self {
            id: erasure.id.to_hex(),
            repository: erasure.repository.as_str(),
            state: &erasure.state,
            reason: &erasure.reason,
            requested_by: &erasure.requested_by,
            requested_at: erasure.requested_at.map(|time| time.whole_seconds().to_string()),
            approved_by: erasure.approved_by.as_deref(),
            erased_at: erasure.erased_at.map(|time| time.whole_seconds().to_string()),
            files: erasure.files,
            files_done: erasure.files_done,
            content_remains: erasure.content_remains,
            verdict: Some(erasure.verdict.as_str()).filter(|verdict| !verdict.is_empty()),
            error: erasure.error.as_deref(),
        }
    }
}

impl fmt::Display for ErasureLine<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let state = Plain(self.state).to_string();
        let time = self.requested_at.as_deref().unwrap_or("-");
        write!(f, "{}  {state:<17}  {time}  {}  {}", self.id, Plain(self.requested_by), Plain(self.reason))?;
        if self.content_remains { write!(f, "  ({})", remaining(self.verdict)) } else { Ok(()) }
    }
}

impl ErasureLine<'_> {
    fn write_fields(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let progress = format!("{} of {}", self.files_done, Count(self.files, "file"));
        let fields = [
            ("erasure:", Some(self.id.as_str())),
            ("state:", Some(self.state)),
            ("progress:", (self.state == "running").then_some(progress.as_str())),
            ("reason:", Some(self.reason)),
            ("requested by:", Some(self.requested_by)),
            ("requested at:", self.requested_at.as_deref()),
            ("approved by:", self.approved_by),
            ("erased at:", self.erased_at.as_deref()),
            ("error:", self.error),
        ];
        for (label, value) in fields {
            value.iter().try_for_each(|value| writeln!(f, "{label:<13} {}", Plain(value)))?;
        }
        Ok(())
    }
}

/// A plan, with its erasure if that was requested.
#[derive(Serialize)]
pub(crate) struct ErasureDetails<'a> {
    #[serde(flatten)]
    erasure: Option<ErasureLine<'a>>,
    plan: &'a ErasurePlan,
    #[serde(skip)]
    is_short: bool,
    #[serde(skip)]
    has_all_remnants: bool,
}

impl<'a> ErasureDetails<'a> {
    pub(crate) fn whole(erasure: Option<&'a Erasure>, plan: &'a ErasurePlan) -> Self {
        Self { erasure: erasure.map(ErasureLine::from), plan, is_short: false, has_all_remnants: true }
    }

    /// Leaves the remnants without content to the outcome.
    pub(crate) fn for_review(erasure: Option<&'a Erasure>, plan: &'a ErasurePlan, is_short: bool) -> Self {
        Self { is_short, has_all_remnants: false, ..Self::whole(erasure, plan) }
    }
}

impl fmt::Display for ErasureDetails<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.erasure.iter().try_for_each(|erasure| erasure.write_fields(f))?;
        let command = if self.erasure.is_some() { SHOW } else { "--dry-run" };
        let rest_in = self.is_short.then_some(command);
        self.plan.write_objects_and_refs(f, rest_in)?;
        let remnants =
            self.plan.remnants.iter().filter(|remnant| self.has_all_remnants || remnant.has_content);
        write_remnants(f, remnants, rest_in)?;
        if let Some(verdict) = &self.plan.verdict {
            let is_signed = self.erasure.as_ref().is_some_and(|erasure| erasure.state == "finished");
            writeln!(f, "{}verdict: {}", if is_signed { "" } else { "expected " }, Plain(verdict))?;
        }
        write!(f, "total: {}\nplan:  {}", self.plan.totals(), Plain(&self.plan.digest))?;
        let will_wait = self.plan.needs_approval && self.erasure.is_none();
        f.write_str(if will_wait { "\nanother user must approve this erasure" } else { "" })
    }
}

const SHOW: &str = "`braid erase show`";

/// An erasure that has finished, runs or awaits approval.
#[derive(Serialize)]
pub(crate) struct ErasureOutcome<'a> {
    #[serde(flatten)]
    erasure: ErasureLine<'a>,
    plan: &'a ErasurePlan,
    #[serde(skip)]
    is_short: bool,
}

impl<'a> ErasureOutcome<'a> {
    pub(crate) fn new(erasure: &'a Erasure, plan: &'a ErasurePlan, is_short: bool) -> Self {
        Self { erasure: erasure.into(), plan, is_short }
    }
}

impl fmt::Display for ErasureOutcome<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.erasure.state == "finished" {
            write_remnants(f, self.plan.remnants.iter(), self.is_short.then_some(SHOW))?;
        }
        let ErasureLine { verdict, content_remains, .. } = self.erasure;
        verdict.iter().try_for_each(|verdict| writeln!(f, "verdict: {}", Plain(verdict)))?;
        let outcome = match self.erasure.state {
            "finished" if content_remains => &format!("has finished, but {}", remaining(verdict)),
            "finished" => "has finished, and no content remains",
            "awaiting_approval" => "awaits approval, and has erased nothing yet",
            _ => "has started",
        };
        write!(f, "erasure {} {outcome}", self.erasure.id)
    }
}
