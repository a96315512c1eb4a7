//! Random work on two repositories, with collections, restores and faults, against a model of every address and byte.
//!
//! `lake` has two branches, and imports from a bucket whose objects are deleted later. `pond` links the data of `lake`.
//! Workers compute the collections, and are killed in the middle. `SEEDS` makes a longer run.

mod checks;
mod maintenance;
mod states;
mod workers;

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use braid_client::{
    Client, CommitBranch, CommitInfo, CreateRepository, ImportCommit, ImportSource, ImportSourceKind,
    ImportStatus, Link, LinkObject, Merge, MergeStrategy, Retention, Revert, StartImport,
};
use braid_objects::{Faulty, ObjectStore, PutOptions, SingleStore};
use braid_types::{Clock, Code, CommitId, Random, SeededRandom, Time};

use self::states::{Item, SOURCES, State, merged, same_texts, to_revert_to};
use super::support::*;
use braid_metadata::{CatalogSettings, Settings};

const DAY: Duration = Duration::from_secs(24 * 3600);
const STEPS: usize = 200;
const PATHS: [&str; 4] = ["a", "d/a", "d/b", "e"];
const TEXTS: [&str; 2] = ["one", "two"];

/// A repository and a branch.
type Place = (&'static str, &'static str);
const PLACES: [Place; 3] = [("lake", "main"), ("lake", "side"), ("pond", "main")];

struct Made {
    state: State,
    at: Time,
}

struct Model {
    node: Node,
    client: Client,
    faulty: Arc<Faulty>,
    tasks: Arc<workers::Tasks>,
    random: Box<dyn Random>,
    branches: BTreeMap<Place, State>,
    commits: HashMap<(&'static str, CommitId), Made>,
    /// The imported objects that are still in their bucket.
    sources: BTreeSet<String>,
    /// How often each thing happened that the test is about.
    seen: BTreeMap<&'static str, u64>,
}

fn settings() -> Settings {
    Settings {
        clean_up_interval: Duration::from_millis(50),
        catalog: CatalogSettings { gc_buffer_rows: 4, ..CatalogSettings::default().with_tiny_trees() },
        ..Settings::default()
    }
}

impl Model {
    async fn new(seed: u64) -> Self {
        let installation = Installation::new();
        let faulty = Arc::new(Faulty::new(installation.objects.clone()));
        let installation = installation.with_stores(Arc::new(SingleStore::new(faulty.clone())));
        let tasks = Arc::default();
        let node = workers::start_node(&installation, &tasks).await;
        let (client, mut commits) = (node.client(), HashMap::new());
        for name in ["lake", "pond"] {
            let storage_namespace = Some(format!("s3://ours/{name}"));
            let create = CreateRepository { name: repository(name), storage_namespace, default_branch: None };
            client.create_repository(create).await.unwrap();
            client
                .set_retention(&repository(name), Retention { default_days: 1, branches: Vec::new() })
                .await
                .unwrap();
            let first = client.get_commit(&repository(name), &reference("main")).await.unwrap().id;
            commits.insert((name, first), Made { state: State::new(), at: START });
        }
        branch_from(&client, "side", "main").await;
        let (branches, random) =
            (PLACES.map(|place| (place, State::new())).into(), Box::new(SeededRandom::new(seed)));
        Self {
            node,
            client,
            faulty,
            tasks,
            random,
            branches,
            commits,
            sources: BTreeSet::new(),
            seen: BTreeMap::new(),
        }
    }

    fn any<T: Clone>(&self, items: &[T]) -> T {
        items[usize::from(u16::from_be_bytes(self.random.bytes())) % items.len()].clone()
    }

    fn now(&self) -> Time {
        self.node.installation.clock.now()
    }

    fn note(&mut self, what: &'static str, count: u64) {
        *self.seen.entry(what).or_default() += count;
    }

    async fn step(&mut self) {
        self.node.installation.clock.advance(Duration::from_secs(1));
        let (place, own, name) =
            (self.any(&PLACES), self.any(&PLACES[..2]), self.any(&["lake", "lake", "pond"]));
        let [kind] = self.random.bytes();
        match kind % 32 {
            0..7 => self.upload(own).await,
            7..11 => self.import(own).await,
            11..13 => self.borrow(own).await,
            13..15 => self.delete(place).await,
            15 => self.delete_sources().await,
            16..23 => self.commit(place, false).await,
            23..26 => self.merge(own).await,
            26..28 => self.revert(own).await,
            28..31 => Box::pin(self.collect(name)).await,
            _ => Box::pin(self.restore(name)).await,
        }
        self.check_branches().await;
    }

