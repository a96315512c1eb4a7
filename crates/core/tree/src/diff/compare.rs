//! Record-by-record comparison of two runs.

use std::cmp::Ordering;

use crate::run::{Run, skip_equal, skip_equal_records};
use crate::{DifferenceKind, TreeError};

/// Returns whether the current records of two runs have different content.
pub(crate) fn content_differs(left: &Run, right: &Run) -> bool {
    left.identity() != right.identity()
}

/// Calls `found` at each key that only one side has, or whose two records `differ`. During the call, each run
/// that has the key is positioned at its record. Blocks that are stored identically on both sides are not
/// decoded.
pub(crate) fn compare(
    mut left: Run,
    mut right: Run,
    differ: impl Fn(&Run, &Run) -> bool,
    mut found: impl FnMut(DifferenceKind, &Run, &Run) -> Result<(), TreeError>,
) -> Result<(), TreeError> {
    skip_equal(&mut left, &mut right)?;
    let (mut has_left, mut has_right) = (left.advance()?, right.advance()?);
    loop {
        let order = match (has_left, has_right) {
            (true, true) => left.key().cmp(&right.key()),
            (true, false) => Ordering::Less,
            (false, true) => Ordering::Greater,
            (false, false) => return Ok(()),
        };
        match order {
            Ordering::Less => found(DifferenceKind::Removed, &left, &right)?,
            Ordering::Greater => found(DifferenceKind::Added, &left, &right)?,
            Ordering::Equal => {
                if differ(&left, &right) {
                    found(DifferenceKind::Changed, &left, &right)?;
                }
                skip_equal_records(&mut left, &mut right)?;
                skip_equal(&mut left, &mut right)?;
            }
        }
        if order.is_le() {
            has_left = left.advance()?;
        }
        if order.is_ge() {
            has_right = right.advance()?;
        }
    }
}
