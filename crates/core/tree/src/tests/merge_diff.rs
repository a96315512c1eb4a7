//! Tests that a merge diff matches the result of the merge.

use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::Relaxed;

use futures::executor::block_on;
use futures::future::{BoxFuture, FutureExt};
use proptest::prelude::*;

use super::directory_diff::queries;
use super::support::*;
use super::three::{Three, threes};
use crate::{
    Bounds, Changed, DiffParts, Difference, DirectoryDiff, DirectoryQuery, Merge, MergeLookup, MergeResult,
    Pool, RangeStore, RollUp, TreeId, decode_items, diff_part, encode_items, merge,
};

/// Returns the changes that a merge makes, path by path.
fn announced(three: &Three) -> Vec<Difference> {
    let keys = three.keys().into_iter().filter(|key| three.is_step(key));
    let difference = |key| {
        let side = |model: &Model| model.get(&key).map(|item| record(&key, *item));
        let difference = Difference::between(side(&three.dest), side(&three.source))?;
        Some(Difference { conflict: three.is_conflict(&key), ..difference })
    };
    keys.filter_map(difference).collect()
}

fn diff(stored: &Stored, pool: &Pool, task: &Merge, query: &DirectoryQuery) -> DirectoryDiff {
    DirectoryDiff::of_merge(Arc::clone(&stored.store), pool, task.base, task.dest, task.source, query)
}

/// A simulated remote process that finds items, and loses some results.
struct Elsewhere {
    store: Arc<dyn RangeStore>,
    trees: [TreeId; 3],
    query: DirectoryQuery,
    asked: Arc<AtomicUsize>,
    one_fails_in: usize,
}

impl DiffParts for Elsewhere {
    fn at_once(&self) -> usize {
        3
    }

    fn least_bytes(&self) -> u64 {
        0
    }

    fn items(&self, bounds: Bounds) -> BoxFuture<'static, Option<Vec<Changed>>> {
        let (store, trees, query) = (Arc::clone(&self.store), self.trees, self.query.clone());
        let is_lost = self.asked.fetch_add(1, Relaxed) % self.one_fails_in == self.one_fails_in - 1;
        async move {
            let items = diff_part(store, &Pool::inline(), trees, &query, bounds).await.unwrap();
            (!is_lost).then(|| decode_items(encode_items(items)).unwrap())
        }
        .boxed()
    }
}

proptest! {
    #[test]
    fn items_of_a_merge_are_those_of_the_maps(
        format in formats(), three in threes(), query in queries(), pool in pools(), limits in limits(),
        page in prop::option::of(0..6_usize),
    ) {
        let stored = Stored::new();
        let task = three.stored(&stored, &format);
        let mut rolled = RollUp::new(&query);
        let in_prefix = announced(&three).into_iter().filter(|found| found.key.starts_with(&query.prefix));
        let mut wanted: Vec<_> = in_prefix.flat_map(|difference| rolled.add(difference)).flatten().collect();
        wanted.extend(rolled.finish());
        wanted.retain(|item| query.after.as_ref().is_none_or(|after| item.name() > after));
        let mut diff = diff(&stored, &pool, &task, &query).within(limits);
        page.into_iter().for_each(|items| diff.expect(items));
        prop_assert_eq!(drain!(diff), wanted);
    }

    #[test]
    fn items_are_the_same_whoever_finds_them(
        format in formats(),
        three in threes(),
        is_plain in any::<bool>(),
        query in queries(),
        limits in limits(),
        one_fails_in in 1..4_usize,
    ) {
        let (stored, pool) = (Stored::new(), Pool::inline());
        let mut task = three.stored(&stored, &format);
        if is_plain {
            task.base = task.dest;
        }
        let asked = Arc::new(AtomicUsize::new(0));
        let elsewhere = Elsewhere {
            store: Arc::clone(&stored.store),
            trees: [task.base, task.dest, task.source],
            query: query.clone(),
            asked: Arc::clone(&asked),
            one_fails_in,
        };
        let alone = drain!(diff(&stored, &pool, &task, &query).within(limits));
        let in_parts = diff(&stored, &pool, &task, &query).in_parts(&(Arc::new(elsewhere) as _)).within(limits);
        prop_assert_eq!(&drain!(in_parts), &alone);
        prop_assert!(asked.load(Relaxed) > 0 || alone.iter().all(|item| matches!(item, Changed::CommonPrefix(_))));
    }

    #[test]
    fn a_merge_does_what_its_diff_announced(format in formats(), three in threes()) {
        let (stored, pool) = (Stored::new(), Pool::inline());
        let task = three.stored(&stored, &format);
        let items = drain!(diff(&stored, &pool, &task, &DirectoryQuery::default()));
        let announced: Vec<_> = items
            .into_iter()
            .map(|item| match item {
                Changed::Path(difference) => difference,
                Changed::CommonPrefix(changes) => panic!("{changes:?} without a delimiter"),
            })
            .collect();
        match block_on(merge(&stored.store, &pool, &format, &task)).unwrap() {
            MergeResult::Conflicts(conflicts) => {
                let keys = announced.iter().filter(|found| found.conflict).map(|found| &found.key);
                prop_assert!(keys.eq(conflicts.iter().map(|conflict| &conflict.key)));
            }
            MergeResult::Merged(folded) => {
                let done = drain!(crate::Diff::new(Arc::clone(&stored.store), &pool, task.dest, folded.tree));
                let content = |found: &Difference| {
                    let side = |side: &Option<crate::Record>| side.as_ref().map(|side| side.identity().to_vec());
                    (found.key.clone(), found.kind, found.conflict, side(&found.left), side(&found.right))
                };
                prop_assert!(announced.iter().map(content).eq(done.iter().map(content)));
            }
        }
    }

    #[test]
    fn single_paths_are_looked_up_alike(format in formats(), three in threes()) {
        let stored = Stored::new();
        let task = three.stored(&stored, &format);
        let mut lookup = MergeLookup::new(&stored.store, task.base, task.dest);
        let mut found = Vec::new();
        for key in three.keys() {
            let source = three.source.get(&key).map(|item| record(&key, *item));
            found.extend(block_on(lookup.difference(&key, source)).unwrap());
        }
        prop_assert_eq!(found, announced(&three));
    }
}

#[test]
fn what_only_the_destination_changed_or_both_alike_is_not_read() {
    let (stored, format) = (Stored::new(), small_format());
    let edit = |number| (path(number), Some(Item { content: 9, place: 0 }));
    let base = stored.build(&format, &numbered(2000));
    let both = stored.fold(&format, base, &(0..500).map(edit).collect()).tree;
    let dest = stored.fold(&format, both, &(1000..1500).map(edit).collect()).tree;
    let source = stored.fold(&format, both, &[edit(1900)].into()).tree;
    stored.counting.take();
    let task = Merge { base, dest, source, ..Merge::default() };
    let found = drain!(diff(&stored, &Pool::inline(), &task, &DirectoryQuery::default()));
    assert_eq!(found.len(), 1);
    let read = stored.counting.take().ranges_read;
    assert!(read <= 6, "{read} ranges were read for one difference");
}
