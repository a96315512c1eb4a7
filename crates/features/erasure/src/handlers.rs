//! The handlers that plan, start, approve and show erasures, and those for legal holds.

use braid_auth::{Freshness, Principal};
use braid_boxed::boxed;
use braid_catalog::extend::{ErasureRules, LegalHold, check_owner};
use braid_catalog::{OwnedScope, RepositoryRecord, RequestContext};
use braid_policy::{Action, Resource};
use braid_service::extend::begin_user_digest;
use braid_service::{Batches, Caller, Reply, Service, call};
use braid_types::{Code, ErasureId, Error, Reason, RepositoryName, Result, Time, limits};
use braid_wire as wire;
use futures::{Stream, stream};

use crate::documents::{Documents, PLAN, Plan, hash_of, to_json};
use crate::held_paths::check_held_path;
use crate::job::{load_erasure, record_erasure_approval, request_erasure, scan_erasures};
use crate::planning::{authorize_in, digest, plan_changed};
use crate::record::{ErasureRecord, ErasureState};
use crate::reports::{
    self, ReportingTask, Reports, find_erasure_home, report_plan, report_progress, single_report,
};
use crate::rules::{change_erasure_rules, check_erasure, read_erasure_rules};
use crate::run::spawn_erasure;

/// Size of the parts in which a receipt is sent.
const PART_BYTES: usize = 256 << 10;

type ReportStream<'a> = Reply<'a, Batches<wire::ErasureReport>>;

/// Streams all that an erasure would affect.
pub(crate) fn plan_erasure<'a>(
    service: &'a Service,
    caller: &'a Caller,
    request: wire::PlanErasure,
) -> ReportStream<'a> {
    let call = call!(PLAN_ERASURE, request.repository);
    let open = move |request: wire::PlanErasure| {
        report_progress(service, caller, (request.repository, None), request.selection, ReportingTask::plan)
    };
    service.stream(caller, call, request, open)
}

/// Starts an erasure if its plan is unchanged, or stores it for an approval.
pub(crate) fn start_erasure<'a>(
    service: &'a Service,
    caller: &'a Caller,
    request: wire::StartErasure,
) -> ReportStream<'a> {
    let reason = &request.reason[..request.reason.floor_char_boundary(limits::ERASURE_REASON_BYTES)];
    let call = call!(START_ERASURE, request.repository).following().about(format!("reason: {reason}"));
    let open = move |request: wire::StartErasure, by| {
        report_progress(
            service,
            caller,
            (request.repository.clone(), None),
            (request, by),
            ReportingTask::start,
        )
    };
    service.write_with_progress(caller, call, request, open)
}

/// Starts an erasure that another user has requested.
pub(crate) fn approve_erasure<'a>(
    service: &'a Service,
    caller: &'a Caller,
    request: wire::ApproveErasure,
) -> ReportStream<'a> {
    let call =
        call!(APPROVE_ERASURE, request.repository).following().about(format!("erasure {}", request.id));
    let open = move |request: wire::ApproveErasure, _| {
        report_progress(service, caller, (request.repository, None), request.id, ReportingTask::approve)
    };
    service.write_with_progress(caller, call, request, open)
}

/// Streams the plan of an erasure, as its receipt has it if it has finished.
pub(crate) fn read_erasure<'a>(
    service: &'a Service,
    caller: &'a Caller,
    request: wire::ReadErasure,
) -> ReportStream<'a> {
    let call = call!(READ_ERASURE, request.repository);
    let open = move |request: wire::ReadErasure| {
        report_progress(
            service,
            caller,
            (request.repository, Some(request.id)),
            request.id,
            ReportingTask::read,
        )
    };
    service.stream(caller, call, request, open)
}

/// Checks the receipt of an erasure against the bucket.
pub(crate) fn verify_erasure<'a>(
    service: &'a Service,
    caller: &'a Caller,
    request: wire::VerifyErasure,
) -> ReportStream<'a> {
    let call = call!(VERIFY_ERASURE, request.repository);
    let open = move |request: wire::VerifyErasure| {
        report_progress(
            service,
            caller,
            (request.repository.clone(), Some(request.id)),
            request,
            ReportingTask::verify,
        )
    };
    service.stream(caller, call, request, open)
}

/// Returns the state of an erasure.
pub(crate) async fn get_erasure(
    service: &Service,
    caller: &Caller,
    wire::GetErasure { repository, id, .. }: wire::GetErasure,
) -> Result<wire::Erasure> {
    let home = find_erasure_home(service, &caller.principal, &repository, Some(id)).await?;
    Ok(reports::erasure(&repository, id, load_erasure(&service.catalog, &home, id).await?))
}

