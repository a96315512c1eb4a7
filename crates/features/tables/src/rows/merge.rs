//! The merge of one file's rows, which the catalog asks for while it merges trees.
//!
//! A decoder reads the three versions, and sends the merged file while it goes. That streams to a new object, which is given up if a
//! conflict turns up, or if the file turns out to be that of one side.

use std::sync::Arc;

use braid_boxed::boxed;
use braid_catalog::extend::{BaseVersion, FileVersions, MergedRows, RowMerge, RowOutcome};
use braid_catalog::{MergeSide, Object, RowChoice};
use braid_decoders::Ended;
use braid_preview::api::{PASSES, convert_conflict, find_row_format};
use braid_preview::{Format, FromDecoder, Job, MergeJob, MergeOutcome, RowDecision};
use braid_service::Service;
use braid_service::extend::write_derived_object;
use braid_types::{Code, Entry, Error, Result, RowConflict};
use futures::future::try_join;
use parking_lot::Mutex;
use tokio::time::Instant;

use super::blobs::{Blobs, Reader};
use super::decoder::{Limits, Status, Stop, get_decoders, plan_decoder_memory};
use super::merged_bytes::{HeldFile, MAX_HELD_BYTES, MergedBytes, hold_file};

/// The time limit of one file. It is below that of a request, so that the caller hears the cause.
const MAX_SECONDS: u32 = 14 * 60;
/// The most conflicts of one file that are listed, and their size together.
const MAX_LISTED: usize = 100;
const MAX_LISTED_BYTES: usize = 512 << 10;

const SIDES: [MergeSide; 2] = [MergeSide::Dest, MergeSide::Source];

/// What a decoder has made of a file. The error is the reason for which its rows cannot be merged.
type Decoded = Result<braid_preview::RowMerge, String>;

struct FileMerger<'a> {
    service: &'a Service,
    merge: &'a RowMerge,
    reader: Reader,
    format: Format,
    limits: Limits,
}

/// Merges the rows of a file. Errors are those of the server, of its limits and of the store.
#[boxed]
pub(crate) async fn merge_file_rows(service: &Service, merge: &RowMerge) -> Result<RowOutcome> {
    let RowMerge { repository, path, versions, .. } = merge;
    let find_format = |side| find_row_format(path.as_str(), &versions.get_side(side).content_type);
    let format = match SIDES.map(find_format) {
        [Some(ours), Some(theirs)] if ours == theirs => ours,
        [Some(only), None] | [None, Some(only)] => only,
        _ => return Ok(refuse("the sides differ in their format".to_owned())),
    };
    let reader = Reader::open(service, &repository.name, Arc::clone(&repository.storage_namespace)).await?;
    let limits = Limits { began: Instant::now(), seconds: MAX_SECONDS, bytes: u64::MAX };
    let merger = FileMerger { service, merge, reader, format, limits };
    let base = match merger.merge_bases(&versions.base).await? {
        Ok(base) => base,
        Err(reason) => return Ok(refuse(reason)),
    };
    let (job, blobs) = merger.plan_job(versions, base.as_ref())?;
    let job = MergeJob {
        decisions: merge.choices.iter().map(|choice| convert_choice(choice)).collect(),
        fallback: merge.rest.map(convert_side),
        listed_conflicts: MAX_LISTED,
        ..job
    };
    if merge.is_trial {
        return Ok(build_outcome(merge, merger.decode(job, blobs, None).await?, MergedRows::Unwritten));
    }
    merger.write(job, blobs).await
}

