//! Outcomes of single files, and their totals.

use std::fmt;

use futures::{FutureExt, Stream, StreamExt};
use serde::Serialize;

use crate::console::Console;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::options::OutputFormat;
use crate::text::{Count, Plain, Size};
use crate::transfer::TransferError;

/// The outcome of one file.
#[derive(Debug, PartialEq, Eq, Serialize)]
#[serde(tag = "outcome", rename_all = "snake_case")]
pub(crate) enum Outcome {
    /// It was transferred. A path that ends in a slash is a folder.
    Done { path: String, size: u64 },
    /// The server copied it from an object with the same data.
    Copied { path: String, size: u64 },
    /// It was written with data that this machine already had.
    Reused { path: String, size: u64 },
    /// It was skipped at the user's request.
    Skipped { path: String, reason: String },
    /// It was skipped because it already exists. Text output shows only the number of these.
    #[serde(rename = "skipped")]
    Present { path: String, reason: &'static str },
    /// It was not transferred.
    Failed { path: String, reason: String },
    /// It was deleted, because the source lacks it.
    Deleted { path: String },
    /// A dry run would `upload`, `download`, `reuse`, `copy`, `merge` or `delete` it.
    Planned {
        action: &'static str,
        path: String,
        #[serde(skip_serializing_if = "Option::is_none")]
        size: Option<u64>,
    },
}

impl Outcome {
    /// Returns the outcome of a file that already exists.
    pub(crate) fn present(path: &str, reason: &'static str) -> Self {
        Self::Present { path: path.to_owned(), reason }
    }

    /// Returns the outcome as a dry run shows it. `action` is `upload` or `download`.
    pub(crate) fn planned(self, action: &'static str) -> Self {
        match self {
            Self::Done { path, size } => Self::Planned { action, path, size: Some(size) },
            Self::Copied { path, size } => Self::Planned { action: "copy", path, size: Some(size) },
            Self::Reused { path, size } => Self::Planned { action: "reuse", path, size: Some(size) },
            Self::Deleted { path } => Self::Planned { action: "delete", path, size: None },
            other => other,
        }
    }

    /// Returns the outcome for the file at `path`, whose transfer `ended` with its size or with an error.
    ///
    /// # Errors
    /// An error that affects all files.
    pub(crate) fn of(path: impl Into<String>, ended: Result<u64, TransferError>) -> Result<Self, Failure> {
        let path = path.into();
        match ended {
            Ok(size) => Ok(Self::Done { path, size }),
            Err(TransferError::File(reason)) => Ok(Self::Failed { path, reason: reason.to_string() }),
            Err(TransferError::All(failure)) => Err(failure),
        }
    }
}

impl fmt::Display for Outcome {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Done { path, .. } if path.ends_with('/') => write!(f, "{} (folder)", Plain(path)),
            Self::Done { path, size } => write!(f, "{} ({})", Plain(path), Size(*size)),
            Self::Copied { path, size } => write!(f, "copied: {} ({})", Plain(path), Size(*size)),
            Self::Reused { path, size } => write!(f, "{} ({}, reused)", Plain(path), Size(*size)),
            Self::Present { path, reason } => write!(f, "skipped: {}: {reason}", Plain(path)),
            Self::Skipped { path, reason } => write!(f, "skipped: {}: {}", Plain(path), Plain(reason)),
            Self::Failed { path, reason } => write!(f, "failed: {}: {}", Plain(path), Plain(reason)),
            Self::Deleted { path } => write!(f, "deleted: {}", Plain(path)),
            Self::Planned { action, path, size: None } => write!(f, "would {action}: {}", Plain(path)),
            Self::Planned { action, path, size: Some(size) } => {
                write!(f, "would {action}: {} ({})", Plain(path), Size(*size))
            }
        }
    }
}

/// The outcomes of all files so far.
#[derive(Debug, Serialize)]
pub(crate) struct Tally {
    /// `uploaded` or `downloaded`.
    #[serde(skip)]
    verb: &'static str,
    files: u64,
    bytes: u64,
    #[serde(skip_serializing_if = "is_zero")]
    folders: u64,
    #[serde(skip_serializing_if = "is_zero")]
    copied: u64,
    #[serde(skip_serializing_if = "is_zero")]
    copied_bytes: u64,
    reused: u64,
    skipped: u64,
    failed: u64,
    #[serde(skip_serializing_if = "is_zero")]
    deleted: u64,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    dry_run: bool,
}

fn is_zero(number: &u64) -> bool {
    *number == 0
}

#[derive(Serialize)]
struct Summary<'a> {
    summary: &'a Tally,
}

impl Tally {
    /// Creates an empty tally. `verb` is `uploaded` or `downloaded`.
    pub(crate) fn new(verb: &'static str) -> Self {
        Self {
            verb,
            files: 0,
            bytes: 0,
            folders: 0,
            copied: 0,
            copied_bytes: 0,
            reused: 0,
            skipped: 0,
            failed: 0,
            deleted: 0,
            dry_run: false,
        }
    }