/// Lists a page of a repository's erasures, the newest first. Its token is the id of its last one.
pub(crate) async fn list_erasures(
    service: &Service,
    caller: &Caller,
    request: wire::ListErasures,
) -> Result<wire::Page<wire::Erasure>> {
    let mut all = scan_erasures(
        &service.catalog,
        &find_erasure_home(service, &caller.principal, &request.repository, None).await?,
    )
    .await?;
    if let Some(token) = request.page_token {
        let invalid = || {
            Error::new(Code::InvalidPageToken, &token, "the page token belongs to another list or is damaged")
        };
        all.drain(..=all.iter().position(|(id, _)| id.to_hex() == token).ok_or_else(invalid)?);
    }
    // Reasons are long, so a page of the usual size might not fit into a message.
    let size = wire::page_items(request.page_size).clamp(1, 500);
    let next_page_token = (all.len() > size).then(|| all[size - 1].0.to_hex());
    let items =
        all.into_iter().take(size).map(|(id, record)| reports::erasure(&request.repository, id, record));
    Ok(wire::Page { items: items.collect(), next_page_token })
}

/// Streams the signed receipt of a finished erasure.
pub(crate) async fn get_erasure_receipt(
    service: &Service,
    caller: &Caller,
    wire::GetErasureReceipt { repository, id, .. }: wire::GetErasureReceipt,
) -> Result<impl Stream<Item = Result<wire::ReceiptPart>> + Send + use<>> {
    let home = find_erasure_home(service, &caller.principal, &repository, Some(id)).await?;
    let erasure = wait_for_erasure(service, &home, id).await?;
    let documents = Documents { service, namespace: &home.storage_namespace, id };
    let file = documents.receipt_file(&erasure).await?;
    documents.parse_receipt(&file)?.plan.authorize(&caller.principal, &home)?;
    Ok(stream::iter(parts(&String::from_utf8_lossy(&file))))
}

pub(super) async fn wait_for_erasure(
    service: &Service,
    home: &RepositoryRecord,
    id: ErasureId,
) -> Result<ErasureRecord> {
    let record = load_erasure(&service.catalog, home, id).await?;
    if record.state() == ErasureState::Finished {
        return Ok(record);
    }
    let message = format!(
        "erasure '{id}' has not finished, so it has no receipt: see `braid erase show {} {id}`",
        home.name
    );
    Err(Error::new(Code::PreconditionFailed, id.to_hex(), message))
}

fn parts(mut text: &str) -> Vec<Result<wire::ReceiptPart>> {
    let mut parts = Vec::new();
    while !text.is_empty() {
        let (first, rest) = text.split_at(text.floor_char_boundary(PART_BYTES));
        let mut part = wire::ReceiptPart::default();
        first.clone_into(&mut part.text);
        parts.push(Ok(part));
        text = rest;
    }
    parts
}

impl Plan {
    /// Release 0.5 only noted what a table may keep.
    pub(super) fn count_notes_on_tables(&mut self) {
        for remnant in self.remnants.iter_mut().filter(|_| self.searched.is_none()) {
            if matches!(&*remnant.kind, "table_branch" | "table_statistics") {
                (remnant.has_content, remnant.is_unknown) = (true, true);
            }
        }
    }

    /// Refuses a caller who may not see the paths of the other repositories. A restore may have renamed `home`.
    pub(super) fn authorize(&self, principal: &Principal, home: &RepositoryRecord) -> Result<()> {
        let mut others =
            self.namespaces.iter().filter(|(_, namespace)| ***namespace != *home.storage_namespace);
        others.try_for_each(|(name, _)| authorize_in(principal, &name.parse()?))
    }
}

impl ReportingTask {
    pub(super) fn documents(&self, id: ErasureId) -> Documents<'_> {
        Documents { service: &self.service, namespace: &self.home.storage_namespace, id }
    }

    fn started(&self, id: ErasureId, record: ErasureRecord) -> Reports {
        if record.state() == ErasureState::Running {
            spawn_erasure(&self.service, self.home.id, id);
        }
        single_report(|report| report.erasure = Some(reports::erasure(&self.home.name, id, record)))
    }
}

#[boxed]
impl ReportingTask {
    async fn plan(&self, selection: wire::ErasureSelection) -> Result<Reports> {
        let planner = self.planner();
        let plan = planner.plan(&self.principal, selection.try_into()?).await?;
        let needs_approval =
            check_erasure(&self.service.catalog, &planner.erased_paths(&plan).await?).await?;
        Ok(report_plan(plan, needs_approval, None))
    }

