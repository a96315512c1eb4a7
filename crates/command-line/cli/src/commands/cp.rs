//! `cp`: copying an object or a directory without copying its data.

mod directory;

use std::fmt;

use braid_client::{Client, CopyObject, ObjectMetadata};
use braid_types::{BranchName, Error, ObjectPath, RefExpression};
use clap::Args;
use serde::Serialize;

use crate::address::{BranchTreeAddress, TreeAddress, never_local};
use crate::arguments::{Pair, etag, map, pair};
use crate::commands::mv::object_destination;
use crate::commands::unmatched::warn_of_hiding_object;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::text::Plain;

/// Arguments of `cp`.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  braid cp braid://lake/main/data/a.csv braid://lake/main/data/b.csv
  braid cp braid://lake/v1.0/data/a.csv braid://lake/main/old/
  braid cp braid://lake/v1.0/data/ braid://lake/main/old/data/
  braid cp braid://lake/main/a.csv braid://lake/main/a.csv --meta color=red

The data is not copied: both paths share it. The source may be at any ref of the repository; on a branch it includes uncommitted
changes. The copy keeps the object's name if the destination is a directory, or ends in a slash.

A source that ends in a slash is a directory, and its contents are copied to the destination. Without a slash it is the object at that
path or, if there is none, the directory. Objects at the same paths are overwritten, and the destination's others stay. Each
transaction copies up to 1,000 objects.")]
pub struct Cp {
    /// braid://repository/ref/path
    #[arg(value_parser = never_local::<RefExpression>)]
    source: TreeAddress,

    /// braid://repository/branch/path, in the same repository
    #[arg(value_parser = never_local::<BranchName>)]
    destination: BranchTreeAddress,

    /// Needed only to copy all objects of a ref
    #[arg(long, short)]
    recursive: bool,

    /// Metadata of the copy as key=value (repeatable), instead of the source's
    #[arg(long = "meta", value_name = "KEY=VALUE", value_parser = pair, allow_hyphen_values = true)]
    metadata: Vec<Pair>,

    /// Never overwrite an object: skip these objects of a directory, refuse a single one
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
    pub(crate) async fn run(self, mut session: Session<'_>) -> Result<Exit, Failure> {
        self.check()?;
        if self.source.is_written_as_directory() {
            return Box::pin(self.copy_into_directory(&mut session)).await;
        }
        match self.copy_object(&session.client).await {
            Ok(copied) => session.console.report(&copied).await.map(|()| Exit::Done),
            Err(error) if self.source.may_be_directory(&error, &session.client).await => {
                Box::pin(self.copy_into_directory(&mut session)).await
            }
            Err(error) => Err(error.into()),
        }
    }

    async fn copy_into_directory(self, session: &mut Session<'_>) -> Result<Exit, Failure> {
        let destination = self.destination.read()?;
        let exit = self.copy_directory(session).await?;
        warn_of_hiding_object(&destination, session).await;
        Ok(exit)
    }

    fn check(&self) -> Result<(), Failure> {
        let Self { source, destination, .. } = self;
        if source.repository != destination.repository {
            let message = format!("'{source}' and '{destination}' must be in the same repository");
            return Err(Failure::Usage(message));
        }
        if source.path.is_empty() && !self.recursive {
            return Err(Failure::Usage(format!("'{source}' has no path; -r copies all its objects")));
        }
        Ok(())
    }

    async fn copy_object(&self, client: &Client) -> Result<CopiedView, Error> {
        let (source, destination) = (&self.source, self.destination.as_typed(client).await?);
        let request = CopyObject {
            repository: source.repository.clone(),
            reference: source.reference.clone(),
            source: ObjectPath::existing(source.path.as_str())?,
            branch: destination.reference.clone(),
            path: ObjectPath::new(object_destination(source.path.as_str(), destination.path.as_str()))?,
            metadata: self.new_metadata(),
            if_absent: self.if_absent,
            if_etag: self.if_etag.clone(),
            if_generation: self.if_generation,
        };
        let object = client.copy_object(request).await?;
        let to = format!("braid://{}/{}/{}", destination.repository, destination.reference, object.path);
        Ok(CopiedView { copied: source.to_string(), to })
    }

    fn new_metadata(&self) -> Option<ObjectMetadata> {
        (!self.metadata.is_empty()).then(|| ObjectMetadata { entries: map(self.metadata.clone()) })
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
