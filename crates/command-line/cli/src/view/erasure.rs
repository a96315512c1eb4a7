//! Erasures and their outcomes.

use std::fmt;

use braid_client::{
    Erasure, ErasureFinding, ErasureId, ErasureObject, ErasureRef, ErasureRemnant, ErasureReport,
    ErasureRules, LegalHold,
};
use serde::Serialize;

use crate::columns::{TableCell, TableRow};
use crate::exit::Exit;
use crate::text::{Count, Plain, Size};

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

impl TableRow for ErasureLine<'_> {
    fn list_cells(&self) -> Vec<TableCell> {
        vec![
            TableCell::new("ERASURE", &self.id),
            TableCell::new("STATE", self.state).padded(17),
            TableCell::new("REQUESTED", self.requested_at.as_deref().unwrap_or("-")),
            TableCell::new("USER", self.requested_by),
            TableCell::new("REASON", self.reason),
            TableCell::optional(
                "NOTE",
                self.content_remains.then(|| format!("({})", remaining(self.verdict))),
            ),
        ]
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

// What an erasure covers, and what it leaves.

/// The number of items in each list of a shortened plan.
const SHORT_LIST: usize = 20;

/// A plan, or what a receipt lists.
#[derive(Default, Serialize)]
pub(crate) struct ErasurePlan {
    pub(crate) digest: String,
    files: u64,
    bytes: u64,
    repositories: Vec<String>,
    pub(crate) needs_approval: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) legal_hold: Option<String>,
    content_remains: bool,
    verdict: Option<String>,
    objects: Vec<ObjectLine>,
    refs: Vec<RefLine>,
    remnants: Vec<RemnantLine>,
}

impl ErasurePlan {
    pub(crate) fn add(&mut self, report: ErasureReport) {
        self.objects.extend(report.object.map(ObjectLine::from));
        self.refs.extend(report.reference.map(RefLine::from));
        self.remnants.extend(report.remnant.map(RemnantLine::from));
        if let Some(summary) = report.summary {
            self.digest = summary.plan_digest;
            self.files = summary.files;
            self.bytes = summary.bytes;
            self.repositories = summary.repositories;
            self.needs_approval = summary.needs_approval;
            self.legal_hold = summary.legal_hold;
            self.content_remains = summary.content_remains;
            self.verdict = Some(summary.verdict).filter(|verdict| !verdict.is_empty());
        }
    }

    /// Returns a text such as `3 object versions (2 files, 1.0 KiB) in lake, pond`.
    pub(crate) fn totals(&self) -> String {
        let objects = Count(self.objects.len() as u64, "object version");
        let repositories = self.repositories.join(", ");
        format!("{objects} ({}, {}) in {}", Count(self.files, "file"), Size(self.bytes), Plain(&repositories))
    }

    /// Objects that the user has not named have their own list, so that shortening never hides all of them.
    fn write_objects_and_refs(&self, f: &mut fmt::Formatter<'_>, rest_in: Option<&str>) -> fmt::Result {
        let (selected, others): (Vec<_>, Vec<_>) =
            self.objects.iter().partition(|object| object.relation == "selected");
        write_list(f, "selected", &selected, rest_in)?;
        write_list(f, "the same data, by a move, copy or link", &others, rest_in)?;
        write_list(f, "refs", &self.refs, rest_in)
    }
}

fn write_remnants<'a>(
    f: &mut fmt::Formatter<'_>,
    remnants: impl Iterator<Item = &'a RemnantLine>,
    rest_in: Option<&str>,
) -> fmt::Result {
    let (with_content, others): (Vec<_>, Vec<_>) = remnants.partition(|remnant| remnant.has_content);
    write_list(f, "not covered", &others, rest_in)?;
    let (unknown, known): (Vec<_>, Vec<_>) = with_content.into_iter().partition(|remnant| remnant.is_unknown);
    write_list(f, "content that may remain", &unknown, rest_in)?;
    write_list(f, "content that remains", &known, rest_in)
}

