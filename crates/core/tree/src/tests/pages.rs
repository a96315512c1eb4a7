//! Tests of metaranges in levels. The properties in the other modules run on paged trees too.

use std::collections::{BTreeMap, HashSet};
use std::sync::Arc;

use braid_types::RangeId;
use futures::executor::block_on;
use parking_lot::Mutex;
use proptest::prelude::*;

use super::support::*;
use crate::descriptor::Child;
use crate::metarange::{Encoder, encode};
use crate::*;

const CHANGED: Option<Item> = Some(Item { content: 1, place: 0 });
const RANGES: u32 = 3000;

/// Returns a format with one record in a range, and about 16 descriptors in a page.
fn format() -> TreeFormat {
    let pages = Some(PageFormat { max_in_top: 32, min: 4, max: 64, break_one_in: 12 });
    TreeFormat { min_bytes: 1, max_bytes: 1, pages, ..small_format() }
}

/// Returns a tree with three levels of metarange files.
fn large() -> (Stored, TreeId) {
    let stored = Stored::new();
    let tree = stored.build(&format(), &numbered(RANGES));
    assert_eq!(MetarangeKind::of(&tree.unwrap()), MetarangeKind::Root(2));
    stored.counting.take();
    (stored, tree)
}

fn change(stored: &Stored, tree: TreeId, numbers: impl IntoIterator<Item = u32>) -> TreeId {
    stored.fold(&format(), tree, &numbers.into_iter().map(|number| (path(number), CHANGED)).collect()).tree
}

/// Returns the numbers of metarange files that were opened and written since the last call.
fn cost(stored: &Stored) -> (u64, u64) {
    let counts = stored.counting.take();
    (counts.metaranges_read, counts.metaranges_written)
}

fn files_below(stored: &Stored, file: TreeId) -> HashSet<FileId> {
    let opened = file.map(|id| block_on(stored.memory.metarange(&id)).unwrap()).unwrap_or_default();
    let with_its_own = |child: &Child| {
        files_below(stored, child.page().map(|page| page.id)).into_iter().chain([child.file()])
    };
    opened.children().iter().flat_map(with_its_own).collect()
}

fn faults(stored: &Stored, tree: TreeId) -> Vec<FileId> {
    let events = drain!(Check::new(Arc::clone(&stored.store), &Pool::inline(), tree)).into_iter();
    events
        .filter_map(|event| if let CheckEvent::Fault(fault) = event { Some(fault.file) } else { None })
        .collect()
}

#[test]
fn one_path_costs_one_file_of_each_level() {
    let (stored, base) = large();
    assert!(block_on(lookup(&*stored.store, base, &path(1500))).unwrap().is_some());
    assert_eq!(cost(&stored), (3, 0));
    let changed = change(&stored, base, [1500]);
    assert_eq!(cost(&stored), (5, 3), "each page is opened to find the range, and to replace it");
    assert_eq!(drain!(Diff::new(Arc::clone(&stored.store), &Pool::inline(), base, changed)).len(), 1);
    assert_eq!(cost(&stored), (6, 0));
    block_on(unshared_ranges(&*stored.store, base, changed)).unwrap();
    assert_eq!(cost(&stored), (6, 0));
}

#[test]
fn a_merge_reads_the_destination_only_where_the_source_has_changed() {
    let (stored, base) = large();
    let (dest, source) = (change(&stored, base, (0..RANGES).step_by(5)), change(&stored, base, [1501]));
    let expected = change(&stored, dest, [1501]);
    cost(&stored);
    let asked = Merge { base, dest, source, ..Merge::default() };
    let merged = block_on(merge(&stored.store, &Pool::inline(), &format(), &asked)).unwrap();
    assert!(matches!(merged, MergeResult::Merged(folded) if folded.tree == expected));
    assert_eq!(cost(&stored), (11, 3));
}

#[test]
fn the_pages_inside_an_interval_are_counted_and_dropped_unread() {
    let (stored, base) = large();
    let (from, until) = (path(300), path(2000));
    assert_eq!(block_on(usage_between(&*stored.store, base, &from, Some(&until))).unwrap().entries, 1700);
    assert!(cost(&stored).0 <= 5);
    let parts = [(Bounds { from: Some(from), until: Some(until) }, None)];
    let left = block_on(splice(&stored.store, &Pool::inline(), &format(), base, &parts)).unwrap();
    let (read, written) = cost(&stored);
    assert!(read <= 12 && written <= 5 && left.summary.ranges_read == 0, "{read} {written} {left:?}");
    assert_eq!(stored.scan(left.tree).len(), 1300);
}

#[test]
fn a_tree_gains_and_loses_levels_with_its_size() {
    let (stored, format) = (Stored::new(), TreeFormat { pages: Some(PageFormat::TINY), ..format() });
    let (mut tree, mut model, mut levels) = (None, Model::new(), Vec::new());
    for (step, item) in [(7, CHANGED), (11, None)] {
        for number in 0..40 {
            let edits = Edits::from([(path(number * step % 40), item)]);
            (tree, model) = (stored.fold(&format, tree, &edits).tree, applied(&model, &edits));
            assert_eq!(tree, defined_tree(&format, &records(&model)));
            levels.extend(tree.map(|tree| MetarangeKind::of(&tree).level()));
        }
    }
    assert!(levels.contains(&3) && levels.last() == Some(&0), "{levels:?}");
}

