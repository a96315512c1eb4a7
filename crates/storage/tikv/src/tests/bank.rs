//! Bank transfers under faults: no money is created or lost, and every reported outcome is true.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use bytes::Bytes;
use parking_lot::Mutex;
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use tokio::runtime::Builder;
use tokio::time::Instant;

use super::justified::{UnknownCommit, Unknowns};
use super::support::{all, client_with, memory, settings};
use crate::testing::{
    Call, Counts, Effect, Filter, HeldLock, Lifeline, Options, Record, RegionFault, TestCluster,
};
use crate::{Client, Error, KeyRange, Mode, Outcome, ScanOptions, Settings, Timestamp, Transaction};

const ACCOUNTS: u64 = 6;
const BALANCE: u64 = 1000;
const WORKERS: u64 = 3;
/// Number of transfers per worker.
const TRANSFERS: u64 = 5;
/// Maximum recovery time after faults.
const SOON: Duration = Duration::from_secs(2);
/// Maximum time that PD's clock stands still after a leader change, which extends the life of locks.
const STANDSTILL: Duration = Duration::from_secs(5);
/// Time within which requests that were in flight when the faults ended complete.
const UNDER_WAY: Duration = Duration::from_secs(1);

/// The outcome of a transfer as reported to its client, and its time.
#[derive(Clone, Debug)]
struct ReportedOutcome {
    outcome: Outcome,
    start: Timestamp,
    began: Instant,
    when: Instant,
}

/// The outcome of each transfer; none: it was aborted before its commit.
type Ledger = Mutex<BTreeMap<String, ReportedOutcome>>;

fn account(n: u64) -> String {
    format!("account/{n}")
}

fn number(value: &Bytes) -> u64 {
    std::str::from_utf8(value).unwrap().parse().unwrap()
}

/// Reads a balance, with a get or by locking the key.
async fn balance(txn: &mut Transaction, key: &str, mode: Mode) -> Result<u64, Error> {
    let value = match mode {
        Mode::Optimistic => txn.get(key.as_bytes()).await?,
        Mode::Pessimistic => txn.lock_for_update(key.as_bytes(), Duration::from_millis(50)).await?,
    };
    Ok(number(&value.expect("accounts are never closed")))
}

/// Transfers an amount and records the transfer.
async fn transfer(client: &Client, ledger: &Ledger, name: &str, rng: &mut StdRng) -> Result<(), Error> {
    let mode = if rng.random_bool(0.3) { Mode::Pessimistic } else { Mode::Optimistic };
    let from = rng.random_range(0..ACCOUNTS);
    let to = (from + rng.random_range(1..ACCOUNTS)) % ACCOUNTS;
    let amount = rng.random_range(1..20);
    let mut txn = client.begin(mode).await?;
    let (from, to) = (account(from), account(to));
    let (left, right) = (balance(&mut txn, &from, mode).await?, balance(&mut txn, &to, mode).await?);
    // Locking the second key advanced the read timestamp: read the first again.
    let left = if mode == Mode::Pessimistic { balance(&mut txn, &from, mode).await? } else { left };
    let amount = amount.min(left);
    txn.put(from.clone().into(), (left - amount).to_string().into());
    txn.put(to.clone().into(), (right + amount).to_string().into());
    txn.insert(format!("transfer/{name}").into(), format!("{from} {to} {amount}").into());
    let (start, began) = (txn.start(), Instant::now());
    let outcome = txn.commit().await;
    ledger.lock().insert(name.to_owned(), ReportedOutcome { outcome, start, began, when: Instant::now() });
    Ok(())
}

async fn audit(client: &Client) -> Result<(), Error> {
    let snapshot = client.snapshot().await?;
    let accounts = KeyRange::new("account/", "account0");
    let pairs = snapshot.scan(&accounts, ScanOptions::first(100)).await?;
    let total: u64 = pairs.iter().map(|(_, value)| number(value)).sum();
    assert_eq!((pairs.len() as u64, total), (ACCOUNTS, ACCOUNTS * BALANCE));
    Ok(())
}

