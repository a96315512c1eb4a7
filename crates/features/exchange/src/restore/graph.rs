//! Consistency check of restored commits: every parent exists, and has a lower generation than its child.
//!
//! A commit's id covers its parents' ids but not its generation, which history walks rely on.

use std::collections::{BTreeSet, HashMap};

use braid_catalog::extend::{Reads, find_generation_fault, record};
use braid_kv::ScanOptions;
use braid_types::{Code, Commit, CommitId, Error, Result};
use bytes::Bytes;

use super::Restore;

/// Number of commits checked in one batch.
const COMMITS_AT_ONCE: usize = 500;

impl Restore {
    /// Checks a batch of commits after `after`, and notes the unusable ones. Returns the last one, or `None` if none are left.
    pub(super) async fn check_parents(&mut self, after: Option<CommitId>) -> Result<Option<CommitId>> {
        let id = self.hidden.repository.id;
        let snapshot = self.hidden.snapshot().await?;
        let mut range = record::commit::range(&id);
        if let Some(after) = after {
            range = range.after(&record::commit::key(&id, &after));
        }
        let rows = snapshot.scan(&range, ScanOptions::first(COMMITS_AT_ONCE)).await?;
        let mut commits = Vec::new();
        for (key, value) in &rows {
            let commit_id = record::commit::parse_key(&id, key)?;
            commits.push((commit_id, record::commit::decode(&commit_id, value)?));
        }
        let generations = self.parents_of(&snapshot, &commits).await?;
        for (commit_id, commit) in &commits {
            self.unusable.extend(check(commit_id, commit, &generations).err().map(|why| (*commit_id, why)));
        }
        self.mark_expired(&commits).await?;
        self.progress.checked += commits.len() as u64;
        Ok(commits.last().map(|(last, _)| *last))
    }

    /// Returns the generations of the existing parents of `commits`.
    async fn parents_of(
        &self,
        reads: &dyn Reads,
        commits: &[(CommitId, Commit)],
    ) -> Result<HashMap<CommitId, u32>> {
        let id = &self.hidden.repository.id;
        let parents: BTreeSet<CommitId> =
            commits.iter().flat_map(|(_, commit)| commit.parents.iter().copied()).collect();
        let keys: Vec<Bytes> = parents.iter().map(|parent| record::commit::key(id, parent)).collect();
        let values = reads.get_many(&keys).await?;
        let mut generations = HashMap::new();
        for (parent, value) in parents.into_iter().zip(values) {
            if let Some(value) = value {
                generations.insert(parent, record::commit::decode(&parent, &value)?.generation);
            }
        }
        Ok(generations)
    }
}

fn check(id: &CommitId, commit: &Commit, generations: &HashMap<CommitId, u32>) -> Result<()> {
    let mut highest = 0;
    for parent in &commit.parents {
        let generation = generations
            .get(parent)
            .ok_or_else(|| invalid(id, &format!("its parent '{parent}' is not in the dump")))?;
        highest = highest.max(*generation);
    }
    find_generation_fault(commit, highest).map_or(Ok(()), |what| Err(invalid(id, &what)))
}

fn invalid(id: &CommitId, what: &str) -> Error {
    Error::new(Code::InvalidDump, id.to_hex(), format!("dump of references: commit '{id}': {what}"))
}
