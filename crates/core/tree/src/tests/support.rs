//! Maps that model trees, and strategies that generate them.

use std::collections::BTreeMap;
use std::iter;
use std::sync::{Arc, LazyLock};

use braid_sstable::{BlockEnds, Compression, WriterOptions};
use braid_types::{AddressType, ChecksumSource, Entry, Time};
use bytes::Bytes;
use futures::executor::block_on;
use futures::stream;
use proptest::collection::{btree_map, vec};
use proptest::prelude::*;

use crate::descriptor::Child;
use crate::fold::fold_within;
use crate::limits::Limits;
use crate::metarange::Encoder;
use crate::range_builder::RangeBuilder;
use crate::testing::{CountingRangeStore, MemoryRangeStore};
use crate::{
    Bounds, Change, Conflicts, Cursor, Folded, Metarange, MetarangeKind, PageFormat, Pool, RangeStore,
    Record, TreeCursor, TreeError, TreeFormat, TreeId, build, fold, ranges_within,
};

/// The value of a path: content, and a location that is not part of its identity.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Item {
    pub(crate) content: u8,
    pub(crate) place: u8,
}

/// A tree as a plain map.
pub(crate) type Model = BTreeMap<Bytes, Item>;

/// Changes as a plain map; `None` deletes.
pub(crate) type Edits = BTreeMap<Bytes, Option<Item>>;

pub(crate) fn record(key: &Bytes, item: Item) -> Record {
    let entry = Entry {
        address: format!("data/{}", item.place),
        address_type: AddressType::Relative,
        size: u64::from(item.content) * 1000 + 1,
        checksum: format!("{}", item.content),
        checksum_source: ChecksumSource::Unknown,
        content_type: String::new(),
        metadata: BTreeMap::new(),
        mtime: Time::from_seconds(i64::from(item.place)),
    };
    Record::new(key.clone(), &entry)
}

pub(crate) fn records(model: &Model) -> Vec<Record> {
    model.iter().map(|(key, item)| record(key, *item)).collect()
}

pub(crate) fn changes(edits: &Edits) -> impl Iterator<Item = Change> {
    edits
        .iter()
        .map(|(key, item)| Change { key: key.clone(), value: item.map(|item| record(key, item).value) })
}

/// Returns the map after the edits.
pub(crate) fn applied(base: &Model, edits: &Edits) -> Model {
    let mut result = base.clone();
    for (key, item) in edits {
        match item {
            None => drop(result.remove(key)),
            Some(item) => drop(result.insert(key.clone(), *item)),
        }
    }
    result
}

/// An in-memory store wrapped in a counting store.
pub(crate) struct Stored {
    pub(crate) memory: Arc<MemoryRangeStore>,
    pub(crate) counting: Arc<CountingRangeStore>,
    pub(crate) store: Arc<dyn RangeStore>,
}

impl Stored {
    pub(crate) fn new() -> Self {
        let memory = Arc::new(MemoryRangeStore::new());
        let counting = Arc::new(CountingRangeStore::new(Arc::clone(&memory) as Arc<dyn RangeStore>));
        Self { memory, store: Arc::clone(&counting) as Arc<dyn RangeStore>, counting }
    }

    pub(crate) fn build(&self, format: &TreeFormat, model: &Model) -> TreeId {
        self.build_records(format, records(model))
    }

    pub(crate) fn build_records(&self, format: &TreeFormat, records: Vec<Record>) -> TreeId {
        let records = stream::iter(records.into_iter().map(Ok));
        block_on(build(&self.store, &Pool::inline(), format, records)).unwrap().tree
    }

    pub(crate) fn conflicts(&self, base: TreeId, dest: TreeId, source: TreeId) -> Conflicts {
        Conflicts::new(Arc::clone(&self.store), &Pool::inline(), base, dest, source)
    }

