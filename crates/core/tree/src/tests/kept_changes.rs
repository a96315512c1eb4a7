//! A store that keeps changes and fetches ahead changes no result.

use std::collections::HashMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use braid_boxed::boxed;
use braid_sstable::Table;
use braid_types::{MetarangeId, RangeId};
use bytes::Bytes;
use futures::executor::block_on;
use parking_lot::Mutex;
use proptest::prelude::*;

use super::support::*;
use crate::merge::merge_within;
use crate::testing::Counts;
use crate::{
    Diff, DirectoryDiff, DirectoryQuery, Fetch, FileId, KeptChanges, Merge, Metarange, Passes, Pool,
    RangeDescriptor, RangeStore, TreeError, TreeId,
};

/// Keeps changes up to a size, and answers fetches by the bits of a number.
struct Keeping {
    inner: Arc<dyn RangeStore>,
    most_bytes: u64,
    kept: Mutex<HashMap<[MetarangeId; 2], Arc<KeptChanges>>>,
    answers: AtomicU64,
}

#[boxed]
impl RangeStore for Keeping {
    async fn range(&self, id: &RangeId) -> Result<Table, TreeError> {
        self.inner.range(id).await
    }

    async fn metarange(&self, id: &MetarangeId) -> Result<Arc<Metarange>, TreeError> {
        self.inner.metarange(id).await
    }

    fn fetch_ahead(&self, _: &RangeDescriptor, _: Passes) -> Fetch {
        let answers = self.answers.load(Ordering::Relaxed);
        self.answers.store(answers.rotate_right(3), Ordering::Relaxed);
        match answers % 8 {
            0 => Fetch::Refused,
            1 | 2 => Fetch::Needless,
            _ => Fetch::Begun(Arc::new(())),
        }
    }

    fn most_kept_bytes(&self) -> u64 {
        self.most_bytes
    }

    fn keep_changes(&self, trees: [MetarangeId; 2], changes: KeptChanges) {
        assert!(changes.memory_bytes() as u64 <= self.most_bytes);
        self.kept.lock().insert(trees, Arc::new(changes));
    }

    fn kept_changes(&self, trees: [MetarangeId; 2]) -> Option<Arc<KeptChanges>> {
        self.kept.lock().get(&trees).cloned()
    }

    async fn file(&self, file: FileId) -> Result<Bytes, TreeError> {
        self.inner.file(file).await
    }

    async fn put_range(&self, id: &RangeId, file: Bytes) -> Result<(), TreeError> {
        self.inner.put_range(id, file).await
    }

    async fn put_metarange(
        &self,
        id: &MetarangeId,
        file: Bytes,
        decoded: Arc<Metarange>,
    ) -> Result<(), TreeError> {
        self.inner.put_metarange(id, file, decoded).await
    }
}

/// Returns the files of `plain` behind a [`Keeping`] store.
fn keeping(plain: &Stored, most_bytes: u64, answers: u64) -> Stored {
    let store = Keeping {
        inner: Arc::clone(&plain.store),
        most_bytes,
        kept: Mutex::default(),
        answers: answers.into(),
    };
    Stored {
        memory: Arc::clone(&plain.memory),
        counting: Arc::clone(&plain.counting),
        store: Arc::new(store),
    }
}

type NewDiff = fn(Arc<dyn RangeStore>, &Pool, TreeId, TreeId) -> Diff;

proptest! {
    #[test]
    fn diffs_after_a_fold_are_those_of_its_trees(
        formats in (formats(), formats()), model in models(), edits in edits(), pool in pools(), limits in limits(),
        most_bytes in prop_oneof![3 => Just(u64::MAX), 1 => 0_u64..2000], answers: u64,
        prefix in prop_oneof![Just(Bytes::new()), keys().prop_map(|key| key.slice(..1))],
        after in prop::option::of(keys()), delimiter in prop::sample::select(vec!["", "/", "1"]),
        seeks in prop::collection::vec(keys(), 0..4),
    ) {
        let plain = Stored::new();
        let kept = keeping(&plain, most_bytes, answers);
        let left = plain.build(&formats.0, &model);
        let right = kept.fold_within(limits, &pool, &formats.1, left, &edits).tree;
        prop_assert_eq!(right, plain.fold_within(limits, &pool, &formats.1, left, &edits).tree);
        for new in [Diff::new as NewDiff, Diff::with_relocations, Diff::of_relocations] {
            let [found, expected] = [&kept, &plain].map(|stored| {
                let mut diff = new(Arc::clone(&stored.store), &pool, left, right).within(limits).under(&prefix);
                let mut found = vec![block_on(diff.next()).unwrap()];
                for key in &seeks {
                    diff.seek(key);
                    found.push(block_on(diff.next()).unwrap());
                }
                (found, drain!(diff))
            });
            prop_assert_eq!(found, expected);
        }
        let query = DirectoryQuery { prefix, delimiter: delimiter.into(), after };
        let [found, expected] = [&kept, &plain]
            .map(|stored| drain!(DirectoryDiff::new(Arc::clone(&stored.store), &pool, left, right, &query).within(limits)));
        prop_assert_eq!(found, expected);
    }

    #[test]
    fn a_merge_does_not_depend_on_what_is_fetched_ahead(
        format in formats(), model in models(), edits in [edits(), edits()], pool in pools(), limits in limits(), answers: u64,
    ) {
        let plain = Stored::new();
        let base = plain.build(&format, &model);
        let [dest, source] = edits.map(|edits| plain.fold(&format, base, &edits).tree);
        let merge = Merge { base, dest, source, ..Merge::default() };
        let [found, expected] = [&keeping(&plain, 0, answers), &plain]
            .map(|stored| block_on(merge_within(limits, &stored.store, &pool, &format, &merge)).unwrap());
        prop_assert_eq!(found, expected);
    }
}

#[test]
fn a_diff_of_many_kept_changes_reads_nothing() {
    let stored = keeping(&Stored::new(), u64::MAX, u64::MAX);
    let left = stored.build(&small_format(), &numbered(2000));
    let edit = |number| (path(number), Some(Item { content: u8::from(number % 4 == 0), place: 1 }));
    let right = stored.fold(&small_format(), left, &(0..2000).map(edit).collect()).tree;
    stored.counting.take();
    let store = || Arc::clone(&stored.store);
    assert_eq!(drain!(Diff::new(store(), &Pool::inline(), left, right)).len(), 500);
    assert_eq!(drain!(Diff::of_relocations(store(), &Pool::inline(), left, right)).len(), 1500);
    let query = DirectoryQuery { delimiter: "/".into(), ..DirectoryQuery::default() };
    assert_eq!(drain!(DirectoryDiff::new(store(), &Pool::inline(), left, right, &query)).len(), 1);
    assert_eq!(stored.counting.take(), Counts::default());
}
