//! The job of an erasure. Each step is idempotent, so a run that follows a crash takes all of them again.

use std::collections::BTreeSet;
use std::sync::atomic::AtomicU64;

use braid_audit::Priority;
use braid_auth::Principal;
use braid_boxed::boxed;
use braid_catalog::extend::{awaits_take_over, check_owner};
use braid_catalog::{RepositoryRecord, get_repository};
use braid_policy::Rights;
use braid_resources::shares::Tenant;
use braid_service::Service;
use braid_service::extend::{add_result, list_erasure_permissions, may_block, narrow_to_path, record};
use braid_types::erasure::{DataId, SignedReceipt, Tombstone};
use braid_types::{ErasureId, RepositoryId, Result, Time};
use bytes::Bytes;

use crate::adoption::compute_data_ids;
use crate::bucket::{batches, drop_vanished, find_inline_copies};
use crate::caches::note_workers;
use crate::check_logs::erase_check_logs;
use crate::documents::{
    Documents, Plan, PlannedObject, RECEIPT, RECEIPT_FORMAT, RECORD, RECORD_FORMAT, Receipt, Record,
    RecordedRequest, Storage, hash_of, to_json,
};
use crate::job::{ErasureOutcome, ErasureRun, list_running_erasures, take_erasure};
use crate::planning::{PlanMemory, Planner};
use crate::remnants::Remnant;
use crate::runner::{SIGNING_PURPOSE, get_erasure_runner};
use crate::survey::Survey;

/// Maximum number of paths that the audit log names of an erasure in one repository. They fit into one record.
const RECORDED_PATHS: usize = 100;

/// Follows the tombstones and the workers, and starts a run of each erasure that has none.
#[boxed]
pub async fn resume_erasures(service: &Service) -> Result<()> {
    service.follow_erasures().await?;
    let running = list_running_erasures(&service.catalog).await?;
    if !running.is_empty() && !awaits_take_over(&service.catalog).await? {
        running.into_iter().for_each(|(repository, id)| spawn_erasure(service, repository, id));
    }
    note_workers(service).await
}

/// Runs an erasure in the background until the service stops, after which any node resumes it.
pub(super) fn spawn_erasure(service: &Service, repository: RepositoryId, id: ErasureId) {
    let Ok(service) = get_erasure_runner(service).service() else { return };
    if !get_erasure_runner(&service).spawned.lock().insert(id) {
        return;
    }
    tokio::spawn(async move {
        let run = service.shutdown.draining.run_until_cancelled(run_erasure(&service, repository, id));
        if let Some(Err(error)) = may_block(run).await {
            tracing::warn!(erasure = %id, %error, "an erasure was interrupted; its next run goes on");
        }
        get_erasure_runner(&service).spawned.lock().remove(&id);
    });
}

#[boxed]
async fn run_erasure(service: &Service, repository: RepositoryId, id: ErasureId) -> Result<()> {
    let _place = get_erasure_runner(service).jobs.take(Tenant::new(&repository.to_hex(), None), 1).await;
    let Some(run) = take_erasure(&service.catalog, repository, id).await? else { return Ok(()) };
    let work = async {
        let home = get_repository(&service.catalog, &run.record.repository.parse()?).await?;
        Eraser { service, run: &run, home }.erase().await
    };
    if run.complete(Box::pin(work)).await? {
        tracing::info!(repository = run.record.repository, erasure = %id, "an erasure has finished");
    }
    Ok(())
}

struct Eraser<'a> {
    service: &'a Service,
    run: &'a ErasureRun,
    home: RepositoryRecord,
}

/// Searches again after the deletion. That also finds the versions and copies that came too late for the plan.
#[boxed]
async fn survey_again(planner: &Planner<'_>, plan: &Plan) -> Result<(BTreeSet<String>, Vec<Remnant>)> {
    let search = async {
        let selected = planner.select(&plan.selection).await?;
        planner.sharing(&selected.versions).await.map(|sharing| (selected, sharing))
    };
    let search = search.await;
    let search = search.as_ref().map(|(selected, sharing)| (selected, sharing));
    let (searched, mut remnants) = Survey { planner, plan, search, is_final: true }.run().await?;
    // What could not be checked for the plan may be missing from it.
    let known: BTreeSet<_> = remnants.iter().collect();
    let earlier = plan.remnants.iter().filter(|remnant| remnant.kind == "unchecked" || search.is_err());
    let earlier: Vec<_> = earlier.filter(|remnant| !known.contains(remnant)).cloned().collect();
    remnants.extend(earlier);
    Ok((searched, remnants))
}

