//! Writing an incremental backup.
//!
//! *Lanes* write disjoint key ranges of one snapshot at the same time. While there are too few, a lane gives half of its range
//! to a new one. A lane compares its rows with the *base*, an earlier backup, and writes only the differences. Finished
//! indexes are noted in the bucket, so that another process can write the remaining ranges.

use std::collections::VecDeque;
use std::sync::Arc;

use braid_boxed::boxed;
use braid_kv::{KeyRange, ScanOptions, Snapshot};
use braid_objects::ObjectStore;
use braid_types::{Code, Error, Result};
use bytes::Bytes;
use sha2::{Digest, Sha256};
use tokio::runtime::{Handle, RuntimeFlavor};
use tokio::task::{JoinError, JoinSet, spawn_blocking};

use crate::files::{NOTE, PROGRESS, SHARED, exists, optional, put};
use crate::index::{Index, Part, SharedFile};
use crate::manifest::{self, INCREMENTAL, IndexRef, Manifest, Origin};
use crate::part::{self, Changes, PAGE, PART_BYTES, PART_ROWS, Row};

/// The memory to reserve for a lane: the rows of a part, its earlier files, and the file that it writes.
pub const LANE_BYTES: u64 = 32 << 20;

/// What to write, and where.
#[derive(Clone)]
pub struct Plan {
    /// The state. Every run of a backup must read at the same timestamp.
    pub snapshot: Arc<dyn Snapshot>,
    /// Disjoint key ranges to leave out.
    pub omitted: Vec<KeyRange>,
    /// The folder of backups.
    pub place: Arc<dyn ObjectStore>,
    /// The name of the backup, which no other has had.
    pub name: String,
    /// How it is made.
    pub origin: Origin,
    /// The name of a finished backup in that folder. Its files are reused as far as they are sound.
    pub base: Option<String>,
    /// Number of key ranges that are written at the same time.
    pub lanes: usize,
}

/// Writes one state as an incremental backup. A step that has failed can be repeated, but not one that was dropped.
pub struct IncrementalWriter {
    plan: Arc<Plan>,
    sizes: Sizes,
    waiting: Vec<Lane>,
    running: JoinSet<(Lane, Result<Option<Stored>>)>,
    manifest: Manifest,
    /// Number of parts that the stored progress lacks.
    unsaved: usize,
}

impl IncrementalWriter {
    /// Begins a backup, or goes on from what an earlier run has stored.
    #[boxed]
    pub async fn open(plan: Plan) -> Result<Self> {
        Self::with_sizes(plan, Sizes::default()).await
    }

    pub(crate) async fn with_sizes(plan: Plan, sizes: Sizes) -> Result<Self> {
        let timestamp = u64::from(plan.snapshot.timestamp());
        let progress = optional(Manifest::read_at(&*plan.place, &plan.key(PROGRESS)).await)?;
        let manifest = progress
            .filter(|progress| progress.timestamp == timestamp)
            .unwrap_or_else(|| Manifest::new(INCREMENTAL, &plan.name, timestamp, plan.origin.clone()));
        let base = Base::open(&plan).await?;
        let skipped = manifest.indexes.iter().map(IndexRef::range).chain(plan.omitted.clone()).collect();
        let plan = Arc::new(plan);
        let waiting = complement(skipped)
            .into_iter()
            .map(|range| Lane::new(Arc::clone(&plan), sizes, range, base.clone()))
            .collect();
        let writer = Self { plan, sizes, waiting, running: JoinSet::new(), manifest, unsaved: 0 };
        // From now on the folder exists, which keeps sweeps away from the files of this backup.
        writer.save(PROGRESS).await?;
        Ok(writer)
    }

