//! Checks of tree files, each once.

use std::collections::HashSet;
use std::sync::{Arc, Mutex};

use braid_tree::{
    Check, CheckEvent, CheckProgress, PageDescriptor, Pool, RangeDescriptor, RangeStore, TreeError, TreeId,
};
use braid_types::{FsckProgress, IdentityHasher, MetarangeId, Result};
use futures::StreamExt;
use futures::future::BoxFuture;
use futures::stream::FuturesUnordered;

use super::tables::TablesMet;

/// Number of trees that are checked concurrently. Most have only two new files, of which the first names the second.
const TREES_AT_ONCE: usize = 8;

/// The check of one tree, after it has made its next event.
struct CheckStep {
    check: Check,
    /// Its progress before that.
    before: CheckProgress,
    event: Result<Option<CheckEvent>, TreeError>,
}

/// Trees that are to be checked, each once.
pub(super) struct Trees {
    ranges: Arc<dyn RangeStore>,
    pool: Pool,
    waiting: Vec<MetarangeId>,
    met: HashSet<MetarangeId>,
    /// The trees in the order in which they were met, each with a ref or a commit that has it.
    places: Vec<(MetarangeId, Arc<str>)>,
    /// Digests of the descriptors of checked ranges.
    known: Arc<Mutex<HashSet<[u8; 32]>>>,
    known_pages: Arc<Mutex<HashSet<PageDescriptor>>>,
    tables: Arc<Mutex<TablesMet>>,
    running: FuturesUnordered<BoxFuture<'static, CheckStep>>,
}

impl Trees {
    pub(super) fn new(ranges: Arc<dyn RangeStore>, pool: Pool) -> Self {
        let (waiting, met, places, known, known_pages, tables) = Default::default();
        Self {
            ranges,
            pool,
            waiting,
            met,
            places,
            known,
            known_pages,
            tables,
            running: FuturesUnordered::new(),
        }
    }

    /// Queues a tree of the ref or commit `place`. The empty tree has no files to check.
    pub(super) fn add(&mut self, tree: TreeId, place: &str) {
        if let Some(tree) = tree
            && self.met.insert(tree)
        {
            self.waiting.push(tree);
            self.places.push((tree, place.into()));
        }
    }

    /// Takes all trees that were queued, in that order, with their places.
    pub(super) fn take_visited(&mut self) -> Vec<(MetarangeId, Arc<str>)> {
        std::mem::take(&mut self.places)
    }

    /// Takes the tables that the checked trees have.
    pub(super) fn take_tables(&self) -> TablesMet {
        std::mem::take(&mut self.tables.lock().expect("nobody panics while holding it"))
    }

    /// Returns whether there is a tree to check.
    pub(super) fn is_checking(&self) -> bool {
        !self.waiting.is_empty() || !self.running.is_empty()
    }

    /// Starts the check of a tree. Ranges and pages already checked with the same descriptor are skipped.
    fn begin(&self, tree: MetarangeId) -> Check {
        let known = Arc::clone(&self.known);
        let is_new = move |range: &RangeDescriptor| {
            known.lock().expect("nobody panics while holding it").insert(digest(range))
        };
        let pages = Arc::clone(&self.known_pages);
        let is_new_page = move |page: &PageDescriptor| {
            pages.lock().expect("nobody panics while holding it").insert(page.clone())
        };
        let tables = Arc::clone(&self.tables);
        let visit = move |key: &[u8]| {
            if let Some(path) = str::from_utf8(key).ok().filter(|path| TablesMet::may_be_in_table(path)) {
                tables.lock().expect("nobody panics while holding it").add(path);
            }
        };
        Check::new(Arc::clone(&self.ranges), &self.pool, Some(tree))
            .only(is_new)
            .only_pages(is_new_page)
            .visiting(visit)
    }

    /// Returns the next event of any tree, and adds the work for it to `totals`. `None` tells that one tree is fully checked.
    pub(super) async fn next(&mut self, totals: &mut FsckProgress) -> Result<Option<CheckEvent>> {
        while self.running.len() < TREES_AT_ONCE
            && let Some(tree) = self.waiting.pop()
        {
            self.running.push(advance(self.begin(tree), CheckProgress::default()));
        }
        let Some(CheckStep { check, before, event }) = self.running.next().await else { return Ok(None) };
        let (event, after) = (event?, check.progress());
        add_progress(totals, before, after);
        match event {
            Some(_) => self.running.push(advance(check, after)),
            None => totals.trees += 1,
        }
        Ok(event)
    }
}

fn advance(mut check: Check, before: CheckProgress) -> BoxFuture<'static, CheckStep> {
    Box::pin(async move {
        let event = check.next().await;
        CheckStep { check, before, event }
    })
}

fn add_progress(totals: &mut FsckProgress, before: CheckProgress, after: CheckProgress) {
    totals.files += after.files - before.files;
    totals.files_total += after.files_total - before.files_total;
    totals.bytes += after.bytes - before.bytes;
    totals.entries += after.entries - before.entries;
    totals.faults += after.faults - before.faults;
}

/// Hashes a range's descriptor.
fn digest(range: &RangeDescriptor) -> [u8; 32] {
    let RangeDescriptor { min_key, max_key, id, size, count, data_bytes } = range;
    let hasher = IdentityHasher::new().bytes(min_key).bytes(max_key).bytes(id.as_bytes());
    let numbers = [Some(*size), Some(*count), *data_bytes].map(|number| format!("{number:?}"));
    hasher.strings(&numbers).finish()
}
