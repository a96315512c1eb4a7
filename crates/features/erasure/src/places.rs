//! Every place where Braid keeps the bytes or the values of an object, and the verdict that follows from their answers.
//!
//! A feature that stores content somewhere else adds its place here. Until that place answers, no erasure is complete.

use std::collections::BTreeSet;

use crate::remnants::Remnant;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ContentLocation {
    /// Uploads, with their noncurrent versions and unfinished parts.
    Uploads,
    /// The buckets to which those are replicated.
    Replicas,
    /// Files that Braid serves, but does not own.
    Imports,
    /// Trees, packs, the change feed and backups, which have the bytes of inline objects.
    Entries,
    /// Recorded copies, their originals, and equal uploads.
    Copies,
    /// Other versions at the paths that the data has had.
    FormerPaths,
    /// The other files of tables, and their logs and manifests.
    Tables,
    /// The output of hooks and checks.
    CheckLogs,
    /// The disks of workers.
    Workers,
}

impl ContentLocation {
    /// With their names in receipts.
    pub(crate) const ALL: [(Self, &str); 9] = [
        (Self::Uploads, "uploads"),
        (Self::Replicas, "replicas"),
        (Self::Imports, "imports"),
        (Self::Entries, "entries"),
        (Self::Copies, "copies"),
        (Self::FormerPaths, "former_paths"),
        (Self::Tables, "tables"),
        (Self::CheckLogs, "check_logs"),
        (Self::Workers, "workers"),
    ];
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Verdict {
    Complete,
    Incomplete,
    Unknown,
}

impl Verdict {
    /// `searched` has the names of the places that have answered. Release 0.5 kept no such list, so nothing shows that its erasure is complete.
    pub(super) fn of(searched: Option<&BTreeSet<String>>, remnants: &[Remnant]) -> Option<Self> {
        if remnants.iter().any(|remnant| remnant.has_content && !remnant.is_unknown) {
            return Some(Self::Incomplete);
        }
        if remnants.iter().any(|remnant| remnant.has_content) {
            return Some(Self::Unknown);
        }
        let searched = searched?;
        Some(if ContentLocation::ALL.iter().all(|(_, name)| searched.contains(*name)) {
            Self::Complete
        } else {
            Self::Unknown
        })
    }

    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Complete => "complete",
            Self::Incomplete => "incomplete",
            Self::Unknown => "unknown",
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_answer_of_each_place_without_content_is_complete() {
        let all: BTreeSet<_> = ContentLocation::ALL.iter().map(|(_, name)| (*name).to_owned()).collect();
        let [note, doubt, content] =
            [Remnant::note, Remnant::unknown, Remnant::content].map(|new| new("", "", ""));
        assert_eq!(Verdict::of(Some(&all), std::slice::from_ref(&note)), Some(Verdict::Complete));
        assert_eq!(Verdict::of(Some(&all), &[note.clone(), doubt.clone()]), Some(Verdict::Unknown));
        assert_eq!(Verdict::of(Some(&all), &[doubt, content]), Some(Verdict::Incomplete));
        for silent in &all {
            let others = all.iter().filter(|name| *name != silent).cloned().collect();
            assert_eq!(Verdict::of(Some(&others), &[]), Some(Verdict::Unknown));
        }
        assert_eq!(Verdict::of(None, &[note]), None);
    }
}
