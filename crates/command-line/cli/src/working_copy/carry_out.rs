//! Applying a plan to a folder.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, SystemTime, UNIX_EPOCH};
use std::{fs, io};

use braid_client::{Client, Download, StreamDownloads, TransferLimit};
use braid_types::{Code, CommitId, Error, ObjectPath, Random, Reason, RefExpression, Time};
use futures::stream::{self, BoxStream, StreamExt, TryStreamExt};
use walkdir::WalkDir;

use crate::console::Console;
use crate::failure::Failure;
use crate::transfer::{
    LocalName, Meter, Outcome, Parallel, Partial, Tally, Target, TransferError, fetch_partial, is_disposable,
    next_after_flush,
};
use crate::working_copy::WorkingCopy;
use crate::working_copy::index::Rows;
use crate::working_copy::link::Source;
use crate::working_copy::plan::Plan;
use crate::working_copy::remote::{is_few, named};
use crate::working_copy::reuse::Reuse;
use crate::working_copy::sealed::Seal;
use crate::working_copy::stamp::Stamp;
use crate::working_copy::stock::{LocalOrigin, LocalSource};
use crate::working_copy::version::Version;

/// Number of files that are read for the cache while an earlier one is deleted.
const READ_AHEAD: usize = 16;

/// A step that was taken. It is reported before an interrupt can come.
pub(crate) enum Done {
    Deleted(String),
    /// The file was written, and has this stamp.
    Fetched(String, Stamp),
    /// The disk does not take the file's name, or its data is erased.
    Refused(String),
}

/// A file that was written.
struct WrittenFile {
    stamp: Stamp,
    /// Whether its data came from a local file.
    is_reused: bool,
}

/// A path of the folder with its download, or with the reason why it has none.
type Wanted = (String, Result<Download, Error>);

/// Applies plans to a folder.
pub(crate) struct PlanExecutor<'a> {
    client: Client,
    random: Arc<dyn Random>,
    /// The time at which the update began.
    now: Time,
    folder: PathBuf,
    target: Target,
    source: Source,
    /// The commit whose objects are fetched.
    commit: RefExpression,
    /// Stamps of the files that the plan has seen. No other file is replaced or deleted.
    known: &'a BTreeMap<String, Stamp>,
    /// Inodes that lost a name, which changes the ctime of their other hard links.
    unlinked: Mutex<BTreeSet<u64>>,
    limit: TransferLimit,
    /// Whether an erased object counts as absent, and not as a failure.
    leaves_out_erased: bool,
}

impl<'a> PlanExecutor<'a> {
    pub(crate) fn new(
        copy: &WorkingCopy,
        commit: CommitId,
        known: &'a BTreeMap<String, Stamp>,
        parallel: Parallel,
    ) -> Result<Self, Failure> {
        let limit = parallel.limit();
        Ok(Self {
            client: copy.client.limited_by(&limit),
            random: copy.random.clone(),
            now: copy.clock.now(),
            folder: copy.folder.clone(),
            target: Target::existing(&copy.folder)?,
            source: copy.link.source.clone(),
            commit: named(&commit)?,
            known,
            unlinked: Mutex::default(),
            limit,
            leaves_out_erased: false,
        })
    }

    /// Lets an update finish without erased objects. A file that one of them would replace is deleted.
    pub(crate) fn leaving_out_erased(self) -> Self {
        Self { leaves_out_erased: true, ..self }
    }

