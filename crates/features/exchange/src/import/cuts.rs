//! Where to cut an interval that has not been listed yet.
//!
//! A store cannot tell how its keys are distributed, but it finds the first key after any text. Such *probes* find the first character
//! in which the paths of an interval differ, and the values that it has. That needs no directories. Cuts affect only speed.

use braid_boxed::boxed;
use braid_catalog::{ImportSource, ImportStore};
use braid_types::Result;
use futures::future::try_join_all;

use super::gather::map_source;
use super::path_interval::{Mapping, PathInterval};

/// Maximum number of times that groups are divided again.
const LEVELS: usize = 4;
/// Maximum number of groups into which one is divided.
const MAX_GROUPS: usize = 64;
/// Maximum length of a probe's address in bytes: that of S3's keys.
const LONGEST_PROBE: usize = 1024;

/// Paths that begin alike.
#[derive(Clone)]
struct Group {
    first: String,
    /// Number of characters that they are known to share.
    shared: usize,
    until: Option<String>,
}

pub(super) struct Prober<'a> {
    store: &'a dyn ImportStore,
    /// In the order of their paths.
    mappings: Vec<Mapping>,
}

impl<'a> Prober<'a> {
    pub(super) fn new(store: &'a dyn ImportStore, sources: &[ImportSource]) -> Self {
        let mut mappings: Vec<_> = sources.iter().filter_map(map_source).collect();
        mappings.sort_by(|left, right| left.path_prefix.cmp(&right.path_prefix));
        Self { store, mappings }
    }

    /// Returns ascending paths that cut an interval into about `parts`.
    #[boxed]
    pub(super) async fn cuts(&self, interval: &PathInterval, parts: usize) -> Result<Vec<String>> {
        let Some(first) = self.first_path(interval).await? else { return Ok(Vec::new()) };
        let mut groups = vec![Group { first, shared: 0, until: interval.until.clone() }];
        for _ in 0..LEVELS {
            let before = groups.len();
            groups = try_join_all(groups.into_iter().map(|group| self.divide(group))).await?.concat();
            if groups.len() >= parts || groups.len() == before {
                break;
            }
        }
        // Joining only some of the groups would make uneven parts.
        let parts = if groups.len() < 2 * parts { groups.len() } else { parts };
        Ok((1..parts).filter_map(|part| groups[part * groups.len() / parts - 1].until.clone()).collect())
    }

    /// Divides a group by the first character in which its paths differ.
    async fn divide(&self, mut rest: Group) -> Result<Vec<Group>> {
        let Some(length) = self.distinguishing_length(&rest).await? else { return Ok(vec![rest]) };
        let mut groups = Vec::new();
        while groups.len() < MAX_GROUPS {
            let later = rest.beyond(length);
            let Some(next) = self.first_path(&later).await? else {
                rest.shared = length;
                break;
            };
            let first = std::mem::replace(&mut rest.first, next);
            groups.push(Group { first, shared: length, until: Some(later.after) });
        }
        groups.push(rest);
        Ok(groups)
    }

    /// Returns the length of the shortest beginning of a group's first path that not all of its paths have.
    async fn distinguishing_length(&self, group: &Group) -> Result<Option<usize>> {
        let mut candidates = group.shared + 1..group.first.chars().count() + 1;
        // It is usually the next character.
        let mut length = candidates.start;
        let mut shortest = None;
        while !candidates.is_empty() {
            if self.first_path(&group.beyond(length)).await?.is_some() {
                shortest = Some(length);
                candidates.end = length;
            } else {
                candidates.start = length + 1;
            }
            length = candidates.start.midpoint(candidates.end);
        }
        Ok(shortest)
    }

    async fn first_path(&self, interval: &PathInterval) -> Result<Option<String>> {
        let mut interval = interval.clone();
        let mut first = None;
        for mapping in &self.mappings {
            let Some(addresses) = mapping.addresses(&interval) else { continue };
            let after = addresses.after.as_deref();
            if after.map_or(0, str::len) <= LONGEST_PROBE
                && let Some(address) = self.store.first(&mapping.uri, after).await?
                && interval.contains(&mapping.path(&address))
            {
                first = Some(mapping.path(&address));
                interval.until.clone_from(&first);
            }
        }
        Ok(first)
    }
}

impl Group {
    /// Returns its paths that differ from the first within `length` characters.
    fn beyond(&self, length: usize) -> PathInterval {
        let end: String = self.first.chars().take(length).chain([char::MAX]).collect();
        PathInterval { after: end.max(self.first.clone()), until: self.until.clone() }
    }
}
