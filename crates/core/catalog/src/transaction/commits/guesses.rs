//! Guessing the parents of commits that were not read yet. Each source is tried when those before it have not helped.
//!
//! | source | what it tells | what it is for |
//! |---|---|---|
//! | the reflog of all refs, by time | the head that a commit has replaced | all that was committed in this repository |
//! | a scan of all commits, if they fit the memory | their rows | small repositories that were restored or migrated |
//! | the graph in packs | all parents of packed commits | large ones |
//!
//! No result depends on them, so their errors are ignored.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use braid_kv::{KeyRange, ScanOptions};
use braid_packs::Graph;
use braid_types::{CommitId, Time};
use bytes::Bytes;
use futures::future::{join_all, join3};
use tokio::time::timeout;

use super::RepositoryCommits;
use super::read_ahead::{GROWTH, HELD_BYTES, ROW_OVERHEAD};
use crate::ports::storage::Folder;
use crate::record::reflog::{ReflogAction, ReflogRecord, Shard};
use crate::record::{commit, packs};

/// The rows of a first scan, and the most of a later one.
const FIRST_ROWS: usize = 128;
const MOST_ROWS: usize = 1_024;
/// Number of reflog entries that are remembered.
const ENTRIES: usize = 16 * MOST_ROWS;
/// Numbers of reads in a row without a guess, after which all commits are scanned, and after which packs are opened.
const SCAN_AFTER: u32 = 2;
const PACKS_AFTER: u32 = 4;
/// Longest wait for a scan. It can meet the locks of writers that the walk has nothing to do with.
const PATIENCE: Duration = Duration::from_secs(1);

/// What one walk has learned from the sources.
#[derive(Default)]
pub(super) struct Guesses {
    /// For a commit, the head that it has replaced, and the key of that reflog entry.
    replaced: HashMap<CommitId, (CommitId, Bytes)>,
    scan: Scan,
    packed: Packed,
    /// Number of reads in a row whose commit had no guessed parent.
    blind_reads: u32,
}

/// The part of the reflog that the next guess needs, and the number of rows to read in each shard.
pub(super) struct Need(Option<(Place, usize)>);

enum Place {
    /// The entries before the one with this key.
    Before(Bytes),
    Until(Time),
}

#[derive(Default)]
enum Scan {
    #[default]
    NotBegun,
    /// The rest, and the memory that the rows before it take.
    GoingOn(KeyRange, usize),
    Ended,
}

#[derive(Default)]
enum Packed {
    #[default]
    NotOpened,
    Opened(Option<Arc<Graph>>),
}

impl Guesses {
    /// Returns the likely parents of a commit, in their order.
    pub(super) fn parents(&self, id: &CommitId) -> std::vec::IntoIter<CommitId> {
        let parents = self.packed.parents(id);
        parents.unwrap_or_else(|| Vec::from_iter(self.replaced.get(id).map(|(head, _)| *head))).into_iter()
    }

    /// Notes that the walk waits for a commit.
    pub(super) fn note_read(&mut self, wanted: &CommitId) {
        self.blind_reads = if self.parents(wanted).next().is_none() { self.blind_reads + 1 } else { 0 };
    }

    /// Returns what is lacking to follow the first parents of `wanted` through a batch of `size` commits and through the next one.
    pub(super) fn need(&self, wanted: CommitId, child_made_at: Option<i64>, size: usize) -> Need {
        // A reflog that has not helped is asked ever more rarely. An older part of the history may be in it.
        if self.blind_reads > PACKS_AFTER && !self.blind_reads.is_power_of_two() {
            return Need(None);
        }
        let rows = (GROWTH * size).max(FIRST_ROWS << self.blind_reads.saturating_sub(1).min(PACKS_AFTER));
        let (mut id, mut last_entry) = (wanted, None::<&Bytes>);
        for _ in 0..size + GROWTH * size {
            if self.packed.parents(&id).is_some() {
                break;
            }
            let Some((head, key)) = self.replaced.get(&id) else {
                let until = child_made_at.map(|second| Time::from_seconds(second.saturating_add(1)));
                let place = last_entry.cloned().map(Place::Before).or(until.map(Place::Until));
                return Need(place.map(|place| (place, rows.min(MOST_ROWS))));
            };
            (id, last_entry) = (*head, Some(key));
        }
        Need(None)
    }

