//! Ledger updates: changes of trees become changes of pages, level by level, then of ranges, and then of objects. A change
//! ends at a file that was live and stays so, which is not read.
//!
//! The contents of an expired commit are condemned no earlier than the commit expired, so a commit in
//! quarantine is complete.

mod judge;
mod objects;
mod witnesses;

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::mem::take;
use std::sync::Arc;

use braid_boxed::boxed;
use braid_tree::{FileId, MetarangeKind, identify_unlabelled};
use braid_types::{CommitId, MetarangeId, RangeId, Result};
use futures::{StreamExt, TryStreamExt, stream};

use self::objects::ObjectChanges;
use self::witnesses::Witnesses;
use crate::counts::checked_count;
use crate::file_table::FileTable;
use crate::ledger::Ledger;
use crate::object_rows::Origins;
use crate::pins::Pins;
use crate::reuse::Reuses;
use crate::task::{Computer, RangeChange, Sources, Workers};
use crate::tree_reader::{Progress, READ_AHEAD, if_present, with_steps};

/// The liveness of a tree. If a tree has several states, the greatest applies.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum TreeState {
    /// Only expired commits refer to the tree.
    Expired {
        /// The time at which the commit expired, in Unix seconds.
        since: i64,
        /// Its generation and id.
        commit: (u32, CommitId),
    },
    /// A root refers to the tree.
    Live,
}

/// The inputs of an update.
pub struct Scope<'a> {
    /// The repository's trees and uploads.
    pub sources: Sources<'a>,
    /// The processes that share a large update.
    pub workers: &'a dyn Workers,
    /// The receiver of progress reports.
    pub progress: &'a dyn Progress,
    /// The locations of the repository's own uploads, each ending in `/`. The storage namespace is first.
    pub places: Arc<[String]>,
    /// The uses of objects that the roots may not show.
    pub reuses: &'a Reuses,
    /// The current time, in Unix seconds.
    pub now: i64,
    /// Number of seconds for which an upload can be linked. It is not condemned during that time.
    pub grace: i64,
}

/// A change of a file's reference count. A change of 0 condemns a dead file again.
#[derive(Clone, Default)]
struct Change {
    references: i64,
    commit: Option<(u32, CommitId)>,
    /// Whether a file that has died lists it, and one that has become live. With both, it is live throughout.
    was_live: bool,
    is_live: bool,
    min_key: Vec<u8>,
}

impl Change {
    /// Adds the change of a file that lists this one.
    fn add(&mut self, parent: &Self, min_key: &[u8]) {
        self.references += parent.references;
        self.commit = self.commit.max(parent.commit);
        self.was_live |= parent.references < 0;
        self.is_live |= parent.references > 0;
        min_key.clone_into(&mut self.min_key);
    }
}

/// An update in progress.
pub struct Update<'a> {
    ledger: &'a mut Ledger,
    scope: Scope<'a>,
    files: FileTable,
    objects: ObjectChanges<'a>,
    witnesses: Witnesses,
}

impl<'a> Update<'a> {
    /// Begins an update by counting the references of these trees. Any other tree is dead. `neighbours` are pairs of trees that
    /// probably share most of their files.
    ///
    /// # Errors
    /// [`Code::Corrupt`](braid_types::Code::Corrupt) if a live tree cannot be read, since garbage cannot then be identified.
    pub async fn begin(
        ledger: &'a mut Ledger,
        scope: Scope<'a>,
        trees: &HashMap<MetarangeId, TreeState>,
        neighbours: &[[MetarangeId; 2]],
    ) -> Result<Self> {
        ledger.migrate(scope.progress).await?;
        let files =
            FileTable::open(ledger.files.clone(), ledger.manifest.files.clone().unwrap_or_default()).await?;
        let changes = tree_changes(&files, trees);
        let steady = steady_neighbours(&files, &changes, neighbours);
        let witnesses = Witnesses::of_trees(&scope, steady, ledger.files.buffer_rows / 2).await?;
        let places = Arc::clone(&scope.places);
        let computer =
            Computer { sources: scope.sources, files: ledger.files.clone(), places, now: scope.now };
        let objects = ObjectChanges::new(computer, scope.workers, scope.progress);
        let mut update = Self { ledger, scope, files, objects, witnesses };
        update.change_trees(changes).await?;
        Ok(update)
    }

