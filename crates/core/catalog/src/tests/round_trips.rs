//! The serial round trips to the object store that a process with cold caches needs.

use std::sync::Arc;

use braid_policy::PathFilter;
use braid_tree::{PageFormat, TreeFormat};
use braid_types::DiffMode;
use tokio::time::Instant;

use crate::catalog::Catalog;
use crate::operation::read::diff::{DiffRequest, list_diff};
use crate::operation::read::differences::DiffQuery;
use crate::scope::SystemScope;
use crate::testing::backend::Backend;
use crate::testing::lake::*;
use crate::testing::observer::Recorder;
use crate::testing::world::World;
use crate::testing::world::remote_ranges::{ROUND_TRIP, RemoteRanges};
use crate::transaction::page::PageRequest;

const MAX_ROUND_TRIPS: u128 = 7;

/// Every range has this many paths.
const RANGE_PATHS: usize = 4;

/// Numbers of ranges, and whether they are listed in pages.
const SHAPES: [(usize, bool); 3] = [(3, false), (120, false), (120, true)];

fn name(number: usize) -> String {
    format!("table-{}/day-{:03}/{number:04}.parquet", number / 70, number / 6)
}

/// A tree of some ranges on `main`, and the branches `ours` and `theirs`.
struct Lakes {
    warm: Lake,
    ranges: usize,
}

impl Lakes {
    async fn new((ranges, has_pages): (usize, bool)) -> Self {
        let record = braid_tree::Record::new(name(0), &entry("0"));
        let bytes = (RANGE_PATHS * (record.key.len() + record.value.as_bytes().len())) as u64;
        let pages = has_pages.then_some(PageFormat { max_in_top: 100, min: 3, max: 3, break_one_in: 1 });
        let format =
            TreeFormat { min_bytes: bytes, max_bytes: bytes, pages, ..TreeFormat::version(2).unwrap() };
        // A paused clock would time out the calls to any other store.
        let warm = Lake::over(World::on(Backend::Memory).await).await.restarted_with(|settings| {
            settings.tree_format = Some(format);
            // The paused clock would advance while other threads compute.
            settings.compute_threads = 0;
        });
        let puts: Vec<_> = (0..ranges * RANGE_PATHS).map(|number| put(&name(number), "0")).collect();
        warm.stage("main", &puts).await.unwrap();
        warm.commit("main").await;
        for side in ["ours", "theirs"] {
            warm.branch(side, "main").await;
        }
        Self { warm, ranges }
    }

    /// Changes every `step`th path from the `first` on.
    async fn stage(&self, on: &str, first: usize, step: usize) {
        let numbers = (first..self.ranges * RANGE_PATHS).step_by(step);
        self.warm.stage(on, &Vec::from_iter(numbers.map(|number| put(&name(number), "1")))).await.unwrap();
    }

    async fn commit(&self, on: &str, first: usize, step: usize) {
        self.stage(on, first, step).await;
        self.warm.commit(on).await;
    }

    /// Runs `work` in a new process, and checks its round trips. Returns the number of whole ranges that it read or wrote.
    async fn cold(&self, what: &str, work: impl AsyncFnOnce(&Lake)) -> usize {
        let remote = RemoteRanges::new(self.warm.world.ranges.clone());
        let catalog: Catalog = self.warm.catalog_with(|parts| {
            parts.storage = Arc::new(remote.clone());
            parts.tables = Some(Arc::new(Recorder::default()));
        });
        let begun = Instant::now();
        work(&Lake { catalog, world: self.warm.world.clone() }).await;
        let round_trips = begun.elapsed().as_millis() / ROUND_TRIP.as_millis();
        println!("{what} in {} ranges: {round_trips} round trips", self.ranges);
        assert!(
            (2..=MAX_ROUND_TRIPS).contains(&round_trips),
            "{what} in {} ranges: {round_trips}",
            self.ranges
        );
        remote.whole_ranges()
    }
}

#[tokio::test(start_paused = true)]
async fn a_cold_commit_takes_few_round_trips() {
    for shape in SHAPES {
        let lakes = Lakes::new(shape).await;
        for (side, step) in [("ours", RANGE_PATHS), ("theirs", 2 * RANGE_PATHS)] {
            lakes.stage(side, 1, step).await;
            lakes.cold("a commit", async |lake| _ = lake.commit(side).await).await;
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_cold_merge_takes_few_round_trips() {
    // The sides change all ranges, the same half of them, and different halves.
    for (first, step) in [(2, RANGE_PATHS), (2, 2 * RANGE_PATHS), (RANGE_PATHS + 2, 2 * RANGE_PATHS)] {
        for shape in SHAPES {
            let lakes = Lakes::new(shape).await;
            lakes.commit("ours", 1, step).await;
            lakes.commit("theirs", first, step).await;
            lakes.cold("a merge", async |lake| _ = lake.merge("theirs", "ours").await).await;
            for number in [1, first] {
                assert_eq!(lakes.warm.get("ours", &name(number)).await.as_deref(), Some("1"));
            }
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_cold_revert_takes_few_round_trips() {
    for shape in SHAPES {
        let lakes = Lakes::new(shape).await;
        lakes.commit("ours", 1, RANGE_PATHS).await;
        lakes.commit("ours", 2, 2 * RANGE_PATHS).await;
        let revert = async |lake: &Lake| {
            lake.catalog
                .revert(&SystemScope, &repo(), &lake.pick_request("ours", "ours~1"), &lake.by())
                .await
                .unwrap();
        };
        lakes.cold("a revert", revert).await;
        assert_eq!(lakes.warm.get("ours", &name(1)).await.as_deref(), Some("0"));
    }
}

#[tokio::test(start_paused = true)]
async fn a_cold_diff_takes_few_round_trips_and_a_short_page_reads_little() {
    for shape in SHAPES {
        let lakes = Lakes::new(shape).await;
        lakes.commit("ours", 1, RANGE_PATHS).await;
        lakes.commit("theirs", 2, RANGE_PATHS).await;
        for (left, mode) in [("main", DiffMode::TwoDot), ("ours", DiffMode::ThreeDot)] {
            let diff = async |lake: &Lake| assert_eq!(lake.diff(left, "theirs", mode).await.len(), shape.0);
            lakes.cold("a diff", diff).await;
            let request =
                DiffRequest { left: expr(left), right: expr("theirs"), mode, query: DiffQuery::default() };
            for amount in [2, 1000] {
                let page = async |lake: &Lake| {
                    let page = PageRequest { size: amount, ..PageRequest::default() };
                    let items =
                        list_diff(&lake.catalog, &SystemScope, &PathFilter::ALL, &repo(), &request, &page)
                            .await
                            .unwrap()
                            .0
                            .items;
                    assert_eq!(items.len(), shape.0.min(amount));
                };
                let ranges = lakes.cold("a page of a diff", page).await;
                // The first page of a preview also reads what its merge would.
                let for_merge = if mode == DiffMode::ThreeDot { 3 * shape.0 } else { 0 };
                assert!(ranges <= 3 * amount + for_merge, "{ranges} ranges for {amount} changes");
            }
        }
    }
}