#[test]
fn the_ids_of_version_2_are_fixed_and_those_of_version_1_up_to_2048_ranges() {
    let write = |version, ranges| {
        let id = RangeId::from_bytes([7; 32]);
        let range = |number| RangeDescriptor {
            min_key: path(number),
            max_key: path(number),
            id,
            size: 9,
            count: 1,
            data_bytes: Some(5),
        };
        let (format, ranges) = (TreeFormat::version(version).unwrap(), (0..ranges).map(range).collect());
        block_on(write_tree(&Stored::new().store, &Pool::inline(), &format, ranges)).unwrap().unwrap()
    };
    assert_eq!(write(2, 2048), write(1, 2048));
    assert_eq!(
        [1, 2].map(|version| MetarangeKind::of(&write(version, 2049))),
        [MetarangeKind::Flat, MetarangeKind::Root(1)]
    );
    assert_eq!(
        FileId::from(write(2, 20_000)).key(),
        "_braid/pages/a98d8188b22961034252d61ff7ed4fbdd3d0f29d8db718e76f62726169643281"
    );
}

#[test]
fn the_first_change_pages_a_flat_tree() {
    let (stored, paged) = large();
    let flat = stored.build(&TreeFormat { pages: None, ..format() }, &numbered(RANGES));
    assert_eq!(drain!(Diff::new(Arc::clone(&stored.store), &Pool::inline(), flat, paged)), []);
    assert_eq!(change(&stored, flat, []), flat);
    assert_eq!(change(&stored, flat, [7]), change(&stored, paged, [7]));
}

#[test]
fn a_flat_copy_gives_back_its_own_tree_and_no_other() {
    let ((stored, tree), pool, elsewhere) = (large(), Pool::inline(), Stored::new());
    let copy = block_on(flatten(&*stored.store, &pool, &format(), tree.unwrap())).unwrap();
    assert_eq!(copy, encode(&stored.flat(tree).ranges(), format().table).1);
    let restore =
        |tree: TreeId| block_on(unflatten(&elsewhere.store, &pool, &format(), tree.unwrap(), copy.clone()));
    restore(tree).unwrap();
    assert_eq!(elsewhere.flat(tree), stored.flat(tree));
    assert!(matches!(restore(change(&stored, tree, [7])), Err(TreeError::Corrupt { .. })));
}

#[test]
fn a_page_that_is_missing_or_not_as_described_is_an_error_and_a_fault() {
    let (stored, tree) = large();
    let children = block_on(open_tree(&*stored.store, tree)).unwrap().children().to_vec();
    let (page, other) = (children[1].page().unwrap(), children[2].file());
    let assert_damaged = |tree| {
        assert!(stored.try_scan(tree).is_err());
        assert!(block_on(lookup(&*stored.store, tree, &page.min_key)).is_err());
        assert!(stored.try_fold(&format(), tree, &[(page.min_key.clone(), None)].into()).is_err());
        assert!(block_on(ranges_within(&*stored.store, tree, Bounds::default())).is_err());
        assert_eq!(faults(&stored, tree), [page.id.into()]);
    };
    let mut wrong = page.clone();
    wrong.totals.ranges -= 1;
    let encoder = || Encoder::new(format().table).with(&[Child::Page(wrong.clone())]);
    let (root, file) = encoder().finish(MetarangeKind::Root(2), &BTreeMap::new());
    stored.memory.set_file(root, file);
    assert_damaged(Some(root));
    let (too_high, file) = encoder().finish(MetarangeKind::Root(3), &BTreeMap::new());
    assert!(Metarange::decode(&too_high, file).is_err());
    assert!(block_on(open_tree(&*stored.store, Some(page.id))).is_err(), "a page is no tree");
    stored.memory.set_file(page.id, stored.memory.file(other).unwrap());
    assert_damaged(tree);
    stored.memory.remove_file(page.id);
    assert_damaged(tree);
}

#[test]
fn a_check_of_a_second_tree_passes_the_pages_of_the_first() {
    let ((stored, base), seen) = (large(), Arc::new(Mutex::new(HashSet::new())));
    let read = [base, change(&stored, base, [1500])].map(|tree| {
        let (seen, check) = (Arc::clone(&seen), Check::new(Arc::clone(&stored.store), &Pool::inline(), tree));
        drain!(check.only(|_| false).only_pages(move |page| seen.lock().insert(page.clone()))).len()
    });
    assert_eq!(read, [files_below(&stored, base).len() + 1 - RANGES as usize, 3]);
}

proptest! {
    #[test]
    fn unshared_files_are_those_that_the_other_tree_lacks(
        formats in prop::collection::vec(formats(), 1..3), base in models(), edits in edits(),
    ) {
        let stored = Stored::new();
        let right = stored.build(&formats[0], &base);
        let left = stored.fold(formats.last().unwrap(), right, &edits).tree;
        let mut unshared = block_on(Unshared::open(&*stored.store, left, right)).unwrap();
        let mut found: HashSet<_> = unshared.left_files().collect();
        while block_on(unshared.descend(&*stored.store)).unwrap() {
            found.extend(unshared.left_files());
        }
        prop_assert_eq!(found, &files_below(&stored, left) - &files_below(&stored, right));
        prop_assert_eq!(faults(&stored, left), []);
    }
}