/// Injects random faults. With some seeds, most calls that decide a commit are lost.
fn strike(cluster: &TestCluster, seed: u64) {
    let effects = [
        Effect::LoseReply,
        Effect::LoseRequest,
        Effect::SwallowReply,
        Effect::Delay(Duration::from_millis(10)),
        Effect::Region(RegionFault::NotLeader { hint: true }),
        Effect::Region(RegionFault::EpochNotMatch { current: false }),
        Effect::Region(RegionFault::ServerIsBusy { backoff_ms: 1 }),
        Effect::Region(RegionFault::StaleCommand),
        Effect::Region(RegionFault::UndeterminedResult { applied: true }),
        Effect::Region(RegionFault::UndeterminedResult { applied: false }),
    ];
    // Add delays, so that operations interleave.
    cluster.inject(Filter::any().with_chance(0.5), Effect::Delay(Duration::from_millis(1)));
    let slowly = Effect::ReplicateSlowly(Duration::from_millis(3));
    cluster.inject(Filter::on(Call::KvPrewrite).with_chance(0.3), slowly);
    for effect in effects {
        let often = if effect == Effect::SwallowReply { 0.005 } else { 0.02 };
        cluster.inject(Filter::any().with_chance(often), effect);
    }
    for effect in [Effect::Empty, Effect::Fail("no".into())] {
        cluster.inject(Filter::on(Call::GetRegion).or_on(Call::GetStore).with_chance(0.1), effect);
    }
    let often = [0.1, 0.2, 0.4, 0.7][usize::try_from(seed % 4).unwrap()];
    for effect in [Effect::LoseReply, Effect::LoseRequest] {
        let deciding = Filter::on(Call::KvPrewrite)
            .or_on(Call::KvCommit)
            .or_on(Call::KvCheckTxnStatus)
            .or_on(Call::KvCheckSecondaryLocks);
        cluster.inject(deciding.with_chance(often), effect);
    }
}

/// Makes one random change to the cluster's topology.
async fn change(cluster: &TestCluster, rng: &mut StdRng) {
    let key = account(rng.random_range(0..ACCOUNTS));
    match rng.random_range(0..8) {
        0 | 1 => cluster.split(key.as_bytes()),
        2 => _ = cluster.merge(key.as_bytes()),
        3 | 4 => _ = cluster.move_leader(key.as_bytes(), Some(rng.random_range(1..4))),
        5 => cluster.advance(Duration::from_secs(rng.random_range(0..5))),
        6 => cluster.move_pd_leader(Some(rng.random_range(0..2))),
        _ => {
            let store = rng.random_range(1..4);
            cluster.stop_store(store).await;
            cluster.fail_over(store);
            cluster.start_store_elsewhere(store).await.unwrap();
        }
    }
}

/// The result of a run, for comparison with another run of the same seed.
#[derive(Debug, PartialEq)]
struct Trace {
    ledger: BTreeMap<String, Outcome>,
    calls: Counts,
    unknowns: Unknowns,
    /// Descriptions of the unjustified unknown outcomes.
    unjustified: Vec<String>,
}

fn hasty(seed: u64) -> Settings {
    Settings {
        call_timeout: Duration::from_millis(20),
        pd_timeout: Duration::from_millis(60),
        connect_timeout: Duration::from_millis(60),
        read_deadline: Duration::from_millis(400),
        commit_deadline: Duration::from_millis(100),
        cleanup_deadline: Duration::from_millis(200),
        commit_lock_wait: Duration::from_millis(10),
        one_phase: !seed.is_multiple_of(3),
        async_commit: seed % 8 >= 4,
        batch_commands: (8..24).contains(&(seed % 32)),
        ..settings()
    }
}