    /// Waits until a lane has taken a step, and returns the totals so far; `None` if no row was left.
    pub async fn write_part(&mut self) -> Result<Option<&Manifest>> {
        self.start_lanes().await?;
        let Some(ended) = self.running.join_next().await else { return Ok(None) };
        if let Err(error) = self.take_back(ended.map_err(|error| aborted(&error))?) {
            // One outage fails all lanes, and must count as one failure.
            while let Some(ended) = self.running.join_next().await {
                drop(self.take_back(ended.map_err(|error| aborted(&error))?));
            }
            return Err(error);
        }
        if self.unsaved >= self.sizes.index_parts {
            self.save(PROGRESS).await?;
            self.unsaved = 0;
        }
        Ok(Some(&self.manifest))
    }

    /// Returns what is written so far.
    pub fn totals(&self) -> &Manifest {
        &self.manifest
    }

    /// Writes the manifest, which makes the backup whole. All parts must be written.
    #[boxed]
    pub async fn finish(&self) -> Result<()> {
        assert!(self.waiting.is_empty() && self.running.is_empty(), "rows are left");
        // Once another run has written its manifest, a sweep may have deleted files of this run.
        if exists(&*self.plan.place, &self.plan.key(manifest::KEY)).await? {
            return Ok(());
        }
        let note = format!(
            "This backup is incremental, and its folder alone cannot be restored. A copy also needs the folder {SHARED} beside it, and \
             both must keep their names.\nCheck a copy with `braid backup verify`. Servers with --backup-full write backups that need no \
             other folder.\n"
        );
        put(&*self.plan.place, &self.plan.key(NOTE), note.into()).await?;
        self.save(manifest::KEY).await
    }

    async fn start_lanes(&mut self) -> Result<()> {
        let lanes = self.plan.lanes.max(1);
        if self.running.len() + self.waiting.len() < lanes
            && let Some(lane) = self.waiting.last_mut()
            && let Some(half) = lane.split().await?
        {
            self.waiting.push(half);
        }
        while self.running.len() < lanes
            && let Some(mut lane) = self.waiting.pop()
        {
            self.running.spawn(async move {
                let step = lane.step().await;
                (lane, step)
            });
        }
        Ok(())
    }

    fn take_back(&mut self, (lane, step): (Lane, Result<Option<Stored>>)) -> Result<()> {
        if !lane.is_finished() {
            self.waiting.push(lane);
        }
        if let Some(Stored { index, parts }) = step? {
            self.unsaved += parts.len();
            self.manifest.add(index, &parts);
        }
        Ok(())
    }

    async fn save(&self, file: &str) -> Result<()> {
        put(&*self.plan.place, &self.plan.key(file), self.manifest.to_file()).await
    }
}

impl Plan {
    /// Returns the key of a file in the backup's folder.
    fn key(&self, file: &str) -> String {
        format!("{}/{file}", self.name)
    }
}

fn aborted(error: &JoinError) -> Error {
    Error::new(Code::Internal, "backup", format!("a task of the backup has ended early: {error}"))
}

// Finding the parts of the base by their keys.
//
// This only decides how much is written. A delta gives the right rows on top of any part.

/// A position in the base, which only moves forward.
#[derive(Clone)]
struct Base {
    place: Arc<dyn ObjectStore>,
    name: String,
    indexes: Arc<[IndexRef]>,
    /// The first index that is not loaded yet.
    next: usize,
    parts: VecDeque<Part>,
}

impl Base {
    /// Returns `None` if the plan has no base, or it is gone.
    async fn open(plan: &Plan) -> Result<Option<Self>> {
        let Some(name) = &plan.base else { return Ok(None) };
        let manifest = Manifest::read_at(&*plan.place, &format!("{name}/{}", manifest::KEY)).await;
        Ok(optional(manifest)?.map(|manifest| Self {
            place: Arc::clone(&plan.place),
            name: name.clone(),
            indexes: manifest.indexes.into(),
            next: 0,
            parts: VecDeque::new(),
        }))
    }

    /// Returns whether its deletion has not begun.
    async fn exists(&self) -> Result<bool> {
        exists(&*self.place, &format!("{}/{}", self.name, manifest::KEY)).await
    }

