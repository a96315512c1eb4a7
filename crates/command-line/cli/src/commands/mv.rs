//! `mv`: moving an object or a directory.

use std::fmt;

use braid_client::{MoveDirectory, MoveObject};
use braid_types::{BranchName, Code, Error, ObjectPath, PathPrefix};
use clap::Args;
use serde::Serialize;

use crate::address::{BranchTreeAddress, directory, never_local};
use crate::commands::unmatched::warn_of_hiding_object;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::text::Plain;

/// Arguments of `mv`.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  braid mv braid://lake/main/data/a.csv braid://lake/main/data/b.csv
  braid mv braid://lake/main/data/a.csv braid://lake/main/old/
  braid mv braid://lake/main/2025/ braid://lake/main/archive/2025/

A source that ends in a slash is a directory, and its contents move to the destination. Without a slash it is the object at that
path or, if there is none, the directory. An object keeps its name if the destination is a directory, or ends in a slash.

A directory is moved in one step, whatever its size. The command fails if there is something at the destination, unless
--overwrite is given: that object, or everything in that directory, is then replaced.")]
pub struct Mv {
    /// braid://repository/branch/path
    #[arg(value_parser = never_local::<BranchName>)]
    source: BranchTreeAddress,

    /// braid://repository/branch/path, on the same branch
    #[arg(value_parser = never_local::<BranchName>)]
    destination: BranchTreeAddress,

    /// Overwrite the destination
    #[arg(long)]
    overwrite: bool,
}

impl Mv {
    pub(crate) async fn run(self, mut session: Session<'_>) -> Result<Exit, Failure> {
        self.check()?;
        let moved = if self.source.is_written_as_directory() {
            self.move_directory(&mut session).await?
        } else {
            match self.move_object(&session).await {
                Err(Failure::Service(error))
                    if self.source.read()?.may_be_directory(&error, &session.client).await =>
                {
                    self.move_directory(&mut session).await.map_err(|failure| self.neither(failure))?
                }
                moved => moved?,
            }
        };
        session.console.report(&moved).await?;
        Ok(Exit::Done)
    }

    fn check(&self) -> Result<(), Failure> {
        let Self { source, destination, .. } = self;
        if source.path.is_empty() {
            return Err(Failure::Usage(format!("'{source}' names neither an object nor a directory")));
        }
        if (&source.repository, &source.reference) != (&destination.repository, &destination.reference) {
            let message = format!("'{source}' and '{destination}' must be on the same branch");
            return Err(Failure::Usage(message));
        }
        Ok(())
    }

    async fn move_object(&self, session: &Session<'_>) -> Result<MovedView, Failure> {
        let source = ObjectPath::existing(self.source.path.as_str())?;
        let destination = self.destination.as_typed(&session.client).await?;
        let destination = object_destination(source.as_str(), destination.path.as_str());
        let request = MoveObject {
            repository: self.source.repository.clone(),
            branch: self.source.reference.clone(),
            source,
            destination: ObjectPath::existing(destination)?,
            overwrite: self.overwrite,
        };
        let destination = PathPrefix::new(request.destination.as_str())?;
        session.client.move_object(request).await?;
        Ok(self.moved(self.source.path.clone(), destination))
    }

    async fn move_directory(&self, session: &mut Session<'_>) -> Result<MovedView, Failure> {
        let (source, destination) = (directory(&self.source.path)?, directory(&self.destination.path)?);
        if destination.is_empty() {
            let message = format!("'{}' names no directory to move to", self.destination);
            return Err(Failure::Usage(message));
        }
        let request = MoveDirectory {
            repository: self.source.repository.clone(),
            branch: self.source.reference.clone(),
            source: source.clone(),
            destination: destination.clone(),
            overwrite: self.overwrite,
        };
        session.client.move_directory(request).await?;
        warn_of_hiding_object(&self.destination.read()?, session).await;
        Ok(self.moved(source, destination))
    }

    fn moved(&self, source: PathPrefix, destination: PathPrefix) -> MovedView {
        let address = |path| BranchTreeAddress { path, ..self.source.clone() }.to_string();
        MovedView { moved: address(source), to: address(destination) }
    }

    /// Returns the failure to report when neither an object nor a directory was found.
    fn neither(&self, failure: Failure) -> Failure {
        match failure {
            Failure::Service(error) if error.code() == Code::ObjectNotFound => {
                let message = format!("there is no object or directory '{}'", self.source);
                Error::new(Code::ObjectNotFound, self.source.path.as_str(), message).into()
            }
            other => other,
        }
    }
}

/// Returns an object's destination path. An object moved into a directory keeps the last component of its
/// path.
pub(super) fn object_destination(source: &str, destination: &str) -> String {
    if !destination.is_empty() && !destination.ends_with('/') {
        return destination.to_owned();
    }
    let name = source.rsplit('/').next().unwrap_or(source);
    format!("{destination}{name}")
}

/// Result of a move.
#[derive(Serialize)]
struct MovedView {
    moved: String,
    to: String,
}

impl fmt::Display for MovedView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "moved {} to {}", Plain(&self.moved), Plain(&self.to))
    }
}
