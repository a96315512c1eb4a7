//! The order of search results.

use std::str::FromStr;

/// The order of search results. Equal ones are ordered by path.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum SearchOrder {
    /// By path.
    #[default]
    Path,
    /// By size, ascending.
    Smallest,
    /// By size, descending.
    Largest,
    /// By modification time, ascending.
    Oldest,
    /// By modification time, descending.
    Newest,
}

impl FromStr for SearchOrder {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        match text {
            "path" => Ok(Self::Path),
            "smallest" => Ok(Self::Smallest),
            "largest" => Ok(Self::Largest),
            "oldest" => Ok(Self::Oldest),
            "newest" => Ok(Self::Newest),
            _ => Err("it must be path, smallest, largest, oldest or newest"),
        }
    }
}
