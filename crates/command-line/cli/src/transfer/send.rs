//! Uploading files as objects.
//!
//! The files of a folder are found in batches, and one request finds those of a batch to skip. The rest is
//! sent in groups. One request gets an upload address for each file of a group, their data is sent
//! concurrently, and the complete uploads are linked in one transaction; no file is visible before that.
//! Large files use multipart uploads beside the groups, and are linked individually.

use std::collections::BTreeMap;
use std::path::Path;

use braid_client::{Client, Link, Object, TransferLimit, Upload, UploadOptions};
use braid_types::{BranchName, Code, Error, ObjectPath, PathPrefix, RepositoryName};
use futures::future::try_join;
use futures::stream::{self, FuturesUnordered};
use futures::{Stream, StreamExt, TryStreamExt};
use tokio::sync::mpsc;

use crate::console::Console;
use crate::failure::Failure;
use crate::transfer::batch::{Batch, Group, Planned, batches, batches_of, groups};
use crate::transfer::local_file::open_or_read;
use crate::transfer::present::{PRESENT, Skip, leave_out_present};
use crate::transfer::report::Outcome;
use crate::transfer::send_one::{put, send_one, target};
use crate::transfer::upload_log::UploadLog;
use crate::transfer::{
    Attributes, LocalFile, Meter, Selection, Tally, TransferError, next_after_flush, open,
};

/// Number of batches that are compared with the branch at once.
const BATCHES: usize = 2;

/// Number of groups in flight. Some get their addresses and some are linked, while the data of others is sent.
const GROUPS: usize = 24;

/// Destination and parameters of an upload.
pub(crate) struct Sending<'a> {
    pub(crate) client: Client,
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
    /// The limit of all groups, by which `client` is limited too.
    pub(crate) limit: TransferLimit,
    /// Progress so far.
    pub(crate) log: UploadLog,
}

/// Uploads the selected files of `folder` to paths under `prefix`. A failed file is counted and printed, and
/// does not stop the others.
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
    // Both halves wait for the same limit, so each must run while it waits for the other. Nested buffers would not.
    let (queue, mut queued) = mpsc::channel(1);
    let planning = async move {
        batches.map(Ok).try_for_each_concurrent(BATCHES, |batch| plan(sending, batch, &queue)).await
    };
    let reporting = async {
        let queued = stream::poll_fn(|context| queued.poll_recv(context));
        let mut sent = queued.map(|group| Box::pin(send_group(sending, group))).buffer_unordered(GROUPS);
        while let Some(outcomes) = next_after_flush(&mut sent, console).await? {
            for outcome in outcomes? {
                tally.take_buffered(outcome, console).await?;
            }
        }
        Ok(())
    };
    try_join(Box::pin(planning), Box::pin(reporting)).await.map(drop)
}

/// Finds the files of a batch that must be sent, and queues them in groups.
async fn plan(sending: &Sending<'_>, batch: Batch, queue: &mpsc::Sender<Group>) -> Result<(), Failure> {
    let mut outcomes = batch.outcomes;
    let mut files = leave_out_present(sending, batch.files, &mut outcomes).await?;
    if sending.dry_run {
        let sent = |Planned { path, file }| Outcome::Done { path: path.to_string(), size: file.size };
        outcomes.extend(files.drain(..).map(sent));
    }
    for group in [Group::Settled(outcomes)].into_iter().chain(groups(files)) {
        assert!(queue.send(group).await.is_ok(), "the receiver outlives the planning");
    }
    Ok(())
}

async fn send_group(sending: &Sending<'_>, group: Group) -> Result<Vec<Outcome>, Failure> {
    match group {
        Group::Settled(outcomes) => Ok(outcomes),
        Group::Small(files) => send_small(sending, files).await,
        Group::Large(planned) => Ok(vec![send_large(sending, planned).await?]),
    }
}

/// Sends files that take one request each, and links them together.
async fn send_small(sending: &Sending<'_>, files: Vec<Planned>) -> Result<Vec<Outcome>, Failure> {
    let mut outcomes = Vec::new();
    let placed = place(sending, files, &mut outcomes).await?;
    let mut links = Vec::with_capacity(placed.len());
    let mut sent: FuturesUnordered<_> =
        placed.into_iter().map(|(planned, upload)| send_file(sending, planned, upload)).collect();
    while let Some((path, ended)) = sent.next().await {
        match ended {
            Ok(link) => links.push(link),
            Err(error) => outcomes.push(Outcome::of(path.as_str(), Err(error))?),
        }
    }
    link(sending, links, &mut outcomes).await?;
    Ok(outcomes)
}

/// Sends a large file as a multipart upload, and links it.
async fn send_large(sending: &Sending<'_>, planned: Planned) -> Result<Outcome, Failure> {
    let _permit = sending.limit.admit_multipart().await;
    let path = planned.path.clone();
    let sent = async {
        let opened = open(planned.file).await?;
        Box::pin(send_one(sending, planned.path, &opened.body(), opened.modified())).await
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
    let (client, repository, branch) = (&sending.client, sending.repository, sending.branch);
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
    let _permit = sending.limit.admit(planned.file.size).await;
    let sent = async {
        let opened = open_or_read(planned.file).await?;
        let link = put(sending, upload, &opened.body(), opened.modified()).await?;
        sending.log.sent(&link);
        Ok(link)
    };
    (planned.path, Box::pin(sent).await)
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
