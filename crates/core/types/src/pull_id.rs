//! Ids and numbers of pull requests.

use std::fmt;
use std::num::NonZeroU32;
use std::str::FromStr;

use crate::{Code, Error, Random, Time, xid};

/// Identifies one pull request of a repository. As in lakeFS, it is an `xid` with an inverted timestamp, so
/// that the newest sorts first, both as text and as bytes.
///
/// In a request, it may instead hold the pull request's [number](Self::from_number), which is written `12` or `#12`. A response always
/// has the id.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct PullId([u8; 12]);

impl PullId {
    /// Generates an id. Ids from one clock are ordered, with a sub-second resolution of three bytes.
    pub fn new(now: Time, random: &dyn Random) -> Self {
        let seconds = u32::try_from(now.seconds.clamp(0, i64::from(u32::MAX))).expect("it was clamped");
        let part = u64::from(now.nanos).min(999_999_999) << 24;
        let fraction = (0xff_ffff - part / 1_000_000_000).to_be_bytes();
        let mut bytes = [0; 12];
        bytes[..4].copy_from_slice(&(u32::MAX - seconds).to_be_bytes());
        bytes[4..7].copy_from_slice(&fraction[5..]);
        bytes[7..].copy_from_slice(&random.bytes::<5>());
        Self(bytes)
    }

    /// Names a pull request by its number. Servers before release 0.5 refuse that.
    pub fn from_number(number: NonZeroU32) -> Self {
        // No id begins with eight zeros before the year 2106.
        let mut bytes = [0; 12];
        bytes[8..].copy_from_slice(&number.get().to_be_bytes());
        Self(bytes)
    }

    /// Returns the number, if the pull request is named by it.
    pub fn number(&self) -> Option<u32> {
        let number = self.0.strip_prefix(&[0; 8])?.try_into().ok()?;
        Some(u32::from_be_bytes(number)).filter(|number| *number > 0)
    }

    /// Creates an id from raw bytes.
    pub const fn from_bytes(bytes: [u8; 12]) -> Self {
        Self(bytes)
    }

    /// Returns the raw bytes.
    pub const fn as_bytes(&self) -> &[u8; 12] {
        &self.0
    }
}

impl fmt::Display for PullId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.number() {
            Some(number) => write!(f, "{number}"),
            None => f.write_str(&xid::encode(self.0)),
        }
    }
}

impl fmt::Debug for PullId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "PullId({self})")
    }
}

impl FromStr for PullId {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self, Error> {
        xid::decode(text).map(Self).or_else(|| parse_number(text).map(Self::from_number)).ok_or_else(|| {
            let message =
                format!("'{text}' is not a pull request id or number: give a number such as 12, or an id of 20 characters");
            Error::new(Code::InvalidArgument, text, message)
        })
    }
}

fn parse_number(text: &str) -> Option<NonZeroU32> {
    let digits = text.strip_prefix('#').unwrap_or(text);
    digits.parse().ok().filter(|_| !digits.starts_with(['0', '+']))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::SeededRandom;

    #[test]
    fn the_newest_comes_first() {
        let random: &dyn Random = &SeededRandom::new(1);
        let at = |seconds, nanos| PullId::new(Time { seconds, nanos }, random).to_string();
        let ids = [
            at(1_800_000_000, 0),
            at(1_700_000_000, 999_999_999),
            at(1_700_000_000, 1_000),
            at(1_700_000_000, 0),
            at(0, 0),
        ];
        assert!(ids.is_sorted(), "{ids:?}");
        assert_ne!(at(0, 0), at(0, 0));
    }

    #[test]
    fn a_number_stands_in_for_an_id() {
        for (text, number) in [("1", 1), ("#12", 12), ("4294967295", u32::MAX)] {
            let named: PullId = text.parse().unwrap();
            assert_eq!((named.number(), named.to_string()), (Some(number), number.to_string()));
        }
        for wrong in ["", "#", "0", "012", "+1", "-1", "##1", "1 ", "4294967296"] {
            assert!(wrong.parse::<PullId>().is_err(), "{wrong}");
        }
        assert_eq!("12345678901234567890".parse::<PullId>().unwrap().number(), None);
        assert_eq!(PullId::from_bytes([0; 12]).number(), None);
    }

    #[test]
    fn text_round_trips_and_nothing_else_parses() {
        let id = PullId::from_bytes([0x5a; 12]);
        assert_eq!(id.to_string().parse::<PullId>().unwrap(), id);
        let error = "x".parse::<PullId>().unwrap_err();
        assert_eq!((error.code(), error.subject()), (Code::InvalidArgument, "x"));
    }
}
