//! The number of sequential round trips per operation, which determines its latency on a cluster.

use std::time::Duration;

use braid_catalog::RequestContext;
use braid_history_checker::{Answer, Ask, Of, Write};
use braid_tikv::testing::{Effect, Filter};
use braid_types::RequestId;
use tokio::time::Instant;

use super::asks::TRUNK;
use super::calls::{branch_at, carry_out};
use super::create_repositories;
use super::world::World;

/// Latency of every call; all other time is negligible.
const CALL: Duration = Duration::from_millis(10);

pub(super) fn put(branch: &str, path: &str) -> Ask {
    let write =
        Write { branch: branch.into(), path: path.into(), value: Some(path.into()), if_absent: false };
    Ask::Apply { writes: vec![write], absent: Vec::new() }
}

/// Counts the sequential round trips of some work.
async fn count(world: &World, work: impl Future<Output = ()>) -> u128 {
    world.cluster().unlocked().await;
    let slow = world.cluster().inject(Filter::any(), Effect::Delay(CALL));
    let began = Instant::now();
    work.await;
    let took = began.elapsed();
    world.cluster().withdraw(&slow);
    took.as_millis() / CALL.as_millis()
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
        ];
        counted.clear();
        for (number, (what, ask)) in steps.into_iter().enumerate() {
            let request = RequestId::new(format!("{side}-{number}")).unwrap();
            let by = RequestContext { principal: "ada".into(), request, user_id: None };
            let work = async {
                let answer = carry_out(catalog, &ask, &by).await.unwrap();
                assert!(
                    matches!(answer, Answer::Done | Answer::Value(Some(_)) | Answer::Content(_)),
                    "{ask:?}: {answer:?}"
                );
            };
            counted.push((what, count(&world, Box::pin(work)).await));
        }
    }
    let at = branch_at(TRUNK);
    let upload = async { drop(catalog.check_upload(&at.repository, &at.branch).await.unwrap()) };
    counted.push(("create an upload", count(&world, upload).await));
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
        ("create an upload", 2, 2),
    ];
    let counted = round_trips(true).await.into_iter().zip(round_trips(false).await);
    let counted: Vec<_> = counted.map(|((what, with), (_, without))| (what, with, without)).collect();
    assert_eq!(counted, expected);
}
