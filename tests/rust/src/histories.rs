//! Linearizability tests of two nodes under fault injection. There must be an order of all operations, each
//! between its call and its response, in which a model of plain maps returns the same responses. This rules
//! out lost acknowledged writes, partially visible transactions and write skew.

mod asks;
mod calls;
mod clients;
mod files;
mod flawed;
mod hot_branch;
mod importing;
mod jobs;
mod lost_outcomes;
mod network;
mod owners;
mod paging;
mod raft_writes;
mod round_trips;
mod world;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use braid_catalog::{CreateRepository, RequestContext, create_repository};
use braid_history_checker::{Answer, Ask, Member, Of, Operation, State, Verdict, linearize};
use braid_types::RequestId;
use parking_lot::Mutex;

use asks::{FLEETING, GATHERING, Mix, POND, SOURCES, TRUNK};
use calls::{REPOSITORIES, branch_at, repository_of};
use clients::{Client, History};
use flawed::Flaw;
use world::World;

const CLIENTS: usize = 8;
/// Operations per client.
const OPERATIONS: usize = 7;
/// Maximum number of configurations that the search visits.
const STEPS: usize = 100_000;

/// Runs the scenario for a seed and returns its history.
async fn run(seed: u64, mix: Mix, flaw: Option<Flaw>) -> Vec<Operation> {
    let mut world = World::new(seed, flaw).await;
    world.loses_outcomes = matches!(mix, Mix::WithoutIds | Mix::NamedLayers);
    let world = Arc::new(world);
    let recorded = Arc::new(Mutex::new(History::default()));
    let client = |number: usize| Client::new(number, &world, &recorded, seed);
    create_repositories(&world).await;
    let mut first = client(CLIENTS);
    for name in [GATHERING, SOURCES[0], SOURCES[1]] {
        let ask = Ask::CreateBranch { name: name.to_owned(), source: TRUNK.to_owned() };
        assert_eq!(first.ask(&ask).await, Answer::Done);
    }
    world.strike(seed);
    if flaw.is_some() {
        world.slow_writes();
    }
    // With many concurrent commit sets, the search rarely covers all orders. A few clients are enough to
    // expose a torn set, or a write that a commit has lost.
    let clients = match mix {
        Mix::Sets => 3,
        Mix::SealedByPath => 4,
        _ => CLIENTS,
    };
    let working: Vec<_> =
        (0..clients).map(|number| tokio::spawn(client(number).work(OPERATIONS, mix))).collect();
    for client in working {
        client.await.expect("a client's failure is the run's");
    }
    world.cluster().withdraw_all();
    *world.network.chance.lock() = None;
    read_everything(&mut first).await;
    let recorded = recorded.lock();
    recorded.operations.clone()
}

async fn create_repositories(world: &World) {
    for name in REPOSITORIES {
        let create = CreateRepository {
            name: repository_of(name),
            storage_namespace: format!("mem://{name}"),
            default_branch: branch_at(TRUNK).branch,
        };
        let request = RequestId::new(name).expect("it is an id");
        let node = world.node(0).await.expect("nothing fails yet");
        let by = RequestContext { principal: "first".into(), request, user_id: None, id_use: None };
        create_repository(&node.catalog, create, &by).await.expect("nothing fails yet");
    }
}

/// Returns the initial state.
fn at_first() -> State {
    State::new([TRUNK, POND])
}

/// Once faults have stopped, every request must get a response.
async fn read_everything(client: &mut Client) {
    for branch in [TRUNK, GATHERING, SOURCES[0], SOURCES[1], FLEETING, POND] {
        for of in [Of::Working, Of::Head] {
            let answer = client.ask(&Ask::List { branch: branch.to_owned(), of }).await;
            assert!(matches!(answer, Answer::Content(_) | Answer::NoBranch), "{answer:?}");
        }
    }
    for tag in client.asked_tags() {
        client.ask(&Ask::List { branch: tag, of: Of::Tag }).await;
    }
}

/// Runs a scenario on its own runtime. Returns the operations that may have taken effect, and those known not
/// to have.
fn run_alone(seed: u64, mix: Mix, flaw: Option<Flaw>) -> (Vec<Operation>, Vec<Operation>) {
    let mut runtime = tokio::runtime::Builder::new_current_thread();
    let runtime = runtime.enable_all().start_paused(true).build().expect("a runtime can be had");
    let operations = runtime.block_on(run(seed, mix, flaw));
    operations.into_iter().partition(|operation| operation.answer != Answer::Failed)
}

/// Counts by kind of request and kind of response.
type Tally = BTreeMap<(&'static str, &'static str), u64>;

/// The entry for the calls that owners of branches have answered.
const FORWARDED: (&str, &str) = ("call to an owner", "answered");

