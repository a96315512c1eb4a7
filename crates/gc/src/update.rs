//! Ledger updates: changes of trees become changes of pages, level by level, then of ranges, and then of objects. A change
//! ends at a file that was live and stays so, which is not read.
//!
//! The contents of an expired commit are condemned no earlier than the commit expired, so a commit in
//! quarantine is complete.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;

use braid_boxed::boxed;
use braid_files::Part;
use braid_tree::{EntryView, FileId, MetarangeKind, identify_unlabelled};
use braid_types::{Code, CommitId, Error, MetarangeId, RangeId, Result};
use bytes::Bytes;
use futures::{StreamExt, TryStreamExt, stream};

use crate::address::Pins;
use crate::ledger::{FileRow, Ledger};
use crate::object_rows::{ObjectRow, ObjectRows, Origins, Sums};
use crate::reuse::Reuses;
use crate::tree_reader::{Progress, READ_AHEAD, TreeReader, if_present};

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
    /// The reader of the repository's trees.
    pub reader: &'a TreeReader,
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
    /// Maximum number of object changes buffered in memory. More are spilled to a file.
    pub buffer_rows: usize,
}

/// A change of a file's reference count. A change of 0 condemns a dead file again.
#[derive(Clone, Copy, Default)]
struct Change {
    references: i64,
    commit: Option<(u32, CommitId)>,
}

/// An update in progress.
pub struct Update<'a> {
    ledger: &'a mut Ledger,
    scope: Scope<'a>,
    files: HashMap<FileId, FileRow>,
    has_changed_files: bool,
    buffer: BTreeMap<u32, Sums>,
    buffered_rows: usize,
    spilled: BTreeMap<u32, Vec<Part>>,
}

impl<'a> Update<'a> {
    /// Begins an update by counting the references of these trees. Any other tree is dead.
    ///
    /// # Errors
    /// [`Code::Corrupt`] if a live tree cannot be read, since garbage cannot then be identified.
    pub async fn begin(
        ledger: &'a mut Ledger,
        scope: Scope<'a>,
        trees: &HashMap<MetarangeId, TreeState>,
    ) -> Result<Self> {
        let files = ledger.files().await?;
        let changes = tree_changes(&files, trees);
        let has_changed_files = ledger.manifest.is_new();
        let mut update = Self {
            ledger,
            scope,
            files,
            has_changed_files,
            buffer: BTreeMap::new(),
            buffered_rows: 0,
            spilled: BTreeMap::new(),
        };
        update.change_trees(changes).await?;
        Ok(update)
    }

    /// Records trees that may have been roots since the last update. Those of their files that are dead are condemned anew.
    #[boxed]
    pub async fn found_dropped_trees(&mut self, trees: &[MetarangeId]) -> Result<()> {
        self.change_trees(trees.iter().map(|tree| (*tree, Change::default())).collect()).await
    }

    /// Records an object that a listing found.
    pub async fn found_object(&mut self, address: &str, bytes: u64) -> Result<()> {
        self.change_objects(ObjectRow::new(address, bytes, &self.scope.places)).await
    }

    /// Records a tree file that a listing found. If no tree refers to it, it is condemned, unless it belongs
    /// to a dump.
    pub async fn found_file(&mut self, id: RangeId) -> Result<()> {
        let metarange = MetarangeId::from_bytes(*id.as_bytes());
        if [id.into(), metarange.into()].iter().any(|file| self.files.contains_key(file)) {
            return Ok(());
        }
        if MetarangeKind::of(&metarange) != MetarangeKind::Flat {
            return self.change_trees(vec![(metarange, Change::default())]).await;
        }
        let content = if_present(self.scope.reader.ranges.file(id.into()).await)?;
        match content.and_then(|content| identify_unlabelled(*id.as_bytes(), content)) {
            Some(FileId::Metarange(id)) => self.change_trees(vec![(id, Change::default())]).await,
            Some(FileId::Range(id)) => self.change_ranges(vec![(id, Change::default())]).await,
            None => self.scope.progress.step(1).await,
        }
    }

