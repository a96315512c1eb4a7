mod batches;
mod compaction;
mod crash;
mod disk;
mod faults;
mod files;
mod full_disk;
mod memtable;
mod mismatch;
mod recovery;
mod workload;

use super::*;
use crate::conformance::Subject;
use braid_types::{ManualClock, SeededRandom, Time};
use redb::backends::InMemoryBackend;

fn settings() -> EmbeddedSettings {
    let limits = Limits { keys: 10_000, bytes: 1 << 20, transactions: 64, ..Limits::default() };
    let limits = Limits { key_length: 1 << 10, value_length: 1 << 16, ..limits };
    // The log holds a few commits of the workload, so that every run has checkpoints.
    EmbeddedSettings { limits, cache_bytes: 16 << 20, log_bytes: 10 << 10, ..EmbeddedSettings::default() }
}

fn clock() -> Arc<ManualClock> {
    Arc::new(ManualClock::at(Time::default()))
}

fn in_memory() -> (InMemoryBackend, InMemoryBackend) {
    (InMemoryBackend::new(), InMemoryBackend::new())
}

fn open_on(disk: &disk::Disk) -> Result<Embedded, KvError> {
    Embedded::open_on(disk.files(), "disk", settings(), clock(), &SeededRandom::new(1))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_sealer_gets_its_turn_under_64_busy_lanes() {
    let settings = EmbeddedSettings { limits: Limits::default(), ..settings() };
    let (backend, random) = (in_memory(), SeededRandom::new(1));
    let store = Embedded::open_on(backend, "in memory", settings, clock(), &random).unwrap();
    let store: Arc<dyn Kv> = Arc::new(store);
    let mut busy = crate::conformance::busy::busy_lanes([Arc::clone(&store), store]).await;
    let open = busy.held().await;
    drop(open);
    // An abandoned seal does not harm the writers, and the next sealer also gets the fence.
    busy.go_on().await;
    let held = busy.held().await;
    busy.seal(held).await;
}

mod conformance {
    use super::*;

    async fn subject() -> Subject {
        let clock = clock();
        let shared = Arc::clone(&clock) as Arc<dyn Clock>;
        let (backend, random) = (in_memory(), SeededRandom::new(1));
        let store = Embedded::open_on(backend, "in memory", settings(), shared, &random).unwrap();
        Subject::new(Arc::new(store)).with_limits(settings().limits).with_clock(move |by| clock.advance(by))
    }

    crate::conformance_tests!(subject);
}
