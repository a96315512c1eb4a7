//! The data set: a lake of tables, identical for every target and every run.
//!
//! Paths are numbered in byte order and have seven segments. Each directory holds the [`FILES`] files of one
//! day. All objects share the content of the first of [`SEEDS`], so a lake of any size can be created without
//! transferring data.

use std::ops::Range;

/// Files per directory.
pub(crate) const FILES: u64 = 100;
/// Days per month, the same for all months.
const DAYS: u64 = 28;
const MONTHS: u64 = 12;
/// Years per table.
const YEARS: u64 = 3;
/// Tables per region.
const TABLES: u64 = 10;

/// Prefix of all paths in the lake.
pub(crate) const ROOT: &str = "lake/";
/// Objects whose content the others share. A change switches a path from one to the other.
pub(crate) const SEEDS: [&str; 2] = ["seed/0", "seed/1"];
/// Size of each seed object.
pub(crate) const SEED_BYTES: u64 = 6;

/// A lake with a given number of objects.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Lake {
    pub(crate) objects: u64,
}

impl Lake {
    /// Returns the number of directories that contain files.
    pub(crate) fn directories(self) -> u64 {
        self.objects.div_ceil(FILES)
    }

    /// Returns the numbers of a directory's files.
    pub(crate) fn files(self, directory: u64) -> Range<u64> {
        directory * FILES..((directory + 1) * FILES).min(self.objects)
    }

    /// Returns the common prefix and the numbers of the directories in this directory's month.
    pub(crate) fn month(self, directory: u64) -> (String, Range<u64>) {
        let first = directory / DAYS * DAYS;
        let name = self::directory(first);
        let month = name[..name.len() - "00/".len()].to_owned();
        (month, first..(first + DAYS).min(self.directories()))
    }

    /// Returns `count` object numbers spread evenly over the lake.
    pub(crate) fn spread(self, count: u64) -> impl Iterator<Item = u64> + Clone {
        let (objects, count) = (self.objects, count.min(self.objects));
        (0..count).map(move |number| (2 * number + 1) * objects / (2 * count))
    }
}

/// Returns the path of the object with this number.
pub(crate) fn path(number: u64) -> String {
    format!("{}part-{:03}.parquet", directory(number / FILES), number % FILES)
}

/// Returns a directory's name, with a trailing slash.
pub(crate) fn directory(number: u64) -> String {
    let (month, day) = (number / DAYS, number % DAYS + 1);
    let (year, month) = (month / MONTHS, month % MONTHS + 1);
    let (table, year) = (year / YEARS, 2024 + year % YEARS);
    let (region, table) = (table / TABLES, table % TABLES);
    format!("{ROOT}region-{region:04}/table-{table}/{year}/{month:02}/{day:02}/")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn paths_are_seven_names_deep_and_in_byte_order() {
        let numbers = (0..300_000).step_by(7);
        let paths: Vec<String> = numbers.map(path).collect();
        assert!(paths.iter().all(|path| path.split('/').count() == 7), "{}", paths[0]);
        assert!(paths.is_sorted_by(|one, next| one < next));
        assert!(path(1_000_000_000) > paths[paths.len() - 1]);
    }

    #[test]
    fn a_directory_has_its_files_and_the_last_one_the_rest() {
        let lake = Lake { objects: 250 };
        assert_eq!((lake.directories(), lake.files(1), lake.files(2)), (3, 100..200, 200..250));
        assert!(lake.files(1).all(|file| path(file).starts_with(&directory(1))));
        assert!(!path(200).starts_with(&directory(1)));
    }

    #[test]
    fn a_month_has_its_days() {
        let lake = Lake { objects: 40 * FILES };
        let (name, days) = lake.month(30);
        assert_eq!((name.as_str(), days.clone()), ("lake/region-0000/table-0/2024/02/", 28..40));
        assert!(days.into_iter().all(|day| directory(day).starts_with(&name)));
        assert!(!directory(27).starts_with(&name));
    }

    #[test]
    fn numbers_are_spread_and_distinct() {
        let lake = Lake { objects: 1000 };
        assert_eq!(lake.spread(4).collect::<Vec<_>>(), [125, 375, 625, 875]);
        assert_eq!(lake.spread(5000).collect::<Vec<_>>(), (0..1000).collect::<Vec<_>>());
    }
}
