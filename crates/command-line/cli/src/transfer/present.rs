//! Skipping uploads of files whose objects already exist.

use braid_client::ObjectSummary;
use braid_types::erasure::Tombstone;
use braid_types::{Error, ObjectPath, Reason, RefExpression};
use futures::{StreamExt, stream};

use crate::failure::Failure;
use crate::transfer::batch::Planned;
use crate::transfer::report::Outcome;
use crate::transfer::{LocalFile, Sending, open};

/// The reason shown for a file skipped by `--if-absent`.
pub(crate) const PRESENT: &str = "the object already exists";

/// The files to skip.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Skip {
    /// None.
    Nothing,
    /// Files whose path has an object.
    Present,
    /// Files whose path has an object with the same data.
    Unchanged,
}

/// Removes the files that need not be uploaded, with one request for all of them.
pub(crate) async fn leave_out_present(
    sending: &Sending<'_>,
    files: Vec<Planned>,
    outcomes: &mut Vec<Outcome>,
) -> Result<Vec<Planned>, Failure> {
    if sending.skip == Skip::Nothing || files.is_empty() {
        return Ok(files);
    }
    let reference = RefExpression::parse(sending.branch.as_str())?;
    let paths = files.iter().map(|planned| planned.path.clone()).collect();
    let found = sending.client.stat_objects(sending.repository, &reference, paths).await?;
    let checked = files.into_iter().zip(found).map(|(planned, found)| async {
        let outcome = match found {
            Some(found) => without_upload(sending, &planned, &found).await,
            None => Ok(None),
        };
        (planned, outcome)
    });
    let mut checked = stream::iter(checked).buffer_unordered(sending.limit.most_files());
    let mut missing = Vec::new();
    while let Some((planned, outcome)) = checked.next().await {
        match outcome? {
            Some(outcome) => {
                sending.meter.leave_out(planned.file.size);
                outcomes.push(outcome);
            }
            None => missing.push(planned),
        }
    }
    Ok(missing)
}

/// Returns the outcome of a file that is not uploaded because `found` is at its path, or `None` if it must be uploaded.
async fn without_upload(
    sending: &Sending<'_>,
    Planned { path, file }: &Planned,
    found: &ObjectSummary,
) -> Result<Option<Outcome>, Failure> {
    match sending.skip {
        Skip::Nothing => Ok(None),
        Skip::Present => Ok(Some(Outcome::present(path.as_str(), PRESENT))),
        Skip::Unchanged => {
            let _permit = sending.limit.admit(file.size).await;
            let is_unchanged = is_unchanged(file, found.size, &found.checksum).await;
            sending.meter.compared(file.size);
            if !is_unchanged {
                return Ok(None);
            }
            let outcome = unchanged(path, found.tombstone());
            outcome.or_else(|erased| Outcome::of(path.as_str(), Err(erased.into()))).map(Some)
        }
    }
}

/// Returns the outcome of a file that has the size and checksum of its object.
///
/// # Errors
/// The object was erased. To skip the file would claim that it is stored, and to upload it would let a routine job undo the erasure.
pub(crate) fn unchanged(path: &ObjectPath, tombstone: Option<Tombstone>) -> Result<Outcome, Error> {
    let Some(tombstone) = tombstone else { return Ok(Outcome::present(path.as_str(), "unchanged")) };
    let erased = tombstone.error(path.as_str());
    let message = format!(
        "{erased}, and the file has the same data: delete it, or upload it without --changed to store it again"
    );
    Err(Error::new(erased.code(), path.as_str(), message).with_reason(Reason::Erased))
}

/// Returns whether `file` has the data of an object with this size and checksum; `false` if it cannot be
/// read.
async fn is_unchanged(file: &LocalFile, size: u64, checksum: &str) -> bool {
    if file.size != size {
        return false;
    }
    let Ok(opened) = open(file.clone()).await else { return false };
    opened.body().has_checksum(checksum).await.unwrap_or(false)
}
