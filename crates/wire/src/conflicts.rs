//! The request that lists conflicts, and the choices that resolve them.

use braid_types::{Code, Error, PathPattern};

use crate::field::{Field, conversions, in_field, optional};
use crate::{CherryPick, Merge, MergeSide, Revert, RowChoice, proto};

/// Resolves the conflicts of paths that match a pattern. If several patterns match a path, the last one wins. If none does, the
/// strategy applies.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ConflictChoice {
    /// A pattern for whole paths.
    pub pattern: PathPattern,
    /// The side whose content wins.
    pub side: MergeSide,
    /// If set, the choice decides conflicts within the files whose rows are merged, and must match one. Without it, a file is taken
    /// whole from the side.
    pub row: Option<RowChoice>,
}

impl ConflictChoice {
    /// Creates a choice that takes files whole.
    pub fn new(pattern: PathPattern, side: MergeSide) -> Self {
        Self { pattern, side, row: None }
    }
}

conversions!(ConflictChoice = ConflictChoice);

/// The side of a choice of rows travels in a field of its own, so that a server which ignores `row` refuses the choice.
impl Field for ConflictChoice {
    type Wire = proto::ConflictChoice;

    fn read(wire: proto::ConflictChoice) -> Result<Self, Error> {
        let pattern = in_field("pattern", Field::read(wire.pattern))?;
        let row = in_field("row", optional::<RowChoice>(wire.row))?;
        let (name, side, other) = match row {
            Some(_) => ("row_side", wire.row_side, wire.side),
            None => ("side", wire.side, wire.row_side),
        };
        if other != 0 {
            let message = "a choice has either 'side', or 'row' and 'row_side'";
            return Err(Error::new(Code::InvalidArgument, name, message));
        }
        Ok(Self { pattern, side: in_field(name, Field::read(side))?, row })
    }

    fn write(self) -> proto::ConflictChoice {
        let chosen = self.side.write();
        let (side, row_side) = if self.row.is_some() { (0, chosen) } else { (chosen, 0) };
        proto::ConflictChoice {
            pattern: self.pattern.write(),
            side,
            row: self.row.map(Field::write),
            row_side,
        }
    }
}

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