/// Writes a list under its title. With `rest_in`, a long one is shortened and names that command.
fn write_list(
    f: &mut fmt::Formatter<'_>,
    title: &str,
    items: &[impl fmt::Display],
    rest_in: Option<&str>,
) -> fmt::Result {
    if items.is_empty() {
        return Ok(());
    }
    writeln!(f, "{title}:")?;
    for (index, item) in items.iter().enumerate() {
        if let Some(command) = rest_in.filter(|_| index == SHORT_LIST) {
            return writeln!(f, "  and {} more, which {command} lists", items.len() - index);
        }
        writeln!(f, "  {}", Plain(&item.to_string()))?;
    }
    Ok(())
}

#[derive(Serialize)]
struct ObjectLine {
    repository: String,
    path: String,
    address: String,
    size: u64,
    checksum: String,
    relation: String,
    storage: String,
    refs: Vec<String>,
    erased_by: Option<String>,
}

impl From<ErasureObject> for ObjectLine {
    fn from(object: ErasureObject) -> Self {
        let ErasureObject {
            repository,
            path,
            address,
            size,
            checksum,
            relation,
            storage,
            refs,
            erased_by,
            ..
        } = object;
        let erased_by = erased_by.map(|id| id.to_hex());
        Self { repository, path, address, size, checksum, relation, storage, refs, erased_by }
    }
}

impl fmt::Display for ObjectLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let path = if self.path.is_empty() { "(no path)" } else { &self.path };
        // Files of tables have no checksum, and share one path.
        let version =
            if self.checksum.is_empty() || self.path.is_empty() { &self.address } else { &self.checksum };
        write!(f, "{}  {path}  {}  {version}  ", self.repository, Size(self.size))?;
        match self.refs.is_empty() {
            true => f.write_str("only in history")?,
            false => write!(f, "on {}", self.refs.join(", "))?,
        }
        if self.storage != "upload" {
            write!(f, "  ({})", self.storage)?;
        }
        self.erased_by.iter().try_for_each(|id| write!(f, "  (already erased by {id})"))
    }
}

#[derive(Serialize)]
struct RefLine {
    repository: String,
    name: String,
    kind: String,
    objects: u64,
}

impl From<ErasureRef> for RefLine {
    fn from(ErasureRef { repository, name, kind, objects, .. }: ErasureRef) -> Self {
        Self { repository, name, kind, objects }
    }
}

impl fmt::Display for RefLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}  {} {}  {}", self.repository, self.kind, self.name, Count(self.objects, "object"))
    }
}

#[derive(Serialize)]
struct RemnantLine {
    kind: String,
    subject: String,
    what: String,
    has_content: bool,
    is_unknown: bool,
}

impl From<ErasureRemnant> for RemnantLine {
    fn from(ErasureRemnant { kind, subject, what, has_content, is_unknown, .. }: ErasureRemnant) -> Self {
        Self { kind, subject, what, has_content, is_unknown }
    }
}

impl fmt::Display for RemnantLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let space = if self.subject.is_empty() { "" } else { " " };
        write!(f, "{}{space}{}: {}", self.kind, self.subject, self.what)
    }
}

// Legal holds, and whether erasures need an approval.

/// A legal hold, on one line.
#[derive(Serialize)]
pub(crate) struct HoldLine {
    path: String,
    reason: String,
    user: String,
    created_at: Option<String>,
}

impl From<LegalHold> for HoldLine {
    fn from(LegalHold { path, reason, user, created_at, .. }: LegalHold) -> Self {
        Self { path, reason, user, created_at: created_at.map(|time| time.whole_seconds().to_string()) }
    }
}

impl TableRow for HoldLine {
    fn list_cells(&self) -> Vec<TableCell> {
        vec![
            TableCell::new("CREATED", self.created_at.as_deref().unwrap_or("-")),
            TableCell::new("USER", &self.user),
            TableCell::new("PATH", held(&self.path)),
            TableCell::new("REASON", &self.reason),
        ]
    }
}

impl fmt::Display for HoldLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.format_line())
    }
}

