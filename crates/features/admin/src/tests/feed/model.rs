//! Random histories against a simple model: feed replays and search results must match it.

use std::collections::BTreeMap;

use braid_catalog::testing::attributes::edit;
use braid_catalog::testing::backend::Backend;
use braid_catalog::testing::lake::{Lake, move_directory, path, prefix, repo};
use braid_catalog::{PickRequest, SystemScope};
use braid_feature_feed::seal_feeds;
use braid_feature_feed::testing::feed::{DAY, LakeWithFeed, after};
use braid_tree::Strategy;
use braid_types::{
    Code, CommitId, Entry, Event, EventFilter, EventKind, Random, ResetScope, Result, SearchOrder,
    SeededRandom, WatchFrom,
};

use crate::tests::lake::LakeWithAdmin;

const BRANCHES: [&str; 2] = ["main", "side"];

/// Content and attributes.
type Object = (String, BTreeMap<String, String>);
type State = BTreeMap<String, Object>;

#[derive(Default)]
struct Branch {
    seen: State,
    head: State,
    parent: State,
}

#[derive(Default)]
struct Model {
    branches: [Branch; 2],
    merge_base: State,
    commits: Vec<(CommitId, State)>,
}

fn take_under(state: &mut State, directory: &str) -> State {
    state.extract_if(.., |path, _| path.starts_with(directory)).collect()
}

fn move_under(state: &mut State, from: &str, to: &str) {
    let moved = take_under(state, from);
    take_under(state, to);
    state.extend(moved.into_iter().map(|(path, object)| (path.replacen(from, to, 1), object)));
}

/// Merges maps key by key; `conflict` decides where both sides changed one.
fn three_way<V: Clone + PartialEq>(
    maps: [&BTreeMap<String, V>; 3],
    conflict: impl Fn([Option<&V>; 3]) -> Option<Option<V>>,
) -> Option<BTreeMap<String, V>> {
    let mut merged = BTreeMap::new();
    for key in maps.iter().flat_map(|map| map.keys()) {
        let value = match maps.map(|map| map.get(key)) {
            [base, dest, source] if dest == base || dest == source => source.cloned(),
            [base, dest, source] if source == base => dest.cloned(),
            values => conflict(values)?,
        };
        merged.extend(value.map(|value| (key.clone(), value)));
    }
    Some(merged)
}

fn combined([base, dest, source]: [Option<&Object>; 3]) -> Option<Object> {
    let (dest, source) = dest.zip(source).filter(|(dest, source)| dest.0 == source.0)?;
    Some((dest.0.clone(), three_way([&base.cloned().unwrap_or_default().1, &dest.1, &source.1], |_| None)?))
}

impl Model {
    async fn stage(&mut self, lake: &Lake, [kind, side, first, second]: [usize; 4]) -> Result<()> {
        let (on, Branch { seen, head, .. }) = (BRANCHES[side % 2], &mut self.branches[side % 2]);
        if (first + second).is_multiple_of(5) {
            lake.compact(on).await;
        }
        let ([from, to], [at, other]) = (
            [first, second].map(|number| format!("d{}/", number % 3)),
            [first, second].map(|number| format!("d{}/{}", number % 3, number % 4)),
        );
        let (name, value) = (["x", "y", "z"][second % 3], "1".repeat(1 + second % 2));
        match kind % 26 {
            0..10 => {
                lake.put(on, &at, &value).await;
                seen.insert(at, (value, BTreeMap::new()));
            }
            10..19 => {
                lake.stage(on, &[edit(&at, &format!("{name}={value}"))]).await?;
                seen.get_mut(&at).unwrap().1.insert(name.into(), value);
            }
            19 => {
                lake.delete(on, &at).await;
                seen.remove(&at);
            }
            20 => {
                lake.move_object(on, [&at, &other], true).await?;
                move_under(seen, &at, &other);
            }
            21 => {
                lake.catalog
                    .move_directory(&SystemScope, &repo(), &move_directory(on, &from, &to, true), &lake.by())
                    .await?;
                move_under(seen, &from, &to);
            }
            22 => {
                lake.erase(on, &from).await;
                take_under(seen, &from);
            }
            23 => drop(lake.flatten(on).await),
            _ => {
                let (scope, under) = &[
                    (ResetScope::All, ""),
                    (ResetScope::Prefix(prefix(&from)), &from),
                    (ResetScope::Path(path(&at)), &at),
                ][second % 3];
                lake.reset(on, scope.clone()).await;
                take_under(seen, under);
                seen.extend(take_under(&mut head.clone(), under));
            }
        }
        Ok(())
    }

