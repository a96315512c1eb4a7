//! Metric sources for components with their own counters.

use braid_auth::Keys;
use braid_boxed::boxed;
use braid_cache::{RangeMemory, Workers};
use braid_coordinator::Observer;
use braid_objects::StoreSet;
use braid_resources::memory_budget::Budget;
use braid_types::{Clock, SystemClock};
use braid_worker::WorkerServer;

use super::samples::{Samples, Source};
use crate::readiness::Readiness;

#[boxed]
impl Source for Budget {
    async fn read(&self, samples: &mut Samples) {
        samples.add("braid_memory_budget_bytes", &[], self.bytes() as f64);
        for pool in self.pools() {
            let usage = pool.usage();
            let labels = [("pool", usage.name)];
            samples.add("braid_memory_pool_limit_bytes", &labels, usage.limit as f64);
            samples.add("braid_memory_pool_used_bytes", &labels, usage.used as f64);
            samples.add("braid_memory_waits_total", &labels, usage.waits as f64);
            samples.add("braid_memory_refusals_total", &labels, usage.refusals as f64);
        }
    }
}

#[boxed]
impl Source for Readiness {
    async fn read(&self, samples: &mut Samples) {
        if let Some(writable) = self.kv_writable() {
            samples.add("braid_kv_writable", &[], f64::from(u8::from(writable.is_ok())));
        }
        for (dependency, is_up) in self.dependencies() {
            samples.add("braid_dependency_up", &[("dependency", dependency)], f64::from(u8::from(is_up)));
        }
    }
}

#[boxed]
impl Source for Keys {
    async fn read(&self, samples: &mut Samples) {
        let machine = SystemClock.now();
        let store = self.store_time();
        let skew = machine.since(store).as_secs_f64() - store.since(machine).as_secs_f64();
        samples.add("braid_clock_skew_seconds", &[], skew);
        samples.add(
            "braid_clock_standing_seconds",
            &[],
            self.store_time_standing_for().unwrap_or_default().as_secs_f64(),
        );
    }
}

#[boxed]
impl Source for RangeMemory {
    async fn read(&self, samples: &mut Samples) {
        let (counts, limits) = (self.counts(), self.options());
        for (cache, counts, limit) in [
            ("metaranges", counts.metaranges, limits.metarange_bytes),
            ("indexes", counts.indexes, limits.index_bytes),
            ("blocks", counts.blocks, limits.block_bytes),
            ("files", counts.files, limits.file_bytes),
            ("decoded", counts.decoded, limits.decoded_bytes),
            ("changes", counts.changes, limits.change_bytes),
        ] {
            let labels = [("cache", cache)];
            samples.add("braid_cache_hits_total", &labels, counts.hits as f64);
            samples.add("braid_cache_misses_total", &labels, counts.misses as f64);
            samples.add("braid_cache_evictions_total", &labels, counts.evictions as f64);
            samples.add("braid_cache_bytes", &labels, counts.bytes_held as f64);
            samples.add("braid_cache_limit_bytes", &labels, limit as f64);
        }
    }
}

#[boxed]
impl Source for StoreSet {
    async fn read(&self, samples: &mut Samples) {
        let (local, remote) = self.traffic();
        for (storage, counts) in [("local", local), (self.remote_name(), remote)] {
            for (operation, requests) in [
                ("put", counts.puts),
                ("get", counts.gets),
                ("head", counts.heads),
                ("delete", counts.deletes),
                ("list", counts.lists),
            ] {
                let labels = [("storage", storage), ("operation", operation)];
                samples.add("braid_storage_requests_total", &labels, requests as f64);
            }
            let labels = [("storage", storage)];
            samples.add("braid_storage_failures_total", &labels, counts.failures as f64);
            samples.add("braid_storage_read_bytes_total", &labels, counts.read as f64);
            samples.add("braid_storage_written_bytes_total", &labels, counts.written as f64);
        }
    }
}

#[boxed]
impl Source for Workers {
    async fn read(&self, samples: &mut Samples) {
        let (used, resting) = self.used_and_resting();
        samples.add("braid_workers", &[("state", "used")], used as f64);
        samples.add("braid_workers", &[("state", "resting")], resting as f64);
    }
}

#[boxed]
impl Source for WorkerServer {
    async fn read(&self, samples: &mut Samples) {
        let figures = self.figures().await;
        for (place, bytes, limit) in [
            ("memory", figures.memory_bytes, figures.memory_limit),
            ("disk", figures.disk_bytes, figures.disk_limit),
        ] {
            samples.add("braid_worker_cache_bytes", &[("place", place)], bytes as f64);
            samples.add("braid_worker_cache_limit_bytes", &[("place", place)], limit as f64);
        }
    }
}

#[boxed]
impl Source for Observer {
    async fn read(&self, samples: &mut Samples) {
        let Some(state) = self.state() else { return };
        samples.add("braid_coordinator_leads", &[], f64::from(u8::from(state.leads)));
        samples.add("braid_coordinator_in_touch", &[], f64::from(u8::from(state.is_in_touch)));
        samples.add("braid_coordinator_workers", &[], state.workers as f64);
    }
}
