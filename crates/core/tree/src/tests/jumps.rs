//! Tests of listings of directories that fill whole ranges.

use std::collections::HashSet;
use std::pin::pin;
use std::sync::Arc;
use std::task::{Context, Poll, Waker};

use braid_boxed::boxed;
use braid_sstable::Table;
use braid_types::{MetarangeId, RangeId};
use bytes::Bytes;
use futures::executor::block_on;
use futures::future;
use parking_lot::Mutex;
use proptest::prelude::*;

use super::support::*;
use crate::{
    FileId, ListQuery, Metarange, PageFormat, Pool, RangeStore, TreeCursor, TreeError, TreeFormat, TreeId,
    list_page, write_tree,
};

/// A store in which each read of a range takes one round of polling.
struct RemoteStore {
    inner: Arc<dyn RangeStore>,
    missing: Option<RangeId>,
    /// If set, a metarange file takes a round too, and no file takes one twice.
    cached: Option<Mutex<HashSet<FileId>>>,
}

impl RemoteStore {
    async fn wait_for(&self, file: FileId) {
        let mut is_sent =
            self.cached.as_ref().map_or(file.kind().is_some(), |cached| !cached.lock().insert(file));
        future::poll_fn(|context| {
            context.waker().wake_by_ref();
            if std::mem::replace(&mut is_sent, true) { Poll::Ready(()) } else { Poll::Pending }
        })
        .await;
    }
}

#[boxed]
impl RangeStore for RemoteStore {
    async fn range(&self, id: &RangeId) -> Result<Table, TreeError> {
        self.wait_for((*id).into()).await;
        let absent = RangeId::from_bytes([0; 32]);
        self.inner.range(if self.missing == Some(*id) { &absent } else { id }).await
    }

    async fn metarange(&self, id: &MetarangeId) -> Result<Arc<Metarange>, TreeError> {
        self.wait_for((*id).into()).await;
        self.inner.metarange(id).await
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

/// Builds the directories `d/00/`, `d/01/` and so on, with these numbers of files. One of none is a file.
fn directories(stored: &Stored, sizes: &[u32]) -> TreeId {
    let paths = sizes.iter().enumerate().flat_map(|(number, size)| match size {
        0 => vec![format!("d/{number:02}")],
        _ => (0..*size).map(|file| format!("d/{number:02}/{file:03}")).collect(),
    });
    let model = paths.chain(["e".to_owned()]).map(|path| (path.into(), Item { content: 0, place: 0 }));
    stored.build(&small_format(), &model.collect())
}

fn query(limit: usize) -> ListQuery {
    ListQuery { prefix: "d/".into(), delimiter: Some("/".into()), after: None, limit }
}

/// Returns the number of items, and of the reads that had to wait for another.
fn list(store: RemoteStore, tree: TreeId, limit: usize) -> (Result<usize, TreeError>, usize) {
    let (mut cursor, query) = (TreeCursor::new(Arc::new(store), tree), query(limit));
    let mut page = pin!(list_page(&mut cursor, &query));
    let mut rounds = 0;
    loop {
        match page.as_mut().poll(&mut Context::from_waker(Waker::noop())) {
            Poll::Ready(page) => return (page.map(|page| page.items.len()), rounds),
            Poll::Pending => rounds += 1,
        }
    }
}

#[test]
fn ten_large_directories_are_listed_in_a_few_rounds() {
    let stored = Stored::new();
    let tree = directories(&stored, &[300; 10]);
    let (items, rounds) =
        list(RemoteStore { inner: Arc::clone(&stored.store), missing: None, cached: None }, tree, 1000);
    assert_eq!(items.unwrap(), 10);
    assert!(rounds <= 4, "{rounds} rounds");
}

#[test]
fn directories_that_fill_whole_pages_are_listed_in_fewer_rounds_than_there_are_directories() {
    let stored = Stored::new();
    let ranges = stored.flat(directories(&stored, &[100; 60])).ranges();
    let format =
        TreeFormat { pages: Some(PageFormat { max_in_top: 300, ..PageFormat::TINY }), ..small_format() };
    let tree = block_on(write_tree(&stored.store, &Pool::inline(), &format, ranges)).unwrap();
    assert!(block_on(stored.memory.metarange(&tree.unwrap())).unwrap().has_pages());
    let store =
        RemoteStore { inner: Arc::clone(&stored.store), missing: None, cached: Some(Mutex::default()) };
    let (items, rounds) = list(store, tree, 1000);
    assert_eq!(items.unwrap(), 60);
    assert!(rounds <= 30, "{rounds} rounds");
}

#[test]
fn directories_of_about_one_range_are_listed_in_fewer_rounds_than_there_are_ranges() {
    let stored = Stored::new();
    let tree = directories(&stored, &[15; 40]);
    let ranges = block_on(stored.memory.metarange(&tree.unwrap())).unwrap().ranges().len();
    let (items, rounds) =
        list(RemoteStore { inner: Arc::clone(&stored.store), missing: None, cached: None }, tree, 1000);
    assert_eq!(items.unwrap(), 40);
    assert!(rounds < ranges, "{rounds} rounds for {ranges} ranges");
}

#[test]
fn a_short_page_opens_only_the_ranges_of_its_items_and_of_the_next() {
    let stored = Stored::new();
    let tree = directories(&stored, &[300; 10]);
    stored.counting.take();
    block_on(list_page(&mut stored.cursor(tree), &query(3))).unwrap();
    assert_eq!(stored.counting.take().indexes_read, 4);
}

#[test]
fn a_missing_range_fails_only_the_pages_that_need_it() {
    let stored = Stored::new();
    let tree = directories(&stored, &[0, 0, 0, 300, 300, 300]);
    let metarange = block_on(stored.memory.metarange(&tree.unwrap())).unwrap();
    assert!(metarange.ranges()[0].max_key.starts_with(b"d/03/"), "the listing jumps from the first range");
    let missing = Some(metarange.ranges()[metarange.position(b"d/04/")].id);
    let items =
        |limit| list(RemoteStore { inner: Arc::clone(&stored.store), missing, cached: None }, tree, limit).0;
    assert_eq!(items(2).unwrap(), 2);
    assert!(matches!(items(5), Err(TreeError::Missing { .. })));
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(48))]
    #[test]
    fn pages_have_each_directory_once(
        sizes in prop::collection::vec(prop_oneof![0_u32..3, 8_u32..20, 30_u32..90], 0..40),
        limit in 1_usize..25,
    ) {
        let stored = Stored::new();
        let (mut cursor, mut query, mut names) = (stored.cursor(directories(&stored, &sizes)), query(limit), Vec::new());
        loop {
            let page = block_on(list_page(&mut cursor, &query)).unwrap();
            names.extend((0..page.items.len()).map(|index| page.items.name(index).to_vec()));
            query.after = page.next_after;
            if query.after.is_none() {
                break;
            }
        }
        let name = |(number, size): (usize, &u32)| format!("d/{number:02}{}", if *size == 0 { "" } else { "/" }).into_bytes();
        prop_assert_eq!(names, sizes.iter().enumerate().map(name).collect::<Vec<_>>());
    }
}
