//! The remnants that an erasure finds in buckets, and which ones can go away later.

use std::collections::BTreeMap;

use braid_objects::{Leftover, split_address};
use braid_types::Error;
use serde::{Deserialize, Serialize};

/// Number of remnants of one kind that a search of tables or paths lists.
const LISTED: usize = 1000;

impl Remnant {
    pub(super) fn leftover(address: &str, leftover: &Leftover) -> Self {
        match leftover.is_certain {
            true => Self::content("locked", address, &leftover.what),
            false => Self::unknown("unchecked", address, &leftover.what),
        }
    }

    pub(super) fn elsewhere(files: usize) -> Self {
        Self::unknown(
            "unchecked",
            "",
            &format!("Files in the storage of another installation were not checked: {files}."),
        )
    }

    pub(super) fn unknown_etags(files: usize, first_error: &Error) -> Self {
        let what = format!(
            "Imported files whose ETags could not be read: {files}. An import or a link under another checksum can still serve them. \
             Delete them, or let Braid read them and erase again. The first error was: {first_error}"
        );
        Self::unknown("unchecked", "", &what)
    }

    /// Returns the address of its file, if someone else, GC or a later erasure may delete that.
    pub(super) fn file(&self) -> Option<&str> {
        let kinds =
            ["imported", "original", "sibling", "duplicate", "unplanned", "table_statistics", "table_upload"];
        let is_file = kinds.contains(&&*self.kind) && split_address(&self.subject).is_some();
        self.address.as_deref().or(is_file.then_some(&self.subject))
    }

    /// Returns whether its subject is an upload that the erasure has tried to delete.
    pub(super) fn is_leftover(&self) -> bool {
        matches!(&*self.kind, "locked" | "unchecked") && !self.subject.is_empty()
    }

    pub(super) fn is_worker(&self) -> bool {
        self.kind == "worker"
    }
}

/// Keeps the first remnants of each kind, and adds one that stands for the others.
pub(super) fn shorten_remnants(mut remnants: Vec<Remnant>) -> Vec<Remnant> {
    let mut kinds: BTreeMap<String, (usize, Remnant)> = BTreeMap::new();
    remnants.retain(|remnant| {
        let (count, _) = kinds.entry(remnant.kind.clone()).or_insert_with(|| (0, remnant.clone()));
        *count += 1;
        *count <= LISTED
    });
    for (count, first) in kinds.into_values().filter(|(count, _)| *count > LISTED) {
        let what = format!(
            "There are {} more of this kind. Erase again to list them, once the others are gone.",
            count - LISTED
        );
        remnants.push(Remnant { subject: String::new(), what, address: None, ..first });
    }
    remnants
}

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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_shortened_list_keeps_each_kind_and_never_vanishes_as_a_whole() {
        let many = (0..LISTED + 2)
            .map(|number| Remnant::content("table_statistics", &format!("s3://b/{number}"), ""));
        let list = shorten_remnants(many.chain([Remnant::unknown("table_file", "a", "")]).collect());
        let rest = list.last().unwrap();
        assert_eq!((list.len(), &*list[LISTED].kind), (LISTED + 2, "table_file"));
        assert!(rest.has_content && rest.file().is_none() && rest.what.contains("2 more"));
    }
}