#[boxed]
impl Eraser<'_> {
    async fn erase(&self) -> Result<ErasureOutcome> {
        let service = self.service;
        let (progress, memory) = (&AtomicU64::new(0), &PlanMemory::default());
        let planner = &Planner { service, home: &self.home, progress, memory };
        memory.fit(self.run.record.files).await?;
        let plan = self.documents(&self.home.storage_namespace).plan(&self.run.record).await?;
        self.write_records(&plan).await?;
        self.publish(&plan).await?;
        if self.run.record.files_done == 0 {
            self.refuse_late_needs(planner, &plan).await?;
        }
        let mut remnants = self.delete(&plan).await?;
        if plan.selection.check_logs {
            for logs in planner.check_logs(&plan).await? {
                if plan.namespace_of(logs.repository.name.as_str()) == &*logs.repository.storage_namespace {
                    erase_check_logs(&service.catalog, &logs).await?;
                }
            }
        }
        let (searched, found) = survey_again(planner, &plan).await?;
        remnants.extend(found);
        drop_vanished(service, &mut remnants).await;
        self.write_receipt(Plan { remnants, searched: Some(searched), ..plan }).await
    }

    /// A table may have come to need a file between the plan and the tombstones, after which none can. The bytes then stay until it
    /// needs them no more, so that its rows can be saved.
    async fn refuse_late_needs(&self, planner: &Planner<'_>, plan: &Plan) -> Result<()> {
        for repository in planner.repositories_of(plan).await? {
            let objects = plan.objects.iter().filter(|object| object.repository == repository.name.as_str());
            let versions: Vec<_> = objects.map(PlannedObject::version).collect();
            planner.tables(&repository).refuse_broken_tables(&versions).await?;
        }
        Ok(())
    }

    /// The records come first, so that no restore takes a deleted file for a lost one.
    async fn write_records(&self, plan: &Plan) -> Result<()> {
        for (name, namespace) in &plan.namespaces {
            check_owner(&self.service.catalog, namespace).await?;
            let file = to_json(&self.record(plan, name));
            let documents = self.documents(namespace);
            if documents.write_once(RECORD, file.clone()).await? != file {
                return Err(documents.damaged(RECORD, "it is not the record of this erasure"));
            }
        }
        Ok(())
    }

    /// Afterwards no node serves, signs, copies or links the data.
    async fn publish(&self, plan: &Plan) -> Result<()> {
        let mut ids: BTreeSet<_> =
            plan.namespaces.values().map(|namespace| DataId::of_namespace(namespace)).collect();
        // Any repository can import a file that stays with its owner.
        if plan.objects.iter().all(|object| object.storage != Storage::Imported) {
            ids.insert(DataId::of_confined(self.run.id));
        }
        for object in &plan.objects {
            ids.extend(compute_data_ids(
                self.service,
                object.version().data(plan.namespace_of(&object.repository)),
            ));
        }
        self.service.publish_erasure_markers(vec![(self.tombstone(), ids.into_iter().collect())]).await?;
        for name in plan.namespaces.keys() {
            self.add_audit_record(plan, name)?;
        }
        self.service.audit.flush().await?;
        tokio::time::sleep(self.service.keys.revision_delay()).await;
        Ok(())
    }

    /// Records the erasure in the log of one repository, with its paths there. These stay in its trees and in the receipt anyway.
    fn add_audit_record(&self, plan: &Plan, repository: &str) -> Result<()> {
        let requester = Principal::in_process(&self.run.record.requester.user, Rights::new([]));
        let mut entry =
            record(&requester, "erasure.erase", &list_erasure_permissions(&repository.parse()?)[..1]);
        entry.detail = format!("erasure {} of repository '{}'", self.run.id, self.home.name);
        let named =
            plan.objects.iter().filter(|object| object.repository == repository && !object.path.is_empty());
        let paths: BTreeSet<_> = named.map(|object| object.path.as_str()).collect();
        if paths.len() > RECORDED_PATHS {
            entry.detail = format!("{}, with {} paths in all", entry.detail, paths.len());
        }
        if !paths.is_empty() {
            let whole = entry.targets.remove(0);
            entry.targets =
                paths.iter().take(RECORDED_PATHS).map(|path| narrow_to_path(&whole, path)).collect();
        }
        self.service.audit.add(add_result(entry, None), Priority::High);
        Ok(())
    }

    async fn delete(&self, plan: &Plan) -> Result<Vec<Remnant>> {
        let uploads = plan.uploads();
        let mut gone = self.run.record.uploads_gone;
        let mut done = gone;
        let (mut left, mut failed) = (Vec::new(), Vec::new());
        for batch in batches(self.service, &uploads[gone as usize..])? {
            left.extend(batch.erase(&mut failed).await?);
            done += batch.keys.len() as u64;
            if left.is_empty() {
                gone = done;
            }
            self.run.save(done, gone).await?;
        }
        let copies = find_inline_copies(self.service, plan).await?;
        for batch in batches(self.service, &copies)? {
            left.extend(batch.erase(&mut failed).await?);
        }
        self.run.retry_transient(&failed)?;
        Ok(left)
    }

    /// An erasure has one receipt, so that of an earlier run stays.
    async fn write_receipt(&self, plan: Plan) -> Result<ErasureOutcome> {
        let erasure = &self.run.record;
        let (verdict, content_remains) = plan.verdict();
        let receipt = Receipt {
            format: RECEIPT_FORMAT,
            id: self.run.id.to_hex(),
            repository: erasure.repository.clone(),
            reason: erasure.reason.clone(),
            requested_by: erasure.requester.user.clone(),
            requested_at: Time::from_seconds(erasure.requested_at).to_string(),
            approved_by: erasure.approved_by.clone(),
            erased_at: self.tombstone().time.to_string(),
            finished_at: self.service.clock.now().whole_seconds().to_string(),
            verdict,
            content_remains,
            plan,
        };
        let signer = self.service.keys.signer_for(SIGNING_PURPOSE).await?;
        let receipt = serde_json::to_value(receipt).expect("its keys are text");
        let key = signer.public_key().to_string();
        let file = SignedReceipt::sign(receipt, &key, |content| signer.sign(content));
        let documents = self.documents(&self.home.storage_namespace);
        let file = Bytes::from(file);
        let stored = documents.write_once(RECEIPT, file.clone()).await?;
        let is_own =
            |found: SignedReceipt| found.is_intact() && found.id == self.run.id && found.public_key == key;
        if stored != file && !SignedReceipt::parse(&String::from_utf8_lossy(&stored)).is_ok_and(is_own) {
            return Err(documents.damaged(RECEIPT, "this installation has not signed it"));
        }
        let Receipt { verdict, content_remains, .. } = documents.parse_receipt(&stored)?;
        Ok(ErasureOutcome { content_remains, verdict, receipt_hash: hash_of(&stored) })
    }
}

impl Eraser<'_> {
    fn documents<'a>(&'a self, namespace: &'a str) -> Documents<'a> {
        Documents { service: self.service, namespace, id: self.run.id }
    }

    fn tombstone(&self) -> Tombstone {
        Tombstone {
            time: Time::from_seconds(self.run.record.erased_at.unwrap_or_default()),
            erasure: self.run.id,
        }
    }

    fn record(&self, plan: &Plan, repository: &str) -> Record {
        let erasure = &self.run.record;
        Record {
            format: RECORD_FORMAT,
            erased_at: self.tombstone().time.seconds,
            request: (repository == erasure.repository).then(|| RecordedRequest {
                reason: erasure.reason.clone(),
                requested_by: erasure.requester.user.clone(),
                requested_at: erasure.requested_at,
                approved_by: erasure.approved_by.clone(),
                files: erasure.files,
            }),
            data: plan.recorded_data(repository),
        }
    }
}