    /// Returns the keys of the next part in `range`, and the earlier part that starts at the same key.
    async fn next_part(&mut self, range: &KeyRange, sizes: Sizes) -> Result<(KeyRange, Option<Part>)> {
        let first = self.peek(range, 0).await?;
        let earlier = first.filter(|part| part.start == range.start).cloned();
        let mut rows = earlier.as_ref().map_or(0, |part| part.rows);
        let mut size = earlier.as_ref().map_or(0, |part| part.size);
        let mut position = usize::from(earlier.is_some());
        while let Some(following) = self.peek(range, position).await? {
            rows += following.rows;
            size += following.size;
            if earlier.is_none() || !sizes.is_tiny(rows, size) {
                return Ok((range.before(&following.start), earlier));
            }
            position += 1;
        }
        Ok((range.clone(), earlier))
    }

    /// Returns the start of a part near the middle of `range`; `None` if no part starts in the range.
    async fn middle(&mut self, range: &KeyRange) -> Result<Option<Vec<u8>>> {
        self.peek(range, 1).await?;
        let indexes = &self.indexes[self.next..];
        let mut starts: Vec<_> =
            indexes.iter().map(|index| &index.start).filter(|key| range.contains(key)).collect();
        if starts.is_empty() {
            starts = self.parts.iter().map(|part| &part.start).filter(|key| range.contains(key)).collect();
        }
        Ok(starts.get(starts.len() / 2).copied().cloned())
    }

    /// Returns the part at `position` among those that start in `range`. A damaged index has none.
    async fn peek(&mut self, range: &KeyRange, position: usize) -> Result<Option<&Part>> {
        self.parts.retain(|part| range.contains(&part.start));
        while self.parts.len() <= position
            && let Some(index) = self.indexes.get(self.next)
        {
            if range.contains(&index.start) || index.range().contains(&range.start) {
                let read = Index::read(&*self.place, &format!("{}/{}", self.name, index.key())).await;
                let parts = optional(read)?.unwrap_or_default().parts;
                self.parts.extend(parts.into_iter().filter(|part| range.contains(&part.start)));
            }
            self.next += 1;
        }
        Ok(self.parts.get(position))
    }
}

// Where key ranges and parts are cut, and which files a part gets. Nothing here does I/O.

/// Maximum number of files of a part. A restore and the next backup read them all.
const MAX_FILES: usize = 6;

/// The sizes at which new parts and indexes end.
#[derive(Clone, Copy)]
pub(crate) struct Sizes {
    pub(crate) part_rows: usize,
    pub(crate) part_bytes: usize,
    pub(crate) index_parts: usize,
}

impl Default for Sizes {
    fn default() -> Self {
        Self { part_rows: PART_ROWS, part_bytes: PART_BYTES, index_parts: 256 }
    }
}

impl Sizes {
    /// Returns the sizes to which an earlier part may grow, so that a few new rows do not move its end.
    fn grown(self) -> Self {
        Self { part_rows: self.part_rows * 3 / 2, part_bytes: self.part_bytes * 3 / 2, ..self }
    }

    /// Returns whether neighbours with this content together should become one part.
    fn is_tiny(self, rows: u64, size: u64) -> bool {
        rows <= self.part_rows as u64 / 16 && size <= self.part_bytes as u64 / 16
    }

    /// Returns how many of these rows a part takes.
    fn fitting(self, rows: &[Row]) -> usize {
        let mut size = 0;
        let last = rows.iter().position(|(key, value)| {
            size += key.len() + value.len();
            size >= self.part_bytes
        });
        last.map_or(rows.len(), |last| last + 1).min(self.part_rows)
    }
}

