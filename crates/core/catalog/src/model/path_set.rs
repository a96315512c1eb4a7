//! Sets of paths that are given by the names of objects and directories.

use braid_tree::{Bounds, key_after};
use bytes::Bytes;

/// Objects and directories, as ordered intervals of paths that do not overlap.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct PathSet(Vec<Bounds>);

impl PathSet {
    /// Creates a set from names. `a/` is a directory, `a` is an object and the directory `a/`, and the empty
    /// name is everything.
    pub fn new<'a>(names: impl IntoIterator<Item = &'a str>) -> Self {
        let mut intervals = Vec::new();
        for name in names {
            if name.is_empty() || name.ends_with('/') {
                intervals.push(under(name));
            } else {
                intervals.push(only(name));
                intervals.push(under(&format!("{name}/")));
            }
        }
        Self::of_intervals(intervals)
    }

    /// Creates a set from prefixes, which need not be directories, and the paths of single objects.
    pub(crate) fn exactly(prefixes: &[String], objects: &[String]) -> Self {
        let intervals = prefixes.iter().map(|prefix| under(prefix));
        Self::of_intervals(intervals.chain(objects.iter().map(|path| only(path))).collect())
    }

    fn of_intervals(mut intervals: Vec<Bounds>) -> Self {
        // Two intervals are apart, or one contains the other. The outer one comes first.
        intervals.sort_by(|left, right| left.from.cmp(&right.from).then_with(|| end(right).cmp(&end(left))));
        intervals.dedup_by(|inner, outer| end(inner) <= end(outer));
        Self(intervals)
    }

    pub(crate) fn intervals(&self) -> &[Bounds] {
        &self.0
    }

    /// Returns whether `path` lies in one of the set's intervals.
    pub fn contains(&self, path: &str) -> bool {
        self.interval_of(path).is_some()
    }

    /// Returns whether the set has every path that begins with `prefix`.
    pub fn contains_prefix(&self, prefix: &str) -> bool {
        self.interval_of(prefix).is_some_and(|interval| end(&under(prefix)) <= end(interval))
    }

    /// Returns whether the set has any path that begins with `prefix`.
    pub fn meets_prefix(&self, prefix: &str) -> bool {
        let first = self.0.get(self.0.partition_point(|interval| !ends_after(interval, prefix.as_bytes())));
        first.is_some_and(|first| ends_after(&under(prefix), first.from.as_deref().unwrap_or_default()))
    }

    /// Returns the parts of the set from `from` (inclusive) to `until` (exclusive).
    pub(crate) fn between(&self, from: &Bytes, until: &Bytes) -> Vec<(Bytes, Bytes)> {
        let first = self.0.partition_point(|interval| !ends_after(interval, from));
        let parts = self.0[first..].iter().map(|interval| {
            let start = interval.from.as_ref().map_or(from, |start| start.max(from));
            (start.clone(), interval.until.as_ref().map_or(until, |end| end.min(until)).clone())
        });
        parts.take_while(|(start, _)| start < until).collect()
    }

    fn interval_of(&self, path: &str) -> Option<&Bounds> {
        let path = path.as_bytes();
        let found = self.0.get(self.0.partition_point(|interval| !ends_after(interval, path)))?;
        (found.from.as_deref() <= Some(path)).then_some(found)
    }
}

fn only(path: &str) -> Bounds {
    Bounds { from: Some(Bytes::copy_from_slice(path.as_bytes())), until: Some(key_after(path.as_bytes())) }
}

fn under(prefix: &str) -> Bounds {
    Bounds::under(prefix.as_bytes())
}

/// Returns a key by which intervals are ordered as their ends are.
fn end(interval: &Bounds) -> (bool, Option<&Bytes>) {
    (interval.until.is_none(), interval.until.as_ref())
}

/// Returns whether an interval ends after `path`.
pub(crate) fn ends_after(interval: &Bounds, path: &[u8]) -> bool {
    interval.until.as_deref().is_none_or(|until| path < until)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn a_name_is_an_object_or_a_directory_and_never_a_part_of_a_name(
            names in prop::collection::vec("[a./0]{0,3}", 0..4),
            path in "[a./0]{1,4}",
        ) {
            let set = PathSet::new(names.iter().map(String::as_str));
            let is_inside = |name: &String| {
                let is_directory = name.is_empty() || name.ends_with('/');
                path.strip_prefix(name.as_str()).is_some_and(|rest| is_directory || rest.starts_with('/'))
            };
            prop_assert_eq!(set.contains_prefix(&path), names.iter().any(is_inside));
            prop_assert_eq!(set.contains(&path), names.contains(&path) || names.iter().any(is_inside));
            let meets = |name: &String| is_inside(name) || name.starts_with(&path);
            prop_assert_eq!(set.meets_prefix(&path), names.iter().any(meets));
            let parts = set.between(&Bytes::from(path.clone()), &key_after(path.as_bytes()));
            prop_assert_eq!(parts.len(), usize::from(set.contains(&path)));
        }
    }
}
