//! Skipping uploads of files whose objects already exist.

use braid_client::ObjectSummary;
use braid_types::RefExpression;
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
        let reason = match found {
            Some(found) => reason(sending, &planned.file, &found).await,
            None => None,
        };
        (planned, reason)
    });
    let mut checked = stream::iter(checked).buffer_unordered(sending.parallel);
    let mut missing = Vec::new();
    while let Some((planned, reason)) = checked.next().await {
        match reason {
            Some(reason) => {
                sending.meter.leave_out(planned.file.size);
                outcomes.push(Outcome::present(planned.path.as_str(), reason));
            }
            None => missing.push(planned),
        }
    }
    Ok(missing)
}

/// Returns the reason to skip `file` when `found` is at its path, or `None` if it must be uploaded.
async fn reason(sending: &Sending<'_>, file: &LocalFile, found: &ObjectSummary) -> Option<&'static str> {
    match sending.skip {
        Skip::Nothing => None,
        Skip::Present => Some(PRESENT),
        Skip::Unchanged => {
            let _permit = sending.permits.acquire().await.expect("the semaphore is never closed");
            let is_unchanged = is_unchanged(file, found.size, &found.checksum).await;
            sending.meter.compared(file.size);
            is_unchanged.then_some("unchanged")
        }
    }
}

/// Returns whether `file` has the data of an object with this size and checksum; `false` if it cannot be
/// read.
async fn is_unchanged(file: &LocalFile, size: u64, checksum: &str) -> bool {
    if file.size != size {
        return false;
    }
    let Ok(opened) = open(file.clone()).await else { return false };
    let is_same = opened.body().has_checksum(checksum).await.unwrap_or(false);
    is_same && opened.check_unchanged().await.is_ok()
}
