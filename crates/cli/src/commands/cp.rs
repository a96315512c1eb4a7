//! `cp`: copying an object without copying its data.

use std::fmt;

use braid_client::{CopyObject, ObjectMetadata};
use braid_types::ObjectPath;
use clap::Args;
use serde::Serialize;

use crate::address::{BranchTreeAddress, ObjectAddress};
use crate::arguments::{Pair, etag, map, pair};
use crate::commands::mv::object_destination;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::text::Plain;

/// Arguments of `cp`.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  braid cp braid://lake/main/data/a.csv braid://lake/main/data/b.csv
  braid cp braid://lake/v1.0/data/a.csv braid://lake/main/old/
  braid cp braid://lake/main/a.csv braid://lake/main/a.csv --meta color=red

The data is not copied: both paths share it. The source may be at any ref of the repository; on a branch it includes uncommitted
changes. The copy keeps the object's name if the destination ends in a slash.")]
pub struct Cp {
    /// braid://repository/ref/path
    source: ObjectAddress,

    /// braid://repository/branch/path, in the same repository
    destination: BranchTreeAddress,

    /// Metadata of the copy as key=value (repeatable), instead of the source's
    #[arg(long = "meta", value_name = "KEY=VALUE", value_parser = pair, allow_hyphen_values = true)]
    metadata: Vec<Pair>,

    /// Fail if there is an object at the destination
    #[arg(long, visible_alias = "no-overwrite", conflicts_with_all = ["if_etag", "if_generation"])]
    if_absent: bool,

    /// Fail unless the object at the destination has this etag (see `braid stat`)
    #[arg(long, value_name = "ETAG", value_parser = etag)]
    if_etag: Option<String>,

    /// Fail unless the object at the destination has this generation (see `braid stat`), 0 for no object
    #[arg(long, value_name = "N", conflicts_with = "if_etag")]
    if_generation: Option<u64>,
}

impl Cp {
    pub(crate) async fn run(self, session: Session<'_>) -> Result<Exit, Failure> {
        let Self { source, destination, metadata, if_absent, if_etag, if_generation } = self;
        if source.repository != destination.repository {
            let message = format!("'{source}' and '{destination}' must be in the same repository");
            return Err(Failure::Usage(message));
        }
        let path = object_destination(source.path.as_str(), destination.path.as_str());
        let request = CopyObject {
            repository: source.repository.clone(),
            reference: source.reference.clone(),
            source: source.path.clone(),
            branch: destination.reference.clone(),
            path: ObjectPath::new(path)?,
            metadata: (!metadata.is_empty()).then(|| ObjectMetadata { entries: map(metadata) }),
            if_absent,
            if_etag,
            if_generation,
        };
        let object = session.client.copy_object(request).await?;
        let to = format!("braid://{}/{}/{}", destination.repository, destination.reference, object.path);
        session.console.report(&CopiedView { copied: source.to_string(), to }).await?;
        Ok(Exit::Done)
    }
}

/// Result of a copy.
#[derive(Serialize)]
struct CopiedView {
    copied: String,
    to: String,
}

impl fmt::Display for CopiedView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "copied {} to {}", Plain(&self.copied), Plain(&self.to))
    }
}
