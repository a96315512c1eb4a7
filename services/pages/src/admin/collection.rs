//! Garbage collection: its state, what it would free, and starting or pausing it.

use askama::Template;
use braid_metadata::Service;
use braid_policy::Action;
use braid_types::{Garbage, GcOptions, GcShare, GcState, Result};
use braid_wire::{GcPlan, GetGcStatus, GetRepository, PauseGc, PlanGc, RefShare, StartGc};
use futures::TryStreamExt;

use crate::confirm::{Question, is_confirmed};
use crate::format::{When, counted, size};
use crate::link::Link;
use crate::visit::{Answer, Visit, redirect, when_allowed, within};

/// Number of folders, and of refs, that a plan names.
const SHARES: usize = 20;

#[derive(Template)]
#[template(path = "collection.html")]
struct Page {
    here: Link,
    settings: Link,
    state: &'static str,
    is_running: bool,
    started: Option<When>,
    note: Option<String>,
    deleted: String,
    quarantined: String,
    may_plan: bool,
    may_start: bool,
    plan: Option<Plan>,
}

struct Plan {
    bytes: String,
    total: String,
    uncommitted: String,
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

pub(crate) async fn show(visit: &Visit) -> Answer {
    let status =
        visit.call(Service::get_gc_status, GetGcStatus { repository: visit.repository().clone() }).await?;
    let repository =
        visit.call(Service::get_repository, GetRepository { repository: visit.repository().clone() }).await?;
    let page = Page {
        here: visit.link("collection"),
        settings: visit.link("settings"),
        state: match status.state {
            GcState::NeverRun => "never run",
            GcState::Marking | GcState::Deleting => "running",
            GcState::Paused => "paused",
            GcState::Finished => "finished",
            GcState::Failed => "failed",
        },
        is_running: matches!(status.state, GcState::Marking | GcState::Deleting),
        started: status.started_at.map(|time| visit.when(time)),
        deleted: amount(&status.deleted),
        quarantined: amount(&status.quarantined),
        note: status.note,
        may_plan: visit.may_in_repository(Action::PrepareGarbageCollectionCommits),
        may_start: !repository.read_only && visit.may_in_repository(Action::DeleteData),
        plan: when_allowed(visit.query.has("plan"), || within(600, "the plan", plan(visit))).await?.flatten(),
    };
    visit.page("Garbage collection", &page)
}

async fn plan(visit: &Visit) -> Result<Option<Plan>> {
    let request = PlanGc { repository: visit.repository().clone(), full: false, by_ref: true };
    let plans = visit.service.stream(Service::plan_gc, request).await?;
    // Those before the last tell the progress.
    let last = plans.try_fold(None, |_, plan| std::future::ready(Ok(Some(plan)))).await?;
    let share = |share: GcShare| {
        [braid_preview::one_line(&share.name), counted(share.objects, "object"), size(share.bytes)]
    };
    let held = |share: RefShare| [share.name, counted(share.objects, "object"), size(share.bytes)];
    Ok(last.map(|plan: GcPlan| Plan {
        bytes: size(plan.total.bytes),
        total: amount(&plan.total),
        uncommitted: size(plan.uncommitted.bytes),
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
    if visit.form.get("do") == "pause" {
        visit.call(Service::pause_gc, PauseGc { repository }).await?;
    } else if is_confirmed(visit) {
        visit.call(Service::start_gc, StartGc { repository, options: GcOptions::default() }).await?;
    } else {
        let text = "Garbage that has been in quarantine for a day is deleted for good. New garbage goes into quarantine. Idle branches are deleted if a rule says so.";
        return Question::new("Start a GC run?".to_owned(), text, "Start GC run", &back).ask(visit);
    }
    Ok(redirect(&back))
}
