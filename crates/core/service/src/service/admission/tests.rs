use std::num::NonZeroU32;
use std::sync::Arc;
use std::time::Duration;

use braid_resources::shares::Tenant;
use futures::FutureExt;
use futures::future::join_all;
use tokio::time::{Instant, sleep};

use crate::service::admission::pool::Pool;
use crate::service::admission::{Admission, Shed};
use crate::settings::LoadSettings;

/// The time that a request takes.
const WORK: Duration = Duration::from_millis(100);

fn unlagged(settings: LoadSettings) -> Admission {
    Admission::new(settings, Box::new(|| async {}.boxed()))
}

fn limited(max_requests: usize) -> Admission {
    unlagged(LoadSettings { max_requests, ..LoadSettings::default() })
}

/// Sends requests at a fixed rate for ten seconds. Returns how long each waited, and whether it ran.
async fn load(admission: &Admission, user: &str, repository: &str, rate: u32) -> Vec<(Duration, bool)> {
    let request = async |number: u32| {
        sleep(Duration::from_secs(number.into()) / rate).await;
        let begun = Instant::now();
        let slot = admission.admit(Tenant::new(user, Some(repository)), None, false).await;
        let waited = begun.elapsed();
        sleep(WORK).await;
        (waited, slot.is_ok())
    };
    join_all((0..10 * rate).map(request)).await
}

fn answered(results: &[(Duration, bool)]) -> usize {
    results.iter().filter(|(_, has_run)| *has_run).count()
}

#[tokio::test(start_paused = true)]
async fn at_three_times_its_capacity_it_does_its_capacity_and_a_quiet_user_does_not_wait() {
    let admission = limited(40);
    let (heavy, quiet) =
        tokio::join!(load(&admission, "heavy", "lake", 1200), load(&admission, "quiet", "lake", 5));
    assert!((3800..4200).contains(&answered(&heavy)), "{}", answered(&heavy));
    assert!(heavy.iter().all(|(waited, _)| *waited <= 2 * WORK));
    assert_eq!(quiet, [(Duration::ZERO, true); 50]);
}

#[tokio::test(start_paused = true)]
async fn users_get_equal_shares_and_so_do_the_repositories_of_one() {
    let admission = limited(40);
    let each = [("one", "a", 900), ("two", "a", 300), ("two", "b", 900)];
    let done = join_all(each.map(|(user, repository, rate)| load(&admission, user, repository, rate))).await;
    assert!(
        done.iter().map(|results| answered(results)).zip([2, 1, 1]).all(|(count, share)| count > 800 * share),
        "{:?}",
        done.iter().map(|results| answered(results)).collect::<Vec<_>>()
    );
}

#[tokio::test(start_paused = true)]
async fn a_long_queue_is_shed_after_a_second_and_a_short_one_waits() {
    let (admission, tenant) = (limited(100), Tenant::new("ada", None));
    let mut slots = join_all((0..100).map(|_| admission.admit(tenant, None, false))).await;
    let waiting = join_all((0..40).map(|_| admission.admit(tenant, None, false).map(|slot| slot.map(drop))));
    let release = async {
        sleep(Duration::from_secs(2)).await;
        slots.clear();
    };
    let (results, ()) = tokio::join!(waiting, release);
    assert_eq!(results, [vec![Err(Shed::Timeout); 8], vec![Ok(()); 32]].concat());
}

#[tokio::test(start_paused = true)]
async fn a_request_that_was_given_up_takes_no_slot_and_background_work_waits_for_the_queue() {
    let (admission, tenant) = (limited(1), Tenant::new("ada", None));
    let slot = admission.admit(tenant, None, false).await.unwrap();
    let mut waiting = admission.admit(tenant, None, false).boxed();
    assert!((&mut waiting).now_or_never().is_none());
    assert_eq!(admission.admit(tenant, None, false).await.err(), Some(Shed::QueueFull));
    assert!(admission.yield_to_requests().now_or_never().is_none());
    drop((waiting, slot));
    assert!(admission.yield_to_requests().now_or_never().is_some());
    assert!(admission.admit(tenant, None, false).now_or_never().is_some_and(|slot| slot.is_ok()));
}

#[tokio::test(start_paused = true)]
async fn rates_hold_for_each_user_and_each_repository() {
    let (user_rate, repository_rate) = (NonZeroU32::new(10), NonZeroU32::new(4));
    let admission = unlagged(LoadSettings { user_rate, repository_rate: None, ..LoadSettings::default() });
    let (one, two) = tokio::join!(load(&admission, "one", "a", 50), load(&admission, "two", "a", 5));
    assert_eq!((answered(&one), answered(&two)), (109, 50));
    let admission = unlagged(LoadSettings { user_rate: None, repository_rate, ..LoadSettings::default() });
    let (a, b) = tokio::join!(load(&admission, "one", "a", 50), load(&admission, "one", "b", 2));
    assert_eq!((answered(&a), answered(&b)), (43, 20));
}

#[tokio::test]
async fn the_limit_follows_the_lag() {
    let (pool, tenant) = (Pool::new(2..=10, 100), Tenant::new("ada", None));
    let running = |is_lagging, times| {
        let entered: Vec<_> = (0..20).map(|_| pool.enter(tenant).unwrap()).collect();
        (0..times).for_each(|_| pool.adapt(is_lagging));
        drop(entered);
        let again: Vec<_> = (0..20).map(|_| pool.enter(tenant).unwrap()).collect();
        again.iter().filter(|entered| entered.is_ok()).count()
    };
    assert_eq!(
        [running(false, 0), running(true, 1), running(true, 9), running(false, 3), running(false, 9)],
        [8, 6, 2, 5, 10]
    );
}

/// Runs scans of 200 clients over a store that serves one read at a time. Returns the most that ran at once in the last round.
async fn most_scans(in_store: Duration, elsewhere: Duration) -> usize {
    let store = Arc::new(tokio::sync::Mutex::new(()));
    let probed = Arc::clone(&store);
    let probe = move || Arc::clone(&probed).lock_owned().map(drop).boxed();
    let admission = Admission::new(LoadSettings::default(), Box::new(probe));
    let (running, most) = (std::cell::Cell::new(0), std::cell::Cell::new(0));
    let client = async |_| {
        for round in 0..5 {
            let _slot = admission.continue_scan(Tenant::new("ada", None)).await;
            running.set(running.get() + 1);
            if round == 4 {
                most.set(most.get().max(running.get()));
            }
            if !in_store.is_zero() {
                let _turn = store.lock().await;
                sleep(in_store).await;
            }
            sleep(elsewhere).await;
            running.set(running.get() - 1);
        }
    };
    join_all((0..200).map(client)).await;
    most.get()
}

#[tokio::test(start_paused = true)]
async fn scans_that_queue_in_the_store_get_a_low_limit_and_those_that_wait_elsewhere_a_high_one() {
    let cores = std::thread::available_parallelism().unwrap().get();
    assert!(most_scans(Duration::from_millis(5), Duration::ZERO).await <= 2 * cores + 1);
    assert!(most_scans(Duration::ZERO, WORK).await >= 100);
}
