//! The paths of a repository, and the places at which the benchmark touches it.

use std::fmt;
use std::ops::Range;
use std::str::FromStr;

use anyhow::Context;

use crate::data::{self, PARTS_A_DAY};

const MILLION: usize = 1_000_000;
const BILLION: usize = 1000 * MILLION;
/// Above this, the years in paths get a fifth digit.
const MAX_OBJECTS: usize = 25 * BILLION;
const TABLES: usize = 10;

/// Number of directories that are changed: the first and the middle one of each table.
pub(super) const SITES: usize = 2 * TABLES;
/// The table that is deleted or moved.
pub(super) const A_TENTH: &str = "lake/table4/";

/// Ten tables of equal size.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Layout {
    pub(super) objects: usize,
    /// Whether [`A_TENTH`] has another name, which keeps its place in the order.
    pub(super) is_moved: bool,
}

impl Layout {
    /// Returns the `index`-th path in byte order.
    pub(super) fn path(self, index: usize) -> String {
        let (mut path, table) = (data::path(index), index * TABLES / self.objects);
        path.replace_range(5..10, "table");
        path.replace_range(10..11, &"0123456789"[table..=table]);
        if self.is_moved && path.starts_with(A_TENTH) {
            path.insert_str(A_TENTH.len() - 1, "_moved");
        }
        path
    }

    /// Returns the path of the `number`-th change. Changes go to the sites by turns.
    pub(super) fn changed(self, number: usize) -> String {
        self.path(self.site(number % SITES) + PARTS_A_DAY / 2 + number / SITES)
    }

    /// Returns the entries that even a thinned tree has: the sites, their neighbouring directories, and the last directory.
    pub(super) fn kept(self) -> impl Iterator<Item = Range<usize>> {
        let sites = (0..=SITES).map(move |number| self.site(number));
        sites.map(move |site| site.saturating_sub(PARTS_A_DAY)..self.objects.min(site + 2 * PARTS_A_DAY))
    }

    fn site(self, number: usize) -> usize {
        number * (self.objects / SITES)
    }
}

impl FromStr for Layout {
    type Err = anyhow::Error;

    fn from_str(size: &str) -> anyhow::Result<Self> {
        let in_unit = |(suffix, unit)| size.strip_suffix(suffix)?.parse::<usize>().ok()?.checked_mul(unit);
        let objects = [('M', MILLION), ('B', BILLION)].into_iter().find_map(in_unit);
        let objects = objects.filter(|objects| (MILLION..=MAX_OBJECTS).contains(objects));
        Ok(Self {
            objects: objects.with_context(|| format!("'{size}' is not a size from 1M to 25B"))?,
            is_moved: false,
        })
    }
}

impl fmt::Display for Layout {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.objects.is_multiple_of(BILLION) {
            true => write!(f, "{}b", self.objects / BILLION),
            false => write!(f, "{}m", self.objects / MILLION),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sizes_are_millions_or_billions() {
        assert_eq!("1000M".parse::<Layout>().unwrap().to_string(), "1b");
        assert!(["10", "0M", "26B", "M"].iter().all(|size| size.parse::<Layout>().is_err()));
    }

    #[test]
    fn kept_paths_ascend_and_surround_the_changes() {
        for layout in [MILLION, MAX_OBJECTS].map(|objects| Layout { objects, is_moved: false }) {
            let ends: Vec<_> =
                layout.kept().map(|kept| [layout.path(kept.start), layout.path(kept.end - 1)]).collect();
            assert!(ends.as_flattened().is_sorted());
            for (site, [first, last]) in ends[..SITES].iter().enumerate() {
                assert!((first..last).contains(&&layout.changed(site + 9 * SITES)));
            }
            assert_eq!(
                (0..SITES).filter(|site| layout.changed(*site).starts_with(A_TENTH)).count(),
                SITES / 10
            );
        }
    }
}
