//! Cached access to the commits of one repository. Commits are immutable.

use std::collections::{HashMap, HashSet, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use braid_boxed::boxed;
use braid_kv::{KeyRange, ScanOptions};
use braid_packs::Graph;
use braid_types::{Code, Commit, CommitId, Error, RepositoryId, Result, Time};
use bytes::Bytes;
use futures::future::{join, join_all, join3};
use tokio::sync::Mutex;
use tokio::time::timeout;

use crate::context::Context;
use crate::graph::Commits;
use crate::ports::storage::Folder;
use crate::record::check::{CheckKey, PreparedCommit};
use crate::record::reflog::{ReflogAction, ReflogRecord, ReflogShard};
use crate::record::{RepositoryRecord, commit, packs};
use crate::transaction::load::load_row;
use crate::view::Reads;

/// Reads a repository's commits through the catalog's cache. Use one for a whole walk, so that it can read ahead.
pub(crate) struct RepositoryCommits<'a> {
    context: &'a Context,
    reads: &'a dyn Reads,
    repository: RepositoryId,
    namespace: Arc<str>,
    own: ReadAhead,
    /// Takes the place of `own`.
    continued: Option<&'a ReadAhead>,
    /// The commits that the walk has, if it does not use the cache.
    already_read: Option<&'a HashSet<CommitId>>,
}

impl<'a> RepositoryCommits<'a> {
    pub(crate) fn new(context: &'a Context, reads: &'a dyn Reads, repository: &RepositoryRecord) -> Self {
        let namespace = Arc::clone(&repository.storage_namespace);
        Self {
            context,
            reads,
            repository: repository.id,
            namespace,
            own: ReadAhead::default(),
            continued: None,
            already_read: None,
        }
    }

    /// Continues a walk that outlives this reader.
    pub(crate) fn continuing(self, walk: &'a ReadAhead) -> Self {
        Self { continued: Some(walk), ..self }
    }

    async fn rows(&self, ids: &[CommitId]) -> Result<Vec<Option<Bytes>>> {
        let keys: Vec<_> = ids.iter().map(|id| commit::key(&self.repository, id)).collect();
        Ok(self.reads.get_many(&keys).await?)
    }

    /// Returns whether the walk has a commit without a read.
    fn has(&self, id: &CommitId) -> bool {
        match self.already_read {
            Some(read) => read.contains(id),
            None => self.context.cached_commits().contains_key(&(self.repository, *id)),
        }
    }
}

#[boxed]
impl Commits for RepositoryCommits<'_> {
    async fn commit(&self, id: &CommitId) -> Result<Arc<Commit>> {
        let cache = self.context.cached_commits();
        if let Some(commit) = cache.get(&(self.repository, *id)) {
            return Ok(commit);
        }
        let mut found = match self.context.parts.kv.is_remote() {
            true => self.continued.unwrap_or(&self.own).row(self, *id).await?,
            false => self.reads.get(&commit::key(&self.repository, id)).await?,
        };
        if found.is_none() {
            found = load_prepared(self.reads, &self.repository, id).await?.map(|prepared| prepared.row);
        }
        let Some(bytes) = found else {
            return Err(Error::new(Code::CommitNotFound, id.to_hex(), format!("there is no commit '{id}'")));
        };
        let commit = Arc::new(commit::decode(id, &bytes)?);
        cache.insert((self.repository, *id), Arc::clone(&commit));
        Ok(commit)
    }
}

/// Reads the rows of one repository's commits for a check of what is stored. It reads ahead as other walks do, but neither uses
/// nor fills the cache. Ask for each commit once.
#[derive(Default)]
pub struct UncachedCommits {
    ahead: ReadAhead,
    read: HashSet<CommitId>,
}

#[boxed]
impl UncachedCommits {
    /// Returns the row of the next commit of a walk. It can be from the state that an earlier call has read.
    pub async fn read_row(
        &mut self,
        context: &Context,
        reads: &dyn Reads,
        repository: &RepositoryRecord,
        id: CommitId,
    ) -> Result<Option<Bytes>> {
        self.read.insert(id);
        if !context.parts.kv.is_remote() {
            return Ok(reads.get(&commit::key(&repository.id, &id)).await?);
        }
        let mut source = RepositoryCommits::new(context, reads, repository);
        source.already_read = Some(&self.read);
        self.ahead.row(&source, id).await
    }

