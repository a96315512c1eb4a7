//! Who has staged the changes of a layer: `s | token | 3 | lane | n` → a user, and a directory that has its changes.
//!
//! A row has the lane and the number of the [change](crate::record::path_change) that it was written with. A layer without a token, and one
//! that has replaced others, has its stagers in the branch's record.

use std::collections::BTreeMap;

use braid_kv::KeyRange;
use braid_types::StagingToken;
use bytes::Bytes;
use prost::Message;

use super::key::{self, Table};
use super::layer::Layer;
use super::value::Row;

const STAGER: u8 = 3;

/// A user who has uncommitted changes.
#[derive(Clone, PartialEq, Eq, Message)]
pub struct Stager {
    /// The name of the user.
    #[prost(string, tag = "1")]
    pub user: String,
    /// It contains all of those changes, and is empty or ends in `/`.
    #[prost(string, tag = "2")]
    pub(crate) directory: String,
}

impl Row for Stager {
    const WHAT: &str = "record of who staged changes";
}

impl Stager {
    pub(crate) fn new(user: &str, path: &[u8]) -> Self {
        Self { user: user.to_owned(), directory: shared_directory(path, path) }
    }

    /// Returns the stager of a layer that restructures a branch.
    pub(crate) fn of_layer(user: &str, layer: &Layer) -> Self {
        let directory = match layer {
            Layer::Moved { from, to } => shared_directory(from.as_bytes(), to.as_bytes()),
            Layer::Erased(prefix) | Layer::Grafted { prefix, .. } => {
                shared_directory(prefix.as_bytes(), prefix.as_bytes())
            }
            Layer::Staged(_) | Layer::Delta { .. } | Layer::Moves(_) => String::new(),
        };
        Self { user: user.to_owned(), directory }
    }

    /// Widens the directory until it contains a path. Returns whether that changed it.
    pub(crate) fn include(&mut self, path: &[u8]) -> bool {
        let is_outside = !path.starts_with(self.directory.as_bytes());
        if is_outside {
            self.directory = shared_directory(self.directory.as_bytes(), path);
        }
        is_outside
    }
}

/// Returns one stager for each user, ordered by name.
pub(crate) fn joined(stagers: impl IntoIterator<Item = Stager>) -> Vec<Stager> {
    let mut by_user = BTreeMap::<String, Stager>::new();
    for stager in stagers {
        let known = by_user.entry(stager.user.clone()).or_insert_with(|| stager.clone());
        known.include(stager.directory.as_bytes());
    }
    by_user.into_values().collect()
}

/// Returns the deepest directory that contains both paths.
fn shared_directory(one: &[u8], other: &[u8]) -> String {
    let shared = one.iter().zip(other).take_while(|(left, right)| left == right).count();
    let end = one[..shared].iter().rposition(|byte| *byte == b'/').map_or(0, |slash| slash + 1);
    str::from_utf8(&one[..end]).unwrap_or_default().to_owned()
}

pub(crate) fn key(token: &StagingToken, lane: u16, number: u64) -> Bytes {
    key::key(Table::Staging, &[token.as_bytes(), &[STAGER], &lane.to_be_bytes(), &number.to_be_bytes()])
}

pub(crate) fn range(token: &StagingToken) -> KeyRange {
    KeyRange::prefix(&key::key(Table::Staging, &[token.as_bytes(), &[STAGER]]))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_user_keeps_the_deepest_directory_that_has_all_its_changes() {
        let changes = [("ada", "a/b/1"), ("bo", "top"), ("ada", "a/bc/2"), ("cy", "é/1"), ("cy", "è/1")];
        let stagers = joined(changes.map(|(user, path)| Stager::new(user, path.as_bytes())));
        let directories: Vec<_> = stagers.iter().map(|one| (&*one.user, &*one.directory)).collect();
        assert_eq!(directories, [("ada", "a/"), ("bo", ""), ("cy", "")]);
    }
}
