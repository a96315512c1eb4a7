//! Checking a receipt: its signature, the records, the tombstones, and the files in the buckets.

use std::collections::HashSet;
use std::sync::atomic::Ordering;

use braid_auth::PublicKey;
use braid_boxed::boxed;
use braid_catalog::list_all_repositories;
use braid_types::erasure::{DataRef, SignedReceipt};
use braid_types::{Code, ErasureId, Result};
use braid_wire::{self as wire, ErasureReport};

use crate::bucket::{batches, drop_vanished, find_inline_copies};
use crate::caches::purge_workers;
use crate::documents::{Documents, Plan, RECEIPT, RECORD, Receipt};
use crate::handlers::wait_for_erasure;
use crate::places::Verdict;
use crate::record::ErasureRecord;
use crate::remnants::Remnant;
use crate::reports::{ReportingTask, Reports, report, report_remnant, report_summary, single_report};
use crate::runner::SIGNING_PURPOSE;

#[derive(Default)]
struct Findings(Vec<ErasureReport>);

impl Findings {
    fn add(&mut self, is_fault: bool, subject: &str, what: &str) {
        let finding = wire::ErasureFinding { is_fault, subject: subject.to_owned(), what: what.to_owned() };
        self.0.push(report(|report| report.finding = Some(finding)));
    }
}

#[boxed]
impl ReportingTask {
    pub(super) async fn verify(&self, request: wire::VerifyErasure) -> Result<Reports> {
        let erasure = wait_for_erasure(&self.service, &self.home, request.id).await?;
        self.memory.fit(erasure.files).await?;
        let mut findings = Findings::default();
        let mut plan = match self.signed_plan(&request, &erasure, &mut findings).await {
            Err(error) if error.code() == Code::Corrupt => {
                findings.add(true, error.subject(), error.message());
                // Nothing shows that the content is gone.
                let mut summary = wire::ErasureSummary::default();
                (summary.verdict, summary.content_remains) = (Verdict::Unknown.name().to_owned(), true);
                let summary = single_report(|report| report.summary = Some(summary));
                return Ok(Box::new(findings.0.into_iter().chain(summary)));
            }
            plan => plan?,
        };
        plan.authorize(&self.principal, &self.home)?;
        if plan.searched.is_none() {
            let what = "release 0.5 signed it, and gave no verdict: it did not search former paths, the other copies of an original, the \
                        logs and hidden rows of tables, the output of hooks, or workers that had left. Erase again for a verdict";
            findings.add(false, "receipt", what);
            plan.count_notes_on_tables();
        }
        self.check_records(request.id, &plan, &mut findings).await?;
        let left = self.check_files(&plan, &mut findings).await?;
        plan.remnants.retain(|remnant| !remnant.is_leftover());
        plan.remnants.extend(left);
        if !erasure.receipt_hash.is_empty() {
            drop_vanished(&self.service, &mut plan.remnants).await;
        }
        if plan.remnants.iter().any(Remnant::is_worker) {
            purge_workers(&self.service, &mut plan.remnants).await;
        }
        let summary = report_summary(&plan, false);
        Ok(Box::new(
            findings.0.into_iter().chain(plan.remnants.into_iter().map(report_remnant)).chain([summary]),
        ))
    }

    /// Returns the plan in the stored receipt. The error is [`Code::Corrupt`] if that cannot be trusted.
    async fn signed_plan(
        &self,
        request: &wire::VerifyErasure,
        erasure: &ErasureRecord,
        findings: &mut Findings,
    ) -> Result<Plan> {
        let documents = self.documents(request.id);
        let signed = SignedReceipt::parse(&String::from_utf8_lossy(&documents.receipt_file(erasure).await?));
        let signed = signed.map_err(|error| documents.damaged(RECEIPT, error.message()))?;
        if !signed.is_intact() || signed.id != request.id {
            return Err(documents.damaged(RECEIPT, "it was changed after it was signed"));
        }
        if request.receipt_digest.as_ref().is_some_and(|digest| *digest != signed.digest()) {
            findings.add(true, "receipt", "your copy differs from the receipt in the bucket");
        }
        let key: PublicKey = signed.public_key.parse()?;
        let expected = request.public_key.as_deref().map(str::parse::<PublicKey>).transpose()?;
        if expected.is_some_and(|expected| expected != key) {
            findings.add(true, "signature", &format!("the receipt is signed by another key, {key}"));
        }
        let is_vouched_for = !erasure.receipt_hash.is_empty()
            || expected.is_some()
            || self.service.keys.public_key(SIGNING_PURPOSE).await? == Some(key);
        if !is_vouched_for {
            let what = format!(
                "the restored installation does not know the key {key}: compare it with one that you have kept"
            );
            findings.add(false, "signature", &what);
        }
        Ok(documents.parse::<Receipt>(RECEIPT, signed.content.as_bytes())?.plan)
    }

    async fn check_records(&self, id: ErasureId, plan: &Plan, findings: &mut Findings) -> Result<()> {
        self.service.follow_erasures().await?;
        let erased = self.service.namespaces.erased();
        for repository in list_all_repositories(&self.service.catalog).await? {
            let namespace = &*repository.storage_namespace;
            let Some((name, _)) = plan.namespaces.iter().find(|(_, planned)| *planned == namespace) else {
                continue;
            };
            let documents = Documents { service: &self.service, namespace, id };
            let record =
                documents.record().await.and_then(|record| match record.data == plan.recorded_data(name) {
                    true => Ok(()),
                    false => Err(documents.damaged(RECORD, "it lists other data than the receipt")),
                });
            match record {
                Err(error) if error.code() == Code::Corrupt => {
                    findings.add(true, error.subject(), error.message());
                }
                checked => checked?,
            }
            for object in plan.objects.iter().filter(|object| object.repository == *name) {
                if erased.find(object.version().data(namespace)).is_none() {
                    findings.add(true, &object.path, "this installation does not treat it as erased");
                }
            }
        }
        Ok(())
    }

    /// Returns what is left of the deleted files. It is a fault unless the receipt says so.
    async fn check_files(&self, plan: &Plan, findings: &mut Findings) -> Result<Vec<Remnant>> {
        let erased = self.service.namespaces.erased();
        let known: HashSet<&str> = plan
            .objects
            .iter()
            .filter(|object| {
                erased.find(DataRef::at(&object.address, object.size, &object.checksum)).is_some()
            })
            .map(|object| object.address.as_str())
            .collect();
        let mut files = plan.uploads();
        let count = files.len();
        // A receipt that came with a dump must not make this server look into any bucket.
        files.retain(|file| known.contains(&*file.address));
        let mut left = Vec::new();
        left.extend((files.len() < count).then(|| Remnant::elsewhere(count - files.len())));
        files.extend(find_inline_copies(&self.service, plan).await?);
        let listed: HashSet<&str> = plan.remnants.iter().map(|remnant| remnant.subject.as_str()).collect();
        for batch in batches(&self.service, &files)? {
            for remnant in batch.look().await? {
                if !listed.contains(&*remnant.subject) {
                    findings.add(remnant.kind == "locked", &remnant.subject, &remnant.what);
                }
                left.push(remnant);
            }
            self.progress.fetch_add(batch.keys.len() as u64, Ordering::Relaxed);
        }
        Ok(left)
    }
}