    /// Returns the rows of these commits, in their order and from one read.
    pub async fn read_rows(
        &mut self,
        context: &Context,
        reads: &dyn Reads,
        repository: &RepositoryRecord,
        ids: &[CommitId],
    ) -> Result<Vec<Option<Bytes>>> {
        self.read.extend(ids);
        let source = RepositoryCommits::new(context, reads, repository);
        source.rows(ids).await
    }
}

pub(crate) async fn load_prepared(
    reads: &dyn Reads,
    repository: &RepositoryId,
    id: &CommitId,
) -> Result<Option<PreparedCommit>> {
    load_row(reads, &CheckKey::Prepared.key(repository, &[id.as_bytes()])).await
}

impl Context {
    /// Loads a single commit. A walk needs `RepositoryCommits`.
    pub async fn load_commit(
        &self,
        reads: &dyn Reads,
        repository: &RepositoryRecord,
        id: &CommitId,
    ) -> Result<Arc<Commit>> {
        RepositoryCommits::new(self, reads, repository).commit(id).await
    }
}

// Guessing the parents of commits that were not read yet. Each source is tried when those before it have not helped.
//
// | source | what it tells | what it is for |
// |---|---|---|
// | the reflog of all refs, by time | the head that a commit has replaced | all that was committed in this repository |
// | a scan of all commits, if they fit the memory | their rows | small repositories that were restored or migrated |
// | the graph in packs | all parents of packed commits | large ones |
//
// No result depends on them, so their errors are ignored.

/// The rows of a first scan, and the most of a later one.
const FIRST_ROWS: usize = 128;
const MAX_ROWS: usize = 1_024;
/// Number of reflog entries that are remembered.
const ENTRIES: usize = 16 * MAX_ROWS;
/// Numbers of reads in a row without a guess, after which all commits are scanned, and after which packs are opened.
const SCAN_AFTER: u32 = 2;
const PACKS_AFTER: u32 = 4;
/// Longest wait for a scan. It can meet the locks of writers that the walk has nothing to do with.
const PATIENCE: Duration = Duration::from_secs(1);

/// What one walk has learned from the sources.
#[derive(Default)]
struct Guesses {
    /// For a commit, the head that it has replaced, and the key of that reflog entry.
    replaced: HashMap<CommitId, (CommitId, Bytes)>,
    scan: Scan,
    packed: Packed,
    /// Number of reads in a row whose commit had no guessed parent.
    blind_reads: u32,
}

/// The part of the reflog that the next guess needs, and the number of rows to read in each shard.
struct Need(Option<(ReflogPosition, usize)>);

enum ReflogPosition {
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
    fn parents(&self, id: &CommitId) -> std::vec::IntoIter<CommitId> {
        let parents = self.packed.parents(id);
        parents.unwrap_or_else(|| Vec::from_iter(self.replaced.get(id).map(|(head, _)| *head))).into_iter()
    }

    /// Notes that the walk waits for a commit.
    fn note_read(&mut self, wanted: &CommitId) {
        self.blind_reads = if self.parents(wanted).next().is_none() { self.blind_reads + 1 } else { 0 };
    }

