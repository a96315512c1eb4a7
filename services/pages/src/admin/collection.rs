//! Garbage collection: its state, what it would free, and starting or pausing it.

use askama::Template;
use braid_metadata::{GcRequests, Service};
use braid_policy::{Action, EVERY_REF, Resource};
use braid_types::{Code, Error, Garbage, GcOptions, GcShare, GcState, GcStatus, Reason, Result};
use braid_wire::{
    BranchExpiry, GcPlan, GetBranchExpiry, GetGcStatus, GetRepository, GetRetention, PauseGc, PlanGc,
    RefShare, Retention, StartGc,
};
use futures::TryStreamExt;

use super::settings::typed_retention;
use crate::confirm::Question;
use crate::fields::invalid;
use crate::format::{When, counted, size};
use crate::link::Link;
use crate::shown_state::digest_of;
use crate::visit::{Answer, Visit, redirect, unless, when_allowed, within};

/// Number of folders, and of refs, that a plan names.
const SHARES: usize = 20;

#[derive(Template)]
#[template(path = "collection.html")]
struct Page<'a> {
    visit: &'a Visit,
    here: Link,
    settings: Link,
    /// The page of the legal holds, if the user has one.
    holds: Option<Link>,
    state: &'static str,
    shown_state: String,
    is_running: bool,
    is_held: bool,
    rules: Vec<String>,
    started: Option<When>,
    note: Option<String>,
    deleted: String,
    quarantined: String,
    may_plan: bool,
    may_try_rules: bool,
    may_start: bool,
    plan: Option<Plan>,
}

struct Plan {
    bytes: String,
    total: String,
    uncommitted: String,
    /// The garbage that is too recent to delete, and the time at which that ends.
    recent: Option<(String, String)>,
    keeps_all_commits: bool,
    /// A sentence for each rule that was tried.
    tried_rules: Vec<String>,
    /// The folder, its objects and their size.
    shares: Vec<[String; 3]>,
    /// The same for what refs keep beyond the default branch.
    refs: Vec<[String; 3]>,
    idle_branches: Vec<(String, When)>,
}

fn amount(garbage: &Garbage) -> String {
    format!(
        "{} in {} and {}",
        size(garbage.bytes),
        counted(garbage.objects, "object"),
        counted(garbage.commits, "commit")
    )
}

fn is_running(status: &GcStatus) -> bool {
    matches!(status.state, GcState::Marking | GcState::Deleting)
}

async fn read_status(visit: &Visit) -> Result<GcStatus> {
    visit.call(Service::get_gc_status, GetGcStatus { repository: visit.repository().clone() }).await
}

/// Names what the button acts on: the run that it pauses, or the last run and the rules of the next.
fn name_state(status: &GcStatus, rules: &Rules) -> String {
    digest_of(&(status.started_at, (!is_running(status)).then_some((&status.quarantined, rules))))
}

pub(crate) async fn show(visit: &Visit) -> Answer {
    let (status, rules) = (read_status(visit).await?, Rules::read(visit).await?);
    let wants_plan = visit.query.has("plan") && !status.is_held;
    let may_see_holds =
        visit.may_in_repository(Action::EraseData) || visit.may_in_repository(Action::ManageErasureRules);
    let repository =
        visit.call(Service::get_repository, GetRepository { repository: visit.repository().clone() }).await?;
    let page = Page {
        visit,
        here: visit.link("collection"),
        settings: visit.link("settings"),
        holds: may_see_holds.then(|| visit.link("erasures")),
        state: match status.state {
            GcState::NeverRun => "never run",
            GcState::Marking | GcState::Deleting => "running",
            GcState::Paused => "paused",
            GcState::Finished => "finished",
            GcState::Failed => "failed",
        },
        shown_state: name_state(&status, &rules),
        is_running: is_running(&status),
        is_held: status.is_held,
        rules: rules.describe(),
        started: status.started_at.map(|time| visit.when(time)),
        deleted: amount(&status.deleted),
        quarantined: amount(&status.quarantined),
        note: status.note,
        may_plan: visit.may_in_repository(Action::PrepareGarbageCollectionCommits),
        may_try_rules: may_survey(visit),
        may_start: !repository.read_only && visit.may_in_repository(Action::DeleteData),
        plan: when_allowed(wants_plan, || within(600, "the plan", plan(visit))).await?.flatten(),
    };
    visit.page("Garbage collection", &page)
}

/// Returns whether the user may learn the sizes of everything in the repository.
pub(super) fn may_survey(visit: &Visit) -> bool {
    visit.may_in_repository(Action::PrepareGarbageCollectionCommits)
        && visit.may(Action::ListObjects, Resource::Prefix(visit.repository().as_str(), EVERY_REF, ""))
}

