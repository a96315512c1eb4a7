//! `put`: uploading files as objects.

mod several;
mod single;
mod sources;

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::{Path, PathBuf};

use braid_client::{Client, UploadOptions};
use braid_types::{ObjectPath, PathPrefix, RefExpression, check_downloadable, limits};
use clap::Args;
use tokio::task::spawn_blocking;

use crate::address::{BranchTreeAddress, directory};
use crate::arguments::{Pair, etag, map, pair};
use crate::commands::filters::Filters;
use crate::commands::unmatched::warn_of_hiding_object;
use crate::console::Console;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::text::Size;
use crate::transfer::{
    GitIgnored, Meter, Outcome, Parallel, Selection, Sending, Skip, Tally, UploadLog, git_bytes,
    has_no_files, object_paths, send_all, surplus_objects,
};

/// Arguments of `put`.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  braid put a.csv braid://lake/main/data/a.csv
  braid put a.csv b.csv braid://lake/main/data/
  braid put data braid://lake/main/data/ --parallel 32
  braid put data braid://lake/main/data/ --changed
  braid put data braid://lake/main/data/ --changed --delete --dry-run
  braid put data braid://lake/main/data/ --exclude '*' --include '*.csv'
  gzip -c a.csv | braid put - braid://lake/main/data/a.csv.gz
  braid put a.csv braid://lake/main/data/a.csv --if-absent

A file keeps its name if the target is a directory, or ends in a slash; several files need such a target. The contents of a folder go
into the target, so a folder must be the only source: write `out`, not `out/*`.

A folder is uploaded with everything in it, in transactions of up to 128 files. Files that cannot be uploaded are listed, the
others are uploaded, and the exit code is 3. That includes symlinks, unless they are ignored or --follow is given. Braid's own files
are skipped: link files, a server's data folder, and working copies below the folder.

--changed and --if-absent skip files before their data is sent: use them to continue an interrupted upload. --changed compares size and
checksum, not content type or metadata.

--delete then deletes the directory's objects that have no file in the folder, unless an upload failed. What patterns or `.braidignore`
leave out is not deleted.

Patterns work as with `aws s3`: they are compared with the path of a file in the folder, `*` matches slashes too, and the last one that
matches decides. A name without wildcards also excludes the folder of that name. A file `.braidignore` in a folder, with the syntax of
.gitignore, leaves files out of every upload, also if they are named as sources. A `.gitignore` does not: its matches are named first,
and on a terminal you are asked, unless the folder has a `.braidignore`.")]
pub struct Put {
    /// Files or folders to upload; `-` reads standard input
    #[arg(value_name = "SOURCE", required = true)]
    sources: Vec<PathBuf>,

    /// braid://repository/branch/path of the object or the directory
    target: BranchTreeAddress,

    /// Accepted for compatibility; folders are always recursive
    #[arg(long, short)]
    recursive: bool,

    /// Follow symbolic links in a folder
    #[arg(long)]
    follow: bool,

    /// Upload the named sources even if a `.braidignore` above them leaves them out
    #[arg(long)]
    allow_ignored: bool,

    #[command(flatten)]
    filters: Filters,

    #[command(flatten)]
    parallel: Parallel,

    /// MIME type of the objects [default: by the name of each file]
    #[arg(long, value_name = "TYPE", allow_hyphen_values = true)]
    content_type: Option<String>,

    /// Metadata of each object (repeatable)
    #[arg(long = "meta", value_name = "KEY=VALUE", value_parser = pair, allow_hyphen_values = true)]
    metadata: Vec<Pair>,

    /// Upload only files that are new or differ in size or checksum
    #[arg(long, conflicts_with_all = ["if_absent", "if_etag", "if_generation"])]
    changed: bool,

    /// Never overwrite an object: skip these files of a folder, refuse a single file
    #[arg(long, visible_alias = "no-overwrite", conflicts_with_all = ["if_etag", "if_generation"])]
    if_absent: bool,

