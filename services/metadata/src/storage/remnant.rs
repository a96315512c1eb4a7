//! Something that an erasure does not remove, in words for the reader of its receipt.

use braid_objects::split_address;
use serde::{Deserialize, Serialize};

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct Remnant {
    pub(crate) kind: String,
    pub(crate) subject: String,
    pub(crate) what: String,
    /// Whether erased content is there, or may be.
    pub(crate) has_content: bool,
    /// Whether Braid cannot tell if it is.
    #[serde(default)]
    pub(crate) is_unknown: bool,
    /// The address of its file, if its subject is a path.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) address: Option<String>,
}

impl Remnant {
    /// Returns one that makes the verdict "incomplete".
    pub(crate) fn content(kind: &str, subject: &str, what: &str) -> Self {
        Self { has_content: true, ..Self::note(kind, subject, what) }
    }

    /// Returns one that keeps the verdict from being "complete".
    pub(crate) fn unknown(kind: &str, subject: &str, what: &str) -> Self {
        Self { is_unknown: true, ..Self::content(kind, subject, what) }
    }

    /// Returns one that does not change the verdict.
    pub(crate) fn note(kind: &str, subject: &str, what: &str) -> Self {
        let [kind, subject, what] = [kind, subject, what].map(str::to_owned);
        Self { kind, subject, what, has_content: false, is_unknown: false, address: None }
    }

    /// Makes it end with the file at an address. Inline data never ends.
    #[must_use]
    pub(crate) fn in_file(self, address: &str) -> Self {
        Self { address: split_address(address).map(|_| address.to_owned()), ..self }
    }

    pub(crate) fn partitions(table: &str) -> Self {
        let what = "The partition values of the erased files stay in their paths, and in the table's metadata. No command removes them.";
        Self::content("table_partitions", table, what)
    }
}
