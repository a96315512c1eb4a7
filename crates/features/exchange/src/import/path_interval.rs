//! Intervals of destination paths, into which an import is cut.

use prost::Message;

/// The paths above one bound and up to another. The default has all paths, since none is empty.
#[derive(Clone, PartialEq, Eq, Message)]
pub(super) struct PathInterval {
    #[prost(string, tag = "1")]
    pub(super) after: String,
    #[prost(string, optional, tag = "2")]
    pub(super) until: Option<String>,
}

/// The addresses of one prefix above one bound and up to another.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct AddressInterval {
    pub(super) after: Option<String>,
    pub(super) until: Option<String>,
}

/// Maps between the addresses of a prefix source and their paths. It keeps their order.
#[derive(Debug, Clone)]
pub(super) struct Mapping {
    pub uri: String,
    /// The prefix of all paths.
    pub(super) path_prefix: String,
}

impl PathInterval {
    pub(super) fn is_whole(&self) -> bool {
        *self == Self::default()
    }

    pub(super) fn contains(&self, path: &str) -> bool {
        *self.after < *path && self.until.as_deref().is_none_or(|until| path <= until)
    }

    /// Returns what follows `start`, which is the beginning of this interval or all of it.
    pub(super) fn rest_after(&self, start: &Self) -> Option<Self> {
        let after = start.until.clone().filter(|_| start.until != self.until)?;
        Some(Self { after, until: self.until.clone() })
    }

    /// Cuts it after each of these ascending paths that is inside.
    pub(super) fn cut(mut self, cuts: Vec<String>) -> Vec<Self> {
        let mut parts = Vec::new();
        for cut in cuts {
            if self.contains(&cut) && self.until.as_ref() != Some(&cut) {
                let after = std::mem::replace(&mut self.after, cut.clone());
                parts.push(Self { after, until: Some(cut) });
            }
        }
        parts.push(self);
        parts
    }

    /// Returns the paths that are in none of these disjoint intervals.
    pub(super) fn gaps(mut covered: Vec<&Self>) -> Vec<Self> {
        covered.sort_by(|left, right| left.after.cmp(&right.after));
        let mut gaps = Vec::new();
        let mut after = String::new();
        for interval in covered {
            if after < interval.after {
                gaps.push(Self { after, until: Some(interval.after.clone()) });
            }
            let Some(until) = &interval.until else { return gaps };
            after = until.clone();
        }
        gaps.push(Self { after, until: None });
        gaps
    }
}

impl Mapping {
    pub(super) fn new(uri: &str, destination: &str) -> Self {
        let name = uri.rsplit('/').next().unwrap_or_default();
        Self { uri: uri.to_owned(), path_prefix: [destination, name].concat() }
    }

    /// Returns the path of an address that begins with the URI.
    pub(super) fn path(&self, address: &str) -> String {
        [&self.path_prefix, &address[self.uri.len()..]].concat()
    }

    /// Returns the address that has a path; `None` if the path is outside of the destination.
    pub(super) fn address(&self, path: &str) -> Option<String> {
        Some([&self.uri, path.strip_prefix(&self.path_prefix)?].concat())
    }

    /// Returns whether an address is the marker object of the source's own directory, which some tools create.
    pub(super) fn is_marker(&self, address: &str) -> bool {
        address == self.uri && address.ends_with('/')
    }

    /// Returns the addresses whose paths are in an interval; `None` if there can be none.
    pub(super) fn addresses(&self, paths: &PathInterval) -> Option<AddressInterval> {
        let after = self.address(&paths.after).filter(|_| !paths.after.is_empty());
        let is_before = after.is_none() && self.path_prefix < paths.after;
        let is_behind = paths.until.as_ref().is_some_and(|until| *until < self.path_prefix);
        let until = paths.until.as_deref().and_then(|until| self.address(until));
        (!is_before && !is_behind).then_some(AddressInterval { after, until })
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn an_address_is_in_the_mapped_interval_if_its_path_is_in_the_interval(
            prefix in "[ab/]{0,2}", destination in "([ab]/)?", rest in "[ab/]{1,3}",
            after in "[ab/]{0,4}", until in prop::option::of("[ab/]{1,4}"),
        ) {
            let mapping = Mapping::new(&format!("s3://b/{prefix}"), &destination);
            let address = format!("{}{rest}", mapping.uri);
            let paths = PathInterval { after, until };
            let is_inside = mapping.addresses(&paths).is_some_and(|AddressInterval { after, until }| {
                PathInterval { after: after.unwrap_or_default(), until }.contains(&address)
            });
            prop_assert_eq!(is_inside, paths.contains(&mapping.path(&address)));
        }

        #[test]
        fn some_parts_and_their_gaps_have_each_path_once(
            cuts in prop::collection::btree_set("[ab]{0,3}", 0..7), kept: [bool; 8], path in "[ab]{1,3}",
        ) {
            let parts = PathInterval::default().cut(cuts.into_iter().collect());
            let kept: Vec<_> = parts.iter().zip(kept).filter(|(_, is_kept)| *is_kept).map(|(part, _)| part).collect();
            let gaps = PathInterval::gaps(kept.clone());
            prop_assert_eq!(gaps.iter().chain(kept).filter(|interval| interval.contains(&path)).count(), 1);
        }
    }
}
