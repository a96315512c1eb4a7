//! A search for cliffs: operations whose cost in the object store grows with the tree because of one small thing.
//!
//! Each operation carries each kind of change, without a twist and with each of them, in a small and in a large tree. It runs in a
//! process with cold caches. Its requests and bytes must not grow, unless [`Case::must_read`] says why.

mod scene;

use braid_catalog::testing::merge_history::Dice;
use braid_test_inputs::{number, short_or_full};
use braid_types::SeededRandom;

use self::scene::Scene;

/// Cost may grow by this fraction of what reading one large directory grows by. Edges take a varying number of ranges.
const NOISE: usize = 3;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Operation {
    Merge,
    Squash,
    CherryPick,
    Revert,
    Rollback,
    Promotion,
    /// Diffs count the changes of each directory at the top.
    TwoDotDiff,
    ThreeDotDiff,
    Commit,
}

/// What the source does to the directory `m/`, which grows with the tree.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Change {
    OneFile,
    Add,
    Delete,
    /// All files are replaced by files of other names.
    Rewrite,
}

/// The small thing in which two cases differ.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Twist {
    None,
    /// The destination adds a file beside the directory.
    Neighbour,
    /// It does that, and the request has a strategy.
    Strategy,
    /// The destination has many commits.
    DistantBase,
    /// The destination adds a large directory next to it, or deletes one.
    LoadBeside,
    DeletionBeside,
    /// The destination has got the same change by another commit, and adds a neighbour.
    SameChange,
    /// Both sides delete another large directory, and one more file each.
    BothDelete,
    /// The destination changes a Delta table, or a unit.
    Table,
    Unit,
    /// Another object of the repository is erased, or one of another repository.
    Erasure,
    ErasureElsewhere,
    /// Other branches have required checks.
    Check,
}

#[derive(Debug, Clone, Copy)]
struct Case {
    operation: Operation,
    change: Change,
    twist: Twist,
}

impl Case {
    fn all() -> Vec<Self> {
        use {Change as C, Operation as O, Twist as T};
        let operations = [
            O::Merge,
            O::Squash,
            O::CherryPick,
            O::Revert,
            O::Rollback,
            O::Promotion,
            O::TwoDotDiff,
            O::ThreeDotDiff,
            O::Commit,
        ];
        // A repository keeps its checks, so they come last.
        let twists = [
            T::None,
            T::Neighbour,
            T::Strategy,
            T::DistantBase,
            T::LoadBeside,
            T::DeletionBeside,
            T::SameChange,
            T::BothDelete,
            T::Table,
            T::Unit,
            T::Erasure,
            T::ErasureElsewhere,
            T::Check,
        ];
        let mut all = Vec::new();
        for twist in twists {
            for change in [C::OneFile, C::Add, C::Delete, C::Rewrite] {
                all.extend(operations.map(|operation| Self { operation, change, twist }));
            }
        }
        all.retain(Self::is_possible);
        all
    }

    fn is_possible(&self) -> bool {
        use Operation as O;
        match self.twist {
            Twist::SameChange | Twist::BothDelete => {
                matches!(self.operation, O::Merge | O::Squash | O::TwoDotDiff | O::ThreeDotDiff)
            }
            // Those files would be staged one by one.
            _ => self.operation != O::Commit || matches!(self.change, Change::OneFile | Change::Delete),
        }
    }

    /// Returns whether the answer depends on the objects of a large directory.
    fn must_read(self) -> bool {
        use Operation as O;
        let is_merge = matches!(self.operation, O::Merge | O::Squash | O::ThreeDotDiff);
        // Only the records tell which objects were replaced. Diffs count those, and tables, addresses and erasures need them.
        let needs_replaced =
            self.twist == Twist::Erasure || !matches!(self.operation, O::Merge | O::Squash | O::CherryPick);
        // A file that both sides removed may have moved to any path that one of them wrote.
        let follows_moves = match self.twist {
            Twist::BothDelete => self.change != Change::Delete,
            Twist::SameChange => matches!(self.change, Change::Delete | Change::Rewrite),
            _ => false,
        };
        // Any object that a branch gets may have erased data.
        let gets_directory = match self.operation {
            O::Revert | O::Rollback => self.change == Change::Delete,
            O::TwoDotDiff | O::ThreeDotDiff => false,
            _ => self.change == Change::Add,
        };
        self.change == Change::Rewrite && needs_replaced
            || is_merge && follows_moves
            || self.twist == Twist::Erasure && gets_directory
    }
}

async fn search(seed: u64) {
    let dice = Dice(SeededRandom::new(seed));
    let (salt, sizes) = (dice.below(1000), short_or_full([150, 900], [400, 3000]));
    let mut scenes = Vec::new();
    for size in sizes {
        scenes.push(Scene::new(size + dice.below(50), salt).await);
    }
    let reading = [scenes[0].cost_of_reading().await, scenes[1].cost_of_reading().await];
    let (mut cliffs, mut cases) = (Vec::new(), Case::all());
    cases.retain(|case| !case.must_read() && dice.below(short_or_full(8, 1)) == 0);
    for case in cases {
        let is_before = dice.below(2) == 0;
        let costs = [scenes[0].cost(case, is_before).await, scenes[1].cost(case, is_before).await];
        let growth = |[small, large]: [[usize; 2]; 2], unit: usize| large[unit].saturating_sub(small[unit]);
        if (0..2).any(|unit| growth(costs, unit) > growth(reading, unit) / NOISE) {
            cliffs.push(format!("{case:?}: {costs:?}"));
        }
    }
    assert!(
        cliffs.is_empty(),
        "seed {seed}: requests and bytes grow, where a directory has {reading:?}:\n{}",
        cliffs.join("\n")
    );
}

#[test]
fn no_small_thing_makes_an_operation_grow_with_the_tree() {
    let first = number("FIRST_SEED", 0);
    for seed in first..first + number("SEEDS", 1) {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().start_paused(true).build();
        runtime.unwrap().block_on(Box::pin(search(seed)));
    }
}

mod long {
    braid_test_inputs::full_runs!(no_small_thing_makes_an_operation_grow_with_the_tree);
}
