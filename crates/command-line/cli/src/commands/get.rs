//! `get`: downloading objects as files.

use std::collections::BTreeSet;
use std::future::ready;
use std::io;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use braid_client::{Client, Download};
use braid_types::{Code, CommitId, Error, ObjectPath, PathPrefix, Random, Time};
use clap::Args;
use tokio::task::spawn_blocking;

use crate::address::{ObjectAddress, TreeAddress, directory};
use crate::commands::cat::print;
use crate::commands::filters::Filters;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::transfer::{
    Fetching, LocalName, Meter, Outcome, OwnFiles, Parallel, Refusal, Selection, Tally, Target, Transferred,
    WalkedEntry, fetch_all, fetch_one, is_symlink, is_unchanged, object_paths, refuse_own, surplus_files,
};

/// Arguments of `get`.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  braid get braid://lake/main/data/a.csv
  braid get braid://lake/main/data/a.csv b.csv
  braid get braid://lake/main/data/a.csv -
  braid get braid://lake/v1.0/data/ data --parallel 32
  braid get braid://lake/main/data/ data --changed
  braid get braid://lake/main/data/ data --changed --delete --dry-run
  braid get braid://lake/main/data/ data --exclude '*' --include '*.csv'

A path that ends in a slash, or at which there is no object, is a directory, and so is every path with -r. Files appear when
they are complete; files of the same name are replaced. Empty objects whose names end in a slash become folders. Nothing is written
outside of the target folder: objects whose names cannot be file names are listed, the others are downloaded, and the exit code is 3.
So are lakectl's symlinks, and objects that would land in a server's data folder or in a working copy below the target. Link files
are skipped.

--changed leaves files alone that are there with the same size and checksum: use it to continue an interrupted download. A file of
8 MiB or more goes on where it stopped, with or without that option.

--delete first deletes the folder's files that have no object in the directory. Symlinks, `.git`, Braid's own files and what
patterns or `.braidignore` leave out are not deleted, and nothing is if the directory is empty.

Patterns work as with `aws s3`: they are compared with the path of an object below the directory, `*` matches slashes too, and the last
one that matches decides. A name without wildcards also excludes the folder of that name.")]
pub struct Get {
    /// braid://repository/ref/path of an object, or braid://repository/ref/directory/
    source: TreeAddress,

    /// File or folder to write; `-` is standard output
    #[arg(default_value = ".")]
    target: PathBuf,

    /// Treat the path as a directory
    #[arg(long, short)]
    recursive: bool,

    /// Download only files that are missing or differ in size or checksum
    #[arg(long)]
    changed: bool,

    #[command(flatten)]
    filters: Filters,

    #[command(flatten)]
    parallel: Parallel,

    /// Delete the files of the folder that have no object in the directory; the folder must be named
    #[arg(long, requires = "target")]
    delete: bool,

    /// Show what would be downloaded and deleted, and change nothing
    #[arg(long)]
    dry_run: bool,

    /// Read from workers that cache data; from the object store where none does, or one fails
    #[arg(long)]
    cached: bool,

    /// Zone of this machine: workers there are preferred
    #[arg(long, value_name = "ZONE", requires = "cached")]
    zone: Option<String>,
}

impl Get {
    pub(crate) async fn run(self, mut session: Session<'_>) -> Result<Exit, Failure> {
        if self.cached {
            session.client = session.client.preferring_cache();
        }
        if let Some(zone) = &self.zone {
            session.client = session.client.in_zone(zone)?;
        }
        let is_directory = self.recursive || self.source.is_written_as_directory();
        if self.target.as_os_str() == "-" {
            if self.delete || self.dry_run {
                return Err(Failure::Usage(
                    "--delete and --dry-run are for files, and '-' is standard output".into(),
                ));
            }
            return print(&self.object(is_directory)?, session).await;
        }
        if is_directory {
            return self.fetch_directory(&mut session, None).await;
        }
        let object = self.object(false)?;
        let found =
            session.client.get_download_url(&object.repository, &object.reference, &object.path).await;
        match found {
            Ok(download) => Box::pin(self.fetch_object(&mut session, download)).await,
            Err(error) if self.source.may_be_directory(&error, &session.client).await => {
                self.fetch_directory(&mut session, Some(error)).await
            }
            Err(error) => Err(error.into()),
        }
    }

