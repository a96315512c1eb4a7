//! The files of a log. They are found by seeks, so the work does not grow with the log's length.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use braid_boxed::boxed;
use braid_resources::memory_budget::{Budget, budget};
use braid_types::{Entry, Result};
use bytes::Bytes;
use futures::future::try_join_all;

use super::{Checkpoints, LOG};
use crate::error::{invalid, too_large};
use crate::memory::reserve_buffer;

/// Maximum number of files of a log that are listed at once.
pub(super) const LISTED_FILES: usize = 300_000;

/// Number of versions that are read concurrently, and their maximum size together.
pub(super) const READ_AT_ONCE: usize = 16;
const BYTES_AT_ONCE: u64 = 8 << 20;

/// The objects of a commit or a branch.
#[boxed]
pub trait Tree: Send + Sync {
    /// Returns the entry of a path.
    async fn entry(&self, path: &str) -> Result<Option<Entry>>;

    /// Returns, in order, up to `limit` objects whose paths are at least `from` and less than `until`.
    async fn list(&self, from: &str, until: &str, limit: usize) -> Result<Vec<(String, Entry)>>;

    /// Returns the data of an object. Fails for more than [`FILE_BYTES`](crate::FILE_BYTES).
    async fn read(&self, path: &str, entry: &Entry) -> Result<Bytes>;

    /// Returns what decodes its checkpoints.
    fn checkpoints(&self) -> &dyn Checkpoints;

    /// Returns the budget against which reading its tables counts.
    fn budget(&self) -> &'static Budget {
        budget()
    }
}

/// Takes a version's number, its file and its content.
pub(super) type EachVersion<'a> = dyn FnMut(u64, &Object, &[u8]) -> Result<()> + Send + 'a;

/// The log of a table.
#[derive(Clone)]
pub struct Log<'a> {
    pub(super) tree: &'a dyn Tree,
    /// Its directory.
    pub(super) prefix: String,
    /// The oldest version of which it has a file.
    pub first: u64,
    /// The current version.
    pub last: u64,
}

/// A path with its entry.
pub(super) type Object = (String, Entry);

/// The files that a reader needs for a version.
#[derive(Debug, Default)]
pub(super) struct Segment {
    /// The version of the last complete checkpoint, and its parts.
    pub(super) checkpoint: Option<(u64, Vec<Object>)>,
    /// The versions after it.
    pub(super) versions: Vec<(u64, Object)>,
}

pub(super) fn file_name(version: u64) -> String {
    format!("{version:020}.json")
}

pub(super) fn version_of(name: &str) -> Option<u64> {
    split_name(name).filter(|(_, rest)| *rest == "json").map(|(version, _)| version)
}

fn split_name(name: &str) -> Option<(u64, &str)> {
    let (digits, rest) = name.split_once('.')?;
    let is_number = digits.len() == 20 && digits.bytes().all(|byte| byte.is_ascii_digit());
    Some((digits.parse().ok().filter(|version| is_number && *version < 1 << 62)?, rest))
}

/// Returns the last version that a file depends on: a version, a checkpoint, a compacted log, or a checksum of any of them.
pub(super) fn belongs_to(name: &str) -> Option<u64> {
    let (version, rest) = split_name(name.strip_prefix('.').unwrap_or(name))?;
    Some(split_name(rest).map_or(version, |(last, _)| last))
}

/// Returns the version of a checkpoint file, and the number of its parts.
pub(super) fn checkpoint_of(name: &str) -> Option<(u64, usize)> {
    let (version, rest) = split_name(name)?;
    match rest.split('.').collect::<Vec<_>>()[..] {
        ["checkpoint", "parquet"] | ["checkpoint", _, "parquet" | "json"] => Some((version, 1)),
        ["checkpoint", _, parts, "parquet"] => Some((version, parts.parse().ok()?)),
        _ => None,
    }
}

/// Returns whether two entries have the same bytes.
pub(super) fn is_same(left: &Entry, right: &Entry) -> bool {
    (&left.checksum, left.size) == (&right.checksum, right.size)
}

impl<'a> Log<'a> {
    /// Finds the log of the table in `directory`, which is empty or ends in `/`. Returns `None` if it has no version.
    pub async fn open(tree: &'a dyn Tree, directory: &str) -> Result<Option<Self>> {
        let mut log = Self { tree, prefix: format!("{directory}{LOG}"), first: 0, last: 0 };
        let Some(bounds) = log.bounds().await? else { return Ok(None) };
        (log.first, log.last) = bounds;
        Ok(Some(log))
    }

    #[boxed]
    async fn bounds(&self) -> Result<Option<(u64, u64)>> {
        let Some((first, mut last)) = self.page_from(0).await? else { return Ok(None) };
        // No version is at or after `end`.
        let (mut stride, mut end) = (1, u64::MAX);
        while last + 1 < end {
            let probe = last + stride.min((end - last) / 2);
            match self.page_from(probe).await? {
                Some((_, found)) => (last, stride) = (found, stride.saturating_mul(32)),
                None => end = probe,
            }
        }
        Ok(Some((first, last)))
    }

