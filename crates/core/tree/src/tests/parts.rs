use std::iter;

use bytes::Bytes;
use futures::executor::block_on;
use futures::future::FutureExt;
use futures::stream;
use proptest::collection::btree_set;
use proptest::prelude::*;

use super::support::*;
use super::three::threes;
use crate::limits::Limits;
use crate::merge::merge_within;
use crate::parts::{fold_part_within, merge_part_within};
use crate::testing::Counts;
use crate::{
    Bounds, Folded, Merge, MergeResult, Part, PartJob, Pool, Strategy as MergeStrategy, TreeFormat, TreeId,
    assemble, merge_cuts,
};

/// Returns bounds that together cover all keys, split at `cuts`.
fn between(cuts: impl IntoIterator<Item = Bytes>) -> Vec<Bounds> {
    let cuts: Vec<Option<Bytes>> = iter::once(None).chain(cuts.into_iter().map(Some)).chain([None]).collect();
    cuts.windows(2).map(|pair| Bounds { from: pair[0].clone(), until: pair[1].clone() }).collect()
}

/// Returns a part as another process would receive it.
fn sent(format: &TreeFormat, part: Part) -> PartJob {
    let part = Part::decode(part.encode().unwrap(), format);
    async move { part }.boxed()
}

impl Stored {
    fn fold_in_parts(
        &self,
        limits: Limits,
        (pool, format): (&Pool, &TreeFormat),
        base: TreeId,
        edits: &Edits,
        cuts: impl IntoIterator<Item = Bytes>,
    ) -> Folded {
        let parts = between(cuts).into_iter().map(|bounds| {
            let is_within = |key: &Bytes| {
                bounds.from.as_ref().is_none_or(|from| key >= from)
                    && bounds.until.as_ref().is_none_or(|until| key < until)
            };
            let within =
                edits.iter().filter(|(key, _)| is_within(key)).map(|(key, item)| (key.clone(), *item));
            let within: Edits = within.collect();
            let changes = stream::iter(changes(&within).map(Ok));
            let part = fold_part_within(limits, &self.store, pool, format, (base, bounds), changes);
            sent(format, block_on(part).unwrap())
        });
        match block_on(assemble(&self.store, pool, format, base, parts.collect())).unwrap() {
            MergeResult::Merged(folded) => folded,
            MergeResult::Conflicts(conflicts) => panic!("{conflicts:?}"),
        }
    }
}

proptest! {
    #[test]
    fn a_tree_made_of_parts_is_the_tree_that_is_made_at_once(
        theirs in formats(),
        ours in formats(),
        is_foreign in any::<bool>(),
        (base, edits) in (models(), edits()),
        cuts in btree_set(keys(), 0..6),
        pool in pools(),
        limits in limits(),
    ) {
        let stored = Stored::new();
        let theirs = TreeFormat { pages: ours.pages, ..theirs };
        let tree = stored.build(if is_foreign { &theirs } else { &ours }, &base);
        let whole = stored.fold(&ours, tree, &edits);
        let folded = stored.fold_in_parts(limits, (&pool, &ours), tree, &edits, cuts);
        prop_assert_eq!(stored.scan(folded.tree), stored.scan(whole.tree));
        let old = stored.flat(tree);
        let is_before_a_range = |key: &Bytes| old.ranges().get(old.position(key)).is_some_and(|next| *key < next.min_key);
        if !is_foreign || !edits.iter().any(|(key, item)| item.is_some() && is_before_a_range(key)) {
            prop_assert_eq!(folded.tree, whole.tree);
        }
        prop_assert_eq!(folded.summary.added, whole.summary.added);
        prop_assert_eq!(folded.summary.changed, whole.summary.changed);
        prop_assert_eq!(folded.summary.removed, whole.summary.removed);
    }

    #[test]
    fn a_merge_made_of_parts_is_the_merge_that_is_made_at_once(
        format in formats(),
        three in threes(),
        strategy in prop::sample::select(vec![MergeStrategy::Refuse, MergeStrategy::SourceWins]),
        cuts in btree_set(keys(), 0..6),
        pool in pools(),
        limits in limits(),
    ) {
        let stored = Stored::new();
        let merge = Merge { strategy, ..three.stored(&stored, &format) };
        let whole = block_on(merge_within(limits, &stored.store, &pool, &format, &merge)).unwrap();
        let parts = between(cuts).into_iter().map(|bounds| {
            let part = merge_part_within(limits, &stored.store, &pool, &format, (&merge, bounds));
            sent(&format, block_on(part).unwrap())
        });
        let merged = block_on(assemble(&stored.store, &pool, &format, merge.dest, parts.collect())).unwrap();
        match (merged, whole) {
            (MergeResult::Merged(merged), MergeResult::Merged(whole)) => {
                prop_assert_eq!(stored.scan(merged.tree), stored.scan(whole.tree));
                prop_assert_eq!(merged.tree, whole.tree);
            }
            (merged, whole) => prop_assert_eq!(merged, whole),
        }
    }
}

#[test]
fn a_merge_that_is_decided_by_ids_is_not_cut_and_reads_nothing() {
    let (stored, format) = (Stored::new(), small_format());
    let [a, b] = [100, 200].map(|count| stored.build(&format, &numbered(count)));
    stored.counting.take();
    for (base, dest, source) in [(a, a, b), (a, b, a), (a, b, b)] {
        let merge = Merge { base, dest, source, ..Merge::default() };
        assert_eq!(block_on(merge_cuts(&stored.store, &Pool::inline(), &merge, 4, 1)), Ok(Vec::new()));
    }
    assert_eq!(stored.counting.take(), Counts::default());
}

#[test]
fn parts_read_and_write_hardly_more_than_a_fold_at_once() {
    let (stored, format) = (Stored::new(), small_format());
    let tree = stored.build(&format, &numbered(1000));
    let edits: Edits = (0..1000)
        .step_by(3)
        .map(|key| (Bytes::from(format!("{key:04}x")), Some(Item { content: 5, place: 0 })))
        .collect();
    let whole = stored.fold(&format, tree, &edits);
    let cuts = ["0250", "0500", "0750"].map(Bytes::from);
    let pool = Pool::inline();
    let folded = stored.fold_in_parts(Limits::of_fold(&pool), (&pool, &format), tree, &edits, cuts);
    assert_eq!(folded.tree, whole.tree);
    let (folded, whole) = (folded.summary, whole.summary);
    assert!(folded.ranges_read <= whole.ranges_read + 3 * 4, "{folded:?} {whole:?}");
    assert!(folded.ranges_written <= whole.ranges_written + 3 * 4, "{folded:?} {whole:?}");
}