    /// Overwrite only an object with this etag, as `braid stat` shows it; for a single file
    #[arg(long, value_name = "ETAG", value_parser = etag)]
    if_etag: Option<String>,

    /// Overwrite only this version of an object, as `braid stat` shows it, or none if 0; for a single file
    #[arg(long, value_name = "N", conflicts_with = "if_etag")]
    if_generation: Option<u64>,

    /// Delete the objects of the directory that have no file in the folder
    #[arg(long)]
    delete: bool,

    /// Show what would be uploaded and deleted, and change nothing
    #[arg(long)]
    dry_run: bool,
}

impl Put {
    pub(crate) async fn run(self, mut session: Session<'_>) -> Result<Exit, Failure> {
        check_downloadable(self.target.path.as_str())?;
        if self.sources.len() > 1 {
            return Box::pin(self.send_several(&mut session)).await;
        }
        if self.source().as_os_str() == "-" {
            return Box::pin(self.send_stdin(&mut session)).await;
        }
        let (_, found) = self.sort_sources()?.taken.swap_remove(0);
        match found.is_dir() {
            true => Box::pin(self.send_folder(&mut session)).await,
            false => Box::pin(self.send_file(&mut session, found.len())).await,
        }
    }

    /// Returns the source of a command that has only one.
    fn source(&self) -> &Path {
        &self.sources[0]
    }

    fn selection(&self) -> Selection {
        Selection { follow: self.follow, ignore_files: true, filter: self.filters.filter().clone() }
    }

    async fn send_folder(self, session: &mut Session<'_>) -> Result<Exit, Failure> {
        self.refuse_for_a_folder()?;
        self.check_branch(&session.client).await?;
        let prefix = directory(&self.target.path)?;
        let selection = self.selection();
        Box::pin(self.warn_of_git(self.source(), &prefix, session)).await?;
        let meter = Meter::of_folder(session.console, self.source(), &selection);
        let mut tally = Tally::new("uploaded").dry_run(self.dry_run);
        // Listed before the upload, so that what others write meanwhile stays.
        let objects = self.deletable(&session.client, &prefix).await?;
        // A disk that is not mounted must not empty the directory.
        if !objects.is_empty() && has_no_files(self.source(), &selection) {
            return Err(Failure::Unfit(format!(
                "'{}' has no files, so nothing was deleted: `braid rm -r` deletes a whole directory",
                self.source().display()
            )));
        }
        let sending = self.sending(&session.client, meter);
        if !self.dry_run {
            self.prepare_for_interrupt(session, &sending.log);
        }
        let sent = send_all(&sending, self.source(), &selection, &prefix, &mut tally, session.console).await;
        if sent.is_err() {
            tally.break_off(session.console);
        }
        sent?;
        if self.delete && tally.failed() > 0 {
            session.console.note("nothing is deleted, because some files failed");
        } else if self.delete {
            let folder = self.source().to_owned();
            let surplus = spawn_blocking(move || surplus_objects(&folder, &selection, objects)).await;
            let surplus = surplus.map_err(io::Error::other).map_err(Failure::local("list files"))?;
            self.delete_all(&prefix, surplus, &mut tally, session).await?;
        }
        self.filters.warn_of_unmatched(session.console);
        warn_of_hiding_object(&self.target.read()?, session).await;
        tally.finish(session.console).await
    }

    /// Names the files of `folder` that Git would not take, and asks on a terminal before those that a `.gitignore` names go to `prefix`.
    async fn warn_of_git(
        &self,
        folder: &Path,
        prefix: &PathPrefix,
        session: &mut Session<'_>,
    ) -> Result<(), Failure> {
        let selection = self.selection();
        note_git(folder, &selection, session.console).await;
        let sending = self.sending(&session.client, Meter::hidden());
        match GitIgnored::of_upload(&sending, folder, &selection, prefix).await? {
            Some(found) => found.confirm(self.dry_run, session).await,
            None => Ok(()),
        }
    }

