//! The number of sequential round trips per operation, which determines its latency on a cluster.

use std::time::Duration;

use braid_catalog::{
    Catalog, Choices, CommitRequest, CommitText, LogRequest, MergeRequest, RequestContext, Strategy,
    SystemScope, check_upload, create_tag, delete_tag, list_first_changes, load_created_commit, open_log,
    resolve_ref,
};
use braid_feature_review::{create_pull, update_pull};
use braid_history_checker::{Answer, Ask, Of, To, Write};
use braid_policy::PathFilter;
use braid_tikv::testing::{Call, Effect, Filter, TestCluster};
use braid_types::{PathPrefix, RefExpression, RequestId, TagName};
use braid_wire::{CreatePullRequest, PullRequestStatus, UpdatePullRequest};
use tokio::time::Instant;

use super::asks::TRUNK;
use super::calls::{branch_at, carry_out};
use super::create_repositories;
use super::hot_branch::{ask, name};
use super::network::ANSWERED;
use super::owners::{Pair, by};
use super::world::World;

/// Latency of every call; all other time is negligible.
const CALL: Duration = Duration::from_millis(10);

pub(super) fn put(branch: &str, path: &str) -> Ask {
    let write =
        Write { branch: branch.into(), path: path.into(), value: Some(path.into()), if_absent: false };
    Ask::Apply { writes: vec![write], absent: Vec::new() }
}

/// Counts the sequential round trips of some work.
pub(super) async fn count_on(cluster: &TestCluster, work: impl Future<Output = ()>) -> u128 {
    cluster.unlocked().await;
    let slow = cluster.inject(Filter::any(), Effect::Delay(CALL));
    let began = Instant::now();
    work.await;
    let took = began.elapsed();
    cluster.withdraw(&slow);
    took.as_millis() / CALL.as_millis()
}

async fn count(world: &World, work: impl Future<Output = ()>) -> u128 {
    count_on(world.cluster(), work).await
}

fn reference(text: &str) -> RefExpression {
    RefExpression::parse(text).unwrap()
}

/// Merges a branch into the trunk, and reads the commits that the service needs for its answer.
async fn merge_and_answer(catalog: &Catalog, source: &str) {
    let at = branch_at(TRUNK);
    let merge = MergeRequest {
        source: reference(source),
        destination: at.branch,
        strategy: Strategy::Refuse,
        choices: Choices::default(),
        text: CommitText::new("ada", "Merge"),
        squash: false,
        allow_empty: false,
    };
    let id =
        catalog.merge(&SystemScope, &at.repository, &merge, &by(&format!("merge-{source}"))).await.unwrap();
    let made = load_created_commit(catalog, &at.repository, id).await.unwrap();
    load_created_commit(catalog, &at.repository, made.parents[1]).await.unwrap();
}

