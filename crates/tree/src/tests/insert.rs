use futures::executor::block_on;
use proptest::prelude::*;

use super::support::*;
use crate::{Folded, Pool, TreeFormat, insert_tree};

fn insert(stored: &Stored, format: &TreeFormat, base: &Model, inserted: &Model) -> Option<Folded> {
    let (base, inserted) = (stored.build(format, base), stored.build(format, inserted));
    block_on(insert_tree(&stored.store, &Pool::inline(), format, base, inserted)).unwrap()
}

proptest! {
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
