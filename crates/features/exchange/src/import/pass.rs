//! A pass builds one tree from one input, in intervals that it stores. It begins with the gaps that earlier runs have left.
//!
//! Nobody knows how many objects an interval of a listing has. So a task stops at a limit, and its rest is cut if workers are idle.

use std::collections::VecDeque;
use std::sync::atomic::Ordering;

use braid_boxed::boxed;
use braid_catalog::extend::count_worker_slots;
use braid_types::Result;
use futures::TryStreamExt;
use futures::stream::FuturesUnordered;

use super::builder::{Builder, BuiltInterval, Input};
use super::cuts::Prober;
use super::fragment::{Fragment, merge_cuts};
use super::path_interval::PathInterval;
use super::prefixes::{MAX_OVERLAP, Prefixes};
use super::progress::Progress;
use super::task::{IntervalWork, Work};

/// Number of pages that are listed ahead without workers, over all sources.
const PAGES_AHEAD: usize = 256;
/// A task that lists mostly waits for its store, so each of the workers' slots gets several.
const LISTINGS_PER_SLOT: usize = 2;

// Sizes of intervals, relative to `Settings::part_entries`.
/// The first one of a listing tells whether that is worth cutting.
const SMALLEST_DIVISOR: u64 = 20;
/// Without workers, intervals only limit what is lost with the node.
const LOCAL_FACTOR: u64 = 10;
const LARGEST_FACTOR: u64 = 50;
/// Intervals grow to this fraction of what a slot has built, so that there are few to splice, and the last ones end soon.
const GROWTH_DIVISOR: u64 = 8;

pub(super) struct Pass<'a> {
    pub(super) builder: &'a Builder<'a>,
    pub(super) input: Input,
    pub(super) progress: Progress<'a>,
}

enum Event {
    Cut { parts: Vec<PathInterval>, slots: usize },
    Built { built: BuiltInterval, rest: Option<PathInterval> },
}

#[boxed]
impl Pass<'_> {
    pub(super) async fn run(&self) -> Result<Option<Fragment>> {
        let mut built = self.progress.load_all().await?;
        if self.input.is_listing() {
            self.builder.found.store(objects(&built), Ordering::Relaxed);
        }
        let mut gaps: VecDeque<_> =
            PathInterval::gaps(built.iter().map(|built| &built.interval).collect()).into();
        while self.slots() == 0
            && let Some(gap) = gaps.pop_front()
        {
            gaps.extend(self.build_here(gap, &mut built).await?);
        }
        self.build_on_workers(gaps, &mut built).await?;
        self.builder.splice(built.into_iter().filter_map(|built| built.fragment).collect()).await
    }

    /// Returns how many tasks the workers should have; 0 if they cannot help.
    fn slots(&self) -> usize {
        let Builder { context, record, store, .. } = self.builder;
        if !self.input.is_listing() {
            return count_worker_slots(context);
        }
        let can_seek = record.sources.iter().all(|source| store.can_seek(source.uri()));
        // Each task and each probe would have to ask all prefixes that overlap.
        let is_crowded = Prefixes::of(&record.sources, &PathInterval::default()).overlap() > MAX_OVERLAP;
        if can_seek && !is_crowded { count_worker_slots(context) * LISTINGS_PER_SLOT } else { 0 }
    }

    fn part_entries(&self) -> u64 {
        self.builder.context.settings.part_entries
    }

    fn limit(&self, least: u64, built: u64) -> u64 {
        let share = built / self.slots().max(1) as u64;
        (share / GROWTH_DIVISOR).clamp(least, self.part_entries().saturating_mul(LARGEST_FACTOR))
    }

    /// Builds a gap from one stream, so that nothing is listed twice. Returns its rest if workers have appeared.
    async fn build_here(
        &self,
        mut gap: PathInterval,
        all: &mut Vec<BuiltInterval>,
    ) -> Result<Option<PathInterval>> {
        let mut records = self.builder.open(&self.input, &gap, PAGES_AHEAD).await?;
        loop {
            let _memory = self.input.reserve().await;
            let limit = self.limit(self.part_entries().saturating_mul(LOCAL_FACTOR), objects(all));
            let built = self.builder.build_interval(&self.input, &mut records, gap.clone(), limit).await?;
            self.save(&built).await?;
            let rest = gap.rest_after(&built.interval);
            all.push(built);
            match rest {
                Some(rest) if self.slots() == 0 => gap = rest,
                rest => return Ok(rest),
            }
        }
    }

    /// `uncut` are the intervals that may be large.
    async fn build_on_workers(
        &self,
        mut uncut: VecDeque<PathInterval>,
        all: &mut Vec<BuiltInterval>,
    ) -> Result<()> {
        let mut ready = VecDeque::new();
        let mut running = FuturesUnordered::new();
        // The slots that have a task, or wait for a cut.
        let mut busy = 0;
        loop {
            let slots = self.slots().max(LISTINGS_PER_SLOT);
            let limit = self.limit(self.part_entries(), objects(all));
            while busy < slots {
                let is_cut = !ready.is_empty();
                let Some(interval) = ready.pop_front().or_else(|| uncut.pop_front()) else { break };
                let share = (slots - busy) / (uncut.len() + 1);
                if interval.is_whole() && self.input.is_listing() {
                    running.push(self.build(interval, limit / SMALLEST_DIVISOR));
                    busy += 1;
                } else if !is_cut && share > 1 && busy < slots.div_ceil(2) {
                    running.push(self.cut(interval, share));
                    busy += share;
                } else {
                    running.push(self.build(interval, limit));
                    busy += 1;
                }
            }
            match running.try_next().await? {
                None => return Ok(()),
                Some(Event::Cut { parts, slots }) => {
                    busy -= slots;
                    ready.extend(parts);
                }
                Some(Event::Built { built, rest }) => {
                    busy -= 1;
                    all.push(built);
                    uncut.extend(rest);
                }
            }
        }
    }

    async fn cut(&self, interval: PathInterval, slots: usize) -> Result<Event> {
        let Builder { store, ranges, record, .. } = self.builder;
        let least = self.part_entries() / SMALLEST_DIVISOR;
        let cuts = match self.input.is_listing() {
            true => Prober::new(&**store, &record.sources).cuts(&interval, slots).await?,
            false => merge_cuts(&**ranges, &self.input.fragments, &interval, slots, least).await?,
        };
        Ok(Event::Cut { parts: interval.cut(cuts), slots })
    }

    async fn build(&self, interval: PathInterval, limit: u64) -> Result<Event> {
        let work = IntervalWork { input: self.input.clone(), interval: interval.clone(), limit };
        let built = self.builder.delegate(Work::Build(work)).await?;
        self.save(&built).await?;
        Ok(Event::Built { rest: interval.rest_after(&built.interval), built })
    }

    /// Stores an interval, unless it is already the result of the pass.
    async fn save(&self, built: &BuiltInterval) -> Result<()> {
        if built.interval.is_whole() {
            return Ok(());
        }
        self.progress.save(built.interval.after.as_bytes(), built).await
    }
}

fn objects(intervals: &[BuiltInterval]) -> u64 {
    intervals.iter().map(BuiltInterval::objects).sum()
}