    fn write(&mut self, place: Place, at: &str, item: Item) {
        let text = item.text;
        let old = self.branches.get_mut(&place).unwrap().insert(at.to_owned(), item);
        self.note("relocations", old.is_some_and(|old| old.text == text).into());
    }

    async fn upload(&mut self, place: Place) {
        let (at, text, on) = (self.any(&PATHS), self.any(&TEXTS), branch(place.1));
        let link =
            Link { metadata: BTreeMap::new(), ..self.node.uploaded(&self.client, &on, at, text).await };
        let address = self.client.link_upload(&lake(), &on, link).await.unwrap().entry.address;
        self.write(place, at, Item { text, address });
    }

    async fn import(&mut self, place: Place) {
        let (at, text, address) =
            (self.any(&PATHS), self.any(&TEXTS), format!("{SOURCES}{}", self.now().seconds));
        let options = PutOptions { content_type: Some("text/plain".to_owned()), ..PutOptions::default() };
        self.node.installation.objects.put(&address["s3://".len()..], text.into(), options).await.unwrap();
        let commit =
            self.any(&[None, Some(ImportCommit { message: "import".into(), ..ImportCommit::default() })]);
        let sources = vec![ImportSource {
            kind: ImportSourceKind::Object,
            uri: address.clone(),
            destination: at.into(),
        }];
        let start =
            StartImport { repository: lake(), branch: branch(place.1), sources, commit, allow_empty: false };
        let mut import = self.client.start_import(start).await.unwrap();
        while import.status == ImportStatus::Running {
            import = self.client.get_import(&lake(), import.id).await.unwrap();
        }
        if import.error_code.as_deref() == Some("dirty_branch") {
            return;
        }
        assert_eq!(import.status, ImportStatus::Finished, "{import:?}");
        self.sources.insert(address.clone());
        self.write(place, at, Item { text, address });
        import.commit_id.into_iter().for_each(|id| self.made(place, id));
    }

    async fn borrow(&mut self, from: Place) {
        let at = self.any(&PATHS);
        let Some(item) = self.branches[&from].get(at).filter(|item| !item.is_imported()).cloned() else {
            return;
        };
        let found = entry(&self.client, from.1, at).await;
        let link = LinkObject {
            repository: repository("pond"),
            branch: main_branch(),
            path: path(at),
            physical_address: item.address.clone(),
            checksum: found.checksum,
            size: found.size,
            content_type: found.content_type,
            metadata: BTreeMap::new(),
            mtime: None,
            if_absent: false,
            if_etag: None,
        };
        self.client.link_object(link).await.unwrap();
        self.write(PLACES[2], at, item);
    }

    async fn delete(&mut self, place: Place) {
        let at = self.any(&PATHS);
        let existed =
            self.client.delete_object(&repository(place.0), &branch(place.1), &path(at)).await.unwrap();
        assert_eq!(existed, self.branches.get_mut(&place).unwrap().remove(at).is_some());
    }

    /// Deletes the sources that no branch shows any more.
    #[expect(clippy::disallowed_methods, reason = "the test deletes from its own store")]
    async fn delete_sources(&mut self) {
        let shown: BTreeSet<_> =
            self.branches.values().flat_map(State::values).map(|item| item.address.clone()).collect();
        for address in &self.sources - &shown {
            self.node.installation.objects.delete(&address["s3://".len()..]).await.unwrap();
            self.sources.remove(&address);
            self.note("deleted sources", 1);
        }
    }

    fn made(&mut self, place: Place, id: CommitId) {
        self.commits.insert((place.0, id), Made { state: self.branches[&place].clone(), at: self.now() });
    }

    async fn head(&self, place: Place) -> CommitInfo {
        self.client.get_commit(&repository(place.0), &reference(place.1)).await.unwrap()
    }

    fn state(&self, place: Place, id: CommitId) -> &State {
        &self.commits[&(place.0, id)].state
    }

