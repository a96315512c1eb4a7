//! How a budget is divided.

use std::path::{Path, PathBuf};
use std::sync::OnceLock;

use crate::memory_budget::{CacheKind, Pool};

/// The budget of a process that installs none, such as a test.
const DEFAULT_BYTES: u64 = 64 << 30;
/// Memory of the program, its threads and its small requests. A small budget gives it a quarter.
const PROGRAM_BYTES: u64 = 128 << 20;
/// One HTTP request may be in flight for each such part of the budget.
const BUDGET_PER_REQUEST: u64 = 512 << 10;
/// What a request and the buffers of its connection hold before it has reserved anything.
const REQUEST_BYTES: u64 = 64 << 10;
/// The share of all caches together.
const CACHE_PERCENT: u64 = 30;
/// If parts can spill to disk, they take no more memory than this, however large the budget is.
const MAX_PART_BYTES: u64 = 1 << 30;

static INSTALLED: OnceLock<Budget> = OnceLock::new();

/// Returns the budget of this process.
pub fn budget() -> &'static Budget {
    INSTALLED.get_or_init(|| Budget::new(DEFAULT_BYTES, None))
}

/// An amount of memory in fixed shares, so that one kind of work cannot starve another. What the program, its connections and
/// its allocator need is taken off first.
///
/// Nothing can deadlock: a holder of `sending` waits for no pool, and the wait for any other has a time limit. An order among the
/// pools would not be enough, because a client may finish one upload only after another has begun.
#[derive(Debug)]
pub struct Budget {
    /// Buffers of HTTP requests with a body.
    pub bodies: Pool,
    /// Old data of a file that an append or a concatenation has read.
    pub appends: Pool,
    /// Parts of uploads that are being filled in memory.
    pub parts: Pool,
    /// Disk space for the parts that found no memory.
    pub spill: Pool,
    /// Spilled parts on their way to the object store.
    pub sending: Pool,
    /// Child processes: Lua scripts and previews.
    pub scripts: Pool,
    /// Open streams of listings, diffs and logs.
    pub streams: Pool,
    /// Buffers of HTTP responses that stream data.
    pub downloads: Pool,
    /// The ranges that merges are working on. This pool and the next come out of the allocator's part.
    pub merges: Pool,
    /// The same for small merges only, so that they do not wait for large ones.
    pub small_merges: Pool,
    bytes: u64,
    spill_folder: Option<PathBuf>,
}

impl Budget {
    /// Divides `bytes`. `spill_folder` is a folder on a disk for temporary files.
    pub fn new(bytes: u64, spill_folder: Option<PathBuf>) -> Self {
        let percent = |share: u64| shared_bytes(bytes) / 100 * share;
        let (parts, spill, sending) = match spill_folder {
            Some(_) => (percent(7).min(MAX_PART_BYTES), bytes.saturating_mul(2), percent(5)),
            None => (percent(12), 0, 0),
        };
        Self {
            bodies: Pool::new("bodies", "uploads", percent(15)),
            appends: Pool::new("appends", "appends", percent(3)),
            parts: Pool::new("parts", "uploads", parts),
            spill: Pool::new("spill", "uploads", spill),
            sending: Pool::new("sending", "uploads", sending),
            scripts: Pool::new("scripts", "scripts and previews", percent(15)),
            streams: Pool::new("streams", "listings", percent(12)),
            downloads: Pool::new("downloads", "downloads", percent(13)),
            merges: Pool::new("merges", "merges", percent(10)),
            small_merges: Pool::new("small_merges", "merges", percent(5)),
            bytes,
            spill_folder,
        }
    }

    /// Makes this the budget of the process. Returns `false` if another one is already in use.
    #[must_use]
    pub fn install(self) -> bool {
        INSTALLED.set(self).is_ok()
    }

    /// Returns the whole budget in bytes.
    pub fn bytes(&self) -> u64 {
        self.bytes
    }

    /// Returns how many HTTP requests may be in flight, including those that wait for a pool.
    pub fn max_requests(&self) -> usize {
        (self.bytes / BUDGET_PER_REQUEST) as usize
    }

    /// Returns the folder for the files of [`spill`](Self::spill).
    pub fn spill_folder(&self) -> Option<&Path> {
        self.spill_folder.as_deref()
    }

    /// Returns the capacity of a cache in bytes.
    pub fn cache_bytes(&self, kind: CacheKind) -> u64 {
        match kind {
            // Every lookup needs a file of each level, so these shrink last.
            CacheKind::Metaranges => kind.full_bytes().min(self.share_of_caches() / 3),
            _ => self.scale_cache(kind.full_bytes()),
        }
    }

    /// Shrinks a capacity, in any unit, by the factor that fits all caches into what metaranges leave of their share.
    pub fn scale_cache(&self, capacity: u64) -> u64 {
        let others = CacheKind::ALL.iter().filter(|kind| **kind != CacheKind::Metaranges);
        let wanted: u64 = others.map(|kind| kind.full_bytes()).sum();
        let granted = wanted.min(self.share_of_caches() - self.cache_bytes(CacheKind::Metaranges));
        (u128::from(capacity) * u128::from(granted) / u128::from(wanted)) as u64
    }

    fn share_of_caches(&self) -> u64 {
        shared_bytes(self.bytes) / 100 * CACHE_PERCENT
    }

    /// Returns all pools.
    pub fn pools(&self) -> [&Pool; 10] {
        let Self { bodies, appends, parts, spill, sending, scripts, streams, downloads, .. } = self;
        [
            bodies,
            appends,
            parts,
            spill,
            sending,
            scripts,
            streams,
            downloads,
            &self.merges,
            &self.small_merges,
        ]
    }
}

/// Returns the part of a budget that caches and pools share.
fn shared_bytes(budget: u64) -> u64 {
    let (program, requests) = (PROGRAM_BYTES.min(budget / 4), budget / BUDGET_PER_REQUEST * REQUEST_BYTES);
    // Caches and pools count the bytes in use. The allocator rounds sizes up, has half-empty pages, and returns memory late.
    (budget - program - requests) / 3 * 2
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn full_caches_and_pools_leave_room_for_the_program_its_requests_and_the_allocator() {
        for bytes in [512 << 20, 1 << 30, 4 << 30, 1 << 40] {
            for folder in [None, Some(PathBuf::from("spill"))] {
                let budget = Budget::new(bytes, folder);
                let caches: u64 = CacheKind::ALL.iter().map(|kind| budget.cache_bytes(*kind)).sum();
                let pools: u64 = budget.pools().iter().map(|pool| pool.usage().limit).sum();
                let counted = caches + pools - budget.spill.usage().limit;
                let uncounted =
                    PROGRAM_BYTES + budget.max_requests() as u64 * REQUEST_BYTES + counted * 3 / 10;
                // Pools are rounded up to whole KiB.
                assert!((counted + uncounted) >> 20 <= bytes >> 20, "{bytes}");
            }
        }
    }

    #[test]
    fn caches_grow_with_the_budget_up_to_their_full_size() {
        let blocks = |gibibytes: u64| Budget::new(gibibytes << 30, None).cache_bytes(CacheKind::Blocks) >> 20;
        assert_eq!([1, 4, 8, 64].map(blocks), [12, 68, 156, 256]);
        assert_eq!(Budget::new(1 << 30, None).cache_bytes(CacheKind::Metaranges) >> 20, 51);
    }
}
