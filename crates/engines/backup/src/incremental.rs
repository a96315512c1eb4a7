//! Writing an incremental backup.
//!
//! *Lanes* write disjoint key ranges of one snapshot at the same time. While there are too few, a lane gives half of its range
//! to a new one. A lane compares its rows with the *base*, an earlier backup, and writes only the differences. Finished
//! indexes are noted in the bucket, so that another process can write the remaining ranges.

mod base;
mod cutting;
mod lane;

use std::sync::Arc;

use braid_boxed::boxed;
use braid_kv::{KeyRange, Snapshot};
use braid_objects::ObjectStore;
use braid_types::{Code, Error, Result};
use tokio::task::{JoinError, JoinSet};

use self::base::Base;
pub(crate) use self::cutting::Sizes;
use self::lane::{Lane, Stored};
use crate::files::{NOTE, PROGRESS, SHARED, exists, optional, put};
use crate::manifest::{self, INCREMENTAL, IndexRef, Manifest, Origin};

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
        let waiting = cutting::complement(skipped)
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
