//! The paths on which one action is allowed, for listings and diffs.

use std::sync::Arc;

use crate::glob::{Coverage, Glob};

/// A set of paths. Cheap to clone.
#[derive(Debug, Clone)]
pub struct PathFilter(Vec<Arc<Patterns>>);

/// The paths that one of `allowed` matches, and none of `denied`.
#[derive(Debug)]
struct Patterns {
    allowed: Vec<Glob>,
    denied: Vec<Glob>,
}

impl PathFilter {
    /// All paths.
    pub const ALL: Self = Self(Vec::new());

    pub(crate) fn new(allowed: Vec<Glob>, denied: Vec<Glob>) -> Self {
        Self(vec![Arc::new(Patterns { allowed, denied })])
    }

    /// Returns the paths that are in both sets.
    #[must_use]
    pub fn and(mut self, other: &Self) -> Self {
        self.0.extend(other.0.iter().cloned());
        self
    }

    /// Returns whether it is [`Self::ALL`].
    pub fn is_all(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns whether all of its paths are certainly in `other`.
    pub fn is_within(&self, other: &Self) -> bool {
        let fits = |inner: &Patterns, outer: &Patterns| {
            let is_allowed = |glob: &Glob| {
                outer.allowed.iter().any(|wide| wide == glob || wide.coverage(glob.head()) == Coverage::All)
            };
            let is_excluded = |glob: &Glob| {
                inner.denied.contains(glob)
                    || inner.allowed.iter().all(|allowed| allowed.coverage(glob.head()) == Coverage::None)
            };
            inner.allowed.iter().all(is_allowed) && outer.denied.iter().all(is_excluded)
        };
        let all = Patterns { allowed: vec![Glob::under("")], denied: Vec::new() };
        self.coverage("") == Coverage::None
            || other.0.iter().all(|outer| fits(&all, outer) || self.0.iter().any(|inner| fits(inner, outer)))
    }

    /// Returns whether a path is in the set.
    pub fn contains(&self, path: &str) -> bool {
        let matches = |globs: &[Glob]| globs.iter().any(|glob| glob.matches(path));
        self.0.iter().all(|patterns| matches(&patterns.allowed) && !matches(&patterns.denied))
    }

    /// Returns how many of the paths with a prefix are in the set.
    pub fn coverage(&self, prefix: &str) -> Coverage {
        let most =
            |globs: &[Glob]| globs.iter().map(|glob| glob.coverage(prefix)).max().unwrap_or(Coverage::None);
        let each =
            self.0.iter().map(|patterns| most(&patterns.allowed).min(most(&patterns.denied).inverse()));
        each.min().unwrap_or(Coverage::All)
    }

    /// Returns whether a directory's name tells nothing of other paths: it is in the set, or on the way to it.
    pub fn shows_directory(&self, directory: &str) -> bool {
        self.0.iter().all(|patterns| {
            patterns.allowed.iter().any(|glob| glob.head().starts_with(directory) || glob.matches(directory))
                && !patterns.denied.iter().any(|glob| glob.matches(directory))
        })
    }

    /// Begins to test paths that come in order.
    pub fn scan(&self) -> PathScan {
        PathScan { filter: self.clone(), region: self.is_all().then(|| (Vec::new(), true)) }
    }
}

/// Tests paths. A path near the one before usually costs one comparison.
#[derive(Debug)]
pub struct PathScan {
    filter: PathFilter,
    /// The last prefix that decided, and its decision.
    region: Option<(Vec<u8>, bool)>,
}

/// The result of testing a path.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Verdict<'a> {
    /// Whether the path is in the set.
    pub is_member: bool,
    /// A prefix of the path below which all paths have the same result.
    pub region: Option<&'a [u8]>,
}

impl PathScan {
    /// Tests a path.
    #[inline]
    pub fn test<'a>(&mut self, path: &'a [u8]) -> Verdict<'a> {
        match &self.region {
            Some((prefix, is_member)) if path.starts_with(prefix) => {
                Verdict { is_member: *is_member, region: Some(&path[..prefix.len()]) }
            }
            _ => self.enter(path),
        }
    }

    fn enter<'a>(&mut self, path: &'a [u8]) -> Verdict<'a> {
        let Ok(text) = str::from_utf8(path) else { return Verdict { is_member: false, region: None } };
        let coverage = self.filter.coverage(text);
        if coverage == Coverage::Some {
            return Verdict { is_member: self.filter.contains(text), region: None };
        }
        let ends: Vec<usize> = text.char_indices().map(|(at, _)| at).collect();
        let shortest = ends.partition_point(|end| self.filter.coverage(&text[..*end]) != coverage);
        let (prefix, is_member) =
            (&path[..*ends.get(shortest).unwrap_or(&path.len())], coverage == Coverage::All);
        self.region = Some((prefix.to_vec(), is_member));
        Verdict { is_member, region: Some(prefix) }
    }
}