/// Returns how many of its `earlier` files a part with these rows keeps, and the changes on top of those.
fn reuse(earlier: &[Changes], rows: &[Row]) -> (usize, Changes) {
    let on_top_of = |kept: usize| (kept, Changes::between(&part::rows_of(&earlier[..kept]), rows));
    // Replaced and deleted rows may add half to what a part stores.
    let is_worthwhile = |(kept, changes): &(usize, Changes)| {
        let stored: usize = earlier[..*kept].iter().chain([changes]).map(Changes::size).sum();
        changes.is_empty() || (*kept < MAX_FILES && stored <= part::size(rows) * 3 / 2)
    };
    let choices = [earlier.len(), earlier.len().min(1)];
    choices.into_iter().map(on_top_of).find(is_worthwhile).unwrap_or_else(|| on_top_of(0))
}

/// Returns the ranges of all keys that are in none of these.
fn complement(mut ranges: Vec<KeyRange>) -> Vec<KeyRange> {
    ranges.sort_by(|one, other| one.start.cmp(&other.start));
    let mut gaps = Vec::new();
    let mut from = Bytes::new();
    for range in ranges {
        if from < range.start {
            gaps.push(KeyRange::new(from.clone(), range.start));
        }
        if range.end.is_empty() {
            return gaps;
        }
        from = from.max(range.end);
    }
    gaps.push(KeyRange::new(from, Bytes::new()));
    gaps
}

/// Returns a key above `first` and not above `last`, about halfway; `None` if they are equal.
fn midpoint(first: &[u8], last: &[u8]) -> Option<Vec<u8>> {
    let common = first.iter().zip(last).take_while(|(one, other)| one == other).count();
    let high = *last.get(common)?;
    let low = first.get(common).copied().unwrap_or(0);
    Some([&last[..common], &[high - (high - low) / 2]].concat())
}

// Writing the parts and indexes of one key range.

/// Number of rows that are read before their size is known.
const FIRST_PAGE: usize = 64;

/// The work on one key range. A step that fails changes nothing.
struct Lane {
    plan: Arc<Plan>,
    sizes: Sizes,
    base: Option<Base>,
    /// The keys that no stored index covers.
    range: KeyRange,
    /// The parts at the start of that range.
    parts: Vec<Part>,
    /// The key at which the next part starts; `None` after the last.
    next: Option<Bytes>,
}

/// An index that belongs into the manifest.
struct Stored {
    index: IndexRef,
    parts: Vec<Part>,
}

impl Lane {
    fn new(plan: Arc<Plan>, sizes: Sizes, range: KeyRange, base: Option<Base>) -> Self {
        Self { plan, sizes, base, next: Some(range.start.clone()), range, parts: Vec::new() }
    }

    fn is_finished(&self) -> bool {
        self.next.is_none() && self.parts.is_empty()
    }

    /// Writes a part or an index.
    #[boxed]
    async fn step(&mut self) -> Result<Option<Stored>> {
        match self.rest() {
            Some(rest) if self.parts.len() < self.sizes.index_parts => {
                self.write_part(rest).await.map(|()| None)
            }
            _ => self.write_index().await,
        }
    }

    /// Gives the upper half of the remaining keys to a new lane, unless they may be few.
    async fn split(&mut self) -> Result<Option<Self>> {
        let Some(rest) = self.rest().filter(|_| !self.parts.is_empty()) else { return Ok(None) };
        let Some(middle) = self.middle(&rest).await?.filter(|key| *key != rest.start) else {
            return Ok(None);
        };
        self.range = self.range.before(&middle);
        let upper = KeyRange::new(middle, rest.end);
        Ok(Some(Self::new(Arc::clone(&self.plan), self.sizes, upper, self.base.clone())))
    }

    fn rest(&self) -> Option<KeyRange> {
        Some(KeyRange::new(self.next.clone()?, self.range.end.clone()))
    }

    async fn middle(&mut self, rest: &KeyRange) -> Result<Option<Vec<u8>>> {
        if let Some(base) = &mut self.base
            && let Some(middle) = base.middle(rest).await?
        {
            return Ok(Some(middle));
        }
        let first = self.plan.snapshot.scan(rest, ScanOptions::first(1).keys_only()).await?.pop();
        let last = self.plan.snapshot.scan(rest, ScanOptions::last(1).keys_only()).await?.pop();
        Ok(first.zip(last).and_then(|(first, last)| midpoint(&first.0, &last.0)))
    }

