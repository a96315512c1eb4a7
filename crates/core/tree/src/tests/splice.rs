use futures::executor::block_on;
use proptest::prelude::*;

use super::support::*;
use crate::{Bounds, Folded, Pool, TreeError, TreeFormat, insert_tree, splice};

fn insert(stored: &Stored, format: &TreeFormat, base: &Model, inserted: &Model) -> Option<Folded> {
    let (base, inserted) = (stored.build(format, base), stored.build(format, inserted));
    block_on(insert_tree(&stored.store, &Pool::inline(), format, base, inserted)).unwrap()
}

#[test]
fn overlapping_parts_are_refused() {
    let part = |from, until: Option<u32>| (Bounds { from: Some(path(from)), until: until.map(path) }, None);
    for parts in [
        [part(1, Some(5)), part(4, None)],
        [part(1, None), part(4, None)],
        [part(1, Some(2)), part(4, Some(3))],
    ] {
        let spliced = block_on(splice(&Stored::new().store, &Pool::inline(), &small_format(), None, &parts));
        assert!(matches!(spliced, Err(TreeError::Unordered { .. })), "{parts:?}");
    }
}

proptest! {
    #[test]
    fn splices_are_canonical(
        format in formats(), base in models(), other in models(), edits in edits(),
        mut cuts in prop::collection::vec(keys(), 0..8), sources in prop::collection::vec(0_usize..5, 8),
    ) {
        let (stored, models) = (Stored::new(), [Model::new(), applied(&base, &edits), other]);
        cuts.sort();
        let (mut expected, mut parts) = (base.clone(), Vec::new());
        for (index, source) in sources.into_iter().enumerate().take(cuts.len() + 1) {
            let Some(model) = models.get(source) else { continue };
            let bounds = Bounds { from: cuts[..index].last().cloned(), until: cuts.get(index).cloned() };
            let is_in = |key: &bytes::Bytes| bounds.from.as_ref() <= Some(key) && bounds.until.as_ref().is_none_or(|until| key < until);
            expected.retain(|key, _| !is_in(key));
            expected.extend(model.clone().into_iter().filter(|(key, _)| is_in(key)));
            parts.push((bounds, stored.build(&format, model)));
        }
        let base = stored.build(&format, &base);
        let tree = block_on(splice(&stored.store, &Pool::inline(), &format, base, &parts)).unwrap().tree;
        prop_assert_eq!(stored.scan(tree), records(&expected));
        prop_assert_eq!(tree, defined_tree(&format, &records(&expected)));
    }

    #[test]
    fn insertions_are_canonical(format in formats(), all in models(), ends in (keys(), keys())) {
        let span = ends.0.clone().min(ends.1.clone())..ends.0.max(ends.1);
        let (inserted, base) = all.clone().into_iter().partition(|(key, _)| span.contains(key));
        let stored = Stored::new();
        let tree = insert(&stored, &format, &base, &inserted).unwrap().tree;
        prop_assert_eq!(tree, defined_tree(&format, &records(&all)));
        prop_assert_eq!(stored.scan(tree), records(&all));
    }
}

#[test]
fn a_key_of_the_base_among_the_inserted_ones_is_refused() {
    let (stored, format) = (Stored::new(), small_format());
    let of = |numbers: &[u32]| {
        numbers.iter().map(|number| (path(*number), Item { content: 0, place: 0 })).collect()
    };
    for taken in [10, 15, 20] {
        assert_eq!(insert(&stored, &format, &of(&[1, taken, 30]), &of(&[10, 20])), None, "{taken}");
    }
}

#[test]
fn an_insertion_writes_only_where_the_trees_meet() {
    let (stored, format) = (Stored::new(), small_format());
    let (inserted, base) =
        numbered(6000).into_iter().partition(|(key, _)| (path(500)..path(5500)).contains(key));
    let summary = insert(&stored, &format, &base, &inserted).unwrap().summary;
    assert!(summary.ranges_taken > 300, "{summary:?}");
    assert!(summary.ranges_read <= 8 && summary.ranges_written <= 6, "{summary:?}");
}