    pub(crate) fn try_fold(
        &self,
        format: &TreeFormat,
        base: TreeId,
        edits: &Edits,
    ) -> Result<Folded, TreeError> {
        block_on(fold(&self.store, &Pool::inline(), format, base, stream::iter(changes(edits).map(Ok))))
    }

    pub(crate) fn fold_within(
        &self,
        limits: Limits,
        pool: &Pool,
        format: &TreeFormat,
        base: TreeId,
        edits: &Edits,
    ) -> Folded {
        let changes = stream::iter(changes(edits).map(Ok));
        block_on(fold_within(limits, &self.store, pool, format, base, changes)).unwrap()
    }

    pub(crate) fn fold(&self, format: &TreeFormat, base: TreeId, edits: &Edits) -> Folded {
        self.try_fold(format, base, edits).unwrap()
    }

    /// Returns all ranges of a tree as one metarange.
    pub(crate) fn flat(&self, tree: TreeId) -> Arc<Metarange> {
        let ranges = block_on(ranges_within(&*self.memory, tree, Bounds::default())).unwrap();
        Arc::new(Metarange::new(ranges.into_iter().map(Child::Range).collect()).unwrap())
    }

    pub(crate) fn cursor(&self, tree: TreeId) -> TreeCursor {
        TreeCursor::new(Arc::clone(&self.store), tree)
    }

    pub(crate) fn try_scan(&self, tree: TreeId) -> Result<Vec<Record>, TreeError> {
        let mut cursor = self.cursor(tree);
        let mut found = Vec::new();
        while let Some(record) = block_on(cursor.next())? {
            found.push(record);
        }
        Ok(found)
    }

    pub(crate) fn scan(&self, tree: TreeId) -> Vec<Record> {
        self.try_scan(tree).unwrap()
    }
}

/// Collects everything that `next` returns.
macro_rules! drain {
    ($from:expr) => {{
        let mut from = $from;
        let mut items = Vec::new();
        while let Some(item) = futures::executor::block_on(from.next()).unwrap() {
            items.push(item);
        }
        items
    }};
}
pub(crate) use drain;

/// Builds the tree of these records directly from the definition of range and page boundaries.
pub(crate) fn defined_tree(format: &TreeFormat, records: &[Record]) -> TreeId {
    let (mut ranges, mut open) = (Vec::new(), None::<RangeBuilder>);
    for record in records {
        let range = open.get_or_insert_with(|| RangeBuilder::new(*format, &record.key));
        if range.add(&record.key, record.value.as_bytes()).unwrap() {
            ranges.extend(open.take());
        }
    }
    ranges.extend(open);
    let mut children: Vec<_> =
        ranges.into_iter().map(|range| Child::Range(range.finish().unwrap().0)).collect();
    let id =
        |kind, children: &[Child]| Encoder::new(format.table).with(children).finish(kind, &BTreeMap::new()).0;
    let mut level = 0;
    while let Some(pages) = format.pages.filter(|pages| children.len() > pages.max_in_top) {
        let mut size = 0;
        let cut = children.split_inclusive(|child| {
            size = if pages.ends_after(level, size + 1, child.max_key()) { 0 } else { size + 1 };
            size == 0
        });
        let describe = |page: &[Child]| {
            Metarange::new(page.to_vec()).unwrap().describe(id(MetarangeKind::Page(level), page))
        };
        children = cut.filter_map(describe).map(Child::Page).collect();
        level += 1;
    }
    let kind = if level == 0 { MetarangeKind::Flat } else { MetarangeKind::Root(level) };
    (!children.is_empty()).then(|| id(kind, &children))
}

/// Generates pools of up to eight threads, and the inline pool.
pub(crate) fn pools() -> impl Strategy<Value = Pool> {
    static POOLS: LazyLock<Vec<Pool>> =
        LazyLock::new(|| iter::once(Pool::inline()).chain((1..=8).map(Pool::new)).collect());
    prop::sample::select(&POOLS[..])
}

