//! The stored form of repositories' secrets, and of the bindings of the server's variables and hosts.

use braid_kv::KeyRange;
use braid_types::{RepositoryId, RepositoryName};
use bytes::Bytes;
use prost::Message;

use super::{malformed, text};
use crate::AuthError;

/// The prefix of all secrets.
pub(crate) const SECRETS: &[u8] = b"ah";

/// The key of the bindings.
pub(crate) const SERVER_BINDINGS: &[u8] = b"aw";

/// Returns the range of the secrets of all repositories that have had this name.
pub(crate) fn range_of_name(repository: &RepositoryName) -> KeyRange {
    KeyRange::prefix(&prefix(repository))
}

pub(crate) fn key(repository: &RepositoryName, id: RepositoryId, name: &str) -> Bytes {
    [&prefix(repository)[..], id.as_bytes(), name.as_bytes()].concat().into()
}

/// Returns the repository's id and the secret's name.
pub(crate) fn parse_key(
    repository: &RepositoryName,
    key: &[u8],
) -> Result<(RepositoryId, String), AuthError> {
    let fields = key.strip_prefix(&prefix(repository)[..]).and_then(<[u8]>::split_first_chunk);
    let parsed = fields.and_then(|(id, name)| Some((RepositoryId::from_bytes(*id), text(name)?)));
    parsed.ok_or_else(|| malformed("secret"))
}

fn prefix(repository: &RepositoryName) -> Vec<u8> {
    [SECRETS, repository.as_str().as_bytes(), b"\0"].concat()
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct StoredSecret {
    /// It is sealed for the row's key, so it cannot be moved to another repository or name.
    #[prost(bytes = "vec", tag = "1")]
    pub(crate) sealed: Vec<u8>,
    #[prost(string, tag = "2")]
    pub(crate) user: String,
    #[prost(int64, tag = "3")]
    pub(crate) seconds: i64,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct StoredServerBindings {
    #[prost(message, repeated, tag = "1")]
    pub(crate) variables: Vec<StoredServerBinding>,
    #[prost(message, repeated, tag = "2")]
    pub(crate) hosts: Vec<StoredServerBinding>,
    /// The variables that all repositories get, in order. None of them is among `variables`.
    #[prost(string, repeated, tag = "3")]
    pub(crate) shared_variables: Vec<String>,
}

/// A variable or a host that only these repositories get. There may be none.
#[derive(Clone, PartialEq, Message)]
pub(crate) struct StoredServerBinding {
    #[prost(string, tag = "1")]
    pub(crate) name: String,
    #[prost(message, repeated, tag = "2")]
    pub(crate) repositories: Vec<BoundRepository>,
}

/// The id keeps a later repository of the same name from inheriting a binding.
#[derive(Clone, PartialEq, Message)]
pub(crate) struct BoundRepository {
    #[prost(string, tag = "1")]
    pub(crate) name: String,
    #[prost(bytes = "vec", tag = "2")]
    pub(crate) id: Vec<u8>,
    /// The digests of the action files and scripts that get the variable there whoever has written them, in order.
    #[prost(bytes = "vec", repeated, tag = "3")]
    pub(crate) vouched_files: Vec<Vec<u8>>,
}
