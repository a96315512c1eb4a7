//! The sources of an import that are prefixes, and how many of them are listed at once.

use braid_catalog::ImportSource;

use super::gather::map_source;
use super::path_interval::{AddressInterval, Mapping, PathInterval};

/// Maximum [overlap](Prefixes::overlap) at which each listing can hold whole pages.
pub(super) const MAX_OVERLAP: usize = 64;

/// What one prefix has in an interval.
pub(super) struct Prefix {
    /// Its index among all sources.
    pub(super) number: usize,
    pub(super) mapping: Mapping,
    pub(super) addresses: AddressInterval,
}

/// Prefixes in the order of their first possible paths.
pub(super) struct Prefixes(pub(super) Vec<Prefix>);

impl Prefixes {
    /// Returns those that can have a path in the interval.
    pub(super) fn of(sources: &[ImportSource], interval: &PathInterval) -> Self {
        let prefix = |(number, source): (usize, &ImportSource)| {
            let mapping = map_source(source)?;
            Some(Prefix { number, addresses: mapping.addresses(interval)?, mapping })
        };
        let mut prefixes: Vec<_> = sources.iter().enumerate().filter_map(prefix).collect();
        prefixes.sort_by(|left, right| left.mapping.path_prefix.cmp(&right.mapping.path_prefix));
        Self(prefixes)
    }

    /// Returns the greatest number of them that can provide one path. A merge needs that many listings at once.
    pub(super) fn overlap(&self) -> usize {
        let (mut around, mut most) = (Vec::<&str>::new(), 0);
        for Prefix { mapping, .. } in &self.0 {
            while around.pop_if(|outer| !mapping.path_prefix.starts_with(*outer)).is_some() {}
            around.push(&mapping.path_prefix);
            most = most.max(around.len());
        }
        most
    }
}

#[cfg(test)]
mod tests {
    use braid_types::PathPrefix;

    use super::*;

    #[test]
    fn only_equal_and_nested_destinations_overlap() {
        for (destinations, expected) in [
            (&[][..], 0),
            (&["b/", "a/", "ab/"], 1),
            (&["a/b/", "b/", "a/c/", "a/"], 2),
            (&["a/", "", "b/", "a/"], 3),
        ] {
            let source = |destination: &&str| ImportSource::Prefix {
                uri: "s3://b/p/".into(),
                destination: PathPrefix::new(*destination).unwrap(),
            };
            let sources: Vec<_> = destinations.iter().map(source).collect();
            assert_eq!(
                Prefixes::of(&sources, &PathInterval::default()).overlap(),
                expected,
                "{destinations:?}"
            );
        }
    }
}
