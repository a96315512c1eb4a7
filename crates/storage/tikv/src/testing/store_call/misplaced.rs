//! Requests with the right epoch and a key outside of the region.
//!
//! A store compares only the epoch before it runs a request, and notices such a key when it reads there. Mostly the result is
//! a key error, which no client retries.

use bytes::Bytes;

use super::Answer;
use crate::proto::errorpb;
use crate::proto::kvrpcpb::KeyError;
use crate::testing::region_error;
use crate::testing::regions::Region;

/// A key outside of the region, by the way in which a store comes upon it.
pub(in crate::testing) enum Misplaced {
    /// The store looks the key up, which gives a key error.
    Key(Bytes),
    /// The store begins a range there, which gives a region error.
    Start(Bytes),
}

impl Misplaced {
    /// Finds the first of `keys` that is outside of the region.
    pub(in crate::testing) fn among(keys: &[Bytes], region: &Region) -> Option<Self> {
        keys.iter().find(|key| !region.contains(key)).cloned().map(Self::Key)
    }

    /// Checks the start of a scan, which may also be the region's end.
    pub(super) fn start_of_scan(start: &Bytes, region: &Region) -> Option<Self> {
        let is_at_end = !region.end.is_empty() && *start == region.end;
        let fits = region.contains(start) || is_at_end;
        (!fits).then(|| Self::Start(start.clone()))
    }

    /// Returns the response to the request, or its region error.
    pub(in crate::testing) fn answer<A: Answer>(&self, region: &Region) -> Result<A, Box<errorpb::Error>> {
        match self {
            Self::Key(key) => Ok(A::failed(outside(key, region))),
            Self::Start(key) => Err(region_error::key_not_in_region(key, region).into()),
        }
    }
}

/// Returns the error for the look-up of a key outside of the region.
pub(super) fn outside(key: &Bytes, region: &Region) -> KeyError {
    KeyError {
        abort: format!("the key {key:?} is outside of the region {}", region.id),
        ..Default::default()
    }
}
