//! `restore`: references from a dump.

use std::path::PathBuf;

use braid_client::{RefsManifest, RestoreEvent, RestoreRefs};
use braid_types::MetarangeId;
use braid_types::text_file::to_utf8;
use clap::Args;
use futures::StreamExt;
use serde::Deserialize;
use tokio::io::{AsyncRead, AsyncReadExt};

use crate::address::{NamedBranch, RepositoryAddress};
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::spinner::Spinner;
use crate::view::{RefsProgressView, RestoreView};

/// Maximum size of a manifest, in bytes.
const MANIFEST_BYTES: u64 = 64 << 10;

/// Note printed when the manifest was found in a storage namespace of another installation: there may be a
/// newer dump.
const FOUND_MANIFEST: &str = "using the dump named by the manifest in the storage namespace; `lakectl refs-dump` does not update it, so pass its output to --manifest";

/// Arguments of `restore`.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  braid restore lake
  braid restore lake --manifest refs_manifest.json
  braid restore lake --storage-namespace s3://bucket/lake
  lakectl refs-dump lakefs://lake | braid restore lake --storage-namespace s3://bucket/theirs --take-over --manifest -

Restores commits, branches and tags, with the same commit ids, from a dump that `braid dump` or `lakectl refs-dump` wrote into a storage
namespace. lakectl prints the manifest of its dump but does not store it: pass it with --manifest. The repository must be empty, or is
created with --storage-namespace over the place that holds the dump and its data. --take-over uses a namespace that belongs to lakeFS or
to another Braid installation. That one then refuses writes there; lakeFS must be kept from writing.

All hashes are verified, and the result becomes visible in one step. After a failure or an interrupt, run the command again. The trees of
the commits are not read: `braid fsck REPOSITORY --history` checks them.

`braid backup restore` restores an installation from a backup, and `braid branch restore` brings back a deleted branch.")]
pub struct Restore {
    /// braid://repository, or just its name
    repository: RepositoryAddress,

    /// Manifest of the dump; `-` is standard input [default: the one in the storage namespace]
    #[arg(long, value_name = "FILE")]
    manifest: Option<PathBuf>,

    /// Create the repository over this storage namespace, which holds a dump
    #[arg(long, value_name = "URI")]
    storage_namespace: Option<String>,

    /// Default branch of the created repository, one of the dump's [default: main, or the only branch]
    #[arg(long, value_name = "NAME", requires = "storage_namespace")]
    default_branch: Option<NamedBranch>,

    /// Use the storage namespace even if it belongs to another installation
    #[arg(long, requires = "storage_namespace")]
    take_over: bool,
}

impl Restore {
    pub(crate) async fn run(self, session: Session<'_>) -> Result<Exit, Failure> {
        let Session { client, console, stdin, .. } = session;
        let default_branch = NamedBranch::optional(self.default_branch, &self.repository.0)?;
        let manifest = match &self.manifest {
            Some(path) => Some(read_manifest(path, stdin).await?),
            None => None,
        };
        let is_by_found_manifest = self.take_over && manifest.is_none();
        let mut events = client.restore_refs(RestoreRefs {
            repository: self.repository.0,
            manifest,
            storage_namespace: self.storage_namespace,
            default_branch,
            take_over: self.take_over,
        });
        let spinner = Spinner::start(console);
        while let Some(event) = events.next().await {
            match event? {
                RestoreEvent::Progress(progress) => {
                    spinner.set_message(&RefsProgressView::restored(progress));
                }
                RestoreEvent::Done(restored) => {
                    console.bar.finish_and_clear();
                    if is_by_found_manifest {
                        console.note(FOUND_MANIFEST);
                    }
                    console.report(&RestoreView::from(restored)).await?;
                    return Ok(Exit::Done);
                }
            }
        }
        Err(Failure::cut_off("restore"))
    }
}

/// A manifest in the format of `dump`, `lakectl refs-dump` and storage namespaces.
#[derive(Deserialize)]
struct ManifestFile {
    commits_meta_range_id: String,
    branches_meta_range_id: String,
    tags_meta_range_id: String,
}

async fn read_manifest(
    path: &PathBuf,
    stdin: Box<dyn AsyncRead + Send + Unpin>,
) -> Result<RefsManifest, Failure> {
    let what = format!("read '{}'", path.display());
    let source: Box<dyn AsyncRead + Send + Unpin> = if path.as_os_str() == "-" {
        stdin
    } else {
        Box::new(tokio::fs::File::open(path).await.map_err(Failure::local(what.clone()))?)
    };
    let mut text = Vec::new();
    source.take(MANIFEST_BYTES).read_to_end(&mut text).await.map_err(Failure::local(what))?;
    parse_manifest(text).map_err(|reason| {
        Failure::Unfit(format!("'{}' is not a manifest of a dump: {reason}", path.display()))
    })
}

fn parse_manifest(content: Vec<u8>) -> Result<RefsManifest, String> {
    let file: ManifestFile = serde_json::from_slice(&to_utf8(content)).map_err(|error| error.to_string())?;
    let id = |id: String| id.parse::<MetarangeId>().map_err(|error| error.to_string());
    Ok(RefsManifest {
        commits_meta_range_id: id(file.commits_meta_range_id)?,
        branches_meta_range_id: id(file.branches_meta_range_id)?,
        tags_meta_range_id: id(file.tags_meta_range_id)?,
    })
}
