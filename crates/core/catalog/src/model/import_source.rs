//! What an import takes, and where it puts it.

use braid_types::{ObjectPath, PathPrefix};

/// A source of an import, and its destination.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ImportSource {
    /// All objects whose addresses begin with a URI. The part of an address after the URI's last `/` is
    /// appended to the destination.
    Prefix {
        /// `s3://bucket/prefix`; the prefix may be empty and may end in the middle of a name.
        uri: String,
        /// A directory, which ends in `/`, or the root. Its previous content is replaced.
        destination: PathPrefix,
    },
    /// One object.
    Object {
        /// `s3://bucket/key`.
        uri: String,
        /// Its path.
        destination: ObjectPath,
    },
}

impl ImportSource {
    /// Returns the destination directory, if the source is a prefix.
    pub fn directory(&self) -> Option<&PathPrefix> {
        match self {
            Self::Prefix { destination, .. } => Some(destination),
            Self::Object { .. } => None,
        }
    }

    /// Returns the URI of the prefix or the object in its store.
    pub fn uri(&self) -> &str {
        match self {
            Self::Prefix { uri, .. } | Self::Object { uri, .. } => uri,
        }
    }
}
