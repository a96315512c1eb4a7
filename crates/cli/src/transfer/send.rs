//! Uploading files as objects.
//!
//! The files of a folder are uploaded in batches. One request finds the files to skip, and another gets an
//! upload address for each of the rest. Their data is sent concurrently, and the complete uploads are linked
//! in one transaction; no file is visible before that. Large files use multipart uploads, one file at a time,
//! and are linked individually.

use std::collections::BTreeMap;
use std::path::Path;
use std::pin::pin;

use braid_client::{Client, IN_PARTS_ABOVE, Link, Object, Upload, UploadOptions};
use braid_types::{BranchName, Code, Error, ObjectPath, PathPrefix, RepositoryName};
use futures::{Stream, StreamExt, stream};
use tokio::sync::Semaphore;

use crate::console::Console;
use crate::failure::Failure;
use crate::transfer::batch::{Batch, Planned, batches, batches_of};
use crate::transfer::present::{PRESENT, Skip, leave_out_present};
use crate::transfer::report::Outcome;
use crate::transfer::send_one::{put, send_one, target};
use crate::transfer::upload_log::UploadLog;
use crate::transfer::{Attributes, GitIgnored, LocalFile, Meter, Selection, Tally, TransferError, open};

/// Number of batches in flight: the next batch starts while the last files of the previous one are sent.
const BATCHES: usize = 2;

/// Destination and parameters of an upload.
pub(crate) struct Sending<'a> {
    pub(crate) client: &'a Client,
    pub(crate) repository: &'a RepositoryName,
    pub(crate) branch: &'a BranchName,
    /// Content type of every object; if `None`, it is guessed from the name.
    pub(crate) content_type: Option<String>,
    /// Metadata and precondition of every object.
    pub(crate) options: UploadOptions,
    /// Attributes of single objects.
    pub(crate) attributes: BTreeMap<ObjectPath, Attributes>,
    /// Whether to send nothing, and report the files as if they were sent.
    pub(crate) dry_run: bool,
    /// The files of a folder to skip.
    pub(crate) skip: Skip,
    /// Whether to record each file's modification time with its object.
    pub(crate) notes_times: bool,
    pub(crate) meter: Meter,
    /// Maximum number of concurrent file uploads.
    pub(crate) parallel: usize,
    /// One permit per concurrent upload, shared by all batches.
    pub(crate) permits: Semaphore,
    /// Progress so far.
    pub(crate) log: UploadLog,
}

/// Uploads the selected files of `folder` to paths under `prefix`. A failed file is counted and printed, and
/// does not stop the others. Before that, it warns of the files that a `.gitignore` names.
///
/// # Errors
/// An error that affects all files.
pub(crate) async fn send_all(
    sending: &Sending<'_>,
    folder: &Path,
    selection: &Selection,
    prefix: &PathPrefix,
    tally: &mut Tally,
    console: &mut Console,
) -> Result<(), Failure> {
    if let Some(found) = Box::pin(GitIgnored::of_upload(sending, folder, selection, prefix)).await? {
        console.warn(&found.to_string());
    }
    send_batches(sending, batches(folder, selection, prefix), tally, console).await
}

/// Uploads files, each to its own path. A failed file is counted and printed, and does not stop the others.
///
/// # Errors
/// An error that affects all files.
pub(crate) async fn send_files(
    sending: &Sending<'_>,
    files: Vec<(ObjectPath, LocalFile)>,
    tally: &mut Tally,
    console: &mut Console,
) -> Result<(), Failure> {
    send_batches(sending, stream::iter(batches_of(files)), tally, console).await
}

async fn send_batches(
    sending: &Sending<'_>,
    batches: impl Stream<Item = Batch>,
    tally: &mut Tally,
    console: &mut Console,
) -> Result<(), Failure> {
    let mut outcomes = pin!(batches.map(|batch| send_batch(sending, batch)).buffered(BATCHES));
    while let Some(outcomes) = outcomes.next().await {
        for outcome in outcomes? {
            tally.take(outcome, console).await?;
        }
    }
    Ok(())
}

async fn send_batch(sending: &Sending<'_>, batch: Batch) -> Result<Vec<Outcome>, Failure> {
    let mut outcomes = batch.outcomes;
    let files = leave_out_present(sending, batch.files, &mut outcomes).await?;
    if sending.dry_run {
        let sent = |Planned { path, file }| Outcome::Done { path: path.to_string(), size: file.size };
        outcomes.extend(files.into_iter().map(sent));
        return Ok(outcomes);
    }
    let is_large = |planned: &Planned| planned.file.size > IN_PARTS_ABOVE;
    let (large, small): (Vec<_>, Vec<_>) = files.into_iter().partition(is_large);
    let placed = place(sending, small, &mut outcomes).await?;
    let mut links = Vec::with_capacity(placed.len());
    let sent = placed.into_iter().map(|(planned, upload)| Box::pin(send_file(sending, planned, upload)));
    let mut sent = stream::iter(sent).buffer_unordered(sending.parallel);
    while let Some((path, ended)) = sent.next().await {
        match ended {
            Ok(link) => links.push(link),
            Err(error) => outcomes.push(Outcome::of(path.as_str(), Err(error))?),
        }
    }
    link(sending, links, &mut outcomes).await?;
    for planned in large {
        outcomes.push(send_large(sending, planned).await?);
    }
    Ok(outcomes)
}

