//! Change log of staged entries whose token is gone: `p | repository id | branch | 00 | stamp | token | lane | n` → the row as it was
//! under the [token](crate::record::path_change).
//!
//! The stamp, lane and number are big endian, so a scan returns a branch's changes in stamp order, and those
//! of one transaction in number order. Branch names contain no NUL, so one branch's key is never a prefix of
//! another's.
//!
//! Only releases before data format 6 have written these rows. The feed reads those that are still pending.

use braid_kv::{KeyRange, Timestamp};
use braid_types::{BranchName, RepositoryId, Result, StagingToken};
use bytes::Bytes;

use super::key::{self, Table};
use super::{branch, value};

const WHAT: &str = "moved change record";

/// The branch whose change log a row is moved to.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ChangeLogOwner {
    /// The repository of the branch.
    pub repository: RepositoryId,
    /// The name of the branch.
    pub branch: BranchName,
}

/// A change's position under its token.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct ChangeLogPosition {
    /// The staging token whose log has the change.
    pub token: StagingToken,
    /// The lane of the token's fence in which the change was written.
    pub lane: u16,
    /// The number of the change in that lane.
    pub number: u64,
}

impl ChangeLogOwner {
    /// Parses the owner from a branch's key.
    pub fn of_branch(key: &[u8]) -> Result<Self> {
        let id = key::rest(key, Table::Branch, &[])
            .and_then(|rest| rest.get(..16))
            .and_then(RepositoryId::from_slice);
        let repository = id.ok_or_else(|| value::corrupt(WHAT, "its branch's key is malformed"))?;
        Ok(Self { branch: branch::parse_key(&repository, key)?, repository })
    }

    /// Returns the key of a row with this stamp.
    pub fn key(&self, stamp: Timestamp, origin: ChangeLogPosition) -> Bytes {
        let (repository, branch) = (self.repository.as_bytes(), self.branch.as_str().as_bytes());
        key::key(Table::PathChange, &[repository, branch, &[0], &origin.fields(stamp)])
    }

    /// Returns the key range of all moved rows of branches with this name, ordered by stamp.
    #[cfg(test)]
    pub(crate) fn range(&self) -> KeyRange {
        let (repository, branch) = (self.repository.as_bytes(), self.branch.as_str().as_bytes());
        KeyRange::prefix(&key::key(Table::PathChange, &[repository, branch, &[0]]))
    }

    /// Parses the stamp and the origin from a key built by [`ChangeLogOwner::key`].
    #[cfg(test)]
    pub(crate) fn parse_key(&self, key: &[u8]) -> Result<(Timestamp, ChangeLogPosition)> {
        ChangeLogPosition::parse(key.strip_prefix(&self.range().start[..]))
    }
}

impl ChangeLogPosition {
    /// Returns the key suffix `stamp | token | lane | n`.
    pub(super) fn fields(self, stamp: Timestamp) -> Vec<u8> {
        [
            &u64::from(stamp).to_be_bytes()[..],
            self.token.as_bytes(),
            &self.lane.to_be_bytes(),
            &self.number.to_be_bytes(),
        ]
        .concat()
    }

    pub(super) fn parse(fields: Option<&[u8]>) -> Result<(Timestamp, Self)> {
        let parsed = fields.and_then(|fields| {
            let (stamp, rest) = fields.split_first_chunk()?;
            let (token, rest) = rest.split_at_checked(16)?;
            let (lane, number) = rest.split_first_chunk()?;
            let origin = ChangeLogPosition {
                token: StagingToken::from_slice(token)?,
                lane: u16::from_be_bytes(*lane),
                number: u64::from_be_bytes(number.try_into().ok()?),
            };
            Some((u64::from_be_bytes(*stamp).into(), origin))
        });
        parsed.ok_or_else(|| value::corrupt(WHAT, "its key is malformed"))
    }
}

/// Returns the key range of a repository's moved rows, ordered by branch and stamp.
pub fn range(repository: &RepositoryId) -> KeyRange {
    KeyRange::prefix(&key::key(Table::PathChange, &[repository.as_bytes()]))
}
