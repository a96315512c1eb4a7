//! Tests of the calls that workloads generate.

use std::collections::BTreeMap;

use rand::SeedableRng;
use rand::rngs::SmallRng;

use super::mix::{SPOTIFY, draw};
use super::*;
use crate::call::{Expected, Request};
use crate::lake::{self, Lake};

fn params(round: u32) -> TurnParams {
    TurnParams {
        lake: Lake { objects: 5050 },
        run: "bench-1".to_owned(),
        round,
        clients: 3,
        at: MAIN.to_owned(),
        branches: 1,
        calls: None,
        seed: 7,
        changes: 20,
        bytes: 5,
        import_from: "s3://bucket/folder/".to_owned(),
    }
}

fn calls(workload: Workload, round: u32, count: usize) -> Vec<Call> {
    workload.plan(&params(round)).streams.into_iter().flat_map(|stream| stream.take(count)).collect()
}

#[test]
fn a_seed_gives_the_same_calls_again_and_each_round_and_client_others() {
    for workload in [Workload::Stat, Workload::List, Workload::Spotify, Workload::Lakefs] {
        let first = calls(workload, 1, 50);
        assert_eq!(first, calls(workload, 1, 50), "{workload:?}");
        assert_ne!(first, calls(workload, 2, 50), "{workload:?}");
        assert_ne!(first[..50], first[50..100], "{workload:?}");
    }
}

#[test]
fn every_workload_has_a_stream_for_each_client_and_a_description() {
    for workload in Workload::value_variants() {
        let plan = workload.plan(&params(1));
        assert_eq!(plan.streams.len(), 3, "{workload:?}");
        assert!(plan.streams.into_iter().any(|mut stream| stream.next().is_some()), "{workload:?}");
        assert!(workload.description().len() > 20, "{workload:?}");
    }
}

#[test]
fn branches_of_a_run_can_be_told_by_their_names() {
    for workload in Workload::value_variants() {
        let plan = workload.plan(&params(1));
        let streams = plan.streams.into_iter().flat_map(|stream| stream.take(200));
        for call in plan.before.into_iter().flatten().chain(streams) {
            if let Request::CreateBranch { name, .. } = call.request {
                assert!(name.starts_with("bench-1-"), "{name}");
                assert!(name.chars().all(|c| c.is_ascii_alphanumeric() || c == '-'), "{name}");
            }
        }
    }
}

#[test]
fn pages_expect_what_the_lake_has() {
    for call in calls(Workload::List, 1, 200) {
        let (Request::List(list), Expected::Page { items, first, last }) = (call.request, call.expected)
        else {
            panic!("a page is asked for")
        };
        let paths: Vec<String> =
            (0..5050).map(lake::path).filter(|path| *path > list.after).take(1000).collect();
        assert_eq!((paths.len() as u64, &paths[0], &paths[paths.len() - 1]), (items, &first, &last));
    }
}

#[test]
fn operations_come_as_often_as_their_shares_say() {
    let (mut random, mut drawn) = (SmallRng::seed_from_u64(3), BTreeMap::new());
    for _ in 0..200_000 {
        *drawn.entry(draw(&SPOTIFY, &mut random)).or_insert(0_u32) += 1;
    }
    assert_eq!(drawn.len(), SPOTIFY.len());
    for (operation, share) in SPOTIFY {
        let (got, wanted) = (f64::from(drawn[&operation]) / 200_000.0, f64::from(share) / 10_002.0);
        assert!((got - wanted).abs() < 0.004, "{operation:?}: {got} instead of {wanted}");
    }
}

#[test]
fn a_mix_changes_only_what_its_client_has_made() {
    for stream in Workload::Spotify.plan(&params(1)).streams {
        let mut own = std::collections::BTreeSet::new();
        for call in stream.take(20_000) {
            match call.request {
                Request::Copy { paths, .. } => {
                    assert!(paths.iter().all(|path| path.split('/').count() == 6));
                    own.extend(paths);
                }
                Request::Move { from, to, .. } => {
                    assert!(own.remove(&from) && own.insert(to));
                }
                Request::Delete { path, .. } => assert!(own.remove(&path)),
                Request::Describe { path, .. } => assert!(own.contains(&path)),
                _ => {}
            }
        }
        assert!(own.len() > 100);
    }
}

#[test]
fn a_train_merges_every_branch_once_into_one() {
    let plan = Workload::MergeTrain.plan(&params(2));
    let into = plan.written.unwrap().branches.remove(0);
    let mut sources = Vec::new();
    for call in plan.streams.into_iter().flatten() {
        let Request::Merge { source, into: destination } = call.request else { panic!("only merges") };
        assert_eq!(destination, into);
        sources.push(source);
    }
    sources.sort_unstable();
    sources.dedup();
    assert_eq!(sources.len(), 150);
}

#[test]
fn stores_are_not_asked_for_branches() {
    assert!(Workload::Stat.suits(Api::S3) && !Workload::Merge.suits(Api::S3));
    assert!(Workload::value_variants().iter().all(|workload| workload.suits(Api::LakeFs)));
}

#[test]
fn an_option_changes_exactly_the_workloads_that_claim_it() {
    for workload in Workload::value_variants() {
        let changes = |params: TurnParams| {
            let streams = workload.plan(&params).streams;
            streams.into_iter().flat_map(|stream| stream.take(3)).ne(calls(*workload, 1, 3))
        };
        assert_eq!(changes(TurnParams { at: "v1".into(), ..params(1) }), workload.uses_at(), "{workload:?}");
        assert_eq!(
            changes(TurnParams { branches: 2, ..params(1) }),
            workload.uses_branches(),
            "{workload:?}"
        );
        assert_eq!(
            changes(TurnParams { calls: Some(1), ..params(1) }),
            workload.uses_calls(),
            "{workload:?}"
        );
    }
}

#[test]
fn renames_use_every_branch_and_no_directory_twice() {
    for branches in 1..=11 {
        let mut moved = BTreeMap::<String, Vec<String>>::new();
        for mut stream in Workload::Rename.plan(&TurnParams { clients: 11, branches, ..params(1) }).streams {
            let Request::MoveDirectory { branch, from, .. } = stream.next().unwrap().request else {
                panic!("only renames")
            };
            let others = moved.entry(branch).or_default();
            assert!(!others.contains(&from), "{from} with {branches} branches");
            others.push(from);
        }
        assert_eq!(moved.len(), branches);
    }
}
