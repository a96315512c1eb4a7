//! Reading the commits of a long walk in batches.
//!
//! A walk learns of a commit only from its child, which would cost a round trip for each. So after a few reads, each further one also
//! fetches the commits that are [guessed](crate::transaction::commits::guesses) to follow. Their rows wait here, and are verified and cached only when the walk
//! asks for them. A wrong guess therefore changes no result, and evicts nothing from the cache.

use std::collections::{HashMap, HashSet, VecDeque};

use braid_boxed::boxed;
use braid_types::{CommitId, Result};
use bytes::Bytes;
use futures::future::join;
use tokio::sync::Mutex;

use super::RepositoryCommits;
use super::guesses::Guesses;
use crate::record::commit;

/// Number of commits that a walk reads one by one. An ordinary merge needs no more.
const SINGLE_READS: usize = 6;
/// A batch has this many times the commits that the walk has needed so far, which bounds what it reads in vain.
pub(super) const GROWTH: usize = 4;
const BATCH_COMMITS: usize = 512;
/// The bytes of one read, if its rows are as large as those of the previous one.
const BATCH_BYTES: usize = 1 << 20;
/// The memory for rows that wait, and what each takes beside its bytes.
pub(super) const HELD_BYTES: usize = 8 << 20;
pub(super) const ROW_OVERHEAD: usize = 96;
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
    pub(super) async fn row(&self, source: &RepositoryCommits<'_>, id: CommitId) -> Result<Option<Bytes>> {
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
        self.held.contains_key(id) || source.context.cached_commits().contains_key(&(source.repository, *id))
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