    /// Records trees that may have been roots since the last update. Those of their files that are dead are condemned anew.
    #[boxed]
    pub async fn found_dropped_trees(&mut self, trees: &[MetarangeId]) -> Result<()> {
        self.change_trees(trees.iter().map(|tree| (*tree, Change::default())).collect()).await
    }

    /// Records the objects in these folders, each of which is a place's `data/` or a partition in it.
    pub async fn list_uploads(&mut self, folders: Vec<String>) -> Result<()> {
        self.objects.list(folders).await
    }

    /// Records tree files that a listing found. Those that no tree refers to are condemned, unless they belong
    /// to a dump.
    #[boxed]
    pub async fn found_files(&mut self, ids: &[RangeId]) -> Result<()> {
        let meanings = |id: RangeId| [FileId::from(id), MetarangeId::from_bytes(*id.as_bytes()).into()];
        let files = ids.iter().copied().flat_map(meanings).collect();
        let counts = self.files.references(files).await?;
        for id in ids {
            if meanings(*id)
                .iter()
                .all(|file| counts[file] == 0 && self.files.condemned_since(*file).is_none())
            {
                self.found_unknown_file(*id).await?;
            }
        }
        Ok(())
    }

    async fn found_unknown_file(&mut self, id: RangeId) -> Result<()> {
        let metarange = MetarangeId::from_bytes(*id.as_bytes());
        if MetarangeKind::of(&metarange) != MetarangeKind::Flat {
            return self.found_dropped_trees(&[metarange]).await;
        }
        let content = if_present(self.scope.sources.reader.ranges.file(id.into()).await)?;
        match content.and_then(|content| identify_unlabelled(*id.as_bytes(), content)) {
            Some(FileId::Metarange(id)) => self.found_dropped_trees(&[id]).await,
            Some(FileId::Range(id)) => self.change_ranges([(id, Change::default())].into()).await,
            None => self.scope.progress.step(1).await,
        }
    }

    #[boxed]
    async fn change_trees(&mut self, trees: Vec<(MetarangeId, Change)>) -> Result<()> {
        let reader = self.scope.sources.reader;
        let read = |(id, change)| async move { reader.metarange(id).await.map(|read| (id, change, read)) };
        let mut levels: BTreeMap<MetarangeKind, HashMap<MetarangeId, Change>> = BTreeMap::new();
        for (id, change) in trees {
            levels.entry(MetarangeKind::of(&id)).or_default().insert(id, change);
        }
        let mut ranges: HashMap<RangeId, Change> = HashMap::new();
        // From the top down, so that a page has all its changes when it is counted.
        while let Some((kind, level)) = levels.pop_last() {
            let level = self.count(level).await?;
            self.witnesses.follow(&self.scope, kind, &level).await?;
            for batch in level.chunks(self.ledger.files.buffered_files().min(4 * READ_AHEAD)) {
                let mut reads = stream::iter(Vec::from(batch)).map(read).buffered(READ_AHEAD);
                while let Some((id, change, read)) = reads.try_next().await? {
                    self.scope.progress.step(1).await?;
                    self.files.note_size(id.into(), read.as_ref().map(|(_, bytes)| *bytes))?;
                    let Some((metarange, _)) = read else { continue };
                    for (file, min_key) in metarange.files() {
                        let sum = match file {
                            FileId::Metarange(id) => {
                                levels.entry(MetarangeKind::of(&id)).or_default().entry(id).or_default()
                            }
                            FileId::Range(id) => ranges.entry(id).or_default(),
                        };
                        sum.add(&change, min_key);
                    }
                }
                // Pages come in path order, so few ranges get further changes. One that dies here and is listed again later is
                // read twice. One that becomes live stays so.
                if !kind.is_tree() && ranges.len() >= self.ledger.files.buffered_files() {
                    self.change_ranges(take(&mut ranges)).await?;
                }
            }
        }
        self.change_ranges(ranges).await
    }

