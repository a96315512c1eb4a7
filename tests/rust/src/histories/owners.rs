//! Forwarding to the owner of a busy branch: what it saves, and what it must not change.

use std::sync::{Arc, LazyLock};
use std::time::Duration;

use braid_catalog::{
    Catalog, ChangeGuard, ExpectedBranchState, FileChange, FileGuard, FileOperation, OwnedScope, PathLimits,
    RequestContext,
};
use braid_history_checker::{Answer, Ask, MARKER, Of};
use braid_policy::{Action, PathFilter, Rights};
use braid_tikv::testing::{Call, Effect, Filter};
use braid_types::{
    BranchName, Code, CommitId, Error, FilePath, RenameMode, RepositoryName, RequestId, Result,
};
use futures::future::join_all;
use tokio::time::{Instant, sleep};

use super::asks::TRUNK;
use super::calls::{branch_at, carry_out, entry, merge_request};
use super::hot_branch::{CLIENTS, ROUNDS, ask, merge, name, prepared, times};
use super::network::{ANSWERED, Break};
use super::round_trips::put;
use super::world::{Node, World};

pub(super) fn by(id: &str) -> RequestContext {
    RequestContext {
        principal: "ada".into(),
        request: RequestId::new(id).unwrap(),
        user_id: None,
        id_use: None,
    }
}

fn rename(from: &str, to: &str) -> Ask {
    Ask::Move { branch: TRUNK.into(), from: from.into(), to: to.into() }
}

/// Stages a directory that does not count as small.
async fn fill(node: &Node, directory: &str) {
    for path in (0..3).map(|at| format!("{directory}{at}")) {
        ask(node, put(TRUNK, &path), &format!("put-{}", path.replace('/', "-"))).await;
    }
}

async fn exists(node: &Node, path: &str) -> bool {
    ask(node, Ask::Get { branch: TRUNK.into(), of: Of::Working, path: path.into() }, "read").await
        != Answer::Value(None)
}

/// Two nodes, of which one has just become the owner of the trunk. The branches of the last two rounds are not merged yet.
pub(super) struct Pair {
    pub(super) world: World,
    pub(super) owner: Node,
    pub(super) origin: Node,
}

impl Pair {
    pub(super) async fn new() -> Self {
        let (world, mut nodes) = prepared(2, true).await;
        let run = async |client: usize| {
            for name in (0..10).map(|round| name(client, round)) {
                ask(&nodes[client % 2], merge(&name), &format!("merge-{name}")).await;
            }
        };
        join_all((0..CLIENTS).map(run)).await;
        world.cluster().withdraw_all();
        let called = world.network.last_called.lock().clone();
        let owner = nodes.remove(nodes.iter().position(|node| node.address == called).unwrap());
        ANSWERED.set(0);
        Self { world, owner, origin: nodes.remove(0) }
    }

    fn break_next_call(&self, fails_after: u64, arrives_after: u64) {
        let [fails_after, arrives_after] = [fails_after, arrives_after].map(Duration::from_millis);
        *self.world.network.next_break.lock() = Some(Break { fails_after, arrives_after });
    }
}

async fn try_merge(catalog: &Catalog, source: &str) -> Result<Answer> {
    Box::pin(carry_out(catalog, &merge(source), &by(&format!("merge-{source}")))).await
}

/// Returns the calls to TiKV and PD for each merge and for each rename, with the clients spread over this many nodes.
async fn calls_per_request(count: usize, has_owners: bool) -> [f64; 2] {
    let (world, nodes) = prepared(count, has_owners).await;
    let take = || world.cluster().take_counts().total() as f64 / (CLIENTS * ROUNDS) as f64;
    take();
    times(&nodes, "merge", merge).await;
    let merges = take();
    for client in 0..CLIENTS {
        fill(&nodes[0], &format!("{}/", name(client, 0))).await;
    }
    ask(&nodes[0], Ask::Commit { branch: TRUNK.into() }, "commit").await;
    take();
    let next = |from: &str| {
        let (client, round) = from.rsplit_once('-').unwrap();
        rename(&format!("{from}/"), &format!("{client}-{}/", round.parse::<usize>().unwrap() + 1))
    };
    times(&nodes, "rename", next).await;
    let calls = [merges, take()];
    println!("{count} nodes, owners {has_owners}: {calls:?} calls for a merge and for a rename");
    calls
}