    async fn change_trees(&mut self, trees: Vec<(MetarangeId, Change)>) -> Result<()> {
        let reader = self.scope.reader;
        let read = |(id, change)| async move { reader.metarange(id).await.map(|read| (id, change, read)) };
        let mut levels: BTreeMap<MetarangeKind, BTreeMap<MetarangeId, Change>> = BTreeMap::new();
        for (id, change) in trees {
            levels.entry(MetarangeKind::of(&id)).or_default().insert(id, change);
        }
        let mut ranges: HashMap<RangeId, (Vec<u8>, Change)> = HashMap::new();
        // From the top down, so that a page has all its changes when it is counted.
        while let Some((_, mut level)) = levels.pop_last() {
            level.retain(|id, change| self.count((*id).into(), change));
            let mut reads = stream::iter(level).map(read).buffered(READ_AHEAD);
            while let Some((id, change, read)) = reads.try_next().await? {
                let Some(metarange) = self.accept(id.into(), read).await? else { continue };
                for (file, min_key) in metarange.files() {
                    let sum = match file {
                        FileId::Metarange(id) => {
                            levels.entry(MetarangeKind::of(&id)).or_default().entry(id).or_default()
                        }
                        FileId::Range(id) => {
                            &mut ranges.entry(id).or_insert_with(|| (min_key.to_vec(), Change::default())).1
                        }
                    };
                    sum.references += change.references;
                    sum.commit = sum.commit.max(change.commit);
                }
            }
        }
        // Versions of a range have mostly the same objects, so in path order their changes are combined in
        // the buffer.
        let mut ranges: Vec<_> = ranges.into_iter().collect();
        ranges.sort_unstable_by(|(_, (left, _)), (_, (right, _))| left.cmp(right));
        self.change_ranges(ranges.into_iter().map(|(id, (_, change))| (id, change)).collect()).await
    }

    async fn change_ranges(&mut self, mut ranges: Vec<(RangeId, Change)>) -> Result<()> {
        ranges.retain_mut(|(id, change)| self.count((*id).into(), change));
        let (reader, places, now) = (self.scope.reader, Arc::clone(&self.scope.places), self.scope.now);
        let read = |(id, change)| {
            let rows = reader.entries(id, object_change(change, Arc::clone(&places), now));
            async move { rows.await.map(|read| (id, read)) }
        };
        let mut reads = stream::iter(ranges).map(read).buffered(READ_AHEAD);
        while let Some((id, read)) = reads.try_next().await? {
            let rows = self.accept(id.into(), read).await?;
            self.change_objects(rows.unwrap_or_default()).await?;
        }
        Ok(())
    }

    /// Applies a change to a file's references, and turns it into the change for what the file lists. Returns whether there is one.
    fn count(&mut self, file: FileId, change: &mut Change) -> bool {
        self.has_changed_files = true;
        let row = self.files.entry(file).or_default();
        let was_live = row.references > 0;
        row.references += change.references;
        row.condemned = (row.references == 0).then_some(self.scope.now);
        let is_live = row.references > 0;
        change.references = i64::from(is_live) - i64::from(was_live);
        !(was_live && is_live)
    }

    /// Records the size of a file that was read. Only a dead file may be missing.
    async fn accept<T>(&mut self, file: FileId, read: Option<(T, u64)>) -> Result<Option<T>> {
        self.scope.progress.step(1).await?;
        let row = self.files.get_mut(&file).expect("it was counted");
        if read.is_none() && row.references > 0 {
            let message = format!(
                "{file} of a retained commit is missing: check the repository with `braid fsck --history`, or set rules under which the commit expires"
            );
            return Err(Error::new(Code::Corrupt, file.to_hex(), message));
        }
        row.bytes = read.as_ref().map_or(0, |(_, bytes)| *bytes);
        Ok(read.map(|(content, _)| content))
    }

    async fn change_objects(&mut self, rows: impl IntoIterator<Item = ObjectRow>) -> Result<()> {
        for row in rows {
            self.buffered_rows += usize::from(self.buffer.entry(row.address().shard()).or_default().add(row));
        }
        if self.buffered_rows < self.scope.buffer_rows {
            return Ok(());
        }
        let mut file = self.ledger.new_file();
        for (shard, sums) in std::mem::take(&mut self.buffer) {
            self.spilled.entry(shard).or_default().push(file.add(&sums.into_rows()));
        }
        self.buffered_rows = 0;
        file.finish(&*self.ledger.store).await
    }

