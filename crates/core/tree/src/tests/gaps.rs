//! Tests of ranges that span many ranges of another tree.

use std::sync::Arc;

use braid_test_inputs::short_or_full;
use bytes::Bytes;
use futures::executor::block_on;
use proptest::prelude::*;
use proptest::strategy::ValueTree;
use proptest::test_runner::TestRunner;

use super::support::*;
use super::three::{Three, with_directories};
use crate::limits::Limits;
use crate::merge::merge_within;
use crate::{
    Changed, Diff, DirectoryDiff, DirectoryQuery, Merge, MergeResult, PageFormat, Pool, Spanning,
    Strategy as MergeStrategy, TreeFormat, merge_cuts,
};

/// The most ranges that may be opened or written at the edges of a directory that has about 250.
const AT_EDGES: u64 = 30;

/// The versions of the directory `m/`. The two that have files share no path, and their ranges end at different ones.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Directory {
    Absent,
    Even,
    Odd,
}

fn model(directory: Directory, neighbours: &[&'static str]) -> Model {
    let numbers = match directory {
        Directory::Absent => 0..0,
        Directory::Even => 0..6000,
        Directory::Odd => 1..6000,
    };
    let files = numbers.step_by(2).map(|number| Bytes::from(format!("m/{number:05}")));
    let around = ["a/x", "z/x"].iter().chain(neighbours).map(|path| Bytes::from(*path));
    files.chain(around).map(|key| (key, Item { content: 0, place: 0 })).collect()
}

#[test]
fn a_directory_that_needs_no_comparison_is_not_read_whatever_stands_next_to_it() {
    use Directory::{Absent, Even, Odd};
    let paged = Some(PageFormat { max_in_top: 8, min: 4, max: 16, break_one_in: 4 });
    let small = Limits { units: 3, first_bytes: 1000, most_bytes: 3000 };
    let pool = Pool::inline();
    for (pages, limits) in [(None, small), (paged, Limits::of_fold(&pool))] {
        let (stored, format) = (Stored::new(), TreeFormat { pages, ..small_format() });
        let sides: [&[_]; 3] = [&[], &["a/y", "z/a"], &["l", "n"]];
        let plain = [Absent, Even, Odd].map(|directory| stored.build(&format, &model(directory, &[])));
        let tree = |directory: Directory, neighbours: &[&'static str]| {
            let puts =
                neighbours.iter().map(|path| (Bytes::from(*path), Some(Item { content: 0, place: 0 })));
            stored.fold(&format, plain[directory as usize], &puts.collect()).tree
        };
        for (old, new) in [(Absent, Even), (Even, Absent), (Even, Odd)] {
            for (ours, theirs) in [(old, new), (new, old), (new, new)] {
                let case = format!("{old:?} to {ours:?} and {theirs:?}, {pages:?}");
                let (base, dest, source) =
                    (tree(old, sides[0]), tree(ours, sides[1]), tree(theirs, sides[2]));
                let (merge, wanted) =
                    (Merge { base, dest, source, ..Merge::default() }, tree(new, &sides.concat()));
                stored.counting.take();
                let merged = block_on(merge_within(limits, &stored.store, &pool, &format, &merge)).unwrap();
                assert!(matches!(merged, MergeResult::Merged(folded) if folded.tree == wanted), "{case}");
                let counts = stored.counting.take();
                assert!(counts.ranges_read.max(counts.ranges_written) <= AT_EDGES, "{case}: {counts:?}");

                assert!(drain!(stored.conflicts(base, dest, source).within(limits)).is_empty());
                assert_eq!(block_on(merge_cuts(&stored.store, &pool, &merge, 4, 20_000)), Ok(Vec::new()));
                assert!(stored.counting.take().ranges_read <= AT_EDGES, "{case}");
            }
        }
    }
}

#[test]
fn diffs_that_need_no_paths_of_a_directory_do_not_read_it() {
    let (stored, format, pool) = (Stored::new(), small_format(), Pool::inline());
    let [base, dest, source] =
        [(Directory::Absent, &[][..]), (Directory::Absent, &["n"]), (Directory::Even, &[])]
            .map(|(directory, neighbours)| stored.build(&format, &model(directory, neighbours)));
    let (store, query) =
        (&stored.store, DirectoryQuery { delimiter: "/".into(), ..DirectoryQuery::default() });
    stored.counting.take();
    for dest in [base, dest] {
        let items = drain!(DirectoryDiff::of_merge(Arc::clone(store), &pool, base, dest, source, &query));
        assert!(matches!(&items[..], [Changed::CommonPrefix(changes)] if changes.added == 3000), "{items:?}");
        assert!(drain!(Diff::of_relocations(Arc::clone(store), &pool, source, dest)).is_empty());
        assert!(stored.counting.take().ranges_read <= AT_EDGES);
    }
}

/// Returns the number of gaps in the ranges of the three trees, and checks that the parts between them have all keys.
fn count_gaps(stored: &Stored, merge: &Merge, three: &Three) -> usize {
    let trees = [merge.base, merge.dest, merge.source].map(|tree| stored.flat(tree));
    let lists = trees.each_ref().map(|tree| tree.ranges());
    let mut gaps = 0;
    for (ranges, model) in lists.iter().zip([&three.base, &three.dest, &three.source]) {
        for range in ranges {
            let Some(spanning) = Spanning::of(range, &lists.each_ref().map(Vec::as_slice)) else { continue };
            let parts = block_on(spanning.split(&*stored.store, &Pool::inline())).unwrap();
            let keys = parts.iter().map(|(first, last)| model.range(first.clone()..=last.clone()).count());
            assert_eq!(keys.sum::<usize>() as u64, range.count);
            assert!(parts.iter().all(|(first, last)| model.contains_key(first) && model.contains_key(last)));
            gaps += parts.len() - 1;
        }
    }
    gaps
}

#[test]
fn merges_around_gaps_give_the_defined_tree() {
    let (mut runner, cases) = (TestRunner::deterministic(), short_or_full(60, 1500));
    let mut with_gaps = 0;
    for _ in 0..cases {
        let (format, three, limits) =
            (formats(), with_directories(), limits()).new_tree(&mut runner).unwrap().current();
        let (stored, strategy) = (Stored::new(), MergeStrategy::SourceWins);
        let merge = Merge { strategy, ..three.stored(&stored, &format) };
        with_gaps += usize::from(count_gaps(&stored, &merge, &three) > 0);
        let wanted = defined_tree(&format, &records(&three.merged(strategy, &[].into()).unwrap()));
        for limits in [limits, Limits::of_fold(&Pool::inline())] {
            let merged = block_on(merge_within(limits, &stored.store, &Pool::inline(), &format, &merge));
            assert!(
                matches!(merged, Ok(MergeResult::Merged(folded)) if folded.tree == wanted),
                "{format:?} {limits:?} {three:?}"
            );
        }
    }
    assert!(3 * with_gaps > cases, "only {with_gaps} of {cases} cases have a gap");
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]

    #[test]
    fn merges_around_the_gaps_of_foreign_ranges_keep_all_records(
        theirs in formats(), ours in formats(), three in with_directories(), limits in limits(),
    ) {
        let (stored, strategy) = (Stored::new(), MergeStrategy::SourceWins);
        let merge = Merge { strategy, ..three.stored(&stored, &TreeFormat { pages: ours.pages, ..theirs }) };
        let merged = block_on(merge_within(limits, &stored.store, &Pool::inline(), &ours, &merge)).unwrap();
        let MergeResult::Merged(folded) = merged else { panic!("{merged:?}") };
        prop_assert_eq!(stored.scan(folded.tree), records(&three.merged(strategy, &[].into()).unwrap()));
    }
}

mod long {
    braid_test_inputs::full_runs!(merges_around_gaps_give_the_defined_tree);
}