async fn plan(visit: &Visit) -> Result<Option<Plan>> {
    let tried_retention = typed_retention(&visit.query)?;
    let request =
        PlanGc { repository: visit.repository().clone(), full: false, by_ref: true, tried_retention };
    let plans = visit.service.stream(Service::plan_gc, request).await?;
    // Those before the last tell the progress.
    let last = plans.try_fold(None, |_, plan| std::future::ready(Ok(Some(plan)))).await?;
    let share = |share: GcShare| {
        [braid_preview::one_line(&share.name), counted(share.objects, "object"), size(share.bytes)]
    };
    let held = |share: RefShare| [share.name, counted(share.objects, "object"), size(share.bytes)];
    Ok(last.filter(|plan: &GcPlan| !plan.is_held).map(|plan| Plan {
        bytes: size(plan.total.bytes),
        total: amount(&plan.total),
        uncommitted: size(plan.uncommitted.bytes),
        recent: plan.recent.map(|recent| {
            (
                format!("{} in {}", size(recent.bytes), counted(recent.objects, "object")),
                recent.until.to_string(),
            )
        }),
        keeps_all_commits: plan.keeps_all_commits,
        tried_rules: plan.tried_retention.as_ref().map(describe_retention).unwrap_or_default(),
        shares: plan.by_prefix.into_iter().take(SHARES).map(share).collect(),
        refs: plan.by_ref.into_iter().take(SHARES).map(held).collect(),
        idle_branches: plan
            .idle_branches
            .iter()
            .map(|branch| (branch.name.to_string(), visit.when(branch.idle_since)))
            .collect(),
    }))
}

pub(crate) async fn change(visit: &Visit) -> Answer {
    let (repository, back) = (visit.repository().clone(), visit.link("collection"));
    let (status, rules) = (read_status(visit).await?, Rules::read(visit).await?);
    visit.check_state(&name_state(&status, &rules), "the GC run or its rules")?;
    match visit.form.get("do") {
        "pause" => drop(visit.call(Service::pause_gc, PauseGc { repository }).await?),
        "start" if status.is_held => return Err(refuse_held()),
        "start" => {
            if let Some(page) = compose_question(&status, &rules, &back).ask_unless_confirmed(visit) {
                return Ok(page);
            }
            visit.call(Service::start_gc, StartGc { repository, options: GcOptions::default() }).await?;
        }
        other => return Err(invalid(format!("garbage collection has no action '{other}'"))),
    }
    Ok(redirect(&back))
}

fn refuse_held() -> Error {
    let message = "the repository has a legal hold now, so GC cannot run";
    Error::new(Code::PreconditionFailed, "", message).with_reason(Reason::LegalHold)
}

fn compose_question(status: &GcStatus, rules: &Rules, back: &Link) -> Question {
    let due = if status.quarantined == Garbage::default() {
        "Nothing is in quarantine yet.".to_owned()
    } else {
        format!(
            "The quarantine has {}. What has been there for a day is deleted for good.",
            amount(&status.quarantined)
        )
    };
    let text = format!("{due} New garbage goes into quarantine. {}", rules.describe().join(" "));
    Question::new("Start a GC run?".to_owned(), text, "Start GC run", back)
}

// The rules that decide what a GC run takes for garbage.

#[derive(Debug)]
struct Rules {
    /// `None` if all commits are kept.
    retention: Option<Retention>,
    expiry: BranchExpiry,
}

impl Rules {
    async fn read(visit: &Visit) -> Result<Self> {
        let repository = visit.repository().clone();
        let expiry = visit.call(Service::get_branch_expiry, GetBranchExpiry::new(repository.clone())).await?;
        let retention = visit.call(Service::get_retention, GetRetention { repository }).await;
        Ok(Self { retention: unless(Code::SettingNotFound, retention)?, expiry })
    }

    /// Returns a sentence for each rule.
    fn describe(&self) -> Vec<String> {
        let mut sentences = self
            .retention
            .as_ref()
            .map_or_else(|| vec!["All commits are kept.".to_owned()], describe_retention);
        for rule in &self.expiry.rules {
            let (pattern, idle) = (&rule.pattern, counted(rule.days.into(), "day"));
            sentences.push(format!("Branches named {pattern} are deleted after {idle} without activity."));
        }
        sentences
    }
}

fn describe_retention(retention: &Retention) -> Vec<String> {
    let days = |count: u32| counted(count.into(), "day");
    let mut sentences = vec![format!("Commits are kept for {}.", days(retention.default_days))];
    for rule in &retention.branches {
        sentences.push(format!("Those of {} are kept for {}.", rule.branch, days(rule.days)));
    }
    sentences
}