    /// Sets whether outcomes are shown as what would be done.
    pub(crate) fn dry_run(self, dry_run: bool) -> Self {
        Self { dry_run, ..self }
    }

    /// Counts deletions that are not shown one by one.
    pub(crate) fn add_deleted(&mut self, count: u64) {
        self.deleted += count;
    }

    /// Returns `upload` or `download`.
    fn action(&self) -> &'static str {
        self.verb.trim_end_matches("ed")
    }

    /// Returns whether there was no file at all.
    pub(crate) fn is_empty(&self) -> bool {
        self.files + self.folders + self.copied + self.reused + self.skipped + self.failed + self.deleted == 0
    }

    /// Returns the number of files that failed.
    pub(crate) fn failed(&self) -> u64 {
        self.failed
    }

    /// Counts `outcome` and shows it: failures always, successes unless progress is drawn instead.
    pub(crate) async fn take(&mut self, outcome: Outcome, console: &mut Console) -> Result<(), Failure> {
        self.take_buffered(outcome, console).await?;
        console.flush().await
    }

    /// Like [`Self::take`], for a loop over [`next_after_flush`].
    pub(crate) async fn take_buffered(
        &mut self,
        outcome: Outcome,
        console: &mut Console,
    ) -> Result<(), Failure> {
        self.count(&outcome);
        let json = console.format == OutputFormat::Json;
        let outcome = if self.dry_run { outcome.planned(self.action()) } else { outcome };
        match &outcome {
            Outcome::Done { .. } | Outcome::Copied { .. } | Outcome::Reused { .. } if console.draws => {}
            Outcome::Done { .. }
            | Outcome::Copied { .. }
            | Outcome::Reused { .. }
            | Outcome::Deleted { .. } => console.report(&outcome).await?,
            Outcome::Planned { .. } => console.show(&outcome).await?,
            _ if json => console.show(&outcome).await?,
            Outcome::Present { .. } => {}
            Outcome::Skipped { .. } => console.note(&outcome),
            Outcome::Failed { .. } => console.say(&outcome),
        }
        Ok(())
    }

    fn count(&mut self, outcome: &Outcome) {
        match outcome {
            Outcome::Done { path, .. } if path.ends_with('/') => self.folders += 1,
            Outcome::Done { size, .. } => {
                self.files += 1;
                self.bytes += size;
            }
            Outcome::Copied { size, .. } => {
                self.copied += 1;
                self.copied_bytes += size;
            }
            Outcome::Reused { .. } => self.reused += 1,
            Outcome::Skipped { .. } | Outcome::Present { .. } => self.skipped += 1,
            Outcome::Failed { .. } => self.failed += 1,
            Outcome::Deleted { .. } => self.deleted += 1,
            Outcome::Planned { .. } => {}
        }
    }

    /// Prints the totals and returns the exit code.
    pub(crate) async fn finish(&self, console: &mut Console) -> Result<Exit, Failure> {
        console.bar.finish_and_clear();
        console.report(&Summary { summary: self }).await?;
        Ok(if self.failed == 0 { Exit::Done } else { Exit::Partial })
    }

    /// Notes how many files were transferred before the command failed.
    pub(crate) fn break_off(&self, console: &mut Console) {
        if self.files > 0 && !self.dry_run {
            console.note(format_args!("{} were {} before this failed", Count(self.files, "file"), self.verb));
        }
    }
}

/// Returns the next item. Buffered output is written before any wait, and at the end, so files that end together share one write.
pub(crate) async fn next_after_flush<S: Stream + Unpin>(
    items: &mut S,
    console: &mut Console,
) -> Result<Option<S::Item>, Failure> {
    let has_ended = match items.next().now_or_never() {
        Some(Some(item)) => return Ok(Some(item)),
        ready => ready.is_some(),
    };
    console.flush().await?;
    Ok(if has_ended { None } else { items.next().await })
}

impl fmt::Display for Summary<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let tally = self.summary;
        let (verb, deleted) = match tally.dry_run {
            true => (format!("would {}", tally.action()), "would delete"),
            false => (tally.verb.to_owned(), "deleted"),
        };
        write!(f, "{verb} {} ({})", Count(tally.files, "file"), Size(tally.bytes))?;
        if tally.folders > 0 {
            write!(f, ", {}", Count(tally.folders, "folder"))?;
        }
        if tally.copied > 0 {
            let copied = if tally.dry_run { "would copy" } else { "copied" };
            write!(f, ", {copied} {} ({}) on the server", tally.copied, Size(tally.copied_bytes))?;
        }
        if tally.reused > 0 {
            let reused = if tally.dry_run { "would reuse" } else { "reused" };
            write!(f, ", {reused} {}", tally.reused)?;
        }
        if tally.deleted > 0 {
            write!(f, ", {deleted} {}", tally.deleted)?;
        }
        if tally.skipped > 0 {
            write!(f, ", skipped {}", tally.skipped)?;
        }
        if tally.failed > 0 {
            write!(f, ", failed {}", tally.failed)?;
        }
        Ok(())
    }
}
