//! The changes of objects during an update. Few stay in this process's memory. Many become tasks, which workers take as they get free.

use std::collections::{BTreeMap, VecDeque};
use std::mem::take;

use braid_boxed::boxed;
use braid_types::{RangeId, Result};
use futures::TryStreamExt;
use futures::stream::FuturesUnordered;
use prost::Message;
use tokio::sync::Semaphore;

use crate::manifest::Shard;
use crate::run::Run;
use crate::task::{
    ChangeBuffer, Computer, CountShard, ListUploads, Outcome, RangeChange, ReadRanges, ShardRuns, Task, Work,
    Workers,
};
use crate::tree_reader::{Progress, with_steps};

/// Number of runs of a similar length that are merged into one. It bounds the runs that a task reads at once.
const FAN_IN: usize = 16;
/// Number of small tasks that this process computes at once. Any other has its memory alone.
const SMALL_TASKS: u32 = 4;
/// The first characters of partitions, which are random.
const DIGITS: &str = "0123456789abcdefghijklmnopqrstuv";

pub(super) struct ObjectChanges<'a> {
    computer: Computer<'a>,
    workers: &'a dyn Workers,
    progress: &'a dyn Progress,
    buffer: ChangeBuffer,
    /// The runs of changes, by shard and by the magnitude of their length.
    runs: BTreeMap<(u32, u32), Vec<Run>>,
    waiting: VecDeque<Work>,
}

impl<'a> ObjectChanges<'a> {
    pub(super) fn new(computer: Computer<'a>, workers: &'a dyn Workers, progress: &'a dyn Progress) -> Self {
        let buffer = ChangeBuffer::default();
        Self { computer, workers, progress, buffer, runs: BTreeMap::new(), waiting: VecDeque::new() }
    }

    /// Returns the number of ranges, or of pages of a listing, that are worth a task.
    fn task_size(&self) -> usize {
        (self.computer.files.buffer_rows / 2048).clamp(1, 32)
    }

    /// Applies changes of ranges to their objects. Returns the size of each range; 0 if it is missing.
    #[boxed]
    pub(super) async fn read_ranges(&mut self, ranges: Vec<RangeChange>) -> Result<Vec<(RangeId, u64)>> {
        let is_local = self.workers.slots() == 0 || ranges.len() <= self.task_size();
        let mut sizes = Vec::new();
        for batch in ranges.chunks(self.task_size()) {
            if is_local {
                let read =
                    with_steps(self.progress, self.computer.read_ranges(batch, &mut self.buffer)).await?;
                add_sizes(&mut sizes, batch, read)?;
                self.progress.step(batch.len() as u64).await?;
            } else {
                self.waiting.push_back(Work::Read(ReadRanges { ranges: batch.to_vec() }));
            }
        }
        for (work, outcome) in self.run_tasks().await? {
            if let Work::Read(read) = work {
                add_sizes(&mut sizes, &read.ranges, outcome.sizes)?;
            }
        }
        Ok(sizes)
    }

    /// Records the objects in these folders. The first pages are listed here, which is all for a small change.
    #[boxed]
    pub(super) async fn list(&mut self, folders: Vec<String>) -> Result<()> {
        let mut lists: Vec<_> =
            folders.into_iter().map(|prefix| ListUploads { prefix, after: None }).collect();
        let mut pages = 0;
        while let Some(list) = lists.pop() {
            let slots = self.workers.slots();
            if slots > 0 && pages >= self.task_size() {
                self.waiting.extend(split(list, slots).into_iter().map(Work::List));
                continue;
            }
            lists.extend(self.computer.list_page(list, &mut self.buffer).await?);
            pages += 1;
            self.run_tasks().await?;
            self.progress.step(0).await?;
        }
        self.run_tasks().await.map(drop)
    }

    /// Applies all changes to the counts of the shards. Returns the changes of their unreferenced rows.
    #[boxed]
    pub(super) async fn count(&mut self, shards: &mut BTreeMap<u32, Shard>) -> Result<BTreeMap<u32, Run>> {
        if !self.runs.is_empty() {
            self.buffer.spill(&self.computer.files).await?;
        }
        self.run_tasks().await?;
        let mut tasks: BTreeMap<u32, CountShard> = BTreeMap::new();
        for ((shard, _), runs) in take(&mut self.runs) {
            tasks.entry(shard).or_default().changes.runs.extend(runs);
        }
        for (shard, sums) in take(&mut self.buffer.sums) {
            tasks.entry(shard).or_default().rows = sums.into_rows();
        }
        for (number, mut task) in tasks {
            let Shard { counts, unreferenced } = shards.entry(number).or_default().clone();
            task.changes.shard = number;
            self.waiting.push_back(Work::Count(CountShard {
                counts,
                unreferenced: unreferenced.run,
                ..task
            }));
        }
        let mut unreferenced = BTreeMap::new();
        for (work, outcome) in self.run_tasks().await? {
            if let Work::Count(CountShard { changes, .. }) = work {
                shards.entry(changes.shard).or_default().counts = outcome.counts;
                unreferenced.extend(outcome.unreferenced.map(|run| (changes.shard, run)));
            }
        }
        Ok(unreferenced)
    }

