//! The data format of an installation.
//!
//! A server refuses a store of a newer format, and upgrades one of an older format before it serves. So only that upgrade compares
//! formats. All other code writes the newest one, and reads what any release has stored.

use std::fmt;

/// The version of all that an installation stores. It only rises.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct DataFormat(pub u32);

impl DataFormat {
    /// The format that this version writes.
    pub const NEWEST: Self = Self(6);
}

impl fmt::Display for DataFormat {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(formatter)
    }
}
