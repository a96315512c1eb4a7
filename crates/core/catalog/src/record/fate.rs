//! What happens to each kind of row when its repository is deleted, restored from a backup, or dumped.
//!
//! `row_kinds!` declares a kind together with its answers, so a kind without them does not compile. The clean-up, the restore and
//! the dump loop over the ranges that follow from the answers.
//!
//! `Removed`, `Copied` and `Supplement` find rows by the repository's id, so they suit only keys in which it follows the tag.
//! A kind that answers `Special` names the function that handles it in its comment.

use braid_kv::KeyRange;
use braid_types::RepositoryId;

use super::key::Table;

/// What happens to rows when their repository is deleted.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Deletion {
    /// The clean-up removes them, after the branches.
    Removed,
    /// They outlive the repository, for good or until they expire.
    Kept,
    /// They belong to the installation, and are under no repository's id.
    Unowned,
    /// Code of their own removes them.
    Special,
}

/// What happens to rows when one repository is restored from a backup, under a new id.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Restore {
    /// Their values are copied as they are. The order of the kinds is free, because nobody sees the repository meanwhile.
    Copied,
    /// The restored repository does not get them.
    Omitted,
    /// Code of their own writes them.
    Special,
}

/// What happens to rows when their repository is dumped.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Dump {
    /// They are stored as they are, in this section of the dump's supplement.
    Supplement(DumpSection),
    /// The dump does not have them.
    Omitted,
    /// Code of their own writes what the dump needs of them.
    Special,
}

/// A list of rows in the supplement of a dump. It stores keys without their table and repository, so it serves only one table.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DumpSection {
    /// The repository's settings.
    Settings,
    /// The attributes of branches and commits.
    Attributes,
    /// Who has written the files of hooks.
    ScriptAuthors,
}

/// The answers of one kind of row.
#[derive(Clone, Copy)]
pub(super) struct Answers {
    pub(super) deletion: Deletion,
    pub(super) restore: Restore,
    pub(super) dump: Dump,
}