    /// Computes the waiting tasks and those that follow from them. Returns the reads and counts with their outcomes.
    #[boxed]
    async fn run_tasks(&mut self) -> Result<Vec<(Work, Outcome)>> {
        let spilled = take(&mut self.buffer.spilled);
        self.add_runs(spilled);
        if !self.waiting.is_empty() {
            // A task that no worker takes needs the memory.
            self.buffer.spill(&self.computer.files).await?;
            let spilled = take(&mut self.buffer.spilled);
            self.add_runs(spilled);
        }
        let computer = self.computer.clone();
        let memory = Semaphore::new(SMALL_TASKS as usize);
        let mut running = FuturesUnordered::new();
        let mut ended = Vec::new();
        loop {
            while let Some(work) = self.next_task(running.len()) {
                running.push(compute(&computer, self.workers, &memory, work));
            }
            let Some((work, mut outcome)) = with_steps(self.progress, running.try_next()).await? else {
                return Ok(ended);
            };
            self.add_runs(take(&mut outcome.changes));
            self.waiting.extend(outcome.rest.take().map(Work::List));
            self.progress.step(outcome.sizes.len() as u64).await?;
            if matches!(work, Work::Read(_) | Work::Count(_)) {
                ended.push((work, outcome));
            }
        }
    }

    fn next_task(&mut self, running: usize) -> Option<Work> {
        let slots = if is_small(self.waiting.front()?) { SMALL_TASKS as usize } else { self.workers.slots() };
        if running < slots.max(1) { self.waiting.pop_front() } else { None }
    }

    fn add_runs(&mut self, changes: Vec<ShardRuns>) {
        let block_rows = self.computer.files.block_rows();
        let fan_in = FAN_IN.min(block_rows);
        for ShardRuns { shard, runs } in changes {
            for run in runs {
                let magnitude = run.rows.div_ceil(block_rows as u64).max(1).ilog(fan_in as u64);
                let similar = self.runs.entry((shard, magnitude)).or_default();
                similar.push(run);
                if similar.len() == fan_in {
                    self.waiting.push_front(Work::Merge(ShardRuns { shard, runs: take(similar) }));
                }
            }
        }
    }
}

fn add_sizes(all: &mut Vec<(RangeId, u64)>, ranges: &[RangeChange], sizes: Vec<u64>) -> Result<()> {
    for (range, bytes) in ranges.iter().zip(sizes) {
        all.push((range.id()?, bytes));
    }
    Ok(())
}

/// Divides a listing of all partitions by their first characters. It begins again: finding an object twice does no harm.
fn split(list: ListUploads, slots: usize) -> Vec<ListUploads> {
    if !list.prefix.ends_with("data/") {
        return vec![list];
    }
    let mut prefixes = vec![list.prefix];
    while prefixes.len() < 2 * slots {
        prefixes = prefixes
            .iter()
            .flat_map(|prefix| DIGITS.chars().map(move |digit| format!("{prefix}{digit}")))
            .collect();
    }
    prefixes.into_iter().map(|prefix| ListUploads { prefix, after: None }).collect()
}

/// Returns whether all changes of a task are in this process's memory.
fn is_small(work: &Work) -> bool {
    matches!(work, Work::Count(count) if count.changes.runs.is_empty())
}

/// Computes a task on a worker, or else here.
async fn compute(
    computer: &Computer<'_>,
    workers: &dyn Workers,
    memory: &Semaphore,
    work: Work,
) -> Result<(Work, Outcome)> {
    if !is_small(&work) && workers.slots() > 0 {
        let stem = format!("{}-", computer.files.new_stem());
        let task =
            Task { stem, places: computer.places.to_vec(), now: computer.now, work: Some(work.clone()) };
        if let Some(response) = workers.compute(task.encode_to_vec().into()).await
            && let Ok(outcome @ Outcome { is_complete: true, .. }) = Outcome::decode(response)
        {
            return Ok((work, outcome));
        }
    }
    let _memory = memory.acquire_many(if is_small(&work) { 1 } else { SMALL_TASKS }).await;
    let outcome = computer.compute(&work).await?;
    Ok((work, outcome))
}