    fn object(&self, is_directory: bool) -> Result<ObjectAddress, Failure> {
        let TreeAddress { repository, reference, path } = self.source.clone();
        if is_directory {
            return Err(Failure::Usage(format!(
                "'{}' is a directory, and '-' takes one object",
                self.source
            )));
        }
        Ok(ObjectAddress { repository, reference, path: ObjectPath::existing(path.as_str())? })
    }

    async fn fetch_object(self, session: &mut Session<'_>, download: Download) -> Result<Exit, Failure> {
        let path = download.object.path.as_str().to_owned();
        if self.delete {
            let source = &self.source;
            return Err(Failure::Usage(format!("--delete is for directories, and '{source}' is an object")));
        }
        if is_symlink(&download.object.entry) {
            return Err(Failure::Unfit(format!("cannot download '{path}': {}", Refusal::Symlink)));
        }
        let (target, name) = place(&self.target, &path)?;
        if self.changed && is_unchanged(&target, &name, &download.object).await {
            session.console.report(&Outcome::present(&path, "unchanged")).await?;
            return Ok(Exit::Done);
        }
        if self.dry_run {
            let fetched = Outcome::Done { path, size: download.object.entry.size };
            session.console.show(&fetched.planned("download")).await?;
            return Ok(Exit::Done);
        }
        let meter = Meter::start(session.console, Some(download.object.entry.size));
        let fetching = self.fetching(&session.client, &*session.random, session.clock.now(), meter);
        let what = format!("download '{path}'");
        let fetched = fetch_one(&fetching, &target, name, download).await;
        let size = fetched.map_err(|error| error.into_failure(&what))?;
        session.console.bar.finish_and_clear();
        fetching.meter.note_resumed(session.console);
        target.report_held(|_| false, session.console);
        session.console.report(&Outcome::Done { path, size }).await?;
        Ok(Exit::Done)
    }

    /// Downloads everything in the directory.
    ///
    /// # Errors
    /// If the directory is empty: `missing`, the error of an earlier object lookup, if there was one.
    async fn fetch_directory(
        self,
        session: &mut Session<'_>,
        missing: Option<Error>,
    ) -> Result<Exit, Failure> {
        let prefix = directory(&self.source.path)?;
        refuse_own(&self.target, "download to")?;
        let target = match self.dry_run {
            true => self.target.exists().then(|| Target::existing(&self.target)).transpose()?,
            false => Some(Target::created(&self.target)?),
        };
        let reference = session.client.pin(&self.source.repository, &self.source.reference, &prefix).await?;
        let meter = Meter::start(session.console, None);
        let mut tally = Tally::new("downloaded").dry_run(self.dry_run);
        let mut spared = Arc::default();
        if let Some(target) = target.as_ref().filter(|_| self.delete) {
            spared =
                Arc::new(object_paths(&session.client, &self.source.repository, &reference, &prefix).await?);
            self.delete_surplus(Arc::clone(&spared), target, &mut tally, session).await?;
        }
        let fetching = Fetching {
            reference,
            ..self.fetching(&session.client, &*session.random, session.clock.now(), meter)
        };
        let (transferred, words) = (fetching.transferred.clone(), session.words.clone());
        if !self.dry_run {
            session.on_interrupt.set_with_advice(ready(()), move || transferred.advice("downloaded", &words));
        }
        let into = (target.as_ref(), OwnFiles::below(&self.target));
        let fetched = fetch_all(&fetching, &prefix, into, self.parallel, &mut tally, session.console).await;
        if let Some(target) = &target {
            target.report_held(|_| false, session.console);
        }
        if fetched.is_err() {
            tally.break_off(session.console);
        }
        if !fetched? {
            return Err(missing.unwrap_or_else(|| nothing(&self.source)).into());
        }
        self.check_still_there(&spared, &fetching, &prefix).await?;
        self.filters.warn_of_unmatched(session.console);
        tally.finish(session.console).await
    }