    /// Writes the shards that have changed. Pinned objects are not condemned.
    #[boxed]
    pub async fn finish(mut self, pins: &Pins) -> Result<()> {
        let mut shards: BTreeSet<u32> = self.buffer.keys().chain(self.spilled.keys()).copied().collect();
        for (number, shard) in &self.ledger.manifest.objects {
            let is_reused =
                shard.oldest.is_some_and(|time| self.scope.reuses.has_use_in_shard(*number, time));
            if is_reused || shard.pins.is_some_and(|before| before != pins.fingerprint(*number)) {
                shards.insert(*number);
            }
        }
        for shard in shards {
            let mut objects = self.sum(shard).await?;
            objects.rows.retain(|row| row.references != 0 || row.place.is_some());
            objects.rows.iter_mut().for_each(|row| self.scope.judge(row, pins));
            self.ledger.set_objects(shard, &objects, Some(pins.fingerprint(shard))).await?;
            self.scope.progress.step(0).await?;
        }
        if self.has_changed_files {
            self.ledger.set_files(self.files).await?;
        }
        Ok(())
    }

    /// Returns the rows of a shard with all their changes.
    async fn sum(&mut self, shard: u32) -> Result<ObjectRows> {
        let (mut sums, mut parts) =
            (self.buffer.remove(&shard).unwrap_or_default(), self.spilled.remove(&shard).unwrap_or_default());
        parts.extend(self.ledger.manifest.objects.get(&shard).map(|shard| shard.part.clone()));
        let reads: Vec<_> =
            parts.iter().map(|part| part.message::<ObjectRows>(&*self.ledger.store)).collect();
        let mut reads = stream::iter(reads).buffered(READ_AHEAD);
        while let Some(read) = reads.try_next().await? {
            for row in read.rows {
                sums.add(row);
            }
        }
        Ok(sums.into_rows())
    }
}

impl Scope<'_> {
    /// Decides whether an object is condemned, and since when.
    fn judge(&self, row: &mut ObjectRow, pins: &Pins) {
        if row.references != 0 || pins.contains(row.address()) {
            (row.condemned, row.origin) = (None, Bytes::new());
        } else if row.condemned.is_none_or(|time| time == self.now || self.is_reused(row, time)) {
            row.condemned = Some(self.now.max(row.address().time().min(self.now) + self.grace));
        }
    }

    fn is_reused(&self, row: &ObjectRow, condemned: i64) -> bool {
        let place = row.place.and_then(|index| self.places.get(index as usize));
        place.is_some_and(|place| self.reuses.has_use(place, row.address(), condemned))
    }
}

/// Returns the trees whose states are not yet in the ledger.
fn tree_changes(
    files: &HashMap<FileId, FileRow>,
    trees: &HashMap<MetarangeId, TreeState>,
) -> Vec<(MetarangeId, Change)> {
    // Only the files above a page count its references.
    let is_tree = |id: &MetarangeId| MetarangeKind::of(id).is_tree();
    let changed = trees.iter().filter(|(id, _)| is_tree(id)).filter_map(|(id, state)| {
        let (references, condemned) =
            files.get(&(*id).into()).map_or((0, None), |row| (row.references, row.condemned));
        match *state {
            TreeState::Live => (references == 0).then_some((*id, Change { references: 1, commit: None })),
            TreeState::Expired { since, commit } => (condemned < Some(since))
                .then_some((*id, Change { references: -references, commit: Some(commit) })),
        }
    });
    let dropped = files.iter().filter_map(|(file, row)| match file {
        FileId::Metarange(id) if is_tree(id) && row.references > 0 && !trees.contains_key(id) => {
            Some((*id, Change { references: -1, commit: None }))
        }
        _ => None,
    });
    changed.chain(dropped).collect()
}

/// Returns the delta that a change of a range applies to each of its entries.
fn object_change(
    change: Change,
    places: Arc<[String]>,
    now: i64,
) -> impl FnMut(&[u8], &EntryView<'_>) -> Option<ObjectRow> {
    let mut origins = change.commit.map(Origins::new);
    move |path, entry| {
        let mut row = ObjectRow::new(entry.address, entry.size, &places)?;
        row.references = change.references;
        if change.references <= 0 {
            row.condemned = Some(now);
            row.origin = origins.as_mut().map(|origins| origins.of(path)).unwrap_or_default();
        }
        Some(row)
    }
}