    async fn write_part(&mut self, rest: KeyRange) -> Result<()> {
        let (mut range, earlier) = match &mut self.base {
            Some(base) => base.next_part(&rest, self.sizes).await?,
            None => (rest, None),
        };
        let most = if earlier.is_some() { self.sizes.grown() } else { self.sizes };
        let mut rows = self.scan(range.clone(), most).await?;
        if most.fitting(&rows) < rows.len() {
            let count = self.sizes.fitting(&rows);
            range = range.before(&rows[count].0);
            rows.truncate(count);
        }
        if !rows.is_empty() {
            let part = Part {
                start: range.start.to_vec(),
                rows: rows.len() as u64,
                size: part::size(&rows) as u64,
                files: self.store(rows, earlier.unwrap_or_default()).await?,
            };
            self.parts.push(part);
        }
        self.next = Some(range.end).filter(|end| *end != self.range.end);
        Ok(())
    }

    /// Returns all rows of a range, or more than fit into `most`.
    async fn scan(&self, mut range: KeyRange, most: Sizes) -> Result<Vec<Row>> {
        let mut rows = Vec::new();
        let mut size = 0;
        let mut limit = FIRST_PAGE;
        loop {
            let page = self.plan.snapshot.scan(&range, ScanOptions::first(limit)).await?;
            let is_last = page.len() < limit || size >= most.part_bytes;
            let page_size = part::size(&page);
            rows.extend(page);
            if is_last || rows.len() > most.part_rows {
                return Ok(rows);
            }
            range = range.after(&rows[rows.len() - 1].0);
            size += page_size;
            let room = most.part_bytes.saturating_sub(size) / (page_size / limit).max(1);
            limit = (room.min(most.part_rows - rows.len()) + 1).min(PAGE);
        }
    }

    /// Writes what `earlier` lacks of these rows, and returns all files that they need. No file is reused without being checked.
    async fn store(&self, rows: Vec<Row>, earlier: Part) -> Result<Vec<SharedFile>> {
        let sound = optional(earlier.read(&*self.plan.place).await)?.unwrap_or_default();
        let compare = move || {
            let (kept, changes) = reuse(&sound, &rows);
            let content = (!changes.is_empty()).then(|| changes.to_file());
            (kept, content.map(|content| (Sha256::digest(&content).to_vec(), content)))
        };
        // A runtime of one thread uses no other, so that a simulation repeats exactly.
        let (kept, new) = match Handle::current().runtime_flavor() {
            RuntimeFlavor::CurrentThread => compare(),
            _ => spawn_blocking(compare).await.map_err(|error| aborted(&error))?,
        };
        let mut files = earlier.files;
        files.truncate(kept);
        if let Some((checksum, content)) = new {
            let file = SharedFile { writer: self.plan.name.clone(), checksum, bytes: content.len() as u64 };
            put(&*self.plan.place, &file.key(), content).await?;
            files.push(file);
        }
        Ok(files)
    }

    async fn write_index(&mut self) -> Result<Option<Stored>> {
        let content = part::compress(&Index { format: INCREMENTAL, parts: self.parts.clone() });
        let end = self.next.clone().unwrap_or_else(|| self.range.end.clone());
        let index = IndexRef {
            start: self.range.start.to_vec(),
            end: end.to_vec(),
            checksum: part::checksum(&content),
            bytes: content.len() as u64,
        };
        put(&*self.plan.place, &self.plan.key(&index.key()), content).await?;
        // Until now, only the indexes of the base have kept the reused files.
        if let Some(base) = &self.base
            && !base.exists().await?
        {
            *self = Self::new(Arc::clone(&self.plan), self.sizes, self.range.clone(), None);
            return Ok(None);
        }
        self.range.start = end;
        Ok(Some(Stored { index, parts: std::mem::take(&mut self.parts) }))
    }
}