    /// Fails if the folder may have kept the file of an object that was gone when the download began. The deletions and the download
    /// each read a state of their own, unless they read a commit.
    async fn check_still_there(
        &self,
        spared: &BTreeSet<String>,
        fetching: &Fetching<'_>,
        prefix: &PathPrefix,
    ) -> Result<(), Failure> {
        if spared.is_empty() || fetching.reference.text().parse::<CommitId>().is_ok() {
            return Ok(());
        }
        let objects = object_paths(fetching.client, fetching.repository, &fetching.reference, prefix).await?;
        let Some(gone) = spared.difference(&objects).next() else { return Ok(()) };
        Err(Failure::Unfit(format!(
            "'{gone}' was deleted from '{}' during the download, and the folder may still have it: run the command again",
            self.source
        )))
    }

    /// Deletes the files that have no object. This comes before the download, because such a file may be in
    /// the way of a folder, or have an object's name in another letter case.
    async fn delete_surplus(
        &self,
        objects: Arc<BTreeSet<String>>,
        target: &Target,
        tally: &mut Tally,
        session: &mut Session<'_>,
    ) -> Result<(), Failure> {
        // A misspelt directory must not empty the folder.
        if objects.is_empty() {
            return Err(nothing(&self.source).into());
        }
        let selection =
            Selection { follow: false, ignore_files: true, filter: self.filters.filter().clone() };
        let folder = self.target.clone();
        let surplus = spawn_blocking(move || surplus_files(&folder, &selection, &objects)).await;
        for found in surplus.map_err(io::Error::other).map_err(Failure::local("list files"))? {
            let outcome = match found {
                WalkedEntry::File(path, _) if self.dry_run => Outcome::Deleted { path },
                WalkedEntry::File(path, _) => match target.delete(&path) {
                    Ok(()) => Outcome::Deleted { path },
                    Err(error) => Outcome::Failed { path, reason: format!("it cannot be deleted: {error}") },
                },
                WalkedEntry::Skipped { path, reason } => {
                    Outcome::Skipped { path, reason: reason.to_string() }
                }
                WalkedEntry::Unfit { path, reason } => Outcome::Skipped { path, reason },
            };
            tally.take(outcome, session.console).await?;
        }
        Ok(())
    }

    fn fetching<'a>(
        &'a self,
        client: &'a Client,
        random: &'a dyn Random,
        now: Time,
        meter: Meter,
    ) -> Fetching<'a> {
        let (repository, reference) = (&self.source.repository, self.source.reference.clone());
        let (filter, changed, dry_run) = (self.filters.filter(), self.changed, self.dry_run);
        let transferred = Transferred::default();
        Fetching { client, repository, reference, random, now, filter, changed, dry_run, meter, transferred }
    }
}

fn nothing(source: &TreeAddress) -> Error {
    let message = format!("there is nothing under '{source}'");
    Error::new(Code::ObjectNotFound, source.path.as_str(), message)
}

/// Returns the folder and file name for the single object at `path`. If `target` is a folder, the file is
/// named after the last component of `path`.
fn place(target: &Path, path: &str) -> Result<(Target, LocalName), Failure> {
    if target.is_dir() || target.as_os_str().as_bytes().ends_with(b"/") {
        let last = path.rsplit('/').next().unwrap_or(path);
        let name = LocalName::new(last).map_err(|refusal| {
            Failure::Unfit(format!("cannot download '{path}' into a folder: {refusal}"))
        })?;
        refuse_own(&target.join(last), "download to")?;
        return Ok((Target::existing(target)?, name));
    }
    let Some(file) = target.file_name() else {
        return Err(Failure::Usage(format!("'{}' is not a valid file name", target.display())));
    };
    refuse_own(target, "download to")?;
    let folder = target.parent().filter(|folder| !folder.as_os_str().is_empty()).unwrap_or(Path::new("."));
    Ok((Target::existing(folder)?, LocalName { folders: Vec::new(), file: file.to_owned() }))
}
