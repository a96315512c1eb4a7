//! `import`: adding objects that are already in a bucket to a branch.

use std::path::Path;
use std::time::Duration;

use braid_client::{
    Client, Import as Found, ImportCommit, ImportSource, ImportSourceKind, ImportStatus, StartImport,
    StartInventoryImport,
};
use braid_types::{Code, Error, ImportId, PathPrefix, RepositoryName};
use clap::Args;
use serde::Deserialize;

use crate::address::{BranchTreeAddress, directory};
use crate::arguments::{Pair, map, pair};
use crate::commands::mv::object_destination;
use crate::commands::source::{parse_objects, read_source};
use crate::console::Console;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::spinner::Spinner;
use crate::text::Count;
use crate::view::ImportView;

/// Pause before the first progress poll. Later pauses grow up to the last pause.
const FIRST_PAUSE: Duration = Duration::from_millis(20);
const LAST_PAUSE: Duration = Duration::from_millis(300);

/// Arguments of `import`.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  braid import s3://bucket/raw/ braid://lake/main/raw/ -m 'Import raw data'
  braid import s3://bucket/raw/a.csv braid://lake/main/raw/ --object
  braid import s3://bucket/raw/ braid://lake/main/raw/ --detach
  braid import s3://bucket/ braid://lake/main/ --inventory s3://…/manifest.json
  braid import --list days.jsonl braid://lake/main/events/ -m 'Import 2026'
  braid import --follow 5f0c… braid://lake/main/

No data is copied: the new paths refer to the objects in the bucket. All objects whose addresses begin with the URI are imported into
the destination directory, under what follows the URI's last slash, and replace what was there, all in one step. The name of a directory
without its slash is refused if it also matches others, as raw matches raw-private/. If no address begins with the URI, the import fails and
changes nothing, unless --allow-empty is given.

With --list, one import takes up to 1,000 prefixes. The file has a JSON object on each line, such as
{\"uri\": \"s3://bucket/2026/001/\", \"directory\": \"day=001/\"}. Each replaces only its own directory, which is below the destination.

With -m the import is committed, and the branch must have no uncommitted changes. Without -m it stays uncommitted, and the destination must
have no uncommitted uploads.

An object with the same address, size and checksum as before keeps its attributes, content type and time. If nothing has changed, no
commit is made.

The server does the work. An interrupt cancels it, except with --follow. With --detach the command prints the import's id and returns;
--follow waits for it. Do not change or delete the imported objects in the bucket.")]
pub struct Import {
    /// s3://bucket/prefix; with --list, a file or - for standard input; with --follow, the id of an import
    source: String,

    /// braid://repository/branch/directory/
    destination: BranchTreeAddress,

    /// Import a single object; the destination is its path, or a directory with a slash at the end
    #[arg(long, conflicts_with = "follow")]
    object: bool,

    /// Import all prefixes that a file names
    #[arg(long, conflicts_with_all = ["follow", "object", "inventory"])]
    list: bool,

    /// Read this manifest.json of an S3 Inventory (CSV or Parquet) instead of listing the bucket
    #[arg(long, value_name = "URI", conflicts_with_all = ["follow", "object"])]
    inventory: Option<String>,

    /// Empty the destination if no address begins with the URI, and commit even if nothing changes
    #[arg(long, conflicts_with_all = ["follow", "object"])]
    allow_empty: bool,

    /// Commit the import with this message
    #[arg(long, short, conflicts_with = "follow", allow_hyphen_values = true)]
    message: Option<String>,

    /// Metadata of the commit as key=value (repeatable)
    #[arg(long = "meta", value_name = "KEY=VALUE", value_parser = pair, requires = "message", allow_hyphen_values = true)]
    metadata: Vec<Pair>,

    /// Return as soon as the import has started
    #[arg(long)]
    detach: bool,

    /// Wait for an import that was started earlier
    #[arg(long, conflicts_with = "detach")]
    follow: bool,
}

/// A line of the file of `--list`.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct ListedPrefix {
    uri: String,
    directory: String,
}