/// Sends a large file as a multipart upload, and links it.
async fn send_large(sending: &Sending<'_>, planned: Planned) -> Result<Outcome, Failure> {
    let _permit = sending.permits.acquire().await.expect("the semaphore is never closed");
    let path = planned.path.clone();
    let sent = async {
        let opened = open(planned.file).await?;
        let (body, modified) = (opened.body(), opened.modified());
        Box::pin(send_one(sending, planned.path, &body, modified, opened.check_unchanged())).await
    };
    match sent.await {
        Ok(object) => {
            sending.log.linked.add(object.entry.size);
            Ok(done(&object))
        }
        Err(error) => refused(sending, path.as_str(), error),
    }
}

/// Requests upload addresses for all files at once. A rejection names one file; the others are retried in two
/// halves, so that many rejections cost only a few more calls than one.
async fn place(
    sending: &Sending<'_>,
    files: Vec<Planned>,
    outcomes: &mut Vec<Outcome>,
) -> Result<Vec<(Planned, Upload)>, Failure> {
    let mut placed = Vec::with_capacity(files.len());
    let mut groups = vec![files];
    while let Some(mut files) = groups.pop() {
        if files.is_empty() {
            continue;
        }
        let targets = files.iter().map(|file| target(sending, &file.path, file.file.size)).collect();
        match sending.client.create_uploads(sending.repository, sending.branch, targets).await {
            Ok(uploads) => placed.extend(files.into_iter().zip(uploads)),
            Err(error) => {
                leave_out(&mut files, error, outcomes)?;
                groups.push(files.split_off(files.len() / 2));
                groups.push(files);
            }
        }
    }
    Ok(placed)
}

/// Removes the file that `error` names.
///
/// # Errors
/// The error itself, if it names none of the files or affects all of them.
fn leave_out(files: &mut Vec<Planned>, error: Error, outcomes: &mut Vec<Outcome>) -> Result<(), Failure> {
    let refused = files.iter().position(|file| file.path.as_str() == error.subject());
    let Some(refused) = refused else { return Err(error.into()) };
    let path = files.swap_remove(refused).path;
    outcomes.push(Outcome::of(path.as_str(), Err(error.into()))?);
    Ok(())
}

/// Links all files in one transaction. If one is rejected, links each file independently, so that no
/// rejection affects another file; the client batches these links into few calls.
async fn link(sending: &Sending<'_>, links: Vec<Link>, outcomes: &mut Vec<Outcome>) -> Result<(), Failure> {
    if links.is_empty() {
        return Ok(());
    }
    let (client, repository, branch) = (sending.client, sending.repository, sending.branch);
    match client.link_uploads(repository, branch, links.clone()).await {
        Ok(objects) => {
            sending.log.settled(&links, &objects);
            outcomes.extend(objects.iter().map(done));
            return Ok(());
        }
        Err(error) if concerns_one(&error, &links) => {}
        Err(error) => return Err(error.into()),
    }
    let each = links.into_iter().map(|link| async move {
        let linked = client.link_upload(repository, branch, link.clone()).await;
        (link, linked)
    });
    for (link, linked) in futures::future::join_all(each).await {
        sending.log.settled([&link], &linked);
        outcomes.push(match linked {
            Ok(object) => done(&object),
            Err(error) => refused(sending, link.path.as_str(), error.into())?,
        });
    }
    Ok(())
}

fn concerns_one(error: &Error, links: &[Link]) -> bool {
    let is_refusal = matches!(TransferError::from(error.clone()), TransferError::File(_));
    is_refusal && links.iter().any(|link| link.path.as_str() == error.subject())
}

fn done(object: &Object) -> Outcome {
    Outcome::Done { path: object.path.as_str().to_owned(), size: object.entry.size }
}

/// Returns the outcome of a rejected file. With `--if-absent`, an object created at its path in the meantime
/// is not a failure.
fn refused(sending: &Sending<'_>, path: &str, error: TransferError) -> Result<Outcome, Failure> {
    match error {
        TransferError::File(Failure::Service(error))
            if sending.options.if_absent && error.code() == Code::PreconditionFailed =>
        {
            Ok(Outcome::present(path, PRESENT))
        }
        error => Outcome::of(path, Err(error)),
    }
}

async fn send_file(
    sending: &Sending<'_>,
    planned: Planned,
    upload: Upload,
) -> (ObjectPath, Result<Link, TransferError>) {
    let _permit = sending.permits.acquire().await.expect("the semaphore is never closed");
    let sent = async {
        let opened = open(planned.file).await?;
        let link = put(sending, upload, &opened.body(), opened.modified()).await?;
        opened.check_unchanged().await?;
        sending.log.sent(&link);
        Ok(link)
    };
    (planned.path, sent.await)
}

#[cfg(test)]
mod tests {
    use std::path::PathBuf;

    use super::*;

    #[test]
    fn a_refusal_takes_out_what_it_names() {
        let planned = |path: &str| {
            let file = LocalFile { path: PathBuf::new(), size: 0, follow: false };
            Planned { path: ObjectPath::new(path).unwrap(), file }
        };
        let mut files = vec![planned("a"), planned("b"), planned("c")];
        let mut outcomes = Vec::new();
        let refusal = |code, subject: &str| Error::new(code, subject, "no");
        leave_out(&mut files, refusal(Code::InvalidPath, "a"), &mut outcomes).unwrap();
        assert!(files.iter().map(|file| file.path.as_str()).eq(["c", "b"]));
        assert_eq!(outcomes, [Outcome::Failed { path: "a".into(), reason: "no".into() }]);
        for of_all in [refusal(Code::InvalidPath, "main"), refusal(Code::OutcomeUnknown, "b")] {
            assert!(leave_out(&mut files, of_all, &mut outcomes).is_err());
        }
    }
}
