//! What a collection does for packs: it packs commits before their trees go, and gives back the space of their entries.

use std::collections::{HashMap, HashSet};
use std::pin::pin;

use braid_catalog::extend::{
    find_missing_files, find_trees_of_witnesses, load_packs, pack_before_expiry, reload_repository,
    run_with_ticks, shrink_packs,
};
use braid_files::is_damage;
use braid_gc::{Progress, with_steps};
use braid_packs::Fate;
use braid_tree::{FileId, RangeStore, TreeError};
use braid_types::{CommitId, MetarangeId, Result};
use futures::TryStreamExt;

use crate::job::LeasedCollection;
use crate::mark::load_gc;
use crate::roots::load_expired;

/// Packs are shrunk once the deleted trees amount to this fraction of them, which bounds the work per deleted byte.
const SHRINK_AT_ONE_IN: u64 = 4;

impl LeasedCollection<'_> {
    /// Packs all commits, and returns their number.
    pub(super) async fn pack(&self) -> Result<u64> {
        self.pack_before_expiry(HashSet::new()).await
    }

    /// Packs if that is needed although no commit expires. The packs of a restored dump may read the tree of a later commit, which
    /// is garbage here.
    pub(super) async fn pack_after_restore(&self) -> Result<()> {
        if self.repository.gc_epoch == 0 {
            return Ok(());
        }
        match self.trees_of_witnesses(|fate| fate == Fate::Foreign).await?.is_empty() {
            true => Ok(()),
            false => self.pack().await.map(drop),
        }
    }

    /// Returns the files of collected commits that packs still read, because a lost file has kept them from choosing another witness.
    pub(super) async fn spare_witnesses(&self) -> Result<HashSet<FileId>> {
        let ranges = self.context.ranges(&self.repository).await?;
        let mut files = HashSet::new();
        for tree in self.trees_of_witnesses(|fate| fate == Fate::Collected).await? {
            files.extend(with_steps(self, files_of(&*ranges, tree, &files)).await?);
        }
        if !files.is_empty() {
            self.add_note(
                "the trees of expired commits that had lost a file were kept, because the history of their paths is in them: if \
                 `braid log` or `braid blame` names a missing file, put it back",
            );
        }
        Ok(files)
    }

    /// Damaged packs need no trees.
    async fn trees_of_witnesses(&self, is_wanted: fn(Fate) -> bool) -> Result<HashSet<MetarangeId>> {
        match find_trees_of_witnesses(self.context, &self.repository, is_wanted).await {
            Err(error) if is_damage(&error) => Ok(HashSet::new()),
            found => found,
        }
    }

    /// Like [`pack`](Self::pack). Afterwards the packs need no tree of these commits.
    pub(super) async fn pack_before_expiry(&self, expiring: HashSet<CommitId>) -> Result<u64> {
        let mut packing =
            Box::pin(pack_before_expiry(self.context, self.repository.name.clone(), false, expiring));
        let mut commits = 0;
        while let Some(progress) = packing.try_next().await? {
            commits = progress.commits;
            self.step(0).await?;
        }
        Ok(commits)
    }

    /// Returns the commits whose trees lack a file.
    pub(super) async fn find_incomplete(
        &self,
        trees: HashMap<CommitId, MetarangeId>,
    ) -> Result<HashSet<CommitId>> {
        let (ranges, mut incomplete) = (self.context.ranges(&self.repository).await?, HashSet::new());
        let mut stored = HashSet::new();
        for (commit, tree) in trees {
            let files = files_of(&*ranges, tree, &stored).await?;
            match find_missing_files(self.context, &self.repository, files.clone()).await?.is_empty() {
                true => stored.extend(files),
                false => drop(incomplete.insert(commit)),
            }
            self.step(1).await?;
        }
        Ok(incomplete)
    }

    /// Drops the entries of collected commits from the packs, if enough was deleted since the last time.
    pub(super) async fn shrink_packs(&self) -> Result<()> {
        let snapshot = self.context.snapshot().await?;
        let repository = reload_repository(&snapshot, &self.repository).await?;
        let packed = load_packs(&snapshot, &repository).await?.manifest.bytes();
        if packed == 0 || load_gc(&snapshot, &repository).await?.freed_tree_bytes < packed / SHRINK_AT_ONE_IN
        {
            return Ok(());
        }
        let expired = load_expired(&snapshot, &repository.id).await?.into_iter();
        let collected: HashSet<_> =
            expired.filter(|(_, expiry)| expiry.is_final && !expiry.is_presumed).map(|(id, _)| id).collect();
        let (mut shrinking, mut is_done) =
            (pin!(run_with_ticks(shrink_packs(self.context, &repository, &collected))), collected.is_empty());
        while !is_done && let Some(tick) = shrinking.try_next().await? {
            is_done = tick == Some(true);
            self.step(0).await?;
        }
        match is_done {
            true => self.change_record(|_, record| record.freed_tree_bytes = 0).await,
            false => Ok(()),
        }
    }
}

/// Returns the files that a tree names, without the `known` ones and those below them.
async fn files_of(
    ranges: &dyn RangeStore,
    tree: MetarangeId,
    known: &HashSet<FileId>,
) -> Result<HashSet<FileId>> {
    let mut files = HashSet::new();
    let mut listed = vec![FileId::from(tree)];
    while let Some(file) = listed.pop() {
        if !known.contains(&file)
            && files.insert(file)
            && let FileId::Metarange(id) = file
        {
            match ranges.metarange(&id).await {
                Err(TreeError::Missing { .. }) => {}
                read => listed.extend(read?.files().map(|(file, _)| file)),
            }
        }
    }
    Ok(files)
}
