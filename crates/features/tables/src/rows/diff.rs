//! One diff of rows, from its request to its result.

use std::sync::Arc;

use braid_boxed::boxed;
use braid_catalog::ObjectLookup;
use braid_catalog::extend::{DiffLookups, diff_lookups};
use braid_preview::api::{DEFAULT_EXAMPLES, DEFAULT_SECONDS, PASSES, complete};
use braid_preview::{DiffJob, FromDecoder, Job};
use braid_resources::shares::Tenant;
use braid_service::extend::{PathVisibility, TakenHead, may_block, warn_of_uncommitted};
use braid_service::{Batches, Caller, Service};
use braid_types::{Code, Error, Result};
use braid_wire::{DiffRows, RowDiff, RowDiffProgress};
use parking_lot::Mutex;
use tokio::time::{Duration, Instant, timeout, timeout_at};
use tokio_util::task::AbortOnDropHandle;
use tracing::Instrument;

use super::blobs::Blobs;
use super::decoder::{Decoders, Limits, Status, Stop, plan_decoder_memory};
use super::invalid;
use super::plan::RowDiffPlan;
use super::report::{fit, outline};
use super::source::SideResolver;
use crate::rows::decoder::get_decoders;
use crate::rows::source::open_row_source;

const MAX_EXAMPLES: u64 = 1000;
const MAX_SECONDS: u32 = 3600;
/// Time between two reports of progress, which also tell a client that the server is alive.
const REPORTED: Duration = Duration::from_millis(500);

/// A diff whose refs are resolved.
pub(crate) struct RowComparison {
    source: SideResolver,
    lookups: [ObjectLookup; 2],
    /// The refs, for messages.
    refs: String,
    /// The sentence on the changes of the left side that a three-dot diff does not show, if there are any.
    omission: Option<String>,
    /// The job, still without files.
    job: DiffJob,
    limits: Limits,
    result_bytes: usize,
    decoders: Arc<Decoders>,
}

impl RowComparison {
    /// The caller must have the permissions for the request.
    #[boxed]
    pub(crate) async fn open(service: &Service, caller: &Caller, request: DiffRows) -> Result<Self> {
        let DiffRows {
            repository,
            left,
            right,
            mode,
            path,
            key,
            options,
            examples,
            max_seconds,
            max_bytes,
            ..
        } = request;
        let (examples, seconds) =
            (examples.unwrap_or(DEFAULT_EXAMPLES), max_seconds.unwrap_or(DEFAULT_SECONDS));
        if examples > MAX_EXAMPLES {
            return Err(invalid(
                "examples",
                format!("a diff has at most {MAX_EXAMPLES} examples of each kind"),
            ));
        }
        if seconds > MAX_SECONDS {
            return Err(invalid("max_seconds", format!("a diff takes at most {MAX_SECONDS} seconds")));
        }
        let visibility = PathVisibility::new(
            &caller.principal.rights,
            &repository,
            &[left.base(), right.base()],
            path.as_str(),
        );
        let visible = visibility.visible;
        let heads =
            TakenHead::of_diff(&repository, [&left, &right], &path).into_iter().map(TakenHead::whole_name);
        let opening =
            diff_lookups(&service.catalog, caller, &visible, &repository, [&left, &right], mode, &path);
        let DiffLookups { sides: lookups, omits_left_changes } =
            warn_of_uncommitted(service, caller, heads, opening).await?;
        let source = open_row_source(
            service,
            (&repository, &lookups[0]),
            (path, options.unwrap_or_default()),
            (caller, &[left.base(), right.base()]),
        )
        .await?;
        let job = DiffJob {
            key,
            examples: examples as usize,
            memory_bytes: plan_decoder_memory(),
            max_passes: PASSES,
            seed: u64::from_be_bytes(service.random.bytes()),
            ..DiffJob::default()
        };
        Ok(Self {
            source,
            lookups,
            refs: match omits_left_changes {
                true => format!("'{right}' or its merge base with '{left}', which has added it: see a two-dot diff (--two-dot)"),
                false => format!("'{left}' or '{right}'"),
            },
            omission: omits_left_changes.then(|| format!(
                "What '{left}' has changed here since the merge base is left out, because this diff shows what a merge of '{right}' would change. A two-dot diff (--two-dot) compares the two directly."
            )),
            job,
            limits: Limits { began: Instant::now(), seconds, bytes: max_bytes.unwrap_or(u64::MAX) },
            result_bytes: caller.message_size().page_bytes(),
            decoders: Arc::clone(get_decoders(service, )),
        })
    }