/// Runs a worker's transfers, replacing its client whenever it dies.
async fn work(cluster: Arc<TestCluster>, ledger: Arc<Ledger>, seed: u64, worker: u64) {
    let mut rng = StdRng::seed_from_u64(seed * 100 + worker);
    let mut connected: Option<(Client, Lifeline)> = None;
    for n in 0..TRANSFERS {
        if connected.is_none() {
            connected = cluster.mortal_client(hasty(seed), rng.random()).await.ok();
        }
        // Not even PD could be reached.
        let Some((client, _)) = &connected else { continue };
        if let Err(error) = audit(client).await {
            let late = matches!(error, Error::Deadline { .. } | Error::Locked { .. });
            assert!(late, "nothing but time may keep a reader from its values: {error}");
        }
        change(&cluster, &mut rng).await;
        let dies = rng.random_bool(0.05).then(|| Duration::from_millis(rng.random_range(0..8)));
        let name = format!("{worker}-{n}");
        let transfer = transfer(client, &ledger, &name, &mut rng);
        match dies {
            None => _ = transfer.await,
            Some(soon) => {
                let _broken_off = tokio::time::timeout(soon, transfer).await;
                let (_, lifeline) = connected.take().expect("the client has just worked");
                lifeline.cut();
            }
        }
    }
}

/// Runs the scenario of a seed.
async fn run(seed: u64) -> Trace {
    let options = Options {
        stores: 3,
        pd_members: 2,
        split_at: vec!["account/3".into(), "t".into()],
        seed,
        ..memory()
    };
    let cluster = Arc::new(TestCluster::start(options).await.unwrap());
    let patient = client_with(&cluster, settings()).await;
    let mut opening = super::support::begin(&patient).await;
    (0..ACCOUNTS).for_each(|n| opening.put(account(n).into(), BALANCE.to_string().into()));
    super::support::committed(opening).await;

    strike(&cluster, seed);
    let ledger = Arc::new(Ledger::default());
    let workers: Vec<_> = (0..WORKERS)
        .map(|worker| tokio::spawn(work(Arc::clone(&cluster), Arc::clone(&ledger), seed, worker)))
        .collect();
    for worker in workers {
        worker.await.unwrap();
    }
    let calls = cluster.counts();
    cluster.withdraw_all();
    let over = Instant::now();
    // A request of a rolled-back transaction may still arrive and lock a key again.
    tokio::time::sleep(UNDER_WAY).await;
    work_goes_on(&cluster, over, hasty(seed).async_commit).await;
    cluster.advance(Duration::from_secs(1000));
    let ledger = ledger.lock().clone();
    check(&patient, &ledger).await;
    let left = cluster.locks();
    assert!(left.iter().all(|lock| lock.is_pessimistic), "who read cleared away what hid values: {left:?}");
    patient.resolve_locks(patient.timestamp().await.unwrap()).await.unwrap();
    assert!(cluster.locks().is_empty(), "a sweep finds the others: {:?}", cluster.locks());
    let mut trace =
        Trace { ledger: BTreeMap::new(), calls, unknowns: Unknowns::default(), unjustified: vec![] };
    for (name, ReportedOutcome { outcome, start, began, when }) in ledger {
        if matches!(outcome, Outcome::Unknown(_))
            && let Err(why) =
                trace.unknowns.judge(&cluster, UnknownCommit { start, began, told: when }, &hasty(seed))
        {
            trace.unjustified.push(format!("{name}: {why}"));
        }
        trace.ledger.insert(name, outcome);
    }
    trace
}

/// Checks that after the faults end, reads succeed soon, and writes succeed once the locks of dead clients
/// have expired.
async fn work_goes_on(cluster: &TestCluster, over: Instant, is_async: bool) {
    let client = client_with(cluster, settings()).await;
    // A transaction whose primary lock has yet to arrive is indistinguishable from one whose client died
    // before sending it.
    let is_orphan = |lock: &HeldLock| cluster.record(&lock.primary, lock.start) == Record::None;
    let lock_ttl = settings().lock_ttl + STANDSTILL;
    let budget = if cluster.locks().iter().any(is_orphan) {
        lock_ttl
    } else if is_async && !cluster.locks().is_empty() {
        // Readers cannot pass the locks of an async commit, which last three eighths as long.
        settings().lock_ttl * 3 / 8 + STANDSTILL
    } else {
        Duration::ZERO
    };
    audit(&client).await.unwrap();
    assert!(over.elapsed() < SOON + budget, "read after {:?}", over.elapsed());
    loop {
        let mut txn = super::support::begin(&client).await;
        (0..ACCOUNTS).for_each(|n| txn.lock(account(n).into()));
        txn.put("probe".into(), "".into());
        match txn.commit().await {
            Outcome::Committed(_) => break,
            Outcome::Conflict(_) => {}
            outcome => panic!("{outcome:?}"),
        }
    }
    assert!(over.elapsed() < SOON + lock_ttl, "written after {:?}", over.elapsed());
    client.close().await;
}