    /// Returns what is lacking to follow the first parents of `wanted` through a batch of `size` commits and through the next one.
    fn need(&self, wanted: CommitId, child_made_at: Option<i64>, size: usize) -> Need {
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
                let place =
                    last_entry.cloned().map(ReflogPosition::Before).or(until.map(ReflogPosition::Until));
                return Need(place.map(|place| (place, rows.min(MAX_ROWS))));
            };
            (id, last_entry) = (*head, Some(key));
        }
        Need(None)
    }

    /// Reads from all sources that are due, at once. Returns the commits that were scanned, which are at most `most_commits`.
    async fn learn(
        &mut self,
        source: &RepositoryCommits<'_>,
        need: Need,
        most_commits: usize,
    ) -> Vec<(CommitId, Bytes)> {
        let Self { replaced, scan, packed, blind_reads } = self;
        let scanning = async {
            if *blind_reads < SCAN_AFTER {
                Vec::new()
            } else {
                scan.read_next_rows(source, most_commits).await
            }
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
    async fn read_next_rows(
        &mut self,
        source: &RepositoryCommits<'_>,
        most_rows: usize,
    ) -> Vec<(CommitId, Bytes)> {
        let (range, bytes_before, limit) = match std::mem::replace(self, Self::Ended) {
            Self::NotBegun => (commit::range(&source.repository), 0, most_rows.min(2 * FIRST_ROWS)),
            Self::GoingOn(rest, bytes) => (rest, bytes, most_rows.min(MAX_ROWS)),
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
    for shard in ReflogShard::all(&source.repository) {
        let range = match &place {
            ReflogPosition::Before(key) => shard.following(key),
            ReflogPosition::Until(time) => shard.until(*time),
        };
        scans.push(scan(source, range, limit));
    }
    join_all(scans).await.concat()
}

async fn scan(source: &RepositoryCommits<'_>, range: KeyRange, limit: usize) -> Vec<(Bytes, Bytes)> {
    let rows = timeout(PATIENCE, source.reads.scan(&range, ScanOptions::first(limit))).await;
    rows.ok().and_then(Result::ok).unwrap_or_default()
}

// Reading the commits of a long walk in batches.
//
// A walk learns of a commit only from its child, which would cost a round trip for each. So after a few reads, each further one also
// fetches the commits that are guessed to follow. Their rows wait here, and are verified and cached only when the walk
// asks for them. A wrong guess therefore changes no result, and evicts nothing from the cache.

/// Number of commits that a walk reads one by one. An ordinary merge needs no more.
const SINGLE_READS: usize = 6;
/// A batch has this many times the commits that the walk has needed so far, which bounds what it reads in vain.
const GROWTH: usize = 4;
const BATCH_COMMITS: usize = 512;
/// The bytes of one read, if its rows are as large as those of the previous one.
const BATCH_BYTES: usize = 1 << 20;
/// The memory for rows that wait, and what each takes beside its bytes.
const HELD_BYTES: usize = 8 << 20;
const ROW_OVERHEAD: usize = 96;
/// Number of unread parents that are remembered.
const UNREAD_PARENTS: usize = 4 * BATCH_COMMITS;

/// What one walk has read ahead.
#[derive(Default)]
pub(crate) struct ReadAhead(Mutex<Option<Box<Progress>>>);

#[derive(Default)]
struct Progress {
    /// Number of commits that the cache lacked.
    needed: usize,
    /// The mean size of the rows in the last read.
    row_bytes: usize,
    held: HashMap<CommitId, Bytes>,
    held_bytes: usize,
    /// The commits that the caller has said it will ask for. They are read without guessing.
    expected: VecDeque<CommitId>,
    /// The unread parents of what was read, each with the second in which its child was made.
    parents: VecDeque<(CommitId, i64)>,
    /// The second in which the commit that the walk last waited for was made. It stands in for that of a cached child.
    last_made_at: Option<i64>,
    guesses: Guesses,
}

impl ReadAhead {
    /// Reads ahead for a caller that will ask for these commits, in this order.
    pub(crate) fn of(expected: impl IntoIterator<Item = CommitId>) -> Self {
        let progress = Progress { expected: expected.into_iter().collect(), ..Progress::default() };
        Self(Mutex::new(Some(Box::new(progress))))
    }

    /// Returns the row of a commit that is not cached.
    #[boxed]
    async fn row(&self, source: &RepositoryCommits<'_>, id: CommitId) -> Result<Option<Bytes>> {
        let mut progress = self.0.lock().await;
        let progress = progress.get_or_insert_default();
        progress.needed += 1;
        if let Some(row) = progress.held.remove(&id) {
            progress.held_bytes -= row.len() + ROW_OVERHEAD;
            return Ok(Some(row));
        }
        if let Some(place) = progress.expected.iter().position(|expected| *expected == id) {
            progress.expected.drain(..=place);
            return progress.read_expected(source, id).await;
        }
        let place = progress.parents.iter().position(|(parent, _)| *parent == id);
        let child_made_at = place.and_then(|place| progress.parents.remove(place)).map(|(_, time)| time);
        if progress.needed > SINGLE_READS {
            return progress.read_guessed(source, id, child_made_at).await;
        }
        let row = source.reads.get(&commit::key(&source.repository, &id)).await?;
        Ok(progress.note(&[id], vec![row]))
    }
}

impl Progress {
    async fn read_expected(&mut self, source: &RepositoryCommits<'_>, id: CommitId) -> Result<Option<Bytes>> {
        let (size, mut ids) = (self.batch_size(), vec![id]);
        while ids.len() < size
            && let Some(next) = self.expected.pop_front()
        {
            if !ids.contains(&next) && !self.has(source, &next) {
                ids.push(next);
            }
        }
        let rows = source.rows(&ids).await?;
        Ok(self.note(&ids, rows))
    }

    /// Reads a commit with those that may follow it. What the next guess needs is read meanwhile.
    async fn read_guessed(
        &mut self,
        source: &RepositoryCommits<'_>,
        id: CommitId,
        child_made_at: Option<i64>,
    ) -> Result<Option<Bytes>> {
        let size = self.batch_size();
        self.guesses.note_read(&id);
        let need = self.guesses.need(id, child_made_at.or(self.last_made_at), size);
        let (ids, most_rows) = (self.guess(source, id, size), self.rows_in_one_read());
        let (rows, scanned) = join(source.rows(&ids), self.guesses.learn(source, need, most_rows)).await;
        let row = self.note(&ids, rows?);
        for (id, row) in scanned {
            self.hold(id, &row);
        }
        Ok(row)
    }

    fn batch_size(&self) -> usize {
        (GROWTH * self.needed).min(BATCH_COMMITS).min(self.rows_in_one_read())
    }

    fn rows_in_one_read(&self) -> usize {
        (BATCH_BYTES / self.row_bytes.max(1)).max(1)
    }

    fn has(&self, source: &RepositoryCommits<'_>, id: &CommitId) -> bool {
        self.held.contains_key(id) || source.has(id)
    }

    /// Returns at most `size` commits: `wanted` and its ancestors, then the other unread parents and theirs, and last what lies behind
    /// commits that are in memory. A node has cached those that it made itself, between those of other nodes.
    fn guess(&mut self, source: &RepositoryCommits<'_>, wanted: CommitId, size: usize) -> Vec<CommitId> {
        let (mut ids, mut seen) = (vec![wanted], HashSet::from([wanted]));
        let (mut waiting, mut behind) =
            (Vec::from_iter(self.guesses.parents(&wanted).rev()), VecDeque::new());
        while ids.len() < size
            && seen.len() < UNREAD_PARENTS + GROWTH * size
            && let Some(id) = waiting
                .pop()
                .or_else(|| self.parents.pop_front().map(|(id, _)| id))
                .or_else(|| behind.pop_front())
        {
            if !seen.insert(id) {
                continue;
            }
            if self.has(source, &id) {
                behind.extend(self.guesses.parents(&id));
            } else {
                ids.push(id);
                waiting.extend(self.guesses.parents(&id).rev());
            }
        }
        ids
    }

    /// Takes note of the result of a read. Returns the first row, which the walk waits for, and holds the others.
    fn note(&mut self, ids: &[CommitId], rows: Vec<Option<Bytes>>) -> Option<Bytes> {
        let found: Vec<_> =
            ids.iter().zip(&rows).filter_map(|(id, row)| Some((*id, row.as_ref()?))).collect();
        self.row_bytes = found.iter().map(|(_, row)| row.len()).sum::<usize>() / found.len().max(1);
        let read: HashSet<_> = ids.iter().collect();
        for (id, row) in found {
            // A damaged row is reported if the walk asks for it.
            if let Ok((parents, made_at)) = commit::lineage(row) {
                let unread = parents.into_iter().filter(|parent| !read.contains(parent));
                self.parents.extend(unread.map(|parent| (parent, made_at)));
                if id == ids[0] {
                    self.last_made_at = Some(made_at);
                }
            }
            if id != ids[0] {
                self.hold(id, row);
            }
        }
        self.parents.drain(..self.parents.len().saturating_sub(UNREAD_PARENTS));
        rows.into_iter().next().flatten()
    }

    /// Copies the row, which may be a slice of a larger buffer. If the memory is full, it is mostly of wrong guesses.
    fn hold(&mut self, id: CommitId, row: &[u8]) {
        if self.held_bytes + row.len() + ROW_OVERHEAD > HELD_BYTES {
            (self.held, self.held_bytes) = (HashMap::new(), 0);
        }
        if self.held.insert(id, Bytes::copy_from_slice(row)).is_none() {
            self.held_bytes += row.len() + ROW_OVERHEAD;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rows_that_nobody_asks_for_do_not_pile_up() {
        let (mut progress, row) = (Progress::default(), vec![0; 64 << 10]);
        for number in 0..=u8::MAX {
            progress.hold(CommitId::from_bytes([number; 32]), &row);
            assert!(progress.held.values().map(Bytes::len).sum::<usize>() <= HELD_BYTES);
        }
        assert!(!progress.held.is_empty());
    }

    #[test]
    fn large_commits_are_read_in_small_batches() {
        let mut progress = Progress { needed: 1_000, ..Progress::default() };
        assert_eq!(progress.batch_size(), BATCH_COMMITS);
        progress.note(&[CommitId::from_bytes([0; 32])], vec![Some(vec![0; 128 << 10].into())]);
        assert_eq!(progress.batch_size(), 8);
    }
}
