//! Whole services and their jobs under faults, with the real S3 adapter over a bucket in memory.
//!
//! A user works one step after another, and repeats each request until it has an answer, so a model knows what was acknowledged.
//! Meanwhile the schedulers of the nodes run the jobs. In the end the faults stop: then every job must finish, all that was
//! acknowledged must be readable without a cache, and the garbage must go.

mod bucket;
mod checks;
mod copies;
mod faults;
mod installation;
mod round_trips;
mod steps;
mod worker;

use std::any::Any;
use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use parking_lot::Mutex;

use self::faults::Log;
use self::installation::Installation;
use self::steps::User;

/// Steps of the user in one run.
const STEPS: usize = 4;

async fn run(seed: u64, log: Arc<Log>) {
    let installation = Installation::new(seed, log).await;
    let mut user = User::new(Arc::clone(&installation), seed).await;
    installation.set_faults(true);
    let striking = tokio::spawn(Arc::clone(&installation).strike_nodes());
    for _ in 0..STEPS {
        user.step().await;
    }
    striking.abort();
    installation.set_faults(false);
    user.check_end().await;
}

/// Returns the history of a seed, and why it has failed.
fn run_alone(run: impl AsyncFn(u64, Arc<Log>), seed: u64) -> (Arc<Log>, Option<String>) {
    // The SDK of S3 draws the pauses between its retries from this.
    fastrand::seed(seed);
    let mut runtime = tokio::runtime::Builder::new_current_thread();
    let runtime = runtime.enable_all().start_paused(true).build().expect("a runtime can be had");
    let log = Arc::new(runtime.block_on(async { Log::new() }));
    let failure = catch_unwind(AssertUnwindSafe(|| runtime.block_on(run(seed, Arc::clone(&log))))).err();
    let message = |panic: Box<dyn Any + Send>| match panic.downcast_ref::<&str>() {
        Some(constant) => (*constant).to_owned(),
        None => panic.downcast_ref::<String>().cloned().unwrap_or_default(),
    };
    (log, failure.map(message))
}

#[test]
fn jobs_finish_and_lose_nothing() {
    run_seeds(run, braid_test_inputs::short_or_full(2, 24));
}

#[test]
fn neither_an_installation_nor_its_copy_deletes() {
    run_seeds(copies::run, braid_test_inputs::short_or_full(2, 12));
}

/// `SEEDS` sets the number of seeds and `FIRST_SEED` the first one.
fn run_seeds(run: impl AsyncFn(u64, Arc<Log>) + Copy + Sync, seeds: u64) {
    let first = braid_test_inputs::number("FIRST_SEED", 0);
    let end = first + braid_test_inputs::number("SEEDS", seeds);
    let (next, failed, faults) =
        (AtomicU64::new(first), Mutex::new(BTreeMap::new()), Mutex::new(BTreeMap::new()));
    let work = || {
        while let Some(seed) = Some(next.fetch_add(1, Ordering::Relaxed)).filter(|seed| *seed < end) {
            let (log, failure) = run_alone(run, seed);
            log.faults
                .lock()
                .iter()
                .for_each(|(kind, count)| *faults.lock().entry(*kind).or_insert(0) += count);
            if let Some(failure) = failure {
                println!("seed {seed}: the history\n{}", log.lines.lock().join("\n"));
                failed.lock().insert(seed, failure);
            }
        }
    };
    let threads = std::thread::available_parallelism().map_or(1, std::num::NonZero::get);
    std::thread::scope(|scope| (0..threads).for_each(|_| _ = scope.spawn(work)));
    println!("faults: {:?}", faults.into_inner());
    let failed = failed.into_inner();
    assert!(failed.is_empty(), "SEEDS=1 FIRST_SEED= runs one of these again: {failed:#?}");
}

mod long {
    use super::*;

    braid_test_inputs::full_runs!(jobs_finish_and_lose_nothing, neither_an_installation_nor_its_copy_deletes);

    /// In this seed, a node dies with a lock while PD's clock stands.
    #[test]
    fn the_lock_of_a_dead_node_expires_while_the_clock_stands() {
        assert_eq!(run_alone(run, 7535).1, None);
    }

    #[test]
    fn a_seed_reproduces_its_history() {
        let first = braid_test_inputs::number("FIRST_SEED", 1000);
        for seed in first..first + braid_test_inputs::number("SEEDS", 3) {
            let [one, other] = [(); 2].map(|()| run_alone(run, seed).0);
            let (first, second) = (one.requests.lock(), other.requests.lock());
            let different: Vec<_> = first.symmetric_difference(&second).take(6).collect();
            assert!(different.is_empty(), "two runs of seed {seed} differ: {different:#?}");
            assert_eq!(*one.lines.lock(), *other.lines.lock(), "seed {seed}");
        }
    }
}