/// The fate of the rows under one tag.
#[derive(Clone, Copy)]
pub(super) enum Fate {
    /// All of them have these answers.
    Stated(Answers),
    /// The keys are `table | repository id | kind`, and each kind has its own fate.
    KindAfterId(&'static [(u8, Fate)]),
    /// The keys are `table | kind | repository id`, and each kind has its own fate.
    KindBeforeId(&'static [(u8, Fate)]),
}

/// Declares an enum of kinds of rows, and `FATES`, which lists the tag and the [`Fate`] of each in the same order.
///
/// A row is `Name = tag => { deletion: …, restore: …, dump: … }`. A table whose kinds are an enum of their own has
/// `{ kind_after_id: Enum }` or `{ kind_before_id: Enum }` instead.
macro_rules! row_kinds {
    (@fate { deletion: $deletion:ident, restore: $restore:ident, dump: $dump:ident $(($section:ident))? }) => {
        $crate::record::fate::Fate::Stated($crate::record::fate::Answers {
            deletion: $crate::record::fate::Deletion::$deletion,
            restore: $crate::record::fate::Restore::$restore,
            dump: $crate::record::fate::Dump::$dump $(($crate::record::fate::DumpSection::$section))?,
        })
    };
    (@fate { kind_after_id: $kinds:ident }) => {
        $crate::record::fate::Fate::KindAfterId($kinds::FATES)
    };
    (@fate { kind_before_id: $kinds:ident }) => {
        $crate::record::fate::Fate::KindBeforeId($kinds::FATES)
    };
    (
        $(#[$attribute:meta])*
        pub enum $name:ident {
            $($(#[$doc:meta])* $kind:ident = $tag:literal => $fate:tt,)*
        }
    ) => {
        $(#[$attribute])*
        #[repr(u8)]
        pub enum $name {
            $($(#[$doc])* $kind = $tag,)*
        }

        impl $name {
            pub(super) const FATES: &'static [(u8, $crate::record::fate::Fate)] =
                &[$(($tag, $crate::record::fate::row_kinds!(@fate $fate)),)*];
        }
    };
}
pub(super) use row_kinds;

/// Returns the key ranges that the clean-up removes once a deleted repository has no branches, in that order.
pub fn removed_ranges(repository: &RepositoryId) -> Vec<KeyRange> {
    let found = find_ranges(repository, |answers| (answers.deletion == Deletion::Removed).then_some(()));
    found.into_iter().map(|((), range)| range).collect()
}

/// Returns the key ranges of a repository whose values are restored from a backup as they are.
pub fn restored_ranges(repository: &RepositoryId) -> Vec<KeyRange> {
    let found = find_ranges(repository, |answers| (answers.restore == Restore::Copied).then_some(()));
    found.into_iter().map(|((), range)| range).collect()
}

/// Returns the key ranges of a repository that a dump stores as they are, each with its section. Those of one table are adjacent.
pub fn dumped_ranges(repository: &RepositoryId) -> Vec<(DumpSection, KeyRange)> {
    find_ranges(repository, |answers| match answers.dump {
        Dump::Supplement(section) => Some(section),
        Dump::Omitted | Dump::Special => None,
    })
}

/// Chooses kinds by their answers, and gives each chosen one a label.
type Select<T> = fn(Answers) -> Option<T>;

/// Returns the labels and the key ranges of the chosen kinds, in the order of their declaration.
fn find_ranges<T: Copy + PartialEq>(repository: &RepositoryId, select: Select<T>) -> Vec<(T, KeyRange)> {
    let mut ranges = Vec::new();
    for &(table, fate) in Table::FATES {
        ranges.extend(fate.find_ranges(&[table], repository.as_bytes(), select));
    }
    ranges
}

impl Fate {
    /// Returns the chosen ranges among the keys that begin with `head | tail`, where `tail` begins with the repository's id.
    ///
    /// A table whose kinds all have the same label is one range. That takes fewer transactions, and covers the rows of retired kinds.
    fn find_ranges<T: Copy + PartialEq>(
        self,
        head: &[u8],
        tail: &[u8],
        select: Select<T>,
    ) -> Vec<(T, KeyRange)> {
        if let Some(label) = self.find_common_label(select) {
            return vec![(label, KeyRange::prefix(&[head, tail].concat()))];
        }
        let append = |bytes: &[u8], tag: u8| [bytes, &[tag][..]].concat();
        match self {
            Self::Stated(_) => Vec::new(),
            Self::KindAfterId(kinds) => kinds
                .iter()
                .flat_map(|&(tag, kind)| kind.find_ranges(head, &append(tail, tag), select))
                .collect(),
            Self::KindBeforeId(kinds) => kinds
                .iter()
                .flat_map(|&(tag, kind)| kind.find_ranges(&append(head, tag), tail, select))
                .collect(),
        }
    }

    /// Returns the label of a repository's rows, if they are adjacent and all have the same.
    fn find_common_label<T: Copy + PartialEq>(self, select: Select<T>) -> Option<T> {
        match self {
            Self::Stated(answers) => select(answers),
            Self::KindAfterId(kinds) => {
                let owned = kinds.iter().map(|&(_, kind)| kind).filter(|kind| !kind.is_unowned());
                let mut labels = owned.map(|kind| kind.find_common_label(select));
                let first = labels.next().flatten()?;
                labels.all(|label| label == Some(first)).then_some(first)
            }
            Self::KindBeforeId(_) => None,
        }
    }

    fn is_unowned(self) -> bool {
        matches!(self, Self::Stated(Answers { deletion: Deletion::Unowned, .. }))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::jobs::tasks::BackgroundTask;

    const ID: RepositoryId = RepositoryId::from_bytes(*b"0123456789abcdef");

    /// Returns the range of a key prefix in which `#` stands for the repository's id.
    fn range(prefix: &str) -> KeyRange {
        KeyRange::prefix(prefix.replace('#', "0123456789abcdef").as_bytes())
    }

    #[test]
    fn a_deletion_removes_these_ranges_in_this_order() {
        let expected = [
            "t#", "c#", "f#", "k#", "x#", "g#", "o#", "j#", "I#", "J#", "u#", "z#", "Dr#", "h#", "K#", "H#",
            "w#", "R#", "y#", "e#", "p#",
        ];
        assert_eq!(removed_ranges(&ID), expected.map(range));
        assert_eq!(BackgroundTask::removed_lease_ranges(&ID), ["levents\0#", "lpacks\0#"].map(range));
    }

    #[test]
    fn a_restore_copies_these_ranges() {
        let expected = [
            "t#", "c#", "g#e", "g#h", "g#o", "g#p", "g#t", "o#", "u#", "z#", "K#I", "K#N", "K#a", "K#b",
            "K#c", "K#l", "K#m", "K#r", "K#s", "K#w", "R#",
        ];
        assert_eq!(restored_ranges(&ID), expected.map(range));
    }

    #[test]
    fn a_dump_stores_these_ranges() {
        let expected = [
            (DumpSection::Settings, range("o#")),
            (DumpSection::Attributes, range("z#")),
            (DumpSection::ScriptAuthors, range("K#w")),
        ];
        assert_eq!(dumped_ranges(&ID), expected);
    }
}
