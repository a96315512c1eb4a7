//! A simulated disk that can be set up to lose power, fill up, fail or block.

use crate::embedded::compaction::Folder;
use parking_lot::{Condvar, Mutex};
use rand::{RngExt, SeedableRng, rngs::SmallRng};
use redb::StorageBackend;
use std::{io, sync::Arc};

/// Unit of atomic writes to the medium, in bytes.
const SECTOR: usize = 512;

/// Scheduled faults. Operations (writes, length changes and syncs) are counted from 0.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Plan {
    /// First operation after the power loss; none is executed from then on.
    pub(super) power_off_at: Option<usize>,
    /// First operation at which the disk is full, until another plan is set.
    pub(super) full_at: Option<usize>,
    /// Number of the sync that fails and discards its pending writes. Later syncs succeed.
    pub(super) failing_sync: Option<usize>,
    /// At this operation the driver panics.
    pub(super) panic_at: Option<usize>,
    /// Whether syncs are acknowledged without being executed.
    pub(super) lies: bool,
}

/// The disk, with the store's file and its log; clones share it.
#[derive(Clone, Debug)]
pub(super) struct Disk(Arc<Shared>);

/// One file of a disk.
#[derive(Debug)]
pub(super) struct File(Disk, usize);

#[derive(Debug)]
struct Shared {
    state: Mutex<State>,
    gate: Mutex<Gate>,
    gate_moved: Condvar,
}

#[derive(Debug, Default)]
struct State {
    plan: Plan,
    operations: usize,
    syncs: usize,
    /// The store's first file, its log, and the copies in the order of their creation.
    files: Vec<Content>,
    /// The file that has the store's name, and the one that has it durably.
    named: usize,
    durably_named: usize,
    copy: Option<usize>,
}

#[derive(Debug, Default)]
struct Content {
    /// The page cache, which readers see.
    cached: Vec<u8>,
    /// Data that is certain to survive a power loss.
    durable: Vec<u8>,
    /// Changes that may survive a power loss.
    pending: Vec<Change>,
}

#[derive(Debug)]
enum Change {
    Write { offset: usize, data: Vec<u8> },
    Length(usize),
}

#[derive(Debug, Default)]
struct Gate {
    closed: bool,
    waiting: bool,
}

impl Disk {
    /// Creates an empty disk without faults.
    pub(super) fn new() -> Self {
        Self::holding(Default::default())
    }

    fn holding(contents: [Vec<u8>; 2]) -> Self {
        let files = contents.map(|content| Content {
            cached: content.clone(),
            durable: content,
            pending: Vec::new(),
        });
        let state = State { files: files.into(), ..State::default() };
        Self(Arc::new(Shared {
            state: Mutex::new(state),
            gate: Mutex::default(),
            gate_moved: Condvar::new(),
        }))
    }

    /// The store's file and its log.
    pub(super) fn files(&self) -> (File, File) {
        let named = self.0.state.lock().named;
        (File(self.clone(), named), File(self.clone(), 1))
    }

    /// Returns the disk after a power loss: all synced data and a random part of the rest.
    pub(super) fn after_power_loss(&self, seed: u64) -> Self {
        let mut random = SmallRng::seed_from_u64(seed);
        let kept = f64::from(random.random_range(0..=4u8)) / 4.0;
        let state = self.0.state.lock();
        let is_renamed = state.named != state.durably_named && random.random_bool(kept);
        let named = if is_renamed { state.named } else { state.durably_named };
        Self::holding([named, 1].map(|file| state.files[file].after_power_loss(kept, &mut random)))
    }

    /// Returns the disk after a power loss that only synced data survives.
    pub(super) fn without_unsynced_writes(&self) -> Self {
        let state = self.0.state.lock();
        Self::holding([state.durably_named, 1].map(|file| state.files[file].durable.clone()))
    }

    /// Schedules the plan's faults, counting operations from now.
    pub(super) fn follow(&self, plan: Plan) {
        let mut state = self.0.state.lock();
        (state.plan, state.operations, state.syncs) = (plan, 0, 0);
    }

    /// Returns a copy of the disk with one bit flipped in each occurrence of `pattern`.
    pub(super) fn rotten(&self, pattern: &[u8]) -> Self {
        let mut contents = [0, 1].map(|file| self.0.state.lock().files[file].durable.clone());
        let mut changed = 0;
        for content in &mut contents {
            let places: Vec<_> =
                (0..content.len()).filter(|at| content[*at..].starts_with(pattern)).collect();
            changed += places.len();
            places.into_iter().for_each(|at| content[at] ^= 1);
        }
        assert!(changed > 0, "the disk holds the pattern");
        Self::holding(contents)
    }

    /// Returns the number of the copy that has the name of the store's file, from 1; 0 for the first file.
    pub(super) fn copies(&self) -> usize {
        self.0.state.lock().named.saturating_sub(1)
    }

    /// Returns whether the planned power loss or failed sync has happened.
    pub(super) fn has_failed(&self) -> bool {
        let State { plan, operations, syncs, .. } = &*self.0.state.lock();
        plan.power_off_at.is_some_and(|at| *operations >= at)
            || plan.failing_sync.is_some_and(|at| *syncs > at)
    }

    pub(super) fn operations(&self) -> usize {
        self.0.state.lock().operations
    }

    pub(super) fn syncs(&self) -> usize {
        self.0.state.lock().syncs
    }