    /// Returns the first and the last version among the next few files from a version on.
    async fn page_from(&self, version: u64) -> Result<Option<(u64, u64)>> {
        let (mut from, until) = (self.start_of(version), self.start_of(u64::MAX));
        loop {
            let page = self.tree.list(&from, &until, 32).await?;
            let names = page.iter().map(|(path, _)| self.name(path));
            let mut versions =
                names.filter_map(|name| version_of(name).or_else(|| Some(checkpoint_of(name)?.0)));
            match (versions.next(), page.last()) {
                (Some(first), _) => return Ok(Some((first, versions.next_back().unwrap_or(first)))),
                (None, Some((last, _))) => from = format!("{last}\0"),
                (None, None) => return Ok(None),
            }
        }
    }

    /// Returns the directory of the table.
    pub fn directory(&self) -> &str {
        &self.prefix[..self.prefix.len() - LOG.len()]
    }

    /// Returns the path of a version.
    pub fn path(&self, version: u64) -> String {
        format!("{}{}", self.prefix, file_name(version))
    }

    pub(super) fn name<'p>(&self, path: &'p str) -> &'p str {
        &path[self.prefix.len()..]
    }

    fn start_of(&self, version: u64) -> String {
        format!("{}{version:020}", self.prefix)
    }

    /// Returns the files whose names begin with one of these versions.
    pub(super) async fn files(&self, versions: RangeInclusive<u64>) -> Result<Vec<Object>> {
        if versions.is_empty() {
            return Ok(Vec::new());
        }
        let (from, until) =
            (self.start_of(*versions.start()), self.start_of(versions.end().saturating_add(1)));
        let files = self.tree.list(&from, &until, LISTED_FILES + 1).await?;
        if files.len() > LISTED_FILES {
            return Err(too_large(format_args!("more than {LISTED_FILES} files of its log are needed")));
        }
        Ok(files)
    }

    /// Returns those of these versions that it has.
    pub(super) async fn versions(&self, versions: RangeInclusive<u64>) -> Result<Vec<(u64, Object)>> {
        Ok(self.versions_among(self.files(versions).await?))
    }

    /// Reads versions in the given order, a few at a time.
    #[boxed]
    pub(super) async fn read_each(
        &self,
        mut versions: &[(u64, Object)],
        each: &mut EachVersion<'_>,
    ) -> Result<()> {
        while !versions.is_empty() {
            let mut count = 0;
            let mut bytes = 0_u64;
            for (_, (_, entry)) in versions.iter().take(READ_AT_ONCE) {
                if count > 0 && bytes.saturating_add(entry.size) > BYTES_AT_ONCE {
                    break;
                }
                count += 1;
                bytes = bytes.saturating_add(entry.size);
            }
            let (batch, later) = versions.split_at(count);
            // Parsed actions take about as much again.
            let _buffer = reserve_buffer(self.tree.budget(), bytes.saturating_mul(2)).await?;
            let reads: Vec<_> = batch.iter().map(|(_, (path, entry))| self.tree.read(path, entry)).collect();
            for (content, (number, file)) in try_join_all(reads).await?.into_iter().zip(batch) {
                each(*number, file, &content)?;
            }
            versions = later;
        }
        Ok(())
    }

    fn versions_among(&self, files: Vec<Object>) -> Vec<(u64, Object)> {
        files.into_iter().filter_map(|file| Some((version_of(self.name(&file.0))?, file))).collect()
    }

    /// Returns the last complete checkpoint up to a version, and those later versions that exist.
    pub(super) async fn segment_at(&self, version: u64) -> Result<Segment> {
        let mut window = 16_u64;
        loop {
            let from = version.saturating_sub(window);
            let files = self.files(from..=version).await?;
            let mut checkpoints = BTreeMap::<_, Vec<_>>::new();
            for file in files.iter().filter(|(_, entry)| entry.size > 0) {
                if let Some(checkpoint) = checkpoint_of(self.name(&file.0)) {
                    checkpoints.entry(checkpoint).or_default().push(file.clone());
                }
            }
            let complete =
                checkpoints.into_iter().rfind(|((_, parts), found)| (1..=found.len()).contains(parts));
            let checkpoint = complete.map(|((version, parts), found)| (version, found[..parts].to_vec()));
            if checkpoint.is_some() || from <= self.first {
                let mut versions = self.versions_among(files);
                versions.retain(|(version, _)| checkpoint.as_ref().is_none_or(|(last, _)| version > last));
                return Ok(Segment { checkpoint, versions });
            }
            window = window.saturating_mul(8);
        }
    }

    /// Returns the files of the current version, or an error that names one that is missing.
    pub(super) async fn segment(&self) -> Result<Segment> {
        let segment = self.segment_at(self.last).await?;
        let mut found = segment.versions.iter().map(|(version, _)| *version);
        let start = segment.checkpoint.as_ref().map_or(0, |(version, _)| version + 1);
        match (start..=self.last).find(|version| found.next() != Some(*version)) {
            Some(version) => Err(invalid(format_args!("its log lacks '{}'", self.path(version)))),
            None => Ok(segment),
        }
    }
}
