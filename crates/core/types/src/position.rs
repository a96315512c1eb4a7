//! Positions in a change feed.

use std::fmt;
use std::str::FromStr;

use crate::{Code, Error, RepositoryId};

/// A position between two events of a feed. Positions of one feed are ordered.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Position {
    /// Distinguishes the repository from others of the same name.
    pub feed: u32,
    /// The number of stored events that are wholly before it.
    pub offset: u64,
    /// Position within the changes that follow the stored event at `offset`: the last path read, or empty if
    /// none was.
    pub after: Option<String>,
}

impl Position {
    /// Returns the position before a stored event.
    pub fn before(repository: &RepositoryId, offset: u64) -> Self {
        let [a, b, c, d, ..] = *repository.as_bytes();
        Self { feed: u32::from_be_bytes([a, b, c, d]), offset, after: None }
    }

    fn parse(text: &str) -> Option<Self> {
        let (feed, rest) = text.split_once('-')?;
        let (offset, after) = match rest.split_once("-p") {
            Some((offset, path)) => (offset, Some(String::from_utf8(hex::decode(path).ok()?).ok()?)),
            None => (rest, None),
        };
        Some(Self { feed: u32::from_str_radix(feed, 16).ok()?, offset: offset.parse().ok()?, after })
    }
}

impl fmt::Display for Position {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:08x}-{}", self.feed, self.offset)?;
        self.after.iter().try_for_each(|path| write!(f, "-p{}", hex::encode(path)))
    }
}

impl FromStr for Position {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self, Error> {
        Self::parse(text).ok_or_else(|| {
            Error::new(Code::InvalidArgument, text, format!("'{text}' is not the position of an event"))
        })
    }
}

/// The starting point of a watch.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub enum WatchFrom {
    /// With the next change.
    #[default]
    Latest,
    /// With the oldest retained event.
    Earliest,
    /// With a listing of the current state.
    Snapshot,
    /// After an event.
    After(Position),
}

impl fmt::Display for WatchFrom {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Latest => f.write_str("latest"),
            Self::Earliest => f.write_str("earliest"),
            Self::Snapshot => f.write_str("snapshot"),
            Self::After(position) => position.fmt(f),
        }
    }
}

impl FromStr for WatchFrom {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self, Error> {
        match text {
            "" | "latest" => Ok(Self::Latest),
            "earliest" => Ok(Self::Earliest),
            "snapshot" => Ok(Self::Snapshot),
            _ => text.parse().map(Self::After).map_err(|error| {
                Error::new(Code::InvalidArgument, text, format!("{error}, nor latest, earliest or snapshot"))
            }),
        }
    }
}
