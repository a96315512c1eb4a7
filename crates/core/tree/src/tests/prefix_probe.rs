//! Tests of the search for many prefixes.

use bytes::Bytes;
use futures::executor::block_on;
use proptest::collection::vec;
use proptest::prelude::*;

use super::support::*;
use crate::{TreeFormat, has_prefixes};

proptest! {
    #[test]
    fn a_tree_has_the_prefixes_of_its_map(format in formats(), model in models(), asked in vec((keys(), 0_usize..6), 0..60)) {
        let stored = Stored::new();
        let tree = stored.build(&format, &model);
        let mut prefixes: Vec<_> = asked.iter().map(|(key, length)| key.slice(..key.len().min(*length))).collect();
        prefixes.sort();
        let expected: Vec<_> = prefixes.iter().map(|prefix| model.keys().any(|key| key.starts_with(prefix))).collect();
        prop_assert_eq!(block_on(has_prefixes(&*stored.store, tree, &prefixes)).unwrap(), expected);
    }
}

#[test]
fn prefixes_share_the_reads_of_their_index_and_their_block() {
    let stored = Stored::new();
    let tree = stored.build(&TreeFormat::version(1).unwrap(), &numbered(100));
    let prefixes: Vec<Bytes> = (0..99).map(|number| format!("path/{number:06}/").into()).collect();
    stored.counting.take();
    assert_eq!(block_on(has_prefixes(&*stored.store, tree, &prefixes)).unwrap(), [false; 99]);
    let counts = stored.counting.take();
    assert_eq!(
        (counts.metaranges_read, counts.indexes_read, counts.block_reads, counts.ranges_read),
        (1, 1, 1, 0)
    );
}