#[boxed]
impl FileMerger<'_> {
    /// Returns the file of a base that no commit has. The inner error is the reason for which there is none.
    async fn merge_bases(&self, base: &BaseVersion) -> Result<Result<Option<HeldFile>, String>> {
        let BaseVersion::Merged(versions) = base else { return Ok(Ok(None)) };
        let inner = match self.merge_bases(&versions.base).await? {
            Ok(inner) => inner,
            refused => return Ok(refused),
        };
        let (job, blobs) = self.plan_job(versions, inner.as_ref())?;
        let (mut output, file) = MergedBytes::open();
        let decode = async move {
            let decoded = self.decode(job, blobs, Some(&mut output)).await;
            drop(output);
            decoded
        };
        let cause = match try_join(decode, hold_file(self.merge.path.as_str(), file)).await? {
            (Err(reason), _) => reason,
            (Ok(merged), _) if matches!(merged.outcome, MergeOutcome::Conflicts { .. }) => {
                "their rows conflict".to_owned()
            }
            (Ok(_), None) => format!("together they have more than {} MiB", MAX_HELD_BYTES >> 20),
            (Ok(_), held) => return Ok(Ok(held)),
        };
        Ok(Err(format!("the merge bases have versions of it that cannot be combined: {cause}")))
    }

    /// Does a job, and stores its file.
    async fn write(&self, job: MergeJob, blobs: Blobs) -> Result<RowOutcome> {
        let RowMerge { repository, path, versions, content_type, .. } = self.merge;
        let originals = SIDES.map(|side| self.reader.open_data(self.build_object(versions.get_side(side))));
        let (mut output, file) = MergedBytes::open();
        // Declared after `output`, so that it is given up before the file ends.
        let mut writing =
            write_derived_object(self.service, repository, path.as_str(), content_type, &originals, file);
        let decoded = tokio::select! {
            decoded = self.decode(job, blobs, Some(&mut output)) => decoded?,
            written = &mut writing => {
                let early = || Error::new(Code::Internal, path.as_str(), "the store took a file before its end");
                return Err(written.err().unwrap_or_else(early));
            }
        };
        if !decoded.as_ref().is_ok_and(|merged| matches!(merged.outcome, MergeOutcome::Merged { .. })) {
            return Ok(build_outcome(self.merge, decoded, MergedRows::Unwritten));
        }
        for (side, original) in SIDES.into_iter().zip(&originals) {
            if output.equals(original).await? {
                return Ok(build_outcome(self.merge, decoded, MergedRows::Unchanged(side)));
            }
        }
        drop(output);
        Ok(build_outcome(self.merge, decoded, MergedRows::Written(writing.await?)))
    }

    async fn decode(&self, job: MergeJob, blobs: Blobs, output: Option<&mut MergedBytes>) -> Result<Decoded> {
        let job = Job::Merge(MergeJob { sends_bytes: output.is_some(), ..job });
        let status = Mutex::new(Status::default());
        let stop =
            get_decoders(self.service).run_with_output(job, blobs, self.limits, &status, output).await?;
        let Status { result, has_broken_off, .. } = status.into_inner();
        // A refusal is remembered, so what may not be the file's fault is an error.
        let (code, cause) = match (stop, result) {
            (None, Some(FromDecoder::Merge(merged))) => return Ok(Ok(merged)),
            (Some(Stop::Failed(reason)), _) if !has_broken_off => return Ok(Err(reason)),
            (Some(Stop::Ended(Ended::Budget)), _) => return Err(Ended::Budget.into()),
            (Some(Stop::Ended(_)), _) => {
                (Code::LimitExceeded, "it needs more memory than the server has for it".to_owned())
            }
            (Some(limit @ (Stop::Seconds(_) | Stop::Bytes(_))), _) => {
                (Code::LimitExceeded, limit.to_string())
            }
            _ => (Code::Unavailable, "the process that merged them has ended".to_owned()),
        };
        let path = self.merge.path.as_str();
        let message = format!(
            "the rows of '{path}' cannot be merged: {cause}; `--take` takes the file whole from one side"
        );
        Err(Error::new(code, path, message))
    }
}

impl FileMerger<'_> {
    /// Returns a job that decides no conflict, and its files. `held` is the base, if no commit has that.
    fn plan_job(&self, versions: &FileVersions, held: Option<&HeldFile>) -> Result<(MergeJob, Blobs)> {
        let mut blobs = Blobs::new(self.reader.clone());
        let [destination, source] =
            SIDES.map(|side| blobs.add_object(self.build_object(versions.get_side(side))));
        let base = match &versions.base {
            BaseVersion::Stored(entry) => Some(blobs.add_object(self.build_object(entry))),
            BaseVersion::Absent | BaseVersion::Merged(_) => {
                held.map(|file| blobs.add_bytes(self.merge.path.as_str(), file.bytes.clone()))
            }
        };
        blobs.refuse_erased()?;
        let job = MergeJob {
            base,
            destination,
            source,
            format: self.format.clone(),
            key: self.merge.key_columns.clone(),
            memory_bytes: plan_decoder_memory(),
            max_passes: PASSES,
            seed: u64::from_be_bytes(self.service.random.bytes()),
            ..MergeJob::default()
        };
        Ok((job, blobs))
    }

    fn build_object(&self, entry: &Entry) -> Object {
        Object {
            path: self.merge.path.clone(),
            entry: entry.clone(),
            namespace: Arc::clone(&self.reader.namespace),
        }
    }
}

fn refuse(reason: String) -> RowOutcome {
    RowOutcome::without_choices(MergedRows::Refused(reason))
}

/// `merged` is what has become of the file if no conflict is left.
fn build_outcome(merge: &RowMerge, decoded: Decoded, merged: MergedRows) -> RowOutcome {
    let braid_preview::RowMerge { outcome, decided, unused_decisions, notes } = match decoded {
        Ok(result) => result,
        Err(reason) => return refuse(reason),
    };
    let rows = match outcome {
        MergeOutcome::Merged { .. } => merged,
        MergeOutcome::Conflicts { total, first } => {
            let mut bytes = 0;
            let fits = |conflict: &RowConflict| {
                bytes += conflict.count_bytes();
                bytes <= MAX_LISTED_BYTES
            };
            MergedRows::Conflicts {
                total,
                first: first.into_iter().map(convert_conflict).take_while(fits).collect(),
            }
        }
    };
    let used_choices = (0..merge.choices.len()).filter(|at| !unused_decisions.contains(at)).collect();
    RowOutcome { rows, used_choices, has_decided: decided > 0, notes }
}

fn convert_side(side: MergeSide) -> braid_preview::MergeSide {
    match side {
        MergeSide::Dest => braid_preview::MergeSide::Destination,
        MergeSide::Source => braid_preview::MergeSide::Source,
    }
}

fn convert_choice(choice: &RowChoice) -> RowDecision {
    RowDecision { key: choice.key.clone(), column: choice.column.clone(), side: convert_side(choice.side) }
}
