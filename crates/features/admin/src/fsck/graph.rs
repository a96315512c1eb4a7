//! Checks of commits: records, parents and generations.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;

use braid_catalog::extend::{find_generation_fault, is_collected, prefetch_expiries};
use braid_kv::Snapshot;
use braid_tree::TreeId;
use braid_types::{Commit, CommitId, Result};

use super::records::StoredCommitState;
use super::{COMMITS_PER_REPORT, FaultPlace, Fsck, FsckEvent};

/// Commits that are to be checked, each once.
pub(super) struct Graph {
    history: bool,
    waiting: Vec<CommitId>,
    met: HashSet<CommitId>,
    /// For waiting commits that a ref points at, its name.
    names: HashMap<CommitId, String>,
}

impl Graph {
    /// With `history`, parents are checked as well.
    pub(super) fn new(history: bool) -> Self {
        Self { history, waiting: Vec::new(), met: HashSet::new(), names: HashMap::new() }
    }

    pub(super) fn add(&mut self, commit: CommitId) {
        if self.met.insert(commit) {
            self.waiting.push(commit);
        }
    }

    pub(super) fn add_named(&mut self, commit: CommitId, name: &str) {
        if !self.met.contains(&commit) {
            self.names.insert(commit, name.to_owned());
            self.add(commit);
        }
    }

    pub(super) fn has_waiting(&self) -> bool {
        !self.waiting.is_empty()
    }
}

impl Fsck {
    /// Checks a number of commits in one snapshot, and queues the trees of those that have not expired.
    pub(super) async fn check_commits(&mut self) -> Result<()> {
        let snapshot = self.records.context.snapshot().await?;
        let (mut sound, mut trees) = (Vec::new(), Vec::new());
        for _ in 0..COMMITS_PER_REPORT {
            let Some(id) = self.graph.waiting.pop() else { break };
            let name = self.graph.names.remove(&id).unwrap_or_else(|| id.to_hex());
            if let Some(tree) = self.check_commit(&snapshot, id).await? {
                sound.push(id);
                trees.push((tree, name));
            }
        }
        let snapshot = prefetch_expiries(snapshot, &self.records.repository, &sound).await?;
        for (id, (tree, name)) in sound.into_iter().zip(trees) {
            if !is_collected(&snapshot, &self.records.repository, &id).await? {
                self.trees.add(tree, &name);
                self.commits.push(id);
            }
        }
        Ok(())
    }

    /// Returns the tree of a commit that is sound.
    async fn check_commit(&mut self, snapshot: &Arc<dyn Snapshot>, id: CommitId) -> Result<Option<TreeId>> {
        let mut tree = None;
        match self.records.commit(snapshot, &id).await? {
            StoredCommitState::Sound(commit) => {
                self.check_parents(snapshot, id, &commit).await?;
                self.records.note_checked(id, commit.generation);
                tree = Some(commit.metarange);
            }
            StoredCommitState::Checked { .. } => {}
            StoredCommitState::Damaged(what) => self.tell_of(FaultPlace::Commit(id), what),
            StoredCommitState::Missing => self.tell_of(FaultPlace::Commit(id), "it is missing".to_owned()),
        }
        self.progress.commits += 1;
        if self.progress.commits.is_multiple_of(COMMITS_PER_REPORT) {
            self.found.push_back(FsckEvent::Progress(self.progress));
        }
        Ok(tree)
    }

    async fn check_parents(
        &mut self,
        snapshot: &Arc<dyn Snapshot>,
        id: CommitId,
        commit: &Commit,
    ) -> Result<()> {
        let mut highest = Some(0);
        for parent in &commit.parents {
            let found = self.check_parent(snapshot, id, *parent).await?;
            highest = highest.zip(found).map(|(highest, generation)| highest.max(generation));
        }
        if let Some(what) = highest.and_then(|highest| find_generation_fault(commit, highest)) {
            self.tell_of(FaultPlace::Commit(id), what);
        }
        Ok(())
    }

    /// Returns the generation of a parent, if it exists and is intact.
    async fn check_parent(
        &mut self,
        snapshot: &Arc<dyn Snapshot>,
        child: CommitId,
        parent: CommitId,
    ) -> Result<Option<u32>> {
        match self.records.commit(snapshot, &parent).await? {
            intact @ (StoredCommitState::Sound(_) | StoredCommitState::Checked { .. }) => {
                if self.graph.history {
                    self.graph.add(parent);
                }
                Ok(intact.generation())
            }
            // It is reported when it is checked itself.
            StoredCommitState::Damaged(_) => {
                self.graph.add(parent);
                Ok(None)
            }
            StoredCommitState::Missing => {
                self.tell_of(FaultPlace::Commit(child), format!("its parent '{parent}' is missing"));
                Ok(None)
            }
        }
    }
}
