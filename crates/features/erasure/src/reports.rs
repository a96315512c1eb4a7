//! Plans and erasures as the API shows them.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use braid_auth::Principal;
use braid_boxed::boxed;
use braid_catalog::extend::run_with_ticks;
use braid_catalog::{RepositoryRecord, get_repository};
use braid_policy::{Action, Resource};
use braid_service::extend::{authorize, explain_refusal, may_block};
use braid_service::{Caller, Service};
use braid_types::{Code, ErasureId, RepositoryName, Result, Time};
use braid_wire::{self as wire, ErasureReport};
use futures::future::BoxFuture;
use futures::stream::{self, BoxStream};
use futures::{StreamExt, TryStreamExt};

use crate::documents::{Plan, PlannedObject, PlannedRef, Relation, Storage};
use crate::job::find_repository_of_erasure;
use crate::planning::{PlanMemory, Planner};
use crate::record::{ErasureRecord, ErasureState};
use crate::remnants::Remnant;
use crate::runner::get_erasure_runner;

/// The items that follow the progress of a request.
pub(super) type Reports = Box<dyn Iterator<Item = ErasureReport> + Send>;

/// What the long work of one request has.
pub(super) struct ReportingTask {
    pub(super) service: Arc<Service>,
    pub(super) principal: Principal,
    pub(super) home: RepositoryRecord,
    pub(super) progress: Arc<AtomicU64>,
    pub(super) memory: PlanMemory,
}

impl ReportingTask {
    pub(super) fn planner(&self) -> Planner<'_> {
        Planner { service: &self.service, home: &self.home, progress: &self.progress, memory: &self.memory }
    }
}

/// Returns the repository of a name that has an erasure. It may have been deleted, and then its name does not give its receipts
/// to the administrators of a later one.
#[boxed]
pub(super) async fn find_erasure_home(
    service: &Service,
    principal: &Principal,
    name: &RepositoryName,
    id: Option<ErasureId>,
) -> Result<RepositoryRecord> {
    let home = find_repository_of_erasure(&service.catalog, name, id).await?;
    match get_repository(&service.catalog, name).await {
        Ok(present) if present.id == home.id => {}
        Err(error) if error.code() != Code::RepositoryNotFound => return Err(error),
        _ => {
            authorize(principal, &[Action::ReadAudit.on(Resource::Installation)]).map_err(|refusal| {
                explain_refusal(
                    &format!("the erasure is of a repository '{name}' that was deleted"),
                    &refusal,
                )
            })?;
        }
    }
    Ok(home)
}

/// Streams the progress of some work, and then its result. The work stops when the stream is dropped. With the id of an erasure
/// that is only `read`, its repository may have been deleted.
pub(super) async fn report_progress<R: Send + 'static>(
    service: &Service,
    caller: &Caller,
    (repository, read): (RepositoryName, Option<ErasureId>),
    request: R,
    handle: for<'w> fn(&'w ReportingTask, R) -> BoxFuture<'w, Result<Reports>>,
) -> Result<BoxStream<'static, Result<ErasureReport>>> {
    let progress = Arc::<AtomicU64>::default();
    let work = ReportingTask {
        service: get_erasure_runner(service).service()?,
        principal: caller.principal.clone(),
        home: match read {
            Some(_) => find_erasure_home(service, &caller.principal, &repository, read).await?,
            None => get_repository(&service.catalog, &repository).await?,
        },
        progress: Arc::clone(&progress),
        memory: PlanMemory::default(),
    };
    let working = async move {
        let _turn = get_erasure_runner(&work.service).turn_of(&work.principal.user).await;
        let reports = may_block(handle(&work, request)).await?;
        // The items are in memory until the last one is sent.
        let memory = work.memory;
        Ok(Box::new(reports.inspect(move |_| _ = std::hint::black_box(&memory))) as Reports)
    };
    Ok(with_progress(Box::pin(working), progress))
}