    async fn start(&self, asked: (wire::StartErasure, RequestContext)) -> Result<Reports> {
        let (request, by) = asked;
        check_reason(&request.reason)?;
        let hasher = begin_user_digest(&self.principal).bytes(self.home.id.as_bytes());
        let hash = hasher.strings(&[by.request.as_str(), &request.plan_digest]).finish();
        let id = ErasureId::from_bytes(*hash.first_chunk().expect("a hash has 32 bytes"));
        match load_erasure(&self.service.catalog, &self.home, id).await {
            Err(error) if error.code() == Code::SettingNotFound => {}
            found => return Ok(self.started(id, found?)),
        }
        let planner = self.planner();
        let plan = planner.plan(&self.principal, request.selection.try_into()?).await?;
        if plan.digest != request.plan_digest {
            return Err(plan_changed("the selected objects, or those that share their data, have changed"));
        }
        let erased = planner.erased_paths(&plan).await?;
        let needs_approval = check_erasure(&self.service.catalog, &erased).await?;
        if request.expects_approval && !needs_approval {
            return Err(plan_changed("the erasure no longer waits for an approval"));
        }
        self.check_before_start(&plan).await?;
        let plan_hash = self.store_plan(id, &plan).await?;
        let draft = ErasureRecord {
            reason: request.reason,
            plan_hash,
            files: plan.files().len() as u64,
            ..ErasureRecord::default()
        };
        let scope =
            OwnedScope { job_credentials: self.principal.job_credentials().into(), ..OwnedScope::system() };
        Ok(self.started(
            id,
            request_erasure(&self.service.catalog, &scope, &self.home, id, &draft, &erased, &by).await?,
        ))
    }

    /// Returns the hash of the file. An earlier attempt of the request may have written it, with other refs.
    async fn store_plan(&self, id: ErasureId, plan: &Plan) -> Result<String> {
        let documents = self.documents(id);
        let file = to_json(plan);
        let stored = documents.write_once(PLAN, file.clone()).await?;
        if stored != file && digest(&documents.parse(PLAN, &stored)?) != plan.digest {
            return Err(documents.damaged(PLAN, "it is another plan"));
        }
        Ok(hash_of(&stored))
    }

    async fn approve(&self, id: ErasureId) -> Result<Reports> {
        let catalog = &self.service.catalog;
        let record = load_erasure(catalog, &self.home, id).await?;
        if !record.check_approver(id, &self.principal.user)? {
            return Ok(self.started(id, record));
        }
        self.memory.fit(record.files).await?;
        let plan = self.documents(id).plan(&record).await?;
        let planner = self.planner();
        planner.confirm(&self.principal, &plan).await?;
        self.check_before_start(&plan).await?;
        let erased = planner.erased_paths(&plan).await?;
        Ok(self.started(
            id,
            record_erasure_approval(catalog, &self.home, id, &erased, &self.principal.user).await?,
        ))
    }

    /// Planning may take long, so the caller's permissions are read again. And this installation must be able to finish.
    async fn check_before_start(&self, plan: &Plan) -> Result<()> {
        let principal = self.service.keys.refresh(&self.principal, Freshness::Latest).await?;
        for (name, namespace) in &plan.namespaces {
            authorize_in(&principal, &name.parse()?)?;
            check_owner(&self.service.catalog, namespace).await?;
        }
        Ok(())
    }

    async fn read(&self, id: ErasureId) -> Result<Reports> {
        let record = load_erasure(&self.service.catalog, &self.home, id).await?;
        self.memory.fit(record.files).await?;
        let documents = self.documents(id);
        let mut plan = match record.state() {
            ErasureState::Finished => documents.parse_receipt(&documents.receipt_file(&record).await?)?.plan,
            _ if record.plan_hash.is_empty() => documents.parse(PLAN, &documents.read(PLAN).await?)?,
            _ => documents.plan(&record).await?,
        };
        plan.authorize(&self.principal, &self.home)?;
        plan.count_notes_on_tables();
        let awaits_approval = record.state() == ErasureState::AwaitingApproval;
        let legal_hold = if awaits_approval { self.find_hold(&plan).await? } else { None };
        Ok(report_plan(plan, awaits_approval, legal_hold))
    }