/// Counts the requests that the model of the histories does not have.
async fn tags_and_pulls(world: &World, catalog: &Catalog, side: &str) -> [(&'static str, u128); 4] {
    let (at, tag) = (branch_at(TRUNK), TagName::new(format!("tag-{side}")).unwrap());
    let (lake, by) = (&at.repository, |what: &str| by(&format!("{what}-{side}")));
    let create = CreatePullRequest {
        repository: lake.clone(),
        title: "Load".to_owned(),
        description: String::new(),
        source: branch_at(side).branch,
        destination: at.branch.clone(),
    };
    let mut pull = None;
    let open = async { pull = Some(create_pull(catalog, &create, &by("open")).await.unwrap().id) };
    let opened = count(world, open).await;
    let (id, status) = (pull.unwrap(), Some(PullRequestStatus::Closed));
    let update = UpdatePullRequest { repository: lake.clone(), id, title: None, description: None, status };
    let close = async { drop(update_pull(catalog, &update, &by("close")).await.unwrap()) };
    let create = async {
        drop(create_tag(catalog, &SystemScope, lake, &tag, &reference(TRUNK), &by("tag")).await.unwrap());
    };
    let delete = async {
        assert!(delete_tag(catalog, &SystemScope, lake, &tag, &by("untag")).await.unwrap().is_some());
    };
    [
        ("open a pull request", opened),
        ("close it", count(world, close).await),
        ("create a tag", count(world, create).await),
        ("delete it", count(world, delete).await),
    ]
}

/// The first round finds the regions, and the second is counted.
async fn round_trips(async_commit: bool) -> Vec<(&'static str, u128)> {
    let mut world = World::new(1, None).await;
    world.async_commit = Some(async_commit);
    create_repositories(&world).await;
    let (catalog, main) = (&world.node(0).await.unwrap().catalog, || TRUNK.to_owned());
    let mut counted = Vec::new();
    for side in ["a", "b"] {
        let (from, to) = (format!("{side}/"), format!("moved-{side}/"));
        let steps = [
            ("create a branch", Ask::CreateBranch { name: side.into(), source: main() }),
            ("", put(side, &format!("{side}/1"))),
            ("put", put(side, &format!("{side}/2"))),
            ("read", Ask::Get { branch: side.into(), of: Of::Working, path: format!("{side}/1") }),
            ("commit", Ask::Commit { branch: side.into() }),
            ("read it", Ask::Get { branch: side.into(), of: Of::Working, path: format!("{side}/1") }),
            ("list", Ask::List { branch: side.into(), of: Of::Working }),
            ("merge", Ask::Merge { source: side.into(), destination: main() }),
            ("rename a directory", Ask::Move { branch: main(), from, to }),
            ("commit it", Ask::Commit { branch: main() }),
            ("", put(side, &format!("{side}/3"))),
            ("discard changes", Ask::Reset { branch: side.into() }),
            ("hard reset", Ask::HardReset { branch: side.into(), to: To::Head(main()) }),
            ("", Ask::CreateBranch { name: format!("{side}-job"), source: main() }),
            ("delete a branch", Ask::DeleteBranch { name: format!("{side}-job") }),
        ];
        counted.clear();
        for (number, (what, ask)) in steps.into_iter().enumerate() {
            let request = RequestId::new(format!("{side}-{number}")).unwrap();
            let by = RequestContext { principal: "ada".into(), request, user_id: None, id_use: None };
            let work = async {
                let answer = carry_out(catalog, &ask, &by).await.unwrap();
                assert!(
                    matches!(answer, Answer::Done | Answer::Value(Some(_)) | Answer::Content(_)),
                    "{ask:?}: {answer:?}"
                );
            };
            counted.push((what, count(&world, Box::pin(work)).await));
        }
        counted.extend(Box::pin(tags_and_pulls(&world, catalog, side)).await);
    }
    let at = branch_at(TRUNK);
    let upload = async { drop(check_upload(catalog, &at.repository, &at.branch).await.unwrap()) };
    counted.push(("create an upload", count(&world, upload).await));
    for (what, changes) in [("find no uncommitted change", 0), ("find one", 1)] {
        let search = async {
            let found = list_first_changes(
                catalog,
                &PathFilter::ALL,
                &at.repository,
                &at.branch,
                &PathPrefix::default(),
                false,
                100,
            )
            .await;
            assert_eq!(found.unwrap().len(), changes);
        };
        counted.push((what, count(&world, search).await));
        carry_out(catalog, &put(TRUNK, "changed"), &by(&format!("change-{changes}"))).await.unwrap();
    }
    counted.retain(|(what, _)| !what.is_empty());
    counted
}

#[tokio::test(start_paused = true)]
async fn operations_wait_for_few_calls_in_sequence() {
    // With async commit, and without.
    let expected = [
        ("create a branch", 4, 5),
        ("put", 4, 5),
        ("read", 2, 2),
        ("commit", 6, 7),
        ("read it", 2, 2),
        ("list", 2, 2),
        ("merge", 6, 7),
        ("rename a directory", 4, 5),
        ("commit it", 6, 7),
        ("discard changes", 4, 5),
        ("hard reset", 6, 7),
        ("delete a branch", 4, 5),
        ("open a pull request", 5, 6),
        ("close it", 6, 7),
        ("create a tag", 4, 5),
        ("delete it", 4, 5),
        ("create an upload", 2, 2),
        ("find no uncommitted change", 2, 2),
        ("find one", 3, 3),
    ];
    let counted = round_trips(true).await.into_iter().zip(round_trips(false).await);
    let counted: Vec<_> = counted.map(|((what, with), (_, without))| (what, with, without)).collect();
    assert_eq!(counted, expected);
}

#[tokio::test(start_paused = true)]
async fn a_forwarded_merge_waits_for_no_more_than_one_at_the_owner() {
    let Pair { world, owner, origin } = &Pair::new().await;
    // The owner has made the branches of one client. For those of the other, it must read the source's commit.
    let mut counted = Vec::new();
    for (node, round) in [(owner, 10), (origin, 11)] {
        for client in 0..2 {
            counted.push(count(world, Box::pin(merge_and_answer(&node.catalog, &name(client, round)))).await);
        }
    }
    assert_eq!(ANSWERED.take(), 2);
    assert_eq!(counted[2..], counted[..2]);
    assert_eq!(counted.iter().min(), Some(&6));
}

async fn add_empty_commits(catalog: &Catalog, count: usize) {
    let at = branch_at(TRUNK);
    let commit = CommitRequest { branch: at.branch, text: CommitText::new("ada", "Load"), allow_empty: true };
    for number in 0..count {
        catalog
            .commit(&SystemScope, &at.repository, &commit, &by(&format!("commit-{number}")))
            .await
            .unwrap();
    }
}

/// Returns the round trips of a merge from this many commits behind, of a log of them and of `~N`, each on a node that has just started.
async fn cold_walks(behind: usize) -> [u128; 3] {
    let mut world = World::new(1, None).await;
    world.async_commit = Some(true);
    create_repositories(&world).await;
    let (node, at) = (world.node(0).await.unwrap(), branch_at(TRUNK));
    ask(&node, Ask::CreateBranch { name: "side".into(), source: TRUNK.into() }, "branch").await;
    ask(&node, put("side", "a"), "put").await;
    ask(&node, Ask::Commit { branch: "side".into() }, "commit").await;
    add_empty_commits(&node.catalog, behind).await;
    let [merging, logging, resolving] =
        [world.start(false).await, world.start(false).await, world.start(false).await]
            .map(|node| node.unwrap());
    let log = async {
        let request = LogRequest {
            start: reference(TRUNK),
            first_parent: false,
            since: None,
            stop_at: None,
            after: None,
            paths: Vec::new(),
            prefixes: Vec::new(),
        };
        let mut history = open_log(&logging.catalog, &SystemScope, &at.repository, request).await.unwrap();
        for _ in 0..behind {
            assert!(history.next().await.unwrap().is_some());
        }
    };
    let ancestor = reference(&format!("{TRUNK}~{behind}"));
    let resolve = async {
        drop(resolve_ref(&resolving.catalog, &SystemScope, &at.repository, &ancestor).await.unwrap());
    };
    let (log, resolve) = (count(&world, Box::pin(log)).await, count(&world, resolve).await);
    let counted = [count(&world, Box::pin(merge_and_answer(&merging.catalog, "side"))).await, log, resolve];
    println!("{behind} commits: {counted:?} round trips for a merge, a log and an ancestor");
    counted
}

#[tokio::test(start_paused = true)]
async fn a_new_node_walks_200_commits_in_few_round_trips() {
    let counted = Box::pin(cold_walks(200)).await;
    assert!(counted.iter().all(|round_trips| *round_trips <= 25), "{counted:?}");
}

#[tokio::test(start_paused = true)]
async fn a_walk_does_not_wait_long_for_the_scans_of_its_guesses() {
    let world = World::new(1, None).await;
    create_repositories(&world).await;
    let (node, at) = (world.node(0).await.unwrap(), branch_at(TRUNK));
    add_empty_commits(&node.catalog, 8).await;
    let cold = world.start(false).await.unwrap();
    let stuck = world.cluster().inject(Filter::on(Call::KvScan), Effect::SwallowReply);
    let began = Instant::now();
    resolve_ref(&cold.catalog, &SystemScope, &at.repository, &reference(&format!("{TRUNK}~7")))
        .await
        .unwrap();
    assert!(stuck.met() > 0 && began.elapsed() < Duration::from_secs(2), "{:?}", began.elapsed());
}

mod long {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_new_node_walks_2000_commits_in_few_round_trips() {
        let counted = Box::pin(cold_walks(2_000)).await;
        assert!(counted.iter().all(|round_trips| *round_trips <= 40), "{counted:?}");
    }
}
