//! Groups of coordinators on loopback, with workers that register and nodes that watch.

mod ground;

use std::time::Duration;

use braid_wire::CoordinatorRole;
use tokio::time::{Instant, sleep, timeout};

use self::ground::{Ground, Worker};
use crate::administration::GroupChange;
use crate::coordinators::AskError;

/// A timeout longer than any test needs.
const LONG: Duration = Duration::from_secs(60);

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_ring_goes_on_when_the_leader_is_killed() {
    let mut ground = Ground::start(3).await;
    let mut node = ground.node();
    let (one, _two) = (ground.worker("one:1"), ground.worker("two:1"));
    let before = node.sees(&["one:1", "two:1"]).await;
    let killed = Instant::now();
    let leader = ground.leader().await;
    ground.kill(leader).await;
    let mut late = ground.node();
    assert_eq!(late.sees(&["one:1", "two:1"]).await.epoch, before.epoch);
    assert!(killed.elapsed() < Duration::from_secs(5), "{:?}", killed.elapsed());
    // The new leader accepts changes, and evicts no worker for heartbeats that went to the old one.
    let _three = ground.worker("three:1");
    let after = node.sees(&["one:1", "three:1", "two:1"]).await;
    assert_eq!(after.epoch, before.epoch + 1);
    one.leave().await;
    node.sees(&["three:1", "two:1"]).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn workers_and_coordinators_of_another_installation_are_refused_by_name() {
    let ground = Ground::start(1).await;
    let stranger = ground.coordinators([8; 32]);
    let refused = Worker::beat_once(&stranger, "one:1", 1).await.unwrap_err().to_string();
    assert!(refused.contains(&ground.addresses[0]), "{refused}");
    assert!(refused.contains("this coordinator belongs to another installation"), "{refused}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_address_belongs_to_one_running_worker() {
    let ground = Ground::start(1).await;
    let coordinators = ground.coordinators(ground::KEY);
    ground.node().sees(&[]).await;
    Worker::beat_once(&coordinators, "one:1", 1).await.unwrap();
    let refused = Worker::beat_once(&coordinators, "one:1", 2).await.unwrap_err();
    assert!(matches!(refused, AskError::Refused { .. }), "{refused}");
    let refused = Worker::beat_once(&coordinators, "one", 3).await.unwrap_err().to_string();
    assert!(refused.contains("'one' is not the address of a worker"), "{refused}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_drained_worker_leaves_the_ring_and_stays_out_when_it_is_started_again() {
    let ground = Ground::start(1).await;
    let coordinators = ground.coordinators(ground::KEY);
    let mut node = ground.node();
    let (one, _two) = (ground.worker("one:1"), ground.worker("two:1"));
    let before = node.sees(&["one:1", "two:1"]).await;
    coordinators.set_draining("one:1", true).await.unwrap();
    assert_eq!(node.sees(&["two:1"]).await.epoch, before.epoch + 1);
    one.leave().await;
    assert_eq!(coordinators.registered().await.unwrap().stopped, ["one:1"]);
    Worker::beat_once(&coordinators, "one:1", 2).await.unwrap();
    let registered = coordinators.registered().await.unwrap();
    let states = registered.workers.iter().map(|worker| (&*worker.address, worker.is_draining));
    assert_eq!(states.collect::<Vec<_>>(), [("one:1", true), ("two:1", false)]);
    coordinators.set_draining("one:1", false).await.unwrap();
    node.sees(&["one:1", "two:1"]).await;
    let refused = coordinators.set_draining("three:1", true).await.unwrap_err().to_string();
    assert!(refused.contains("'three:1': registered workers: one:1, two:1"), "{refused}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_coordinator_that_was_removed_stays_out_until_it_is_added() {
    let mut ground = Ground::start(3).await;
    let coordinators = ground.coordinators(ground::KEY);
    let leader = ground.leader().await;
    let (removed, other) = ((leader + 1) % 3, (leader + 2) % 3);
    let address = |place: usize| ground.addresses[place].clone();
    let (address, leader_address, other_address) = (address(removed), address(leader), address(other));
    let members = async || coordinators.coordinators().await.unwrap().coordinators.len();
    let change = async |change| coordinators.change_group(change).await.map_err(|error| error.to_string());

    let refused = change(GroupChange::Remove { address: leader_address }).await.unwrap_err();
    assert!(refused.contains("`braid admin coordinator transfer`"), "{refused}");
    let refused = change(GroupChange::Remove { address: "nowhere:1".to_owned() }).await.unwrap_err();
    assert!(refused.contains(&address), "{refused}");
    ground.kill(removed).await;
    let refused = change(GroupChange::Remove { address: other_address }).await.unwrap_err();
    assert!(refused.contains("only 1 of the 2"), "{refused}");
    ground.restart(removed).await;

    change(GroupChange::Remove { address: address.clone() }).await.unwrap();
    assert_eq!(members().await, 2);
    ground.kill(removed).await;
    ground.wipe(removed);
    ground.restart(removed).await;
    sleep(Duration::from_secs(2)).await;
    assert_eq!(members().await, 2, "it asked to join again");
    change(GroupChange::Add { address }).await.unwrap();
    assert_eq!(members().await, 3);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_coordinator_of_another_group_is_not_added() {
    let (ground, other) = (Ground::start(1).await, Ground::start(1).await);
    let change = GroupChange::Add { address: other.addresses[0].clone() };
    ground.leader().await;
    let refused = ground.coordinators(ground::KEY).change_group(change).await.unwrap_err().to_string();
    assert!(refused.contains("belongs to another group") && refused.contains("--peers"), "{refused}");
}

mod long {
    use super::*;

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn without_a_majority_the_last_ring_stays() {
        let mut ground = Ground::start(3).await;
        let worker = ground.worker("one:1");
        let ring = ground.node().sees(&["one:1"]).await;
        let last = ground.leader().await;
        let others: Vec<usize> = (0..3).filter(|place| *place != last).collect();
        ground.knows(last, ring.epoch).await;
        for place in &others {
            ground.kill(*place).await;
        }
        worker.kill();
        sleep(crate::failure_detector::LOST_AFTER + Duration::from_secs(1)).await;
        let mut node = ground.node();
        assert_eq!(node.sees(&["one:1"]).await, ring);
        assert!(!ground.leads(last), "workers that it hears may be lost to a new leader");
        ground.restart(others[0]).await;
        assert!(ground.has_group(others[0]).await, "or one that lost its disk might set up another group");
        node.sees(&[]).await;
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn a_worker_that_stops_leaves_at_once_and_one_that_is_killed_is_found_lost() {
        let ground = Ground::start(1).await;
        let mut node = ground.node();
        let (one, two) = (ground.worker("one:1"), ground.worker("two:1"));
        node.sees(&["one:1", "two:1"]).await;
        let stopped = Instant::now();
        one.leave().await;
        node.sees(&["two:1"]).await;
        assert!(stopped.elapsed() < crate::failure_detector::LOST_AFTER, "{:?}", stopped.elapsed());
        two.kill();
        node.sees(&[]).await;
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn a_coordinator_that_lost_its_disk_comes_back_as_another_one() {
        let mut ground = Ground::start(3).await;
        let _worker = ground.worker("one:1");
        ground.node().sees(&["one:1"]).await;
        for place in [0, 2] {
            let before = ground.ids(1).await;
            ground.kill(place).await;
            ground.wipe(place);
            ground.restart(place).await;
            let old = before[&ground.addresses[place]];
            for witness in 0..3 {
                let replaced = async {
                    while ground.ids(witness).await.get(&ground.addresses[place]).is_none_or(|id| *id == old)
                    {
                        sleep(Duration::from_millis(20)).await;
                    }
                };
                timeout(LONG, replaced).await.unwrap();
                assert_eq!(ground.ids(witness).await.len(), 3, "it took the place of the old one");
            }
            let refused = ground.ask_vote(place, old).await.unwrap_err();
            assert_eq!(refused.code(), tonic::Code::NotFound, "{refused}");
        }
        // The two that were wiped form a majority by themselves.
        ground.kill(1).await;
        let _worker = ground.worker("two:1");
        ground.node().sees(&["one:1", "two:1"]).await;
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn a_group_grows_by_coordinators_that_know_it() {
        let mut ground = Ground::start(1).await;
        let _worker = ground.worker("one:1");
        ground.node().sees(&["one:1"]).await;
        ground.grow(3).await;
        ground.kill(0).await;
        let _worker = ground.worker("two:1");
        ground.node().sees(&["one:1", "two:1"]).await;
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn the_leadership_goes_to_the_coordinator_that_is_named() {
        let ground = Ground::start(3).await;
        let coordinators = ground.coordinators(ground::KEY);
        let _one = ground.worker("one:1");
        let mut node = ground.node();
        let before = node.sees(&["one:1"]).await;
        for _ in 0..3 {
            let next = (ground.leader().await + 1) % 3;
            let address = ground.addresses[next].clone();
            coordinators.change_group(GroupChange::Lead { address: address.clone() }).await.unwrap();
            assert!(ground.leads(next));
            let members = coordinators.coordinators().await.unwrap().coordinators;
            let leaders = members.iter().filter(|member| member.role == CoordinatorRole::Leader);
            assert_eq!(leaders.map(|member| &member.address).collect::<Vec<_>>(), [&address]);
        }
        // It accepts changes, and has evicted no worker.
        let _two = ground.worker("two:1");
        assert_eq!(node.sees(&["one:1", "two:1"]).await.epoch, before.epoch + 1);
    }
}