    /// Reads from all sources that are due, at once. Returns the commits that were scanned, which are at most `most_commits`.
    pub(super) async fn learn(
        &mut self,
        source: &RepositoryCommits<'_>,
        need: Need,
        most_commits: usize,
    ) -> Vec<(CommitId, Bytes)> {
        let Self { replaced, scan, packed, blind_reads } = self;
        let scanning = async {
            if *blind_reads < SCAN_AFTER { Vec::new() } else { scan.go_on(source, most_commits).await }
        };
        let opening = async {
            if *blind_reads >= PACKS_AFTER && matches!(packed, Packed::NotOpened) {
                *packed = Packed::Opened(open_graph(source).await);
            }
        };
        let (entries, commits, ()) = join3(read_reflog(source, need), scanning, opening).await;
        if replaced.len() + entries.len() > ENTRIES {
            replaced.clear();
        }
        for (key, row) in entries {
            if let Ok(ReflogRecord { entry, .. }) = ReflogRecord::decode(&row)
                && entry.action != ReflogAction::Reset
                && let Some((before, after)) = entry.before.zip(entry.after)
            {
                replaced.insert(after, (before, Bytes::copy_from_slice(&key)));
            }
        }
        commits
    }
}

impl Scan {
    /// Reads the next commits in the order of their ids. Ids are hashes, so the last one tells which share of all commits has been read.
    async fn go_on(&mut self, source: &RepositoryCommits<'_>, most_rows: usize) -> Vec<(CommitId, Bytes)> {
        let (range, bytes_before, limit) = match std::mem::replace(self, Self::Ended) {
            Self::NotBegun => (commit::range(&source.repository), 0, most_rows.min(2 * FIRST_ROWS)),
            Self::GoingOn(rest, bytes) => (rest, bytes, most_rows.min(MOST_ROWS)),
            Self::Ended => return Vec::new(),
        };
        let rows = scan(source, range.clone(), limit).await;
        let bytes = bytes_before + rows.iter().map(|(_, row)| row.len() + ROW_OVERHEAD).sum::<usize>();
        let id = |key: &Bytes| commit::parse_key(&source.repository, key).ok();
        if let Some((key, _)) = rows.get(limit - 1)
            && let Some(&[high, low, ..]) = id(key).as_ref().map(CommitId::as_bytes)
            && bytes <= (HELD_BYTES >> u16::BITS) * usize::from(u16::from_be_bytes([high, low]))
        {
            *self = Self::GoingOn(range.after(key), bytes);
        }
        rows.into_iter().filter_map(|(key, row)| Some((id(&key)?, row))).collect()
    }
}

impl Packed {
    fn parents(&self, id: &CommitId) -> Option<Vec<CommitId>> {
        let Self::Opened(Some(graph)) = self else { return None };
        Some(graph.parents(graph.position(id)?).iter().map(|parent| graph.id(*parent)).collect())
    }
}

async fn open_graph(source: &RepositoryCommits<'_>) -> Option<Arc<Graph>> {
    let row = source.reads.get(&packs::key(&source.repository)).await.ok()?;
    let manifest = packs::decode(row).ok().map(|packs| packs.manifest).filter(|found| found.commits() > 0)?;
    let store = source.context.parts.storage.files(&source.namespace, Folder::Packs).ok()?;
    Some(Arc::clone(source.context.packs.open_for(store, manifest, &[]).await.ok()?.graph()))
}

async fn read_reflog(source: &RepositoryCommits<'_>, need: Need) -> Vec<(Bytes, Bytes)> {
    let Need(Some((place, limit))) = need else { return Vec::new() };
    let mut scans = Vec::new();
    for shard in Shard::all(&source.repository) {
        let range = match &place {
            Place::Before(key) => shard.following(key),
            Place::Until(time) => shard.until(*time),
        };
        scans.push(scan(source, range, limit));
    }
    join_all(scans).await.concat()
}

async fn scan(source: &RepositoryCommits<'_>, range: KeyRange, limit: usize) -> Vec<(Bytes, Bytes)> {
    let rows = timeout(PATIENCE, source.reads.scan(&range, ScanOptions::first(limit))).await;
    rows.ok().and_then(Result::ok).unwrap_or_default()
}
