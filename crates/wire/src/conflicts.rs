//! The request that lists conflicts.

use braid_types::{Code, Error};

use crate::field::{Field, conversions, in_field};
use crate::{CherryPick, Merge, Revert, proto};

/// Returns the paths on which a request would conflict. Fields that affect only its commit are ignored.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ListConflicts {
    /// A merge.
    Merge(Merge),
    /// A cherry-pick.
    CherryPick(CherryPick),
    /// A revert.
    Revert(Revert),
}

conversions!(ListConflicts = ListConflictsRequest);

impl Field for ListConflicts {
    type Wire = proto::ListConflictsRequest;

    fn read(wire: proto::ListConflictsRequest) -> Result<Self, Error> {
        use proto::list_conflicts_request::Operation as Wire;
        match wire.operation {
            Some(Wire::Merge(merge)) => in_field("merge", Field::read(merge)).map(Self::Merge),
            Some(Wire::CherryPick(pick)) => in_field("cherry_pick", Field::read(pick)).map(Self::CherryPick),
            Some(Wire::Revert(revert)) => in_field("revert", Field::read(revert)).map(Self::Revert),
            None => {
                let message = "operation: one of 'merge', 'cherry_pick' and 'revert' must be given";
                Err(Error::new(Code::InvalidArgument, "operation", message))
            }
        }
    }

    fn write(self) -> proto::ListConflictsRequest {
        use proto::list_conflicts_request::Operation as Wire;
        let operation = match self {
            Self::Merge(merge) => Wire::Merge(merge.write()),
            Self::CherryPick(pick) => Wire::CherryPick(pick.write()),
            Self::Revert(revert) => Wire::Revert(revert.write()),
        };
        proto::ListConflictsRequest { operation: Some(operation) }
    }
}
