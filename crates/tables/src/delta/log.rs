//! How the log of one side differs from the base's.

use std::collections::BTreeMap;
use std::sync::Arc;

use braid_types::{Entry, Result};
use futures::future::try_join_all;
use serde_json::Value;

use super::version::Version;
use super::{Side, Trees};
use crate::error::conflict;

/// Maximum number of files in which two logs differ, and the size of the versions among them.
const CHANGED_FILES: usize = 100_000;
const CHANGED_BYTES: u64 = 128 << 20;

/// Number of versions that are read concurrently.
pub(super) const READ_AT_ONCE: usize = 16;

#[derive(Debug)]
pub(super) struct Divergence {
    /// The last version of the base, and of the side.
    pub(super) base_version: u64,
    pub(super) version: u64,
    /// The files that only one of them has: whether that is the side, and an action on the file.
    pub(super) files: BTreeMap<String, (bool, Value)>,
    /// What applications wrote to the side, by their ids.
    pub(super) transactions: BTreeMap<String, Batches>,
}

/// The versions in which one application recorded its progress.
#[derive(Debug, Default)]
pub(super) struct Batches {
    /// Its last `txn` action.
    pub(super) last: Value,
    /// The paths in each of these versions.
    pub(super) files: Vec<Arc<[String]>>,
}

/// What consecutive versions do together.
#[derive(Default)]
struct Effect {
    /// Whether each file is in the table before and after them, and an action on it.
    files: BTreeMap<String, (bool, bool, Value)>,
    transactions: BTreeMap<String, Batches>,
}

pub(super) fn file_name(version: u64) -> String {
    format!("{version:020}.json")
}

fn version_of(name: &str) -> Option<u64> {
    let version: u64 = name.strip_suffix(".json")?.parse().ok()?;
    (version < i64::MAX.cast_unsigned() && file_name(version) == name).then_some(version)
}

impl Divergence {
    /// Returns that of a side with the versions of the base.
    pub(super) fn none(version: u64) -> Self {
        Self { base_version: version, version, files: BTreeMap::new(), transactions: BTreeMap::new() }
    }

    /// Compares a side with the base; `None` if it has the same last version.
    pub(super) async fn read(trees: &dyn Trees, side: Side, log: &str) -> Result<Option<Self>> {
        let name = if side == Side::Source { "the source" } else { "the destination" };
        let changes = trees.changes(side, log, CHANGED_FILES + 1).await?;
        if changes.len() > CHANGED_FILES {
            return Err(conflict(format_args!("{name} changed more than {CHANGED_FILES} files of its log")));
        }
        let changes: Vec<_> = changes
            .into_iter()
            .filter_map(|(path, entries)| Some((version_of(&path[log.len()..])?, entries)))
            .collect();
        let Some(last) = changes.chunk_by(|left, right| left.0 + 1 == right.0).next_back() else {
            return Ok(None);
        };
        let has = async |version| {
            Ok::<_, braid_types::Error>(
                trees.entry(side, &format!("{log}{}", file_name(version))).await?.is_some(),
            )
        };
        // Old versions are cleaned away. The last changes are that too if a later version is unchanged.
        let is_followed = has(last[last.len() - 1].0 + 1).await?;
        let (cleaned, last) = changes.split_at(changes.len() - if is_followed { 0 } else { last.len() });
        let unrelated = || conflict(format_args!("{name} created, dropped or replaced its log"));
        if cleaned.iter().any(|(_, [_, new])| new.is_some()) {
            return Err(unrelated());
        }
        let Some((first, _)) = last.first() else { return Ok(None) };
        if *first == 0 || !has(first - 1).await? {
            return Err(unrelated());
        }
        let [old, new] = [0, 1].map(|index| {
            last.iter()
                .filter_map(|(version, entries)| Some((*version, entries[index].as_ref()?)))
                .collect::<Vec<_>>()
        });
        if [&old, &new].iter().any(|versions| {
            versions.last().is_some_and(|(last, _)| last - first + 1 != versions.len() as u64)
        }) {
            return Err(unrelated());
        }
        let versions = (first - 1 + old.len() as u64, first - 1 + new.len() as u64);
        let (new, old) =
            (Effect::read(trees, name, &new).await?, Effect::read(trees, "the base", &old).await?);
        Ok(Some(Self::between(old, new, versions)))
    }

    fn between(mut old: Effect, mut new: Effect, (base_version, version): (u64, u64)) -> Self {
        let mut files = BTreeMap::new();
        for (path, (before, after, action)) in new.files {
            if old.files.remove(&path).map_or(before, |(_, in_base, _)| in_base) != after {
                files.insert(path, (after, action));
            }
        }
        let undone = old.files.into_iter().filter(|(_, (before, after, _))| before != after);
        files.extend(undone.map(|(path, (before, _, action))| (path, (before, action))));
        new.transactions.retain(|application, new| {
            old.transactions.get(application).is_none_or(|old| old.last != new.last)
        });
        Self { base_version, version, files, transactions: new.transactions }
    }
}

impl Effect {
    async fn read(trees: &dyn Trees, side: &str, versions: &[(u64, &Entry)]) -> Result<Self> {
        if versions.iter().fold(0, |sum, (_, entry)| entry.size.saturating_add(sum)) > CHANGED_BYTES {
            return Err(conflict(format_args!("{side} has more than {CHANGED_BYTES} bytes of new versions")));
        }
        let mut effect = Self::default();
        for versions in versions.chunks(READ_AT_ONCE) {
            let reads: Vec<_> = versions.iter().map(|(_, entry)| trees.read(entry)).collect();
            for (file, (number, _)) in try_join_all(reads).await?.into_iter().zip(versions) {
                let version = Version::parse(&file)
                    .map_err(|error| conflict(format_args!("version {number} of {side} {error}")))?;
                let paths: Arc<[_]> = version.files.iter().map(|(path, ..)| path.clone()).collect();
                for (application, action) in version.transactions {
                    let batches = effect.transactions.entry(application).or_default();
                    batches.last = action;
                    batches.files.push(Arc::clone(&paths));
                }
                for (path, is_added, action) in version.files {
                    let before = effect.files.get(&path).map_or(!is_added, |(before, ..)| *before);
                    effect.files.insert(path, (before, is_added, action));
                }
            }
        }
        Ok(effect)
    }
}
