//! A repository of one size, in which the cases of the search for cliffs are set up and measured.

use std::collections::BTreeMap;
use std::sync::Arc;

use braid_catalog::extend::UNITS_KEY;
use braid_catalog::testing::backend::Backend;
use braid_catalog::testing::lake::*;
use braid_catalog::testing::observer::Recorder;
use braid_catalog::testing::world::World;
use braid_catalog::testing::world::remote_ranges::RemoteRanges;
use braid_catalog::{
    CommitText, DiffQuery, DiffRequest, MergeRequest, PickRequest, PromoteRequest, RollbackRequest,
    SystemScope, diff_refs, update_repository_metadata,
};
use braid_policy::PathFilter;
use braid_tree::Strategy;
use braid_types::DiffMode;

use super::{Case, Change, Operation, Twist};
use crate::testing::checks::judge::LakeWithJudge;

/// The branch `without` has the large directories `d/` and `p/` among small ones, and `with` also has `m/`. Each change is one commit
/// on a branch of its name.
pub(super) struct Scene {
    lake: Lake,
    size: usize,
    /// Is in all names, and so moves the ends of ranges.
    salt: usize,
    cases: usize,
}

impl Change {
    fn base(self) -> &'static str {
        if self == Self::Add { "without" } else { "with" }
    }

    fn branch(self) -> String {
        format!("{self:?}")
    }
}

impl Scene {
    pub(super) async fn new(size: usize, salt: usize) -> Self {
        // A paused clock would time out the calls to any other store, and advance while other threads compute.
        let lake = Lake::over(World::on(Backend::Memory).await).await;
        let scene =
            Self { lake: lake.restarted_with(|settings| settings.compute_threads = 0), size, salt, cases: 0 };
        let lake = &scene.lake;
        lake.branch("without", "main").await;
        scene.load("without", "d/").await;
        scene.load("without", "p/").await;
        lake.edit("without", &["a=0", "g=0", "h=0", "o=0", "t/_delta_log/0.json=0", "u/a=0", "z=0"]).await;
        lake.branch("loaded", "without").await;
        scene.load("loaded", "k/").await;
        lake.commit("loaded").await;
        lake.branch("with", "without").await;
        scene.load("with", "m/").await;
        lake.commit("with").await;
        for change in [Change::OneFile, Change::Add, Change::Delete, Change::Rewrite] {
            lake.branch(&change.branch(), change.base()).await;
            scene.stage(&change.branch(), change).await;
            lake.commit(&change.branch()).await;
        }
        scene
    }

    async fn load(&self, on: &str, start: &str) {
        let name = |number: usize| format!("{start}{}/{:03}/{number:04}", self.salt, number / 10);
        let puts: Vec<_> = (0..self.size).map(|number| put(&name(number), &name(number))).collect();
        self.lake.stage(on, &puts).await.unwrap();
    }

    async fn stage(&self, on: &str, change: Change) {
        if matches!(change, Change::Delete | Change::Rewrite) {
            self.lake.erase(on, "m/").await;
        }
        match change {
            Change::OneFile => self.lake.put(on, &format!("m/{}/005/0050", self.salt), "new").await,
            Change::Add => self.load(on, "m/").await,
            Change::Delete => {}
            Change::Rewrite => {
                let name = |number: usize| format!("m/{}/{:03}/{number:04}-new", self.salt, number / 10);
                let puts: Vec<_> = (0..self.size).map(|number| put(&name(number), &name(number))).collect();
                self.lake.stage(on, &puts).await.unwrap();
            }
        }
    }

    /// Returns the requests and the bytes of reading one large directory.
    pub(super) async fn cost_of_reading(&self) -> [usize; 2] {
        self.cold(Twist::None, async |lake| drop(lake.diff("without", "with", DiffMode::TwoDot).await)).await
    }

    /// Returns the requests and the bytes of a case. `is_before` tells on which side of the directory a neighbour is.
    pub(super) async fn cost(&mut self, case: Case, is_before: bool) -> [usize; 2] {
        self.cases += 1;
        let (source, destination) = (format!("source-{}", self.cases), format!("destination-{}", self.cases));
        let (base, changed) = (case.change.base(), case.change.branch());
        let undoes = matches!(case.operation, Operation::Revert | Operation::Rollback);
        self.lake.branch(&source, &changed).await;
        self.lake.branch(&destination, if undoes { &changed } else { base }).await;
        self.twist(case, [&source, &destination], if is_before { "l" } else { "n" }).await;
        if case.operation == Operation::Commit {
            self.stage(&destination, case.change).await;
        }
        self.cold(case.twist, async |lake| run(lake, case, [&source, &destination]).await).await
    }

