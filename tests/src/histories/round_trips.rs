//! The number of sequential round trips per operation, which determines its latency on a cluster.

use std::time::Duration;

use braid_catalog::RequestContext;
use braid_history_checker::{Answer, Ask, Of, Write};
use braid_tikv::testing::{Effect, Filter};
use braid_types::RequestId;
use tokio::time::Instant;

use super::asks::TRUNK;
use super::calls::carry_out;
use super::create_repositories;
use super::world::World;

/// Latency of every call; all other time is negligible.
const CALL: Duration = Duration::from_millis(10);

pub(super) fn put(branch: &str, path: &str) -> Ask {
    let write =
        Write { branch: branch.into(), path: path.into(), value: Some(path.into()), if_absent: false };
    Ask::Apply { writes: vec![write], absent: Vec::new() }
}

/// Sends a request once and counts its sequential round trips.
async fn count(world: &World, ask: &Ask, number: usize) -> u128 {
    let node = world.node(0).await.unwrap();
    let request = RequestId::new(format!("request-{number}")).unwrap();
    let by = RequestContext { principal: "ada".into(), request };
    world.cluster().unlocked().await;
    let slow = world.cluster().inject(Filter::any(), Effect::Delay(CALL));
    let began = Instant::now();
    let answer = carry_out(&node.catalog, ask, &by).await.unwrap();
    let took = began.elapsed();
    world.cluster().withdraw(&slow);
    assert!(matches!(answer, Answer::Done | Answer::Value(Some(_))), "{ask:?}: {answer:?}");
    took.as_millis() / CALL.as_millis()
}

#[tokio::test(start_paused = true)]
async fn operations_wait_for_few_calls_in_sequence() {
    let world = World::new(1, None).await;
    create_repositories(&world).await;
    let main = || TRUNK.to_owned();
    let steps = [
        ("create a branch", Ask::CreateBranch { name: "a".into(), source: main() }, 8),
        ("create another", Ask::CreateBranch { name: "b".into(), source: main() }, 7),
        ("put, with look-ups of regions", put("a", "d/1"), 9),
        ("put again", put("a", "d/2"), 5),
        ("read", Ask::Get { branch: "a".into(), of: Of::Working, path: "d/1".into() }, 2),
        ("commit, with a look-up of a region", Ask::Commit { branch: "a".into() }, 16),
        ("merge", Ask::Merge { source: "a".into(), destination: main() }, 12),
        ("rename a directory", Ask::Move { branch: main(), from: "d/".into(), to: "e/".into() }, 11),
        ("commit it", Ask::Commit { branch: main() }, 15),
    ];
    let mut counted = Vec::new();
    for (number, (what, ask, _)) in steps.iter().enumerate() {
        counted.push((*what, count(&world, ask, number).await));
    }
    let most: Vec<_> = steps.iter().map(|(what, _, most)| (*what, *most)).collect();
    assert_eq!(counted, most);
}