    #[boxed]
    async fn change_ranges(&mut self, ranges: HashMap<RangeId, Change>) -> Result<()> {
        let of_range = |(id, change): (RangeId, Change)| RangeChange {
            id: id.as_bytes().to_vec(),
            references: change.references,
            commit: change.commit.map(Origins::commit).unwrap_or_default(),
        };
        let ranges = self.count(ranges).await?.into_iter().map(of_range).collect();
        for (id, bytes) in self.objects.read_ranges(ranges).await? {
            self.files.note_size(id.into(), (bytes > 0).then_some(bytes))?;
        }
        Ok(())
    }

    /// Applies changes to the counts of files. Returns the files that do not stay live, each with the change for what it lists.
    /// They are in path order, in which the versions of a file are together and their changes cancel early.
    async fn count<I: Copy + Into<FileId>>(
        &mut self,
        changes: HashMap<I, Change>,
    ) -> Result<Vec<(I, Change)>> {
        let mut unknown = Vec::new();
        for (id, change) in changes {
            match (change.was_live && change.is_live) || self.witnesses.have(id.into()) {
                true => self.files.change(id.into(), change.references, None),
                false => unknown.push((id, change)),
            }
        }
        let files = unknown.iter().map(|(id, _)| (*id).into()).collect();
        let counts = with_steps(self.scope.progress, self.files.references(files)).await?;
        let mut changed = Vec::new();
        for (id, change) in unknown {
            let file: FileId = id.into();
            let was_live = counts[&file] > 0;
            let is_live = checked_count(counts[&file] + change.references)? > 0;
            self.files.change(file, change.references, (!is_live).then_some(self.scope.now));
            if !(was_live && is_live) {
                changed.push((id, Change { references: i64::from(is_live) - i64::from(was_live), ..change }));
            }
        }
        with_steps(self.scope.progress, self.files.spill_if_full()).await?;
        changed.sort_by_cached_key(|(id, change)| (change.min_key.clone(), *(*id).into().as_bytes()));
        Ok(changed)
    }

    /// Writes the differences, and puts them into the manifest. Pinned objects are not condemned.
    #[boxed]
    pub async fn finish(self, pins: &Pins) -> Result<()> {
        let Self { ledger, scope, files, mut objects, .. } = self;
        let files = with_steps(scope.progress, files.finish()).await?;
        let mut shards = ledger.manifest.objects.clone();
        let changes = objects.count(&mut shards).await?;
        with_steps(scope.progress, scope.judge_shards(&ledger.files, &mut shards, &changes, pins)).await?;
        ledger.manifest.files = Some(files);
        ledger.manifest.objects = shards;
        ledger.count_written_files();
        Ok(())
    }
}

/// Returns the trees whose states are not yet in the ledger.
fn tree_changes(files: &FileTable, trees: &HashMap<MetarangeId, TreeState>) -> Vec<(MetarangeId, Change)> {
    let change = |references, commit| Change { references, commit, ..Change::default() };
    // Only the files above a page count its references.
    let changed = trees.iter().filter(|(id, _)| MetarangeKind::of(id).is_tree()).filter_map(|(id, state)| {
        let is_live = files.live_trees.contains(id);
        match *state {
            TreeState::Live => (!is_live).then(|| (*id, change(1, None))),
            TreeState::Expired { since, commit } => (files.condemned_since((*id).into()) < Some(since))
                .then(|| (*id, change(-i64::from(is_live), Some(commit)))),
        }
    });
    let dropped = files.live_trees.iter().filter(|id| !trees.contains_key(id));
    changed.chain(dropped.map(|id| (*id, change(-1, None)))).collect()
}

/// Chooses witnesses: for each changed tree, a neighbour that is live and stays so.
fn steady_neighbours(
    files: &FileTable,
    changes: &[(MetarangeId, Change)],
    neighbours: &[[MetarangeId; 2]],
) -> BTreeSet<MetarangeId> {
    if !files.is_large() {
        return BTreeSet::new();
    }
    let changed: HashSet<_> = changes.iter().map(|(id, _)| *id).collect();
    let pairs = neighbours.iter().flat_map(|&[left, right]| [(left, right), (right, left)]);
    let useful = pairs.filter(|(tree, other)| {
        changed.contains(tree) && !changed.contains(other) && files.live_trees.contains(other)
    });
    useful.collect::<HashMap<_, _>>().into_values().collect()
}