    async fn twist(&self, case: Case, [source, on]: [&str; 2], neighbour: &str) {
        let (lake, neighbour) = (&self.lake, format!("{neighbour}=1"));
        let units = if case.twist == Twist::Unit { r#"["u"]"# } else { r#"["v"]"# };
        let units = BTreeMap::from([(UNITS_KEY.to_owned(), units.to_owned())]);
        update_repository_metadata(&lake.catalog, &repo(), &units, &[], &lake.by()).await.unwrap();
        match case.twist {
            Twist::None | Twist::Erasure | Twist::ErasureElsewhere => {}
            Twist::Neighbour | Twist::Strategy => _ = lake.edit(on, &[&neighbour]).await,
            Twist::DistantBase => {
                for number in 0..10 {
                    lake.edit(on, &[&format!("a={}", number + 1)]).await;
                }
            }
            Twist::LoadBeside => _ = lake.merge("loaded", on).await,
            Twist::DeletionBeside => {
                lake.erase(on, "p/").await;
                lake.commit(on).await;
            }
            Twist::SameChange => {
                self.stage(on, case.change).await;
                lake.edit(on, &[&neighbour]).await;
                lake.edit(source, &["h"]).await;
            }
            Twist::BothDelete => {
                for (side, file) in [(source, "g"), (on, "h")] {
                    lake.erase(side, "d/").await;
                    lake.edit(side, &[file]).await;
                }
            }
            Twist::Table => _ = lake.edit(on, &["t/_delta_log/1.json=1", "t/1.parquet=1"]).await,
            Twist::Unit => _ = lake.edit(on, &["u/a=1"]).await,
            Twist::Check => lake.guard().await,
        }
    }

    async fn cold(&self, twist: Twist, work: impl AsyncFnOnce(&Lake)) -> [usize; 2] {
        let mut remote = RemoteRanges::new(self.lake.world.ranges.clone());
        match twist {
            Twist::Erasure => remote.erase_in("mem://lake"),
            Twist::ErasureElsewhere => remote.erase_in("mem://other"),
            _ => {}
        }
        let catalog = self.lake.catalog_with(|parts| {
            parts.storage = Arc::new(remote.clone());
            parts.tables = Some(Arc::new(Recorder::default()));
        });
        Box::pin(work(&Lake { catalog, world: self.lake.world.clone() })).await;
        remote.cost().await
    }
}

async fn run(lake: &Lake, case: Case, [source, on]: [&str; 2]) {
    let (catalog, by, text) = (&lake.catalog, lake.by(), CommitText::new("tester", ""));
    let strategy = if case.twist == Twist::Strategy { Strategy::SourceWins } else { Strategy::Refuse };
    let pick = PickRequest { strategy, ..lake.pick_request(on, source) };
    let made = match case.operation {
        Operation::Merge | Operation::Squash => {
            let squash = case.operation == Operation::Squash;
            catalog
                .merge(
                    &SystemScope,
                    &repo(),
                    &MergeRequest { squash, ..lake.merge_request(source, on, strategy) },
                    &by,
                )
                .await
        }
        Operation::CherryPick => catalog.cherry_pick(&SystemScope, &repo(), &pick, &by).await,
        Operation::Revert => catalog.revert(&SystemScope, &repo(), &pick, &by).await,
        Operation::Rollback => {
            let request =
                RollbackRequest { branch: branch(on), target: expr(case.change.base()), text, strategy };
            catalog.rollback(&SystemScope, &repo(), &request, &by).await
        }
        Operation::Promotion => {
            let (source, destination) = (expr(source), branch(on));
            let request = PromoteRequest { source, destination, path: path("m/"), text, allow_empty: true };
            catalog.promote(&SystemScope, &repo(), &request, &by).await
        }
        Operation::Commit => lake.try_commit(on).await,
        Operation::TwoDotDiff | Operation::ThreeDotDiff => {
            let mode =
                if case.operation == Operation::TwoDotDiff { DiffMode::TwoDot } else { DiffMode::ThreeDot };
            let query = DiffQuery { delimiter: "/".into(), ..DiffQuery::default() };
            let request = DiffRequest { left: expr(on), right: expr(source), mode, query };
            assert!(
                !lines(diff_refs(catalog, &SystemScope, &PathFilter::ALL, &repo(), &request).await.unwrap())
                    .await
                    .is_empty(),
                "{case:?}"
            );
            return;
        }
    };
    assert!(made.is_ok(), "{case:?}: {made:?}");
}