/// A caller that may read no other branch, and may write only under `own/`.
#[derive(Debug)]
struct Limited;

fn denied() -> Error {
    Error::new(Code::PermissionDenied, "ada", "not allowed")
}

impl ChangeGuard for Limited {
    fn user_id(&self) -> Option<u64> {
        None
    }

    fn rights(&self) -> &Rights {
        static ALL: LazyLock<Rights> = LazyLock::new(Rights::full);
        &ALL
    }

    fn is_scoped(&self) -> bool {
        true
    }

    fn limits(&self, _: &RepositoryName, _: &BranchName) -> PathLimits {
        PathLimits { visible: PathFilter::ALL, writable: PathFilter::ALL, removable: PathFilter::ALL }
    }

    fn refusal(&self, _: &RepositoryName, _: &BranchName, _: Option<&str>, _: bool) -> Error {
        denied()
    }

    fn check_unprotect(&self, _: &RepositoryName, _: &BranchName) -> Result<()> {
        Err(denied())
    }

    fn check_source(&self, _: &RepositoryName, source: &str, _: &str) -> Result<()> {
        if source == TRUNK { Ok(()) } else { Err(denied()) }
    }

    fn ref_prefixes(&self) -> Vec<String> {
        Vec::new()
    }
}

impl FileGuard for Limited {
    fn check(&self, _: Action, path: &str, _: bool) -> Result<()> {
        if path.starts_with("own/") { Ok(()) } else { Err(denied()) }
    }
}

