//! Commits of a dump that cannot be restored. They fail a restore only if a branch or a tag reaches them.
//!
//! lakeFS never deletes a commit, so a refusal would leave its users no way out. It also dumps without a snapshot: a commit that is made
//! meanwhile can be in the dump without its parent.

use std::collections::{BTreeMap, HashMap};

use braid_boxed::boxed;
use braid_catalog::extend::{GcKey, record};
use braid_kv::ScanOptions;
use braid_types::{CommitId, Error, Result};

use super::Restore;

/// Number of commits that are read or deleted at once.
const COMMITS_AT_ONCE: usize = 500;

/// The commits that cannot be restored, each with the reason.
pub(super) type Unusable = BTreeMap<CommitId, Error>;

#[boxed]
impl Restore {
    /// Takes the unusable commits and their descendants out of the restored repository.
    ///
    /// # Errors
    /// The reason of one that a branch or a tag reaches.
    pub(super) async fn leave_out_unusable(&mut self) -> Result<()> {
        if self.unusable.is_empty() {
            return Ok(());
        }
        let mut children = self.read_children().await?;
        let mut waiting: Vec<_> = self.unusable.iter().map(|(id, reason)| (*id, reason)).collect();
        let mut left_out = BTreeMap::new();
        while let Some((id, reason)) = waiting.pop() {
            if self.targets.contains(&id) {
                return Err(reason.clone());
            }
            left_out.insert(id, reason);
            waiting.extend(children.remove(&id).into_iter().flatten().map(|child| (child, reason)));
        }
        let (repository, mut keys) = (&self.hidden.repository, Vec::new());
        for (commit, reason) in &left_out {
            tracing::warn!(repository = %repository.name, %commit, %reason, "a commit that no ref reaches is left out");
            keys.push(record::commit::key(&repository.id, commit));
            keys.push(GcKey::Expiry.key(&repository.id, commit.as_bytes()));
        }
        for batch in keys.chunks(COMMITS_AT_ONCE) {
            self.hidden.delete(batch).await?;
        }
        self.progress.commits -= left_out.len() as u64;
        Ok(())
    }

    async fn read_children(&self) -> Result<HashMap<CommitId, Vec<CommitId>>> {
        let id = &self.hidden.repository.id;
        let (mut range, mut children) = (record::commit::range(id), HashMap::<_, Vec<_>>::new());
        loop {
            let rows =
                self.hidden.snapshot().await?.scan(&range, ScanOptions::first(COMMITS_AT_ONCE)).await?;
            let Some((last, _)) = rows.last() else { return Ok(children) };
            range = range.after(last);
            for (key, row) in &rows {
                let child = record::commit::parse_key(id, key)?;
                for parent in record::commit::lineage(row)?.0 {
                    children.entry(parent).or_default().push(child);
                }
            }
        }
    }
}