/// Generates limits far too small to benefit from a pool.
pub(crate) fn limits() -> impl Strategy<Value = Limits> {
    (1_usize..7, 1_u64..3000, 1_u64..9000).prop_map(|(units, first_bytes, most_bytes)| Limits {
        units,
        first_bytes,
        most_bytes,
    })
}

/// Returns a format whose ranges hold a few records of about 60 bytes each.
pub(crate) fn small_format() -> TreeFormat {
    TreeFormat {
        version: 1,
        min_bytes: 300,
        max_bytes: 3000,
        break_one_in: 8,
        table: WriterOptions { blocks: BlockEnds::Size(200), ..WriterOptions::default() },
        pages: None,
    }
}

pub(crate) fn formats() -> impl Strategy<Value = TreeFormat> {
    let compression = vec![Compression::None, Compression::Snappy, Compression::Zstd { level: 1 }];
    let by_content = (0_usize..300, 0_usize..300, 1_u64..5)
        .prop_map(|(min, more, one_in)| BlockEnds::Content { min, max: min + more, one_in });
    let blocks = prop_oneof![(1_usize..500).prop_map(BlockEnds::Size), by_content];
    let table = (blocks, prop::sample::select(compression)).prop_map(|(blocks, compression)| WriterOptions {
        blocks,
        compression,
        ..WriterOptions::default()
    });
    // The second kind of range has a record or two, which gives trees of many levels.
    let ranges = prop_oneof![(1_u64..1500, 0_u64..4000, 1_u64..64), (1_u64..150, 0_u64..200, 1_u64..4)];
    let pages =
        (1_usize..9, 2_usize..4, 0_usize..5, 1_u64..4).prop_map(|(max_in_top, min, more, break_one_in)| {
            PageFormat { max_in_top, min, max: min + more, break_one_in }
        });
    (ranges, table, prop::option::weighted(0.7, pages)).prop_map(
        |((min_bytes, more, break_one_in), table, pages)| TreeFormat {
            version: 2,
            min_bytes,
            max_bytes: min_bytes + more,
            break_one_in,
            table,
            pages,
        },
    )
}

/// Generates keys that are often equal or prefixes of each other.
pub(crate) fn keys() -> impl Strategy<Value = Bytes> {
    let words = vec(prop::sample::select(b"ab/\xff".to_vec()), 1..6).prop_map(Bytes::from);
    let numbers = (0_u32..150).prop_map(|number| Bytes::from(format!("{number:03}")));
    prop_oneof![words, numbers]
}

pub(crate) fn items() -> impl Strategy<Value = Item> {
    (0_u8..3, 0_u8..3).prop_map(|(content, place)| Item { content, place })
}

pub(crate) fn models() -> impl Strategy<Value = Model> {
    prop_oneof![1 => btree_map(keys(), items(), 0..6), 4 => btree_map(keys(), items(), 0..130)]
}

pub(crate) fn edits() -> impl Strategy<Value = Edits> {
    let item = prop_oneof![2 => items().prop_map(Some), 1 => Just(None)];
    prop_oneof![3 => btree_map(keys(), item.clone(), 0..6), 1 => btree_map(keys(), item, 0..70)]
}

/// `count` paths `path/000000`, `path/000001` and so on.
pub(crate) fn numbered(count: u32) -> Model {
    (0..count).map(|number| (path(number), Item { content: 0, place: 0 })).collect()
}

pub(crate) fn path(number: u32) -> Bytes {
    format!("path/{number:06}").into()
}

/// A deterministic pseudo-random sequence.
pub(crate) struct SeededRng(u64);

impl SeededRng {
    pub(crate) fn new(seed: u64) -> Self {
        Self(seed)
    }

    /// Returns a number below `bound`.
    pub(crate) fn below(&mut self, bound: u32) -> u32 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mixed = xxhash_rust::xxh3::xxh3_64(&self.0.to_le_bytes());
        u32::try_from(mixed % u64::from(bound)).expect("a remainder is below its divisor")
    }
}
