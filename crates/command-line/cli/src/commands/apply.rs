//! `apply`: atomic uploads, deletes, copies and checks on several branches.

use std::collections::BTreeMap;
use std::fmt;
use std::path::{Path, PathBuf};

use braid_client::{
    ApplyOperation, ApplyResult, ApplyStep, ApplyWithAttributes as Request, Client, Operation, Precondition,
    Rule, TransferLimit, Upload, UploadOptions, UploadTarget,
};
use braid_types::{BranchName, RepositoryName};
use clap::Args;
use futures::{StreamExt, TryFutureExt, TryStreamExt, stream};
use serde::Serialize;

use crate::address::BranchObjectAddress;
use crate::commands::apply_lines::{Line, Put, parse};
use crate::commands::source::read_source;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::text::Plain;
use crate::transfer::{LocalFile, Parallel, open, refuse_own};

/// Number of upload addresses that one call asks for.
const ADDRESSES_PER_CALL: usize = 256;
/// Number of those calls in flight.
const CALLS_AT_ONCE: usize = 16;

/// The sizes of the files to put and their upload addresses, by the positions of their lines.
type UploadPlaces = BTreeMap<usize, (u64, Upload)>;

/// Arguments of `apply`.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  braid apply changes.jsonl
  make-changes | braid apply -