    /// Describes the legal hold that forbids a plan now. A plan that cannot run for another reason must still be shown.
    async fn find_hold(&self, plan: &Plan) -> Result<Option<String>> {
        let planner = self.planner();
        let checked = match planner.erased_paths(plan).await {
            Ok(erased) => check_erasure(&self.service.catalog, &erased).await,
            Err(error) => Err(error),
        };
        match checked {
            Err(error) if error.reason() == Some(Reason::LegalHold) => Ok(Some(error.message().to_owned())),
            Err(error) if error.is_retryable() => Err(error),
            _ => Ok(None),
        }
    }
}

// The requests about legal holds and approvals.

/// Returns whether a repository demands approvals, and its legal holds.
pub(crate) async fn get_erasure_rules(
    service: &Service,
    caller: &Caller,
    wire::GetErasureRules { repository, .. }: wire::GetErasureRules,
) -> Result<wire::ErasureRules> {
    let rules = read_erasure_rules(&service.catalog, &repository).await?;
    if !rules.holds.is_empty() {
        require_sight_of_holds(service, &caller.principal, &repository)?;
    }
    Ok(shown(rules))
}

/// Demands approvals, or asks to end that.
pub(crate) async fn set_erasure_approval(
    service: &Service,
    caller: &Caller,
    request: wire::SetErasureApproval,
) -> Result<wire::ErasureRules> {
    let change = |rules: &mut ErasureRules| {
        rules.set_approval(request.needs_approval, &caller.principal.user);
        Ok(())
    };
    change_erasure_rules(&service.catalog, &request.repository, &change).await.map(shown)
}

/// Sets a legal hold.
pub(crate) async fn add_legal_hold(
    service: &Service,
    caller: &Caller,
    wire::AddLegalHold { repository, path, reason, allow_unmatched }: wire::AddLegalHold,
) -> Result<wire::ErasureRules> {
    check_reason(&reason)?;
    if !read_erasure_rules(&service.catalog, &repository).await?.holds.contains_key(&path) {
        check_held_path(&service.catalog, caller, &repository, &path, allow_unmatched).await?;
    }
    let hold =
        LegalHold { reason, user: caller.principal.user.clone(), created: service.clock.now().seconds };
    let change = |rules: &mut ErasureRules| {
        let found = rules.holds.entry(path.clone()).or_insert_with(|| hold.clone());
        if found.reason == hold.reason {
            return Ok(());
        }
        let message = format!("'{path}' has a legal hold already, for another reason: {}", found.reason);
        Err(Error::new(Code::PreconditionFailed, &path, message))
    };
    change_erasure_rules(&service.catalog, &repository, &change).await.map(shown)
}

/// Releases a legal hold.
pub(crate) async fn release_legal_hold(
    service: &Service,
    _: &Caller,
    wire::ReleaseLegalHold { repository, path, .. }: wire::ReleaseLegalHold,
) -> Result<wire::ErasureRules> {
    let message = format!("'{path}' has no legal hold: see `braid erase hold list {repository}`");
    let missing = Error::new(Code::SettingNotFound, &path, message);
    let change =
        |rules: &mut ErasureRules| rules.holds.remove(&path).map(drop).ok_or_else(|| missing.clone());
    change_erasure_rules(&service.catalog, &repository, &change).await.map(shown)
}

/// Holds name paths and legal matters, so only those see them who set them or whom they stop.
fn require_sight_of_holds(
    service: &Service,
    principal: &Principal,
    repository: &RepositoryName,
) -> Result<()> {
    let whole = Resource::Repository(repository.as_str());
    if principal.rights.allows(&Action::EraseData.on(whole)) {
        return Ok(());
    }
    service.require(principal, wire::rpc::GET_ERASURE_RULES.name, &[Action::ManageErasureRules.on(whole)])
}

fn check_reason(reason: &str) -> Result<()> {
    if !reason.trim().is_empty() && reason.len() <= limits::ERASURE_REASON_BYTES {
        return Ok(());
    }
    let message = format!("a reason is needed, of at most {} bytes", limits::ERASURE_REASON_BYTES);
    Err(Error::new(Code::InvalidArgument, "reason", message))
}

fn shown(rules: ErasureRules) -> wire::ErasureRules {
    let hold = |(path, LegalHold { reason, user, created })| wire::LegalHold {
        path,
        reason,
        user,
        created_at: Some(Time::from_seconds(created)),
    };
    wire::ErasureRules {
        needs_approval: rules.needs_approval,
        waiver_requested_by: rules.waiver_requested_by,
        holds: rules.holds.into_iter().map(hold).collect(),
    }
}