/// Checks one seed's history. Returns `None` if too many outcomes are unknown to search exhaustively.
fn check(seed: u64, mix: Mix) -> Option<Tally> {
    let (history, failed) = run_alone(seed, mix, None);
    match linearize(&at_first(), &history, STEPS) {
        Verdict::Linearizable => {}
        Verdict::Undecided => return None,
        Verdict::Impossible(longest) => {
            print(seed, &history, &longest);
            panic!("seed {seed}: no order of the operations explains the answers");
        }
    }
    let mut tally = Tally::from([(FORWARDED, network::ANSWERED.take())]);
    for operation in history.iter().chain(&failed) {
        *tally.entry((kind(&operation.ask), word(&operation.answer))).or_default() += 1;
    }
    Some(tally)
}

fn print(seed: u64, history: &[Operation], longest: &[usize]) {
    println!("seed {seed}: the history");
    for (index, operation) in history.iter().enumerate() {
        let Operation { client, ask, answer, called, answered } = operation;
        println!("{index:3} client {client} {called:3}..{answered:?} {ask:?} -> {answer:?}");
    }
    println!("the longest order that was found: {longest:?}");
}

fn kind(ask: &Ask) -> &'static str {
    match ask {
        Ask::Get { .. } => "get",
        Ask::List { of: Of::Tag, .. } => "list of tag",
        Ask::List { .. } => "list",
        Ask::Pages { .. } => "pages",
        Ask::Apply { .. } => "write",
        Ask::Move { .. } => "move",
        Ask::Erase { .. } => "erase",
        Ask::File { .. } => "change of files",
        Ask::Reset { .. } => "reset",
        Ask::Commit { .. } => "commit",
        Ask::Merge { .. } => "merge",
        Ask::HardReset { .. } => "hard reset",
        Ask::Set { members } => match members.iter().any(|member| matches!(member, Member::Commit { .. })) {
            true => "commit set",
            false => "set of merges or resets",
        },
        Ask::Import { commit: true, .. } => "import as commit",
        Ask::Import { .. } => "import",
        Ask::CreateBranch { .. } => "create branch",
        Ask::DeleteBranch { .. } => "delete branch",
    }
}

fn word(answer: &Answer) -> &'static str {
    match answer {
        Answer::Done | Answer::Value(_) | Answer::Content(_) => "done",
        Answer::NoBranch | Answer::BranchExists | Answer::Refused | Answer::Nothing => "refused",
        Answer::Beginning(..) => "cut off",
        Answer::Late => "late",
        Answer::Unknown => "unknown",
        Answer::Failed => "failed",
    }
}

fn print_tally(tally: &Tally) {
    let mut by_kind: BTreeMap<&str, Vec<String>> = BTreeMap::new();
    for ((kind, word), count) in tally {
        by_kind.entry(kind).or_default().push(format!("{count} {word}"));
    }
    by_kind.iter().for_each(|(kind, counts)| println!("  {kind}: {}", counts.join(", ")));
}

/// `SEEDS` sets the number of seeds and `FIRST_SEED` the first one. Set both to reproduce a failure.
fn every_history_is_linearizable(mix: Mix, seeds: u64, kinds: &[&str]) {
    let first = braid_test_inputs::number("FIRST_SEED", 0);
    let end = first + braid_test_inputs::number("SEEDS", braid_test_inputs::short_or_full(2, seeds));
    let (next, failed) = (AtomicU64::new(first), Mutex::new(Vec::new()));
    let (tally, undecided) = (Mutex::new(Tally::new()), AtomicU64::new(0));
    let run = || {
        loop {
            let seed = next.fetch_add(1, Ordering::Relaxed);
            if seed >= end {
                return;
            }
            match std::panic::catch_unwind(|| check(seed, mix)) {
                Ok(None) => _ = undecided.fetch_add(1, Ordering::Relaxed),
                Ok(Some(found)) => {
                    let mut tally = tally.lock();
                    found.into_iter().for_each(|(what, count)| *tally.entry(what).or_default() += count);
                }
                Err(_) => failed.lock().push(seed),
            }
        }
    };
    let threads = std::thread::available_parallelism().map_or(1, std::num::NonZero::get);
    std::thread::scope(|scope| (0..threads).for_each(|_| _ = scope.spawn(run)));
    let tally = tally.into_inner();
    let undecided = undecided.into_inner();
    println!("{mix:?}: {undecided} of {} were not decided", end - first);
    print_tally(&tally);
    let failed = failed.into_inner();
    assert!(failed.is_empty(), "SEEDS=1 FIRST_SEED= reproduces each of these: {failed:?}");
    assert!(undecided * 5 <= end - first, "too few histories are decided");
    let needs_owners = matches!(mix, Mix::Structural) && end - first >= seeds;
    assert!(!needs_owners || tally[&FORWARDED] > 0, "nothing was forwarded");
    for kind in kinds.iter().filter(|_| end - first >= 50) {
        assert!(tally.contains_key(&(*kind, "done")), "no {kind} was ever done: {tally:?}");
    }
}

