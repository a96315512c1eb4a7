//! One busy branch, used through several nodes. Only calls to the store take time.

use std::time::Duration;

use braid_catalog::RequestContext;
use braid_history_checker::{Answer, Ask, Of};
use braid_kv_tikv::TikvSettings;
use braid_tikv::testing::{Effect, Filter};
use braid_types::{Code, RequestId};
use futures::future::join_all;
use tokio::time::Instant;

use super::asks::TRUNK;
use super::calls::carry_out;
use super::create_repositories;
use super::round_trips::put;
use super::world::{Node, World};

pub(super) const CLIENTS: usize = 8;
pub(super) const ROUNDS: usize = 12;

pub(super) async fn ask(node: &Node, ask: Ask, id: &str) -> Answer {
    let by = RequestContext {
        principal: "ada".into(),
        request: RequestId::new(id).unwrap(),
        user_id: None,
        id_use: None,
    };
    Box::pin(carry_out(&node.catalog, &ask, &by)).await.unwrap()
}

pub(super) fn name(client: usize, round: usize) -> String {
    format!("b-{client}-{round}")
}

pub(super) fn merge(name: &str) -> Ask {
    Ask::Merge { source: name.into(), destination: TRUNK.into() }
}

/// Returns nodes, and a world in which each client has a branch with a commit for each round.
pub(super) async fn prepared(count: usize, has_owners: bool) -> (World, Vec<Node>) {
    let mut world = World::new(1, None).await;
    (world.async_commit, world.lanes) = (Some(true), TikvSettings::default().lanes);
    create_repositories(&world).await;
    let nodes: Vec<_> =
        join_all((0..count).map(|_| world.start(has_owners))).await.into_iter().flatten().collect();
    for (client, round) in (0..CLIENTS).flat_map(|client| (0..ROUNDS).map(move |round| (client, round))) {
        let (node, name) = (&nodes[client % count], name(client, round));
        ask(node, Ask::CreateBranch { name: name.clone(), source: TRUNK.into() }, &format!("branch-{name}"))
            .await;
        ask(node, put(&name, &name), &format!("put-{name}")).await;
        ask(node, Ask::Commit { branch: name.clone() }, &format!("commit-{name}")).await;
    }
    world.cluster().inject(Filter::any(), Effect::Delay(Duration::from_millis(2)));
    (world, nodes)
}

/// Returns the time that each client takes for its requests.
pub(super) async fn times(nodes: &[Node], kind: &str, request: impl Fn(&str) -> Ask) -> Vec<Duration> {
    let run = async |client: usize| {
        let begun = Instant::now();
        for name in (0..ROUNDS).map(|round| name(client, round)) {
            assert_eq!(
                ask(&nodes[client % nodes.len()], request(&name), &format!("{kind}-{name}")).await,
                Answer::Done
            );
        }
        begun.elapsed()
    };
    join_all((0..CLIENTS).map(run)).await
}

/// Returns the seconds of the fastest and the slowest client, for merges and for puts.
async fn seconds(count: usize, has_owners: bool) -> [[f64; 2]; 2] {
    let (_world, nodes) = prepared(count, has_owners).await;
    let merges = times(&nodes, "merge", merge).await;
    // The nodes first find regions, and lanes of their own.
    times(&nodes, "first", |name| put(TRUNK, &format!("{name}-first"))).await;
    let puts = times(&nodes, "again", |name| put(TRUNK, &format!("{name}-again"))).await;
    let seconds = [merges, puts]
        .map(|times| [times.iter().min(), times.iter().max()].map(|time| time.unwrap().as_secs_f64()));
    println!("{count} nodes, owners {has_owners}: {seconds:?}");
    seconds
}

mod long {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn an_owner_evens_out_the_merges_of_several_nodes() {
        for count in [2, 4] {
            let ([[fastest, slowest], _], [without, _]) =
                (seconds(count, true).await, seconds(count, false).await);
            assert!(slowest < 2.2 * fastest && without[1] > 2.0 * without[0]);
            assert!(slowest < 1.1 * without[1]);
        }
    }

    #[tokio::test(start_paused = true)]
    async fn two_nodes_put_as_fast_as_one() {
        let ([_, one], [_, two]) = (seconds(1, true).await, seconds(2, true).await);
        assert!(0.9 * two[1] <= one[1]);
    }

    #[tokio::test(start_paused = true)]
    async fn nodes_that_create_branches_from_it_do_not_slow_each_other_down() {
        let (_world, nodes) = prepared(6, true).await;
        let create = async |number: usize, turn: &str| {
            let kind = format!("{turn}-{number}");
            let request =
                |name: &str| Ask::CreateBranch { name: format!("{kind}-{name}"), source: TRUNK.into() };
            times(&nodes[number..=number], &kind, request).await.iter().sum::<Duration>().as_secs_f64()
        };
        let alone = create(0, "alone").await;
        let together =
            join_all((0..6).map(|number| create(number, "together"))).await.iter().sum::<f64>() / 6.0;
        println!("{alone} s alone, {together} s together");
        assert!(together < 1.5 * alone);
    }

    #[tokio::test(start_paused = true)]
    async fn the_others_go_on_when_any_node_dies() {
        for dying in 0..2 {
            let (_world, nodes) = prepared(2, true).await;
            let run = async |client: usize| {
                let node = &nodes[client % 2];
                for name in (0..ROUNDS).map(|round| name(client, round)) {
                    let id = format!("merge-{name}");
                    let answer = match node.dead.run_until_cancelled(ask(node, merge(&name), &id)).await {
                        Some(answer) => answer,
                        None => ask(&nodes[1 - dying], merge(&name), &id).await,
                    };
                    assert_eq!(answer, Answer::Done, "{name}");
                }
            };
            let kill = async {
                tokio::time::sleep(Duration::from_millis(200)).await;
                nodes[dying].kill();
            };
            let begun = Instant::now();
            tokio::join!(join_all((0..CLIENTS).map(run)), kill);
            assert!(begun.elapsed() < Duration::from_secs(10), "{:?}", begun.elapsed());
            for path in (0..CLIENTS).flat_map(|client| (0..ROUNDS).map(move |round| name(client, round))) {
                let read = Ask::Get { branch: TRUNK.into(), of: Of::Working, path: path.clone() };
                assert_eq!(ask(&nodes[1 - dying], read, "read").await, Answer::Value(Some(path)));
            }
        }
    }

    /// A merge that is refused after its owner fell silent must be refused for certain, and never be made later.
    #[tokio::test(start_paused = true)]
    async fn a_merge_that_was_forwarded_to_a_dead_owner_is_refused_for_certain() {
        for dying in 0..2 {
            let (_world, nodes) = prepared(2, true).await;
            let merging = |client: usize| {
                let node = &nodes[client % 2];
                node.dead.run_until_cancelled(async move {
                    for name in (0..ROUNDS).map(|round| name(client, round)) {
                        ask(node, merge(&name), &format!("merge-{name}")).await;
                    }
                })
            };
            let again = async {
                tokio::time::sleep(Duration::from_millis(300)).await;
                nodes[dying].kill();
                let by = RequestContext {
                    principal: "ada".into(),
                    request: RequestId::new("again").unwrap(),
                    user_id: None,
                    id_use: None,
                };
                Box::pin(carry_out(&nodes[1 - dying].catalog, &merge(&name(1 - dying, 0)), &by))
                    .await
                    .unwrap_err()
            };
            let (_, answer) = tokio::join!(join_all((0..CLIENTS).map(merging)), again);
            assert_eq!((answer.code(), answer.may_have_happened()), (Code::NothingToMerge, false));
        }
    }
}