/// A hold that was released.
#[derive(Serialize)]
pub(crate) struct ReleasedHoldView {
    pub(crate) released: String,
}

impl fmt::Display for ReleasedHoldView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "released the hold on {}", held(&self.released))
    }
}

fn held(path: &str) -> Plain<'_> {
    Plain(if path.is_empty() { "the whole repository" } else { path })
}

/// Whether erasures need an approval.
#[derive(Serialize)]
pub(crate) struct ErasureApprovalView {
    needs_approval: bool,
    waiver_requested_by: Option<String>,
}

impl From<ErasureRules> for ErasureApprovalView {
    fn from(ErasureRules { needs_approval, waiver_requested_by, .. }: ErasureRules) -> Self {
        Self { needs_approval, waiver_requested_by }
    }
}

impl fmt::Display for ErasureApprovalView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (self.needs_approval, &self.waiver_requested_by) {
            (false, _) => f.write_str("approval: off"),
            (true, None) => f.write_str("approval: on"),
            (true, Some(user)) => {
                write!(f, "approval: on, until a user other than '{}' turns it off too", Plain(user))
            }
        }
    }
}

// The result of verifying a receipt.

/// What a verification has found.
#[derive(Default, Serialize)]
pub(crate) struct ErasureVerdict {
    id: String,
    faults: u64,
    /// `None` if a fault leaves it in doubt.
    content_remains: Option<bool>,
    /// `None` after a fault, and for a receipt of release 0.5 that lists no content.
    verdict: Option<String>,
    findings: Vec<Finding>,
    remnants: Vec<RemnantLine>,
}

#[derive(Serialize)]
struct Finding {
    is_fault: bool,
    subject: String,
    what: String,
}

impl ErasureVerdict {
    pub(crate) fn new(id: ErasureId) -> Self {
        Self { id: id.to_hex(), ..Self::default() }
    }

    /// Returns the verdict on a file that is not worth checking against the bucket.
    pub(crate) fn faulty(id: ErasureId, file: &str, what: &str) -> Self {
        let finding = Finding { is_fault: true, subject: file.to_owned(), what: what.to_owned() };
        Self { faults: 1, findings: vec![finding], ..Self::new(id) }
    }

    pub(crate) fn add(&mut self, report: ErasureReport) {
        if let Some(ErasureFinding { is_fault, subject, what, .. }) = report.finding {
            self.faults += u64::from(is_fault);
            self.findings.push(Finding { is_fault, subject, what });
        }
        self.remnants.extend(report.remnant.map(RemnantLine::from));
        if let Some(summary) = report.summary {
            self.content_remains =
                Some(summary.content_remains).filter(|remains| *remains || self.faults == 0);
            self.verdict = Some(summary.verdict).filter(|verdict| !verdict.is_empty() && self.faults == 0);
        }
    }

    pub(crate) fn exit(&self) -> Exit {
        match (self.faults, self.content_remains) {
            (0, Some(false)) => Exit::Done,
            (0, _) => Exit::Partial,
            _ => Exit::Faulty,
        }
    }
}

impl fmt::Display for ErasureVerdict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for Finding { is_fault, subject, what } in &self.findings {
            writeln!(f, "{}: {}: {}", if *is_fault { "fault" } else { "note" }, Plain(subject), Plain(what))?;
        }
        write_remnants(f, self.remnants.iter().filter(|remnant| remnant.has_content), None)?;
        self.verdict.iter().try_for_each(|verdict| writeln!(f, "verdict: {}", Plain(verdict)))?;
        match self.exit() {
            Exit::Done if self.verdict.is_none() => {
                write!(f, "receipt {} is valid, and lists no content that remains", self.id)
            }
            Exit::Done => write!(f, "receipt {} is valid, and no content remains", self.id),
            Exit::Partial => {
                write!(f, "receipt {} is valid, but {}", self.id, remaining(self.verdict.as_deref()))
            }
            _ => write!(f, "receipt {} has {}", self.id, Count(self.faults, "fault")),
        }
    }
}
