//! The orders in which a folder can be listed.

use braid_types::Result;

use crate::fields::{Fields, invalid};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Order {
    Name,
    Reversed,
    Newest,
    Oldest,
    Largest,
    Smallest,
}

impl Order {
    pub(super) const ALL: [Self; 6] =
        [Self::Name, Self::Reversed, Self::Newest, Self::Oldest, Self::Largest, Self::Smallest];

    pub(super) fn asked(query: &Fields) -> Result<Self> {
        let key = query.get("order");
        Self::ALL.into_iter().find(|order| order.key() == key).ok_or_else(|| {
            invalid(format!("there is no order '{key}': use reversed, newest, oldest, largest or smallest"))
        })
    }

    /// Returns its name in an address.
    pub(super) fn key(self) -> &'static str {
        match self {
            Self::Name => "",
            Self::Reversed => "reversed",
            Self::Newest => "newest",
            Self::Oldest => "oldest",
            Self::Largest => "largest",
            Self::Smallest => "smallest",
        }
    }

    /// Returns the name of the closest order of a search.
    pub(super) fn search_key(self) -> &'static str {
        if self == Self::Reversed { "" } else { self.key() }
    }

    pub(super) fn label(self) -> &'static str {
        match self {
            Self::Name => "Name, A to Z",
            Self::Reversed => "Name, Z to A",
            Self::Newest => "Newest first",
            Self::Oldest => "Oldest first",
            Self::Largest => "Largest first",
            Self::Smallest => "Smallest first",
        }
    }

    /// Returns the value of `aria-sort`.
    pub(super) fn direction(self) -> &'static str {
        if matches!(self, Self::Name | Self::Oldest | Self::Smallest) { "ascending" } else { "descending" }
    }
}