mod long {
    use braid_catalog::{SystemScope, get_repository};

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn four_nodes_merge_and_rename_with_about_the_calls_of_one() {
        let one = calls_per_request(1, true).await;
        let four = calls_per_request(4, true).await;
        let competing = calls_per_request(4, false).await;
        // The election counts too, and an owner reads the commits that it has not made.
        for kind in 0..2 {
            assert!(four[kind] <= one[kind] + 3.5 && 2.0 * four[kind] < competing[kind], "{kind}");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn nodes_without_an_address_forward_to_one_that_has_one() {
        let (world, nodes) = prepared(4, true).await;
        world.network.unpublished.lock().extend(nodes[..3].iter().map(|node| node.address.clone()));
        times(&nodes, "merge", merge).await;
        assert_eq!(*world.network.last_called.lock(), nodes[3].address);
    }

    #[tokio::test(start_paused = true)]
    async fn an_idle_branch_has_no_owner() {
        let Pair { world: _world, origin, .. } = &Pair::new().await;
        try_merge(&origin.catalog, &name(0, 10)).await.unwrap();
        assert_eq!(ANSWERED.take(), 1);
        sleep(Duration::from_secs(5)).await;
        try_merge(&origin.catalog, &name(0, 11)).await.unwrap();
        assert_eq!(ANSWERED.take(), 0);
    }

    #[tokio::test(start_paused = true)]
    async fn a_request_whose_reply_is_lost_is_made_once_and_succeeds() {
        let pair = Pair::new().await;
        fill(&pair.owner, "a/").await;
        pair.break_next_call(100, 0);
        assert_eq!(ask(&pair.origin, rename("a/", "b/"), "rename").await, Answer::Done);
        assert!(exists(&pair.origin, "b/0").await);
    }

    #[tokio::test(start_paused = true)]
    async fn a_refused_rename_is_not_made_when_it_reaches_a_frozen_owner_later() {
        let pair = Pair::new().await;
        pair.break_next_call(1, 500);
        assert_eq!(ask(&pair.origin, rename("a/", "b/"), "rename").await, Answer::Nothing);
        fill(&pair.origin, "a/").await;
        sleep(Duration::from_secs(1)).await;
        assert!(!exists(&pair.origin, "b/0").await);
    }

    #[tokio::test(start_paused = true)]
    async fn a_refused_merge_is_not_made_by_an_owner_that_was_already_committing_it() {
        let pair = Pair::new().await;
        let source = name(0, 10);
        pair.break_next_call(10, 0);
        pair.world.cluster().inject(Filter::on(Call::KvPrewrite), Effect::Delay(Duration::from_millis(45)));
        let delete = async {
            sleep(Duration::from_millis(5)).await;
            pair.world.cluster().withdraw_all();
            ask(&pair.origin, Ask::DeleteBranch { name: source.clone() }, "delete").await
        };
        let (merged, _) = tokio::join!(try_merge(&pair.origin.catalog, &source), delete);
        assert!(!merged.unwrap_err().may_have_happened());
        sleep(Duration::from_secs(5)).await;
        assert!(!exists(&pair.origin, &source).await);
    }

    #[tokio::test(start_paused = true)]
    async fn only_the_first_request_waits_for_a_dead_owner() {
        let Pair { world: _world, owner, origin } = &Pair::new().await;
        fill(origin, "0/").await;
        owner.kill();
        for (round, most) in [(0, 2_500), (1, 100)] {
            let begun = Instant::now();
            let next = rename(&format!("{round}/"), &format!("{}/", round + 1));
            assert_eq!(ask(origin, next, &format!("rename-{round}")).await, Answer::Done);
            assert!(begun.elapsed() < Duration::from_millis(most), "{:?}", begun.elapsed());
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_merge_with_limits_or_expectations_is_judged_at_its_origin_in_a_turn() {
        let Pair { world: _world, origin, .. } = &Pair::new().await;
        let expected = ExpectedBranchState {
            head: Some(CommitId::from_bytes([7; 32])),
            ..ExpectedBranchState::default()
        };
        let limited = OwnedScope { guard: Some(Arc::new(Limited)), ..OwnedScope::system() };
        let expecting = OwnedScope { expected: vec![expected], ..OwnedScope::system() };
        let merge_in = async |scope: &OwnedScope, source: &str| {
            let (request, by) = (merge_request(source, TRUNK), by(&format!("merge-{source}")));
            origin.catalog.merge(scope, &branch_at(TRUNK).repository, &request, &by).await
        };
        for (scope, code) in [(&limited, Code::PermissionDenied), (&expecting, Code::PreconditionFailed)] {
            assert_eq!(merge_in(scope, &name(0, 10)).await.unwrap_err().code(), code);
            sleep(Duration::from_millis(100)).await;
            assert_eq!(ANSWERED.take(), 2, "a turn begins and ends");
        }
        // The owner could not tell whether the caller may have the commit that such a name leads to.
        merge_in(&limited, &format!("{TRUNK}~0")).await.unwrap_err();
        sleep(Duration::from_millis(100)).await;
        assert_eq!(ANSWERED.take(), 2, "a turn begins and ends");
        let begun = Instant::now();
        try_merge(&origin.catalog, &name(0, 10)).await.unwrap();
        assert!(begun.elapsed() < Duration::from_secs(1), "the owner's queue goes on");
    }

    #[tokio::test(start_paused = true)]
    async fn the_owner_holds_a_rename_of_files_to_its_callers_rights() {
        let Pair { world: _world, origin, .. } = &Pair::new().await;
        fill(origin, "own/a/").await;
        let at = branch_at(TRUNK);
        let repository = get_repository(&origin.catalog, &at.repository).await.unwrap();
        let try_rename = async |from: &str, to: &str| {
            let operation = FileOperation::Rename {
                source: FilePath::new(from).unwrap(),
                destination: FilePath::new(to).unwrap(),
                mode: RenameMode::NoReplace,
                implied_parents: true,
            };
            let change = FileChange { operation, marker: entry(MARKER), guard: Some(Arc::new(Limited)) };
            let by = by(&to.replace('/', "-"));
            let renamed =
                origin.catalog.change_files(&SystemScope, &repository, &at.branch, &change, None, &by).await;
            renamed.map_err(|error| error.code())
        };
        assert_eq!(try_rename("own/a", "own/b").await, Ok(true));
        assert_eq!(ANSWERED.take(), 1);
        assert_eq!(try_rename("own/b", "other").await, Err(Code::PermissionDenied));
        assert!(exists(origin, "own/b/0").await);
    }
}