/// Checks that every balance matches the applied transfers, and that those match the reported outcomes.
async fn check(client: &Client, ledger: &BTreeMap<String, ReportedOutcome>) {
    audit(client).await.unwrap();
    let state: BTreeMap<String, String> = all(client)
        .await
        .into_iter()
        .map(|(key, value)| {
            (String::from_utf8(key.into()).unwrap(), String::from_utf8(value.into()).unwrap())
        })
        .collect();
    let mut expected: BTreeMap<String, u64> = (0..ACCOUNTS).map(|n| (account(n), BALANCE)).collect();
    for (_, written) in state.iter().filter(|(key, _)| key.starts_with("transfer/")) {
        let [from, to, amount] = written.split(' ').collect::<Vec<_>>()[..] else { panic!("{written}") };
        let amount: u64 = amount.parse().unwrap();
        *expected.get_mut(to).unwrap() += amount;
        // The running sum of an account's transfers may be negative.
        *expected.get_mut(from).unwrap() = expected[from].wrapping_sub(amount);
    }
    for (name, balance) in expected {
        assert_eq!(state[&name], balance.to_string(), "{name}");
    }
    for (name, ReportedOutcome { outcome, .. }) in ledger {
        let happened = state.contains_key(&format!("transfer/{name}"));
        match outcome {
            Outcome::Committed(_) => assert!(happened, "{name} was acknowledged"),
            Outcome::Conflict(_) | Outcome::Refused(_) => {
                assert!(!happened, "{name} {outcome:?}");
            }
            Outcome::Unknown(_) => {}
        }
    }
}

fn run_alone(seed: u64) -> Trace {
    let runtime = Builder::new_current_thread().enable_all().start_paused(true).build().unwrap();
    runtime.block_on(run(seed))
}

/// `SEEDS` sets the number of seeds and `FIRST_SEED` the first one. Set both to reproduce a failure.
#[test]
fn no_money_is_made_or_lost() {
    let first = braid_test_inputs::number("FIRST_SEED", 0);
    let end = first + braid_test_inputs::number("SEEDS", braid_test_inputs::short_or_full(2, 16));
    let (next, failed) = (AtomicU64::new(first), Mutex::new(Vec::new()));
    let words = Mutex::new(BTreeMap::<&str, u64>::new());
    let unknowns = Mutex::new(Unknowns::default());
    let seeds = || {
        loop {
            let seed = next.fetch_add(1, Ordering::Relaxed);
            if seed >= end {
                return;
            }
            match std::panic::catch_unwind(|| run_alone(seed)) {
                Ok(trace) => {
                    let mut words = words.lock();
                    trace.ledger.values().for_each(|outcome| *words.entry(outcome.word()).or_default() += 1);
                    unknowns.lock().add(trace.unknowns);
                    if !trace.unjustified.is_empty() {
                        println!("seed {seed}: unknown without reason: {:?}", trace.unjustified);
                        failed.lock().push(seed);
                    }
                }
                Err(_) => failed.lock().push(seed),
            }
        }
    };
    let threads = std::thread::available_parallelism().map_or(1, std::num::NonZero::get);
    std::thread::scope(|scope| (0..threads).for_each(|_| _ = scope.spawn(seeds)));
    let Unknowns { unknown, justified } = unknowns.into_inner();
    println!("answers: {:?}; {unknown} unknown, {justified} of them justified", words.lock());
    let failed = failed.into_inner();
    assert!(failed.is_empty(), "SEEDS=1 FIRST_SEED= reproduces each of these: {failed:?}");
}

mod long {
    use super::*;

    braid_test_inputs::full_runs!(no_money_is_made_or_lost);

    #[test]
    fn a_seed_reproduces_its_run() {
        for seed in 998..1001 {
            assert_eq!(run_alone(seed), run_alone(seed), "seed {seed}");
        }
    }
}