impl Import {
    pub(crate) async fn run(self, mut session: Session<'_>) -> Result<Exit, Failure> {
        let repository = self.destination.repository.clone();
        let Self { follow, detach, .. } = self;
        let found = match follow {
            true => session.client.get_import(&repository, self.source.parse()?).await?,
            false => {
                let sources = self.read_sources(&mut session).await?;
                self.start(&session.client, sources).await?
            }
        };
        if detach {
            return report(found, session.console).await;
        }
        if !follow {
            session.on_interrupt.set(cancel(session.client.clone(), repository.clone(), found.id));
        }
        let spinner = Spinner::start(session.console);
        let ended = wait(&session.client, &repository, found, &spinner, session.console).await?;
        session.on_interrupt.clear();
        session.console.bar.finish_and_clear();
        report(ended, session.console).await
    }

    /// Returns at least one source.
    async fn read_sources(&self, session: &mut Session<'_>) -> Result<Vec<ImportSource>, Failure> {
        let (uri, path) = (self.source.clone(), &self.destination.path);
        if self.object {
            let destination = object_destination(&uri, path.as_str());
            return Ok(vec![ImportSource { kind: ImportSourceKind::Object, uri, destination }]);
        }
        let (kind, destination) = (ImportSourceKind::Prefix, directory(path)?.to_string());
        if !self.list {
            return Ok(vec![ImportSource { kind, uri, destination }]);
        }
        let read = |listed: ListedPrefix| {
            let below = PathPrefix::new(listed.directory).and_then(|below| directory(&below));
            let destination = format!("{destination}{}", below.map_err(|error| error.to_string())?);
            Ok(ImportSource { kind, uri: listed.uri, destination })
        };
        let sources = parse_objects(&read_source(Path::new(&uri), session).await?, read)?;
        if sources.is_empty() {
            return Err(Failure::Usage(format!("the list '{uri}' has no prefix to import")));
        }
        Ok(sources)
    }

    async fn start(self, client: &Client, mut sources: Vec<ImportSource>) -> Result<Found, Failure> {
        let metadata = map(self.metadata);
        let commit = self.message.map(|message| ImportCommit { message, metadata });
        let repository = self.destination.repository;
        let branch = self.destination.reference;
        if let Some(manifest) = self.inventory {
            let mut start = StartInventoryImport::new(repository, branch, manifest, sources.remove(0));
            start.commit = commit;
            start.allow_empty = self.allow_empty;
            return Ok(client.start_inventory_import(start).await?);
        }
        let start = StartImport { repository, branch, sources, commit, allow_empty: self.allow_empty };
        Ok(client.start_import(start).await?)
    }
}

/// Polls until the import ends. Prints the reason for a delay once.
async fn wait(
    client: &Client,
    repository: &RepositoryName,
    mut report: Found,
    spinner: &Spinner,
    console: &mut Console,
) -> Result<Found, Failure> {
    let mut delayed_by = None;
    let mut pause = FIRST_PAUSE;
    while report.status == ImportStatus::Running {
        let Found { id, objects, error_message, .. } = report;
        spinner.set_message(&format_args!("found {}", Count(objects, "object")));
        if let Some(message) = error_message.filter(|message| delayed_by.as_ref() != Some(message)) {
            console.note(format_args!("{message}; the server will retry"));
            delayed_by = Some(message);
        }
        tokio::time::sleep(pause).await;
        pause = (pause * 2).min(LAST_PAUSE);
        report = client.get_import(repository, id).await?;
    }
    Ok(report)
}

/// Cancels the import after an interrupt. An import that has already finished is not undone.
async fn cancel(client: Client, repository: RepositoryName, id: ImportId) {
    let _ = client.cancel_import(&repository, id).await;
}

/// Prints an import unless it has failed. A detached import may have failed already.
async fn report(found: Found, console: &mut Console) -> Result<Exit, Failure> {
    if let Some(error) = failure(&found) {
        return Err(error.into());
    }
    console.report(&ImportView::from(found)).await?;
    Ok(Exit::Done)
}

fn failure(ended: &Found) -> Option<Error> {
    let id = ended.id.to_hex();
    match ended.status {
        ImportStatus::Running | ImportStatus::Finished => None,
        ImportStatus::Cancelled => {
            let message = format!("import '{id}' was cancelled: nothing was changed");
            Some(Error::new(Code::ImportOver, id, message))
        }
        ImportStatus::Failed => {
            let code = ended.error_code.as_deref().and_then(Code::from_name).unwrap_or(Code::Internal);
            Some(Error::new(code, id, ended.error_message.clone().unwrap_or_default()))
        }
    }
}
