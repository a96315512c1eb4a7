//! Moves of directories and single objects.

use std::collections::BTreeMap;

use braid_boxed::boxed;
use braid_tree::Value;
use braid_types::{BranchName, Code, Error, PathPrefix, Result};
use bytes::Bytes;
use futures::join;

use super::change::{BranchSnapshot, StructuralChange, StructuralDecision};
use super::forwarded::write_move;
use super::small_directory::Contents;
use crate::operation::forwarding::message::ForwardedChange;
use crate::operation::parts::check_moved_path;
use crate::record::Layer;

/// A directory to move: both names end in `/`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MoveDirectory {
    /// The branch.
    pub branch: BranchName,
    /// The directory.
    pub source: PathPrefix,
    /// Its new name.
    pub destination: PathPrefix,
    /// Whether the destination's content may be overwritten.
    pub overwrite: bool,
}

#[boxed]
impl StructuralChange for MoveDirectory {
    fn directories(&self) -> Option<Vec<&[u8]>> {
        Some(vec![self.source.as_bytes(), self.destination.as_bytes()])
    }

    fn forwarded(&self) -> Option<ForwardedChange> {
        Some(write_move(self))
    }

    async fn decide(&self, scene: &BranchSnapshot<'_>) -> Result<StructuralDecision> {
        let (source, destination) =
            join!(scene.contents(self.source.as_bytes()), scene.contents(self.destination.as_bytes()),);
        let (source, destination) = (source?, destination?);
        if source.is_empty() {
            let message = format!("there is nothing under '{}' on branch '{}'", self.source, self.branch);
            return Err(Error::new(Code::ObjectNotFound, self.source.as_str(), message));
        }
        if let (Some(first), false) = (destination.entries().first(), self.overwrite) {
            return Err(taken(&first.key, self.destination.as_str()));
        }
        self.check_lengths(&source)?;
        Ok(match (source, destination) {
            (Contents::Few(source), Contents::Few(destination)) => {
                let mut entries: BTreeMap<Bytes, Option<Value>> = BTreeMap::new();
                entries.extend(destination.into_iter().map(|entry| (entry.key, None)));
                entries.extend(source.iter().map(|entry| (entry.key.clone(), None)));
                entries.extend(source.into_iter().map(|entry| (self.moved(&entry.key), Some(entry.value))));
                StructuralDecision::Rewrite(entries.into_iter().collect())
            }
            _ => StructuralDecision::Push(Layer::Moved {
                from: self.source.clone(),
                to: self.destination.clone(),
            }),
        })
    }
}

impl MoveDirectory {
    fn moved(&self, path: &[u8]) -> Bytes {
        let rest = path.strip_prefix(self.source.as_bytes()).expect("it was listed under the source");
        [self.destination.as_bytes(), rest].concat().into()
    }

    /// Rejects paths that would become too long, among those that were read. The whole directory is checked
    /// only at commit time. Ranges and their descriptors, whose format others read too, do not record their
    /// longest path, and a length stored in the branch would be lost with every tree that arrives by merge,
    /// import or restore.
    fn check_lengths(&self, source: &Contents) -> Result<()> {
        let paths = source.entries().iter().map(|entry| self.moved(&entry.key));
        paths.into_iter().try_for_each(|path| check_moved_path(&path))
    }
}

/// Rejects a prefix that is not a directory name.
pub fn check_directory(prefix: &PathPrefix) -> Result<()> {
    if prefix.as_str().ends_with('/') {
        return Ok(());
    }
    let message = format!("'{prefix}' is not a directory: it must end in '/'");
    Err(Error::new(Code::InvalidPath, prefix.as_str(), message))
}

/// Rejects directories of which one contains the other.
pub(crate) fn check_apart(source: &PathPrefix, destination: &PathPrefix) -> Result<()> {
    let (from, to) = (source.as_str(), destination.as_str());
    if from == to {
        return Err(into_itself(from, format!("'{from}' cannot be moved onto itself")));
    }
    if to.starts_with(from) {
        return Err(into_itself(from, format!("'{from}' cannot be moved into itself, to '{to}'")));
    }
    if from.starts_with(to) {
        let message = format!("'{from}' cannot be moved to '{to}': one is inside the other");
        return Err(into_itself(from, message));
    }
    Ok(())
}

pub(crate) fn into_itself(source: &str, message: String) -> Error {
    Error::new(Code::IntoItself, source, message)
}

fn taken(found: &[u8], destination: &str) -> Error {
    let found = String::from_utf8_lossy(found);
    let message = format!("object '{found}' already exists under '{destination}'");
    Error::new(Code::DestinationExists, destination, message)
}