    /// Deletes files, then writes the others, and passes each step to `record`. A failure at one path is
    /// counted and printed, and does not stop the rest.
    ///
    /// # Errors
    /// An error that affects all files.
    pub(crate) async fn carry_out(
        &self,
        plan: &Plan,
        mut reuse: Reuse,
        mut record: impl FnMut(Done),
        tally: &mut Tally,
        console: &mut Console,
    ) -> Result<(), Failure> {
        let meter = Meter::start(console, Some(plan.fetch.values().map(|version| version.size).sum()));
        let intake = &reuse.intake.clone();
        let leaving =
            stream::iter(&plan.delete).map(|path| async move { (path, intake.prepare(path).await) });
        let mut leaving = leaving.buffered(READ_AHEAD);
        while let Some((path, cached)) = leaving.next().await {
            match reuse.give_up(path, cached.as_deref(), |to| self.delete(path, to)) {
                Ok(()) => record(Done::Deleted(path.clone())),
                Err(error) => tally.take(Outcome::of(path, Err(error))?, console).await?,
            }
        }
        plan.clear.iter().for_each(|folder| self.clear(folder, plan));
        let fetched = self.downloads(plan).map(|wanted| async {
            let (path, download) = wanted?;
            let fetched = match download {
                Ok(download) => Box::pin(self.fetch(&path, download, &reuse, &meter)).await,
                Err(error) => Err(error.into()),
            };
            Ok::<_, Failure>((path, fetched))
        });
        let mut fetched = fetched.buffer_unordered(self.limit.most_files());
        while let Some((path, fetched)) = next_after_flush(&mut fetched, console).await?.transpose()? {
            meter.note_resumed(console);
            if let Ok(WrittenFile { stamp, .. }) = &fetched {
                record(Done::Fetched(path.clone(), *stamp));
            }
            let outcome = match fetched {
                Err(error) if error.is_about_the_name() => {
                    record(Done::Refused(path.clone()));
                    Outcome::Skipped { path, reason: "this disk does not take its name".to_owned() }
                }
                Err(TransferError::File(Failure::Service(error)))
                    if self.leaves_out_erased && error.reason() == Some(Reason::Erased) =>
                {
                    self.leave_out(path, &error, &mut record)?
                }
                Ok(WrittenFile { stamp, is_reused: true }) => Outcome::Reused { path, size: stamp.size },
                fetched => Outcome::of(path, fetched.map(|written| written.stamp.size))?,
            };
            tally.take_buffered(outcome, console).await?;
        }
        meter.finish();
        Ok(())
    }

    /// Warns of the files without a row that are held back because the steps have changed ignore files.
    pub(crate) fn report_held(&self, rows: &Rows, console: &mut Console) {
        self.target.report_held(|path| rows.contains_key(path), console);
    }

    /// Deletes a file, or moves it `to` a place outside of the folder's data.
    fn delete(&self, path: &str, to: Option<&Path>) -> Result<(), TransferError> {
        self.check_unchanged(path)?;
        Ok(self.target.remove(path, to)?)
    }

    fn leave_out(
        &self,
        path: String,
        erased: &Error,
        mut record: impl FnMut(Done),
    ) -> Result<Outcome, Failure> {
        if self.known.contains_key(&path)
            && let Err(error) = self.delete(&path, None)
        {
            return Outcome::of(path, Err(error));
        }
        record(Done::Deleted(path.clone()));
        record(Done::Refused(path.clone()));
        Ok(Outcome::Skipped { path, reason: erased.to_string() })
    }

    /// Removes a folder that has nothing left but folders and disposable files. If that fails, so does the
    /// download that it is in the way of.
    fn clear(&self, folder: &str, plan: &Plan) {
        let entries = WalkDir::new(self.folder.join(folder)).follow_root_links(false).contents_first(true);
        for entry in entries.into_iter().flatten() {
            let path = entry.path().strip_prefix(&self.folder).unwrap_or(entry.path());
            // The plan has a name that is not UTF-8 in a form by which it cannot be deleted.
            let is_given_up =
                path.to_str().map_or_else(|| plan.delete.contains(&*path.to_string_lossy()), is_disposable);
            if entry.file_type().is_dir() {
                let _ = fs::remove_dir(entry.path());
            } else if is_given_up {
                let _ = fs::remove_file(entry.path());
            }
        }
    }

    /// Returns the downloads of all files of the plan.
    fn downloads<'b>(&'b self, plan: &'b Plan) -> BoxStream<'b, Result<Wanted, Failure>> {
        let Source { repository, prefix, .. } = &self.source;
        // The directory of a partial working copy may have any number of other objects.
        if self.source.selection.is_partial() || is_few(plan.fetch.len(), self.known.len()) {
            let asked = stream::iter(plan.fetch.keys()).map(move |path| async move {
                let object = ObjectPath::existing(format!("{prefix}{path}"))?;
                match self.client.get_download_url(repository, &self.commit, &object).await {
                    Err(error) if !is_about_the_data(&error, &object) => Err(Failure::from(error)),
                    download => Ok((path.clone(), download)),
                }
            });
            return asked.buffered(self.limit.most_files()).boxed();
        }
        let (repository, reference, prefix) = (repository.clone(), self.commit.clone(), prefix.clone());
        let all =
            self.client.stream_downloads(StreamDownloads { repository, reference, prefix, after: None });
        let wanted =
            all.try_filter(|download| std::future::ready(plan.fetch.contains_key(self.relative(download))));
        let wanted = wanted.map_ok(move |download| (self.relative(&download).to_owned(), Ok(download)));
        wanted.map_err(|error: Error| error.into()).boxed()
    }