Each line is a JSON object of one of five kinds:
  {\"op\": \"put\", \"address\": \"braid://lake/main/a.csv\", \"file\": \"local/a.csv\"}
  {\"op\": \"delete\", \"address\": \"braid://lake/other/b.csv\"}
  {\"op\": \"copy\", \"from\": \"braid://lake/v1/a.csv\", \"address\": \"braid://lake/main/old.csv\"}
  {\"op\": \"attr\", \"address\": \"braid://lake/main/a.csv\", \"set\": {\"state\": \"done\"}, \"remove\": [\"owner\"]}
  {\"op\": \"check\", \"address\": \"braid://lake/main/c.csv\", \"if_absent\": true}

Each line may have one condition: `if_absent` (not for deletes), `if_etag` or `if_generation`; a check must have one. Puts may
have `content_type` and `metadata` (an object of strings). A copy shares the data of an object in the same repository; its
`metadata` replaces that of the source.
A check or an attr line may have `if_matches` instead: a query as for `braid find`. Files are uploaded first. Then all lines are carried out in one transaction: up to 10,000
puts, deletes and copies on up to 1,000 branches, in one or several repositories. If a condition fails, it is reported and nothing
is changed. Checks see the state before the transaction; other lines see the effect of the lines before them.")]
pub struct Apply {
    /// File with one JSON object per line; `-` is standard input
    source: PathBuf,

    #[command(flatten)]
    parallel: Parallel,
}

impl Apply {
    pub(crate) async fn run(self, mut session: Session<'_>) -> Result<Exit, Failure> {
        let lines = parse(&read_source(&self.source, &mut session).await?)?;
        let (addresses, request) = self.prepare(lines, &session.client).await?;
        let results = session.client.apply_with_attributes(request).await?;
        for ((op, address), result) in addresses.iter().zip(&results) {
            session.console.report(&AppliedView::new(op, address, result)).await?;
        }
        Ok(Exit::Done)
    }

    /// Uploads the files to put. Returns each operation's name and address, and the request.
    async fn prepare(
        &self,
        lines: Vec<Line>,
        client: &Client,
    ) -> Result<(Vec<(&'static str, BranchObjectAddress)>, Request), Failure> {
        let (mut preconditions, mut conditions) = (Vec::new(), Vec::new());
        let mut changes = Vec::new();
        for line in lines {
            match line {
                Line::Check(address, rule) => preconditions.push(precondition(address, rule)),
                Line::Match(condition) => conditions.push(condition),
                change => changes.push(change),
            }
        }
        let limit = self.parallel.limit();
        let client = client.limited_by(&limit);
        let mut places = create_uploads(&changes, &client).await?;
        // A slow upload must not hold up the lines behind it, so their order is restored afterwards.
        let done = stream::iter(changes).enumerate().map(|(index, change)| {
            operation(change, places.remove(&index), &client, &limit).map_ok(move |done| (index, done))
        });
        let done: BTreeMap<_, _> = done.buffer_unordered(limit.most_files()).try_collect().await?;
        let (addresses, steps) = done.into_values().unzip();
        Ok((addresses, Request { preconditions, conditions, steps }))
    }
}

fn precondition(address: BranchObjectAddress, rule: Rule) -> Precondition {
    Precondition { repository: address.repository, branch: address.reference, path: address.path, rule }
}

/// Asks for the upload addresses of all puts, with few calls for each branch.
async fn create_uploads(changes: &[Line], client: &Client) -> Result<UploadPlaces, Failure> {
    let mut branches = BTreeMap::<(RepositoryName, BranchName), Vec<(usize, u64, UploadTarget)>>::new();
    for (index, change) in changes.iter().enumerate() {
        let Line::Put(Put { address, file, content_type, .. }) = change else { continue };
        refuse_own(file, "upload")?;
        let size = tokio::fs::metadata(file).await.map_err(Failure::local(describe_upload(file)))?.len();
        let target =
            UploadTarget { path: address.path.clone(), content_type: content_type.clone(), size: Some(size) };
        let branch = (address.repository.clone(), address.reference.clone());
        branches.entry(branch).or_default().push((index, size, target));
    }
    let mut calls = Vec::new();
    for ((repository, branch), puts) in &branches {
        for puts in puts.chunks(ADDRESSES_PER_CALL) {
            let targets = puts.iter().map(|(.., target)| target.clone()).collect();
            calls.push(client.create_uploads(repository, branch, targets));
        }
    }
    let uploads: Vec<Vec<Upload>> = stream::iter(calls).buffered(CALLS_AT_ONCE).try_collect().await?;
    let puts = branches.into_values().flatten().zip(uploads.into_iter().flatten());
    Ok(puts.map(|((index, size, _), upload)| (index, (size, upload))).collect())
}

fn describe_upload(file: &Path) -> String {
    format!("upload '{}'", file.display())
}

async fn operation(
    change: Line,
    place: Option<(u64, Upload)>,
    client: &Client,
    limit: &TransferLimit,
) -> Result<((&'static str, BranchObjectAddress), ApplyStep), Failure> {
    let op = change.op();
    let (address, operation) = match change {
        Line::Put(put) => {
            Box::pin(upload(put, place.expect("each put has an address"), client, limit)).await?
        }
        Line::Delete(address, removal) => (address, Operation::Delete(removal)),
        Line::Copy(address, copy) => (address, Operation::Copy(copy)),
        Line::Attr(address, edit) => return Ok(((op, address), ApplyStep::Attributes(edit))),
        Line::Check(..) | Line::Match(_) => unreachable!("checks are no operations"),
    };
    let (repository, branch) = (address.repository.clone(), address.reference.clone());
    Ok(((op, address), ApplyStep::Object(ApplyOperation { repository, branch, operation })))
}

/// Uploads the file of a put without linking it.
async fn upload(
    put: Put,
    (size, place): (u64, Upload),
    client: &Client,
    limit: &TransferLimit,
) -> Result<(BranchObjectAddress, Operation), Failure> {
    let what = describe_upload(&put.file);
    let _permit = limit.admit(size).await;
    let file = LocalFile { path: put.file, size, follow: true };
    let opened = open(file).await.map_err(|error| error.into_failure(&what))?;
    let options = UploadOptions {
        content_type: put.content_type,
        metadata: put.metadata,
        if_absent: put.if_absent,
        if_etag: put.if_etag,
        if_generation: put.if_generation,
        progress: None,
    };
    let (repository, branch) = (&put.address.repository, &put.address.reference);
    let link = client.put(repository, branch, place, &opened.body(), &options).await?;
    Ok((put.address, Operation::Put(link)))
}

/// Result of the operation on one object.
#[derive(Serialize)]
struct AppliedView {
    op: &'static str,
    address: String,
    /// Whether the object to delete existed.
    #[serde(skip_serializing_if = "Option::is_none")]
    existed: Option<bool>,
    /// Checksum of the object that was put or copied.
    #[serde(skip_serializing_if = "Option::is_none")]
    etag: Option<String>,
}

impl AppliedView {
    fn new(op: &'static str, address: &BranchObjectAddress, result: &ApplyResult) -> Self {
        let address = address.to_string();
        match result {
            ApplyResult::Put(object) => {
                Self { op, address, existed: None, etag: Some(object.entry.checksum.clone()) }
            }
            ApplyResult::Deleted(existed) => Self { op, address, existed: Some(*existed), etag: None },
        }
    }
}

impl fmt::Display for AppliedView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let done = match (self.op, self.existed) {
            ("put", _) => "put",
            ("copy", _) => "copied to",
            ("attr", _) => "changed attributes of",
            (_, Some(false)) => "nothing to delete at",
            _ => "deleted",
        };
        write!(f, "{done} {}", Plain(&self.address))
    }
}