    /// Fails if there is no such branch. Without a dry run, the first upload tells that.
    async fn check_branch(&self, client: &Client) -> Result<(), Failure> {
        if self.dry_run {
            client.get_branch(&self.target.repository, &self.target.reference).await?;
        }
        Ok(())
    }

    /// Returns the objects that `--delete` looks at.
    async fn deletable(&self, client: &Client, prefix: &PathPrefix) -> Result<BTreeSet<String>, Failure> {
        let (repository, branch) = (&self.target.repository, &self.target.reference);
        if !self.delete {
            return Ok(BTreeSet::new());
        }
        Ok(object_paths(client, repository, &RefExpression::parse(branch.as_str())?, prefix).await?)
    }

    async fn delete_all(
        &self,
        prefix: &PathPrefix,
        paths: BTreeSet<String>,
        tally: &mut Tally,
        session: &mut Session<'_>,
    ) -> Result<(), Failure> {
        let paths = paths.into_iter().map(|path| ObjectPath::existing(format!("{prefix}{path}")));
        for paths in paths.collect::<Result<Vec<_>, _>>()?.chunks(limits::PAGE_ITEMS) {
            if !self.dry_run {
                let (repository, branch) = (&self.target.repository, &self.target.reference);
                session.client.delete_objects(repository, branch, paths.to_vec()).await?;
            }
            for path in paths {
                tally.take(Outcome::Deleted { path: path.to_string() }, session.console).await?;
            }
        }
        Ok(())
    }

    /// Sets the work for an interrupt: link the uploaded files, and tell the user how to upload the rest.
    fn prepare_for_interrupt(&self, session: &Session<'_>, log: &UploadLog) {
        let (client, words) = (session.client.clone(), session.words.clone());
        let (repository, branch) = (self.target.repository.clone(), self.target.reference.clone());
        let (linked, log) = (log.linked.clone(), log.clone());
        session
            .on_interrupt
            .set_with_advice(async move { log.link_rest(&client, &repository, &branch).await }, move || {
                linked.advice("uploaded", &words)
            });
    }

    fn refuse_for_a_folder(&self) -> Result<(), Failure> {
        let given =
            [("--if-etag", self.if_etag.is_some()), ("--if-generation", self.if_generation.is_some())];
        match given.into_iter().find(|(_, given)| *given) {
            None => Ok(()),
            Some((option, _)) => {
                let shown = self.source().display();
                Err(Failure::Usage(format!("{option} is for a single file, and '{shown}' is a folder")))
            }
        }
    }

    fn sending(&self, client: &Client, meter: Meter) -> Sending<'_> {
        let options = UploadOptions {
            content_type: String::new(),
            metadata: map(self.metadata.clone()),
            if_absent: self.if_absent,
            if_etag: self.if_etag.clone(),
            if_generation: self.if_generation,
            progress: None,
        };
        let skip = match (self.changed, self.if_absent) {
            (true, _) => Skip::Unchanged,
            (_, true) => Skip::Present,
            _ => Skip::Nothing,
        };
        let limit = self.parallel.limit();
        Sending {
            client: client.limited_by(&limit),
            repository: &self.target.repository,
            branch: &self.target.reference,
            content_type: self.content_type.clone(),
            options,
            attributes: BTreeMap::new(),
            dry_run: self.dry_run,
            skip,
            notes_times: false,
            meter,
            limit,
            log: UploadLog::default(),
        }
    }
}

/// Warns, before the upload starts, if the folder's Git repository is included.
async fn note_git(folder: &Path, selection: &Selection, console: &mut Console) {
    let (path, selection) = (folder.to_owned(), selection.clone());
    if let Ok(Some(bytes)) = spawn_blocking(move || git_bytes(&path, &selection)).await {
        let (shown, size) = (folder.display(), Size(bytes));
        console.note(format_args!("'{shown}' includes .git/ ({size}); --exclude .git leaves it out"));
    }
}