    /// Starts the work in a task of its own, so that its limits hold while the client reads nothing.
    pub(crate) fn start(self) -> Batches<RowDiffProgress> {
        let status = Arc::new(Mutex::new(Status::default()));
        let run = Tenant::current().scope(self.run(Arc::clone(&status)).in_current_span());
        let mut work = AbortOnDropHandle::new(tokio::spawn(run));
        Box::pin(async_stream::stream! {
            let ended = loop {
                match timeout(REPORTED, &mut work).await {
                    Ok(ended) => break ended,
                    Err(_) => yield Ok(progress(&status, None)),
                }
            };
            let result = ended.unwrap_or_else(|_| Err(Error::new(Code::Internal, "", "the diff of rows has failed")));
            yield result.map(|diff| progress(&status, Some(diff)));
        })
    }

    async fn run(mut self, status: Arc<Mutex<Status>>) -> Result<RowDiff> {
        let omission = self.omission.take();
        let (decoders, limits, result_bytes) = (Arc::clone(&self.decoders), self.limits, self.result_bytes);
        let path = self.source.path.to_string();
        let planned = timeout_at(limits.deadline(), may_block(Box::pin(self.plan()))).await;
        let (job, blobs, mut diff) = planned.map_err(|_| {
            let message =
                format!("listing the files of '{path}' takes more than the limit of {} s", limits.seconds);
            Error::new(Code::LimitExceeded, &path, message)
        })??;
        let limit = match decoders.run(Job::Diff(job), blobs, limits, &status).await? {
            Some(Stop::Failed(cause)) => {
                return Err(invalid(&path, format!("the rows cannot be compared: {cause}")));
            }
            limit => limit.map(|limit| limit.to_string()),
        };
        let mut status = status.lock();
        let found = match status.result.take() {
            Some(FromDecoder::Diff(found) | FromDecoder::Partial(found)) => Some(found),
            _ => None,
        };
        complete(&mut diff, found, limit.as_deref());
        // Without a difference, the two refs would seem to have the same rows.
        let sentences = if diff.differs { &mut diff.notes } else { &mut diff.not_compared };
        sentences.extend(omission);
        diff.bytes_read = status.bytes_read;
        fit(&mut diff, result_bytes);
        Ok(diff)
    }

    /// Returns the job, its files, and what is known without them.
    async fn plan(self) -> Result<(DiffJob, Blobs, RowDiff)> {
        let Self { mut source, lookups: [left, right], refs, job, .. } = self;
        let sides = source.sides([&left, &right]).await?;
        source.check_found(&sides, &refs)?;
        let mut plan = RowDiffPlan::new(sides);
        for side in &mut plan.sides {
            source.reader.settle_doubts(&mut side.files).await?;
        }
        source.reader.settle_doubts(plan.columns_of.as_mut_slice()).await?;
        plan.not_compared.extend(source.gaps());

        let mut blobs = Blobs::new(source.reader.clone());
        let [before, after] =
            plan.sides.each_ref().map(|side| blobs.add_side(side, plan.columns_of.as_ref()));
        blobs.refuse_erased()?;
        let key = if job.key.is_empty() { plan.own_key() } else { job.key.clone() };
        let job = DiffJob {
            before,
            after,
            key,
            is_another_table: plan.is_another_table(),
            skipped_files: plan.skipped_files,
            ..job
        };
        Ok((job, blobs, outline(plan)))
    }
}

fn progress(status: &Mutex<Status>, result: Option<RowDiff>) -> Vec<RowDiffProgress> {
    let (status, mut item) = (status.lock(), RowDiffProgress::default());
    (item.pass_number, item.rows) = (status.progress.pass, status.progress.rows);
    (item.bytes_read, item.result) = (status.bytes_read, result);
    vec![item]
}
