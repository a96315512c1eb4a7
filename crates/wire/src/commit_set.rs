//! The members of commit sets, which change several branches atomically.

use braid_types::{Code, Error};

use crate::field::{Field, in_field};
use crate::{CommitBranch, CreateTag, HardResetBranch, Merge, Mutation, proto};

/// A member of a commit set.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum SetMember {
    /// Commits a branch's uncommitted changes.
    Commit(CommitBranch),
    /// Merges a ref into a branch.
    Merge(Merge),
    /// Moves a branch's head.
    HardReset(HardResetBranch),
    /// Creates a tag.
    Tag(CreateTag),
}

impl Field for SetMember {
    type Wire = proto::CommitSetMember;

    fn read(wire: proto::CommitSetMember) -> Result<Self, Error> {
        use proto::commit_set_member::Member as Wire;
        match wire.member {
            Some(Wire::Commit(commit)) => in_field("commit", read_nested(commit)).map(Self::Commit),
            Some(Wire::Merge(merge)) => in_field("merge", read_nested(merge)).map(Self::Merge),
            Some(Wire::HardReset(reset)) => in_field("hard_reset", read_nested(reset)).map(Self::HardReset),
            Some(Wire::Tag(tag)) => in_field("tag", read_nested(tag)).map(Self::Tag),
            None => {
                let message = "member: one of 'commit', 'merge', 'hard_reset' and 'tag' must be given";
                Err(Error::new(Code::InvalidArgument, "member", message))
            }
        }
    }

    fn write(self) -> proto::CommitSetMember {
        use proto::commit_set_member::Member as Wire;
        let member = match self {
            Self::Commit(commit) => Wire::Commit(commit.write()),
            Self::Merge(merge) => Wire::Merge(merge.write()),
            Self::HardReset(reset) => Wire::HardReset(reset.write()),
            Self::Tag(tag) => Wire::Tag(tag.write()),
        };
        proto::CommitSetMember { member: Some(member) }
    }
}

/// Reads a request within another. It has no request id of its own.
pub(crate) fn read_nested<T: Field>(wire: T::Wire) -> Result<T, Error>
where
    T::Wire: Mutation,
{
    match wire.request_id()? {
        None => T::read(wire),
        Some(id) => {
            let message =
                "request_id: it must be empty: the id of the outer request applies to all within it";
            Err(Error::new(Code::InvalidArgument, id.as_str(), message))
        }
    }
}