    async fn commit(&mut self, place: Place, allow_empty: bool) {
        let date = self.any(&[None, None, Some(Time::from_seconds(1_000_000_000))]);
        let commit = CommitBranch {
            allow_empty,
            date,
            ..CommitBranch::new(repository(place.0), branch(place.1), "work")
        };
        let (old, new) = (self.state(place, self.head(place).await.id), &self.branches[&place]);
        let is_own = |item: &Item| place.0 == "lake" && !item.is_imported();
        let is_unchanged = same_texts(old, new)
            && old.values().zip(new.values()).all(|(old, new)| old == new || (is_own(old) && is_own(new)));
        match self.client.commit(commit).await {
            Ok(made) => {
                assert!(allow_empty || !is_unchanged, "equal content was committed: {new:?}");
                self.made(place, made.id);
            }
            Err(error) => {
                assert!(error.code() == Code::NothingToCommit && is_unchanged, "{error}: {old:?}, {new:?}");
            }
        }
    }

    async fn merge(&mut self, into: Place) {
        let from = PLACES[usize::from(into == PLACES[0])];
        self.commit(into, false).await;
        // A branch brings its repairs along; its head commit does not.
        let is_branch = self.any(&[true, false]);
        if is_branch {
            self.commit(from, false).await;
        }
        let base = self
            .client
            .find_merge_base(&lake(), &reference(into.1), &reference(from.1))
            .await
            .unwrap()
            .base_commit_id;
        let head = self.head(from).await.id;
        let source = if is_branch { &self.branches[&from] } else { self.state(from, head) };
        let expected = merged(self.state(into, base), &self.branches[&into], source);
        let merge = Merge {
            strategy: MergeStrategy::SourceWins,
            repository: lake(),
            source: if is_branch { reference(from.1) } else { at_commit(&head) },
            destination: branch(into.1),
            message: None,
            metadata: BTreeMap::new(),
            squash: false,
            allow_empty: false,
            choices: Vec::new(),
        };
        match self.client.merge(merge).await {
            Ok(made) => {
                self.branches.insert(into, expected);
                self.made(into, made.id);
            }
            Err(error) => assert_eq!(error.code(), Code::NothingToMerge, "{error}"),
        }
    }

    async fn revert(&mut self, place: Place) {
        self.commit(place, false).await;
        let head = self.head(place).await;
        let Some(parent) = head.commit.parents.first() else { return };
        let reverted = self.state(place, head.id);
        let expected =
            merged(reverted, &self.branches[&place], &to_revert_to(self.state(place, *parent), reverted));
        let revert = Revert {
            parent_number: Some(1),
            repository: lake(),
            branch: branch(place.1),
            reference: at_commit(&head.id),
            allow_empty: false,
            message: None,
            metadata: BTreeMap::new(),
            strategy: MergeStrategy::Refuse,
            choices: Vec::new(),
        };
        match self.client.revert(revert).await {
            Ok(made) => {
                self.branches.insert(place, expected);
                self.made(place, made.id);
            }
            Err(error) => {
                assert!([Code::NothingToCommit, Code::DataNotFound].contains(&error.code()), "{error}");
            }
        }
    }
}

#[tokio::test]
async fn every_acknowledged_address_is_kept_with_its_bytes() {
    let seeds = braid_test_inputs::number("SEEDS", braid_test_inputs::short_or_full(1, 3));
    let steps = braid_test_inputs::short_or_full(60, STEPS);
    let mut seen = BTreeMap::<_, u64>::new();
    for seed in 0..seeds {
        println!("seed {seed}");
        let mut model = Model::new(seed).await;
        for _ in 0..steps {
            Box::pin(model.step()).await;
        }
        model.check_commits().await;
        model.note("finished tasks", model.tasks.finished.load(Ordering::Relaxed));
        model.note("interrupted tasks", model.tasks.interrupted.load(Ordering::Relaxed));
        model.node.stop();
        model.seen.into_iter().for_each(|(what, count)| *seen.entry(what).or_default() += count);
    }
    println!("{seeds} seeds of {steps} steps: {seen:?}");
    assert!(
        !braid_test_inputs::is_full_run() || seen.len() == 10 && seen.values().all(|count| *count > 0),
        "{seen:?}"
    );
}

mod long {
    braid_test_inputs::full_runs!(every_acknowledged_address_is_kept_with_its_bytes);
}