    async fn publish(&mut self, lake: &Lake, kind: usize, side: usize) -> Result<()> {
        let (on, ours, theirs) = (BRANCHES[side], &self.branches[side], &self.branches[1 - side]);
        let (id, state) = match kind {
            0 => (lake.try_commit(on).await?, ours.seen.clone()),
            1 => (
                lake.catalog
                    .revert(
                        &SystemScope,
                        &repo(),
                        &PickRequest { parent_number: 1, ..lake.pick_request(on, on) },
                        &lake.by(),
                    )
                    .await?,
                ours.parent.clone(),
            ),
            _ => {
                let id = lake.try_merge(BRANCHES[1 - side], on, Strategy::SourceWins).await?;
                let base = std::mem::replace(&mut self.merge_base, theirs.head.clone());
                let resolve = |sides: [Option<&Object>; 3]| Some(combined(sides).or(sides[2].cloned()));
                (id, three_way([&base, &ours.head, &theirs.head], resolve).unwrap())
            }
        };
        self.branches[side] = Branch { seen: state.clone(), head: state.clone(), parent: ours.head.clone() };
        self.commits.push((id, state));
        Ok(())
    }
}

/// A consumer's copy of all branches.
struct Replica {
    from: WatchFrom,
    branches: BTreeMap<String, State>,
}

impl Replica {
    async fn check(&mut self, lake: &Lake, model: &Model) {
        for event in lake
            .try_events(self.from.clone(), EventFilter { list_branches: true, ..EventFilter::default() })
            .await
            .unwrap()
        {
            self.apply(&event);
        }
        for (name, branch) in BRANCHES.into_iter().zip(&model.branches) {
            assert_eq!(*self.branches.entry(name.into()).or_default(), branch.seen, "{name}");
        }
    }

    fn apply(&mut self, event: &Event) {
        let (state, object) = (self.branches.entry(event.reference.clone()).or_default(), |entry: Entry| {
            (entry.checksum, entry.metadata)
        });
        match event.kind {
            EventKind::DirectoryMoved => move_under(state, &event.source, &event.path),
            EventKind::DirectoryDeleted | EventKind::DirectoryReplaced | EventKind::BranchReset => {
                drop(take_under(state, &event.path));
            }
            _ => assert_eq!(state.remove(&event.path), event.old.clone().map(object), "{event:?}"),
        }
        state.extend(event.new.clone().map(|new| (event.path.clone(), object(new))));
        if event.position.is_some() {
            self.from = after(event);
        }
    }
}

async fn check_search(lake: &Lake, at: &str, state: &State) {
    let paths = |wanted: fn(&str, &Object) -> bool| -> Vec<_> {
        state.iter().filter(|(path, object)| wanted(path, object)).map(|(path, _)| path.clone()).collect()
    };
    assert_eq!(
        lake.find(at, "-x:1", SearchOrder::Path).await,
        paths(|_, object| object.1.get("x").is_none_or(|x| x != "1"))
    );
    assert_eq!(
        lake.find(at, "path:d1/ y:*", SearchOrder::Path).await,
        paths(|path, object| path.starts_with("d1/") && object.1.contains_key("y"))
    );
    assert_eq!(
        lake.find(at, "d1", SearchOrder::Path).await,
        paths(|path, _| path.split('/').any(|word| word == "d1"))
    );
    assert_eq!(
        lake.find(at, "", SearchOrder::Largest).await,
        [paths(|_, object| object.0.len() == 2), paths(|_, object| object.0.len() == 1)].concat()
    );
}

fn allow_refusal(result: Result<()>) {
    let allowed = [
        Code::ObjectNotFound,
        Code::IntoItself,
        Code::NothingToCommit,
        Code::NothingToMerge,
        Code::InvalidArgument,
    ];
    result.unwrap_or_else(|error| assert!(allowed.contains(&error.code()), "{error}"));
}

#[tokio::test]
async fn replays_and_searches_equal_the_model() {
    for seed in 0..braid_test_inputs::short_or_full(1, Backend::cases(10)) {
        println!("seed {seed}");
        let (lake, random, mut model): (_, &dyn Random, _) =
            (Lake::with_layers().await, &SeededRandom::new(seed.into()), Model::default());
        let mut replicas = Vec::new();
        lake.branch("side", "main").await;
        for round in 0..16 {
            for _ in 0..12 {
                allow_refusal(Box::pin(model.stage(&lake, random.bytes().map(usize::from))).await);
            }
            check_search(&lake, "main", &model.branches[0].seen).await;
            let [kind, side] = random.bytes().map(usize::from);
            for kind in [0, kind % 5] {
                allow_refusal(Box::pin(model.publish(&lake, kind, side % 2)).await);
            }
            if round % 5 == 0 {
                replicas.push(Replica {
                    from: if round % 2 == 0 { WatchFrom::Earliest } else { WatchFrom::Snapshot },
                    branches: BTreeMap::new(),
                });
            }
            if round % 3 == 0 {
                lake.world.clock.advance(DAY);
                lake.clean_up().await;
                seal_feeds(&lake.catalog).await.unwrap();
            }
            for replica in &mut replicas {
                replica.check(&lake, &model).await;
            }
        }
        assert!(model.commits.len() > 10);
        for (id, state) in &model.commits {
            check_search(&lake, &id.to_hex(), state).await;
        }
    }
}

mod long {
    braid_test_inputs::full_runs!(replays_and_searches_equal_the_model);
}