    /// Blocks syncs until the gate is dropped.
    pub(super) fn close_gate(&self) -> ClosedGate {
        self.0.gate.lock().closed = true;
        ClosedGate(self.clone())
    }

    /// Blocks until a sync waits at the gate.
    pub(super) fn wait_for_sync(&self) {
        let mut gate = self.0.gate.lock();
        while !gate.waiting {
            self.0.gate_moved.wait(&mut gate);
        }
    }

    fn pass_gate(&self) {
        let mut gate = self.0.gate.lock();
        while gate.closed {
            gate.waiting = true;
            self.0.gate_moved.notify_all();
            self.0.gate_moved.wait(&mut gate);
        }
        gate.waiting = false;
    }
}

impl Folder for Disk {
    fn length(&self) -> u64 {
        // A few rows in such a file are always due for a compaction.
        self.files().0.len().unwrap().max(1 << 20)
    }

    fn create_copy(&self) -> Result<Arc<dyn StorageBackend>, redb::Error> {
        let mut state = self.0.state.lock();
        let number = state.files.len();
        state.files.push(Content::default());
        state.copy = Some(number);
        drop(state);
        Ok(Arc::new(File(self.clone(), number)))
    }

    fn rename_copy(&self) -> io::Result<()> {
        let mut state = self.0.state.lock();
        state.begin()?;
        state.named = state.copy.take().expect("there is a copy");
        Ok(())
    }

    fn sync(&self) -> io::Result<()> {
        let mut state = self.0.state.lock();
        state.begin()?;
        state.durably_named = state.named;
        Ok(())
    }

    fn remove_copy(&self) -> bool {
        self.0.state.lock().copy.take().is_some()
    }
}

/// Unblocks syncs on drop. This includes a failing test, which would otherwise wait for the writer forever.
#[derive(Debug)]
pub(super) struct ClosedGate(Disk);

impl Drop for ClosedGate {
    fn drop(&mut self) {
        self.0.0.gate.lock().closed = false;
        self.0.0.gate_moved.notify_all();
    }
}

impl Content {
    fn after_power_loss(&self, kept: f64, random: &mut SmallRng) -> Vec<u8> {
        let mut content = self.durable.clone();
        for change in &self.pending {
            match change {
                Change::Length(length) if random.random_bool(kept) => content.resize(*length, 0),
                Change::Length(_) => {}
                Change::Write { offset, data } => {
                    for (index, sector) in data.chunks(SECTOR).enumerate() {
                        if random.random_bool(kept) {
                            write(&mut content, offset + index * SECTOR, sector);
                        }
                    }
                }
            }
        }
        content
    }
}

impl State {
    /// Counts an operation; fails if the power is off by now.
    fn begin(&mut self) -> io::Result<usize> {
        let number = self.operations;
        if self.plan.power_off_at.is_some_and(|at| number >= at) {
            return Err(io::Error::other("the power is off"));
        }
        self.operations += 1;
        assert_ne!(self.plan.panic_at, Some(number), "the driver panics as planned");
        Ok(number)
    }

    fn change(&mut self, file: usize, change: Change) -> io::Result<()> {
        let number = self.begin()?;
        if self.plan.full_at.is_some_and(|at| number >= at) {
            return Err(io::Error::from(io::ErrorKind::StorageFull));
        }
        apply(&mut self.files[file].cached, &change);
        self.files[file].pending.push(change);
        Ok(())
    }

    fn sync(&mut self, file: usize) -> io::Result<()> {
        self.begin()?;
        let number = self.syncs;
        self.syncs += 1;
        if self.plan.lies {
            return Ok(());
        }
        let pending = std::mem::take(&mut self.files[file].pending);
        if self.plan.failing_sync == Some(number) {
            return Err(io::Error::other("the disk failed"));
        }
        pending.iter().for_each(|change| apply(&mut self.files[file].durable, change));
        Ok(())
    }
}

fn apply(content: &mut Vec<u8>, change: &Change) {
    match change {
        Change::Write { offset, data } => write(content, *offset, data),
        Change::Length(length) => content.resize(*length, 0),
    }
}

fn write(content: &mut Vec<u8>, offset: usize, data: &[u8]) {
    let end = offset + data.len();
    if content.len() < end {
        content.resize(end, 0);
    }
    content[offset..end].copy_from_slice(data);
}

impl StorageBackend for File {
    fn len(&self) -> io::Result<u64> {
        Ok(self.0.0.state.lock().files[self.1].cached.len() as u64)
    }

    fn read(&self, offset: u64, out: &mut [u8]) -> io::Result<()> {
        let state = self.0.0.state.lock();
        let from = usize::try_from(offset).expect("the disk is small");
        let data = state.files[self.1].cached.get(from..from + out.len());
        out.copy_from_slice(data.ok_or(io::ErrorKind::UnexpectedEof)?);
        Ok(())
    }

    fn set_len(&self, len: u64) -> io::Result<()> {
        let length = usize::try_from(len).expect("the disk is small");
        self.0.0.state.lock().change(self.1, Change::Length(length))
    }

    fn sync_data(&self) -> io::Result<()> {
        self.0.pass_gate();
        self.0.0.state.lock().sync(self.1)
    }

    fn write(&self, offset: u64, data: &[u8]) -> io::Result<()> {
        let offset = usize::try_from(offset).expect("the disk is small");
        self.0.0.state.lock().change(self.1, Change::Write { offset, data: data.to_vec() })
    }
}