/// Operations with so few preconditions that they occur within fifty histories.
const USUAL: [&str; 8] = ["get", "list", "pages", "write", "move", "erase", "commit", "import"];

#[test]
fn every_history_of_everything_is_linearizable() {
    let others = ["reset", "merge", "create branch", "hard reset", "commit set"];
    every_history_is_linearizable(Mix::All, 8, &[&USUAL[..], &others].concat());
}

#[test]
fn every_history_of_structural_changes_is_linearizable() {
    every_history_is_linearizable(Mix::Structural, 8, &USUAL);
}

#[test]
fn every_history_of_moving_heads_is_linearizable() {
    let kinds = [
        "list",
        "list of tag",
        "pages",
        "write",
        "commit",
        "merge",
        "hard reset",
        "commit set",
        "set of merges or resets",
        "import as commit",
    ];
    every_history_is_linearizable(Mix::Heads, 8, &kinds);
}

#[test]
fn every_history_of_files_and_directories_is_linearizable() {
    every_history_is_linearizable(Mix::Files, 8, &["list", "commit", "change of files"]);
}

#[test]
fn every_history_of_writes_without_ids_is_linearizable() {
    every_history_is_linearizable(Mix::WithoutIds, 16, &["get", "write"]);
}

#[test]
fn every_history_of_writes_whose_ids_name_a_layer_is_linearizable() {
    every_history_is_linearizable(Mix::NamedLayers, 16, &["get", "write", "commit"]);
}

/// Returns whether some seed's history exposes the flaw.
fn is_caught(flaw: Flaw, mix: Mix) -> bool {
    let gives_away = |seed| {
        let (history, _) = run_alone(seed, mix, Some(flaw));
        matches!(linearize(&at_first(), &history, 2 * STEPS), Verdict::Impossible(_))
    };
    // The seeds before these show nothing, and take seconds each.
    let first = match flaw {
        Flaw::PageStates => 2009,
        Flaw::RequestRecords => 2019,
        Flaw::SharedFence => 2003,
        _ => 2000,
    };
    let found = (first..first + 100).find(|&seed| gives_away(seed));
    println!("{flaw:?} was given away by seed {found:?}");
    found.is_some()
}

#[test]
fn sealers_must_hold_the_fence() {
    assert!(is_caught(Flaw::ExclusiveFence, Mix::SealedByPath));
}

#[test]
fn all_heads_of_a_set_must_move() {
    assert!(is_caught(Flaw::WholeSets, Mix::Sets));
}

#[test]
fn imports_must_bring_all_that_they_bring() {
    assert!(is_caught(Flaw::StagedRows, Mix::Imports));
}

mod long {
    use super::*;

    braid_test_inputs::full_runs!(
        every_history_of_everything_is_linearizable,
        every_history_of_structural_changes_is_linearizable,
        every_history_of_moving_heads_is_linearizable,
        every_history_of_files_and_directories_is_linearizable,
        every_history_of_writes_without_ids_is_linearizable
    );

    #[test]
    fn a_seed_reproduces_its_history() {
        for seed in 1000..1002 {
            let trace = |operations: (Vec<Operation>, Vec<Operation>)| format!("{operations:?}");
            assert_eq!(
                trace(run_alone(seed, Mix::All, None)),
                trace(run_alone(seed, Mix::All, None)),
                "seed {seed}"
            );
        }
    }

    #[test]
    fn writers_must_pass_the_fence() {
        assert!(is_caught(Flaw::SharedFence, Mix::Sealed));
    }

    #[test]
    fn what_is_relied_on_must_be_locked() {
        assert!(is_caught(Flaw::Locks, Mix::Exclusive));
    }

    #[test]
    fn answers_must_be_kept_for_retries() {
        assert!(is_caught(Flaw::RequestRecords, Mix::Puts));
    }

    #[test]
    fn a_retry_without_an_id_must_find_the_earlier_attempt() {
        assert!(is_caught(Flaw::LogRows, Mix::WithoutIds));
    }

    #[test]
    fn results_that_are_not_stored_under_their_token_are_caught() {
        assert!(is_caught(Flaw::ResultsUnderTokens, Mix::NamedLayers));
    }

    #[test]
    fn imports_must_not_be_done_again() {
        assert!(is_caught(Flaw::ImportRecords, Mix::Imports));
    }

    #[test]
    fn pages_must_be_of_one_state() {
        assert!(is_caught(Flaw::PageStates, Mix::Structural));
    }
}
