//! Finding the objects, versions and unfinished uploads of given keys, in few requests.
//!
//! The keys of a directory share one listing of their common prefix. If that has more than a page, they are split by their next
//! character. So neighbours take few requests, and scattered keys fewer than two each. No listing starts at a made-up marker,
//! since stores disagree on those.

use std::collections::{BTreeMap, BTreeSet};

use braid_boxed::boxed;
use futures::future::try_join_all;

use super::bucket::S3Bucket;
use super::delete::is_plain;
use super::held_page::{HeldItem, HeldKind, Markers};
use crate::{MAX_PAGE, ObjectError, ObjectStore};

/// Number of concurrent requests.
pub(super) const AT_ONCE: usize = 32;

/// A shared listing asks for this many entries for each of its keys.
const ENTRIES_PER_KEY: usize = 16;

impl S3Bucket {
    /// Returns all that the bucket holds of this kind for exactly these keys.
    #[boxed]
    pub(super) async fn held(
        &self,
        kind: HeldKind,
        keys: &BTreeSet<&str>,
    ) -> Result<Vec<HeldItem>, ObjectError> {
        let mut groups = self.groups(kind, keys);
        let mut held = Vec::new();
        while !groups.is_empty() {
            let asked = groups.split_off(groups.len().saturating_sub(AT_ONCE));
            let requests: Vec<_> = asked.iter().map(|group| self.held_by_group(kind, group)).collect();
            let answers = try_join_all(requests).await?;
            for (group, answer) in asked.iter().zip(answers) {
                match answer {
                    Some(found) => held.extend(found),
                    None => groups.extend(split(group)),
                }
            }
        }
        Ok(held)
    }

    /// Does the work of [`ObjectStore::keys_with_versions`].
    pub(super) async fn versioned_keys(&self, prefix: &str) -> Result<Vec<String>, ObjectError> {
        if self.keeps_versions().await? != Some(false) {
            let mut keys = BTreeSet::new();
            let take = |page: Vec<HeldItem>| {
                keys.extend(page.into_iter().filter(|held| !held.is_marker).map(|held| held.key));
                true
            };
            match self.follow_pages(HeldKind::Versions, prefix, take).await {
                Ok(()) => return Ok(keys.into_iter().filter(|key| key.starts_with(prefix)).collect()),
                Err(ObjectError::Denied { .. } | ObjectError::Unsupported { .. }) => {}
                Err(error) => return Err(error),
            }
        }
        Ok(self.list_all(prefix).await?.into_iter().map(|object| object.key).collect())
    }

    /// Returns the groups of keys that can share a listing, each in order.
    fn groups<'k>(&self, kind: HeldKind, keys: &BTreeSet<&'k str>) -> Vec<Vec<&'k str>> {
        let can_share = match kind {
            // MinIO finds uploads only by their whole key.
            HeldKind::Uploads => self.is_aws || self.is_directory(),
            HeldKind::Objects | HeldKind::Versions => !self.is_directory(),
        };
        let mut groups = Vec::new();
        let mut directories: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
        for &key in keys {
            if can_share && is_plain(key) {
                directories.entry(directory(key)).or_default().push(key);
            } else {
                groups.push(vec![key]);
            }
        }
        groups.extend(directories.into_values());
        groups
    }

    /// Returns `None` if the group must be split.
    async fn held_by_group(
        &self,
        kind: HeldKind,
        group: &[&str],
    ) -> Result<Option<Vec<HeldItem>>, ObjectError> {
        let first = group[0];
        let is_wanted = |held: &HeldItem| group.binary_search(&held.key.as_str()).is_ok();
        if group.len() > 1 && !self.is_directory() {
            let limit = (group.len() * ENTRIES_PER_KEY).min(MAX_PAGE);
            let page = self.held_page(kind, common_prefix(group), limit, &Markers::default()).await?;
            return Ok((!page.is_truncated).then(|| page.entries.into_iter().filter(is_wanted).collect()));
        }
        if kind == HeldKind::Objects {
            return match self.head(first).await {
                Ok(_) => Ok(Some(vec![HeldItem::object(first)])),
                Err(ObjectError::NotFound { .. }) => Ok(Some(Vec::new())),
                Err(error) => Err(error),
            };
        }
        let prefix = if self.is_directory() { directory(first) } else { first };
        let mut found = Vec::new();
        let take = |page: Vec<HeldItem>| {
            // Uploads come in no order from some stores.
            let is_past = kind == HeldKind::Versions && page.iter().any(|held| held.key.as_str() > first);
            found.extend(page.into_iter().filter(is_wanted));
            !is_past
        };
        self.follow_pages(kind, prefix, take).await?;
        Ok(Some(found))
    }

    /// Gives the pages of a listing of versions or uploads to `take`, for as long as that returns true.
    async fn follow_pages(
        &self,
        kind: HeldKind,
        prefix: &str,
        mut take: impl FnMut(Vec<HeldItem>) -> bool + Send,
    ) -> Result<(), ObjectError> {
        let mut markers = Markers::default();
        loop {
            let page = self.held_page(kind, prefix, MAX_PAGE, &markers).await?;
            if !take(page.entries) || !page.is_truncated {
                return Ok(());
            }
            if page.next == markers || page.next == Markers::default() {
                let reason = "a listing has more, but does not say where".to_owned();
                return Err(ObjectError::Io { key: prefix.to_owned(), reason });
            }
            markers = page.next;
        }
    }
}

/// Returns a key up to its last slash, with that slash.
fn directory(key: &str) -> &str {
    key.rfind('/').map_or("", |slash| &key[..=slash])
}

fn common_prefix<'k>(sorted: &[&'k str]) -> &'k str {
    let first = sorted[0];
    let pairs = first.chars().zip(sorted[sorted.len() - 1].chars());
    let length: usize = pairs.take_while(|(one, other)| one == other).map(|(one, _)| one.len_utf8()).sum();
    &first[..length]
}

/// Splits distinct keys by the character after their common prefix.
fn split<'k>(sorted: &[&'k str]) -> Vec<Vec<&'k str>> {
    let shared = common_prefix(sorted).len();
    let next = |key: &str| key[shared..].chars().next();
    sorted.chunk_by(|one, other| next(one) == next(other)).map(<[_]>::to_vec).collect()
}