fn with_progress(
    work: BoxFuture<'static, Result<Reports>>,
    read: Arc<AtomicU64>,
) -> BoxStream<'static, Result<ErasureReport>> {
    let reports = run_with_ticks(work).map_ok(move |result| {
        let progress = format!("{} entries read", read.load(Ordering::Relaxed));
        stream::iter(result.unwrap_or_else(|| single_report(|report| report.progress = Some(progress))))
            .map(Ok)
    });
    reports.try_flatten().boxed()
}

pub(super) fn report(fill: impl FnOnce(&mut ErasureReport)) -> ErasureReport {
    let mut report = ErasureReport::default();
    fill(&mut report);
    report
}

pub(super) fn single_report(fill: impl FnOnce(&mut ErasureReport)) -> Reports {
    Box::new(std::iter::once(report(fill)))
}

pub(super) fn report_plan(plan: Plan, needs_approval: bool, legal_hold: Option<String>) -> Reports {
    let mut summary = report_summary(&plan, needs_approval);
    if let Some(totals) = &mut summary.summary {
        totals.legal_hold = legal_hold;
    }
    let objects = plan.objects.into_iter().map(of_object);
    let refs = plan.refs.into_iter().map(of_ref);
    Box::new(objects.chain(refs).chain(plan.remnants.into_iter().map(report_remnant)).chain([summary]))
}

pub(super) fn report_summary(plan: &Plan, needs_approval: bool) -> ErasureReport {
    let files = plan.files();
    let mut summary = wire::ErasureSummary::default();
    summary.plan_digest.clone_from(&plan.digest);
    summary.objects = plan.objects.len() as u64;
    summary.files = files.len() as u64;
    summary.bytes = files.iter().fold(0, |sum, file| file.size.saturating_add(sum));
    summary.repositories = plan.namespaces.keys().cloned().collect();
    summary.needs_approval = needs_approval;
    (summary.verdict, summary.content_remains) = plan.verdict();
    report(|report| report.summary = Some(summary))
}

fn of_object(object: PlannedObject) -> ErasureReport {
    let shown = wire::ErasureObject {
        repository: object.repository,
        path: object.path,
        address: object.address,
        size: object.size,
        checksum: object.checksum,
        relation: String::from(match object.relation {
            Relation::Selected => "selected",
            Relation::Shared => "shared",
            Relation::Copy => "copy",
        }),
        storage: String::from(match object.storage {
            Storage::Upload => "upload",
            Storage::Inline => "inline",
            Storage::Imported => "imported",
        }),
        refs: object.refs,
        erased_by: object.erased_by.and_then(|id| id.parse().ok()),
    };
    report(|report| report.object = Some(shown))
}

fn of_ref(planned: PlannedRef) -> ErasureReport {
    let shown = wire::ErasureRef {
        repository: planned.repository,
        name: planned.name,
        kind: planned.kind,
        objects: planned.objects,
    };
    report(|report| report.reference = Some(shown))
}

pub(super) fn report_remnant(remnant: Remnant) -> ErasureReport {
    let shown = wire::ErasureRemnant {
        kind: remnant.kind,
        subject: remnant.subject,
        what: remnant.what,
        has_content: remnant.has_content,
        is_unknown: remnant.is_unknown,
    };
    report(|report| report.remnant = Some(shown))
}

pub(super) fn erasure(repository: &RepositoryName, id: ErasureId, record: ErasureRecord) -> wire::Erasure {
    let mut shown = wire::Erasure::new(id, repository.clone());
    shown.state = String::from(match record.state() {
        ErasureState::AwaitingApproval => "awaiting_approval",
        ErasureState::Running => "running",
        ErasureState::Finished => "finished",
        ErasureState::Failed => "failed",
        ErasureState::Cancelled => "cancelled",
    });
    shown.reason = record.reason;
    shown.requested_by = record.requester.user;
    shown.requested_at = Some(Time::from_seconds(record.requested_at));
    shown.approved_by = record.approved_by;
    shown.erased_at = record.erased_at.map(Time::from_seconds);
    shown.files = record.files;
    shown.files_done = record.files_done;
    shown.content_remains = record.content_remains;
    shown.verdict = record.verdict;
    shown.error = record.error;
    shown
}