    fn relative<'b>(&self, download: &'b Download) -> &'b str {
        let path = download.object.path.as_str();
        path.strip_prefix(self.source.prefix.as_str()).unwrap_or(path)
    }

    /// Writes a file, with local data or else a download, and sets its modification time to that of its object.
    async fn fetch(
        &self,
        path: &str,
        download: Download,
        reuse: &Reuse,
        meter: &Meter,
    ) -> Result<WrittenFile, TransferError> {
        let (version, address) = (Version::of(&download.object.entry), download.object.entry.address.clone());
        let name = LocalName::new(path).map_err(TransferError::file)?;
        // The claim comes first: one that waited with a permit could keep the file that it waits for from getting one.
        let mut claim = reuse.claim(&download).await;
        let _permit = self.limit.admit(version.size).await;
        let mut reused = None;
        for source in std::mem::take(&mut claim.sources) {
            if reused.is_none() {
                reused = Box::pin(reuse.take(source, &download.object, (&self.target, &name))).await;
            }
        }
        let (is_reused, from) = (reused.is_some(), (&self.client, &self.source.repository, &self.commit));
        let partial = match reused {
            Some(partial) => {
                meter.advance(version.size);
                partial
            }
            None => {
                fetch_partial(from, download, (&self.target, name), &*self.random, self.now, meter).await?
            }
        };
        partial.file().set_modified(time(version.modified)).map_err(TransferError::file)?;
        let cached = reuse.intake.prepare(path).await;
        let stamp = self.replace(path, partial, cached.as_deref())?;
        claim.offer(|| LocalSource {
            path: self.folder.join(path),
            seal: Seal::Stamp(stamp),
            origin: LocalOrigin::Address(address),
            is_spare: false,
        });
        Ok(WrittenFile { stamp, is_reused })
    }

    /// Gives a new file its name. The old one gets the name `cached`, by a link, so that its path is never empty.
    fn replace(&self, path: &str, partial: Partial, cached: Option<&Path>) -> Result<Stamp, TransferError> {
        let file = self.folder.join(path);
        self.check_unchanged(path)?;
        let linked = cached.filter(|cached| fs::hard_link(&file, cached).is_ok());
        partial.keep_now().inspect_err(|_| drop(linked.map(fs::remove_file)))?;
        Ok(Stamp::of(&fs::symlink_metadata(&file)?))
    }

    /// Refuses to replace or delete a file that changed since the plan was made, even if the plan is forced.
    fn check_unchanged(&self, path: &str) -> Result<(), TransferError> {
        let found = match fs::symlink_metadata(self.folder.join(path)) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(()),
            found => Stamp::of(&found?),
        };
        let is_other_link = !self.unlinked.lock().unwrap_or_else(PoisonError::into_inner).insert(found.inode);
        let is_known = |known: &Stamp| {
            *known == found || (is_other_link && Stamp { touched: found.touched, ..*known } == found)
        };
        match self.known.get(path).is_some_and(is_known) {
            true => Ok(()),
            false => Err(TransferError::file("it was changed in the meantime")),
        }
    }
}

fn time(seconds: i64) -> SystemTime {
    let distance = Duration::from_secs(seconds.unsigned_abs());
    let time = if seconds < 0 { UNIX_EPOCH.checked_sub(distance) } else { UNIX_EPOCH.checked_add(distance) };
    time.unwrap_or(UNIX_EPOCH)
}

/// Returns whether an error concerns only this object: its data is erased, or the bucket denies it to the server.
fn is_about_the_data(error: &Error, object: &ObjectPath) -> bool {
    let is_denied = error.code() == Code::PermissionDenied && error.subject() == object.as_str();
    is_denied || error.reason() == Some(Reason::Erased)
}
