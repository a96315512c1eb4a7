//! The full check of a tree's stored files.

mod file;

use std::collections::VecDeque;
use std::sync::Arc;

use bytes::Bytes;
use futures::StreamExt;
use futures::future::{BoxFuture, FutureExt};
use futures::stream::FuturesOrdered;

use crate::descriptor::Child;
use crate::{FileId, PageDescriptor, Pool, RangeDescriptor, RangeStore, TreeError, TreeId};
use file::Report;

/// Number of files read or checked concurrently.
const FILES_AT_ONCE: usize = 4;

/// A filter that selects the ranges or the pages to check.
type Wanted<T> = Box<dyn FnMut(&T) -> bool + Send>;

/// A function that is called with the key of each entry, from several threads.
type Visit = Arc<dyn Fn(&[u8]) + Send + Sync>;

/// A defect in a stored file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Fault {
    /// The file.
    pub file: FileId,
    /// The byte offset of the damaged block; `None` if the fault concerns the whole file.
    pub offset: Option<u64>,
    /// A description of the fault.
    pub what: String,
}

/// The progress of a check.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct CheckProgress {
    /// Files that were checked, sound or not.
    pub files: u64,
    /// Total number of files to check, as far as known. It comes from the metarange.
    pub files_total: u64,
    /// Stored bytes of the files that were checked.
    pub bytes: u64,
    /// Records that were read.
    pub entries: u64,
    /// Faults that were reported.
    pub faults: u64,
}

/// An event reported by a check.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum CheckEvent {
    /// A fault was found.
    Fault(Fault),
    /// Another file has been checked. Its faults were reported before this event.
    Progress(CheckProgress),
}

/// A read-only check of a tree's stored files ([`RangeStore::file`]): each metarange file, then the files that it lists,
/// in key order.
///
/// For each file, it reads all blocks and verifies their checksums, the key order, the separators in the
/// index and the counts in the properties. It decodes each entry or descriptor, compares the hash of all
/// records with the file's name, and compares each range with its descriptor in the metarange. A fault does
/// not hide other faults in the same file, unless it is in the index or in the data that locates the index,
/// without which nothing else can be found. Nor does it hide faults in other files: if a metarange is
/// damaged, the ranges in its intact blocks are still checked.
///
/// Besides the metarange, it holds only a few files at a time, regardless of the tree's size.
pub struct Check {
    store: Arc<dyn RangeStore>,
    pool: Pool,
    /// The tree that remains to be checked.
    tree: TreeId,
    /// The files that were listed and remain to be checked, in reverse order.
    listed: Vec<Child>,
    wanted: Wanted<RangeDescriptor>,
    wanted_pages: Wanted<PageDescriptor>,
    visit: Visit,
    /// Files being read and checked, in order.
    in_flight: FuturesOrdered<BoxFuture<'static, Result<Report, TreeError>>>,
    found: VecDeque<CheckEvent>,
    progress: CheckProgress,
}

impl Check {
    /// Creates a check of all files of a tree that computes on `pool`. Nothing is read yet.
    pub fn new(store: Arc<dyn RangeStore>, pool: &Pool, tree: TreeId) -> Self {
        Self {
            store,
            pool: pool.clone(),
            tree,
            listed: Vec::new(),
            wanted_pages: Box::new(|_| true),
            wanted: Box::new(|_| true),
            visit: Arc::new(|_| ()),
            in_flight: FuturesOrdered::new(),
            found: VecDeque::new(),
            progress: CheckProgress { files_total: tree.iter().len() as u64, ..CheckProgress::default() },
        }
    }

    /// Restricts the check to the metarange and the ranges that `wanted` accepts. `wanted` is called once per
    /// range. This is useful because trees that are checked in sequence share most of their ranges.
    #[must_use]
    pub fn only(mut self, wanted: impl FnMut(&RangeDescriptor) -> bool + Send + 'static) -> Self {
        self.wanted = Box::new(wanted);
        self
    }

    /// Like [`only`](Self::only), for pages. Nothing below a page that is left out is checked.
    #[must_use]
    pub fn only_pages(mut self, wanted: impl FnMut(&PageDescriptor) -> bool + Send + 'static) -> Self {
        self.wanted_pages = Box::new(wanted);
        self
    }

    /// Calls `visit` with the key of each entry that is checked, in no particular order.
    #[must_use]
    pub fn visiting(mut self, visit: impl Fn(&[u8]) + Send + Sync + 'static) -> Self {
        self.visit = Arc::new(visit);
        self
    }

    /// Returns the progress so far.
    pub fn progress(&self) -> CheckProgress {
        self.progress
    }

    /// Returns the next event; `None` when all files are checked.
    ///
    /// # Errors
    /// Errors of the store when it cannot read a file. A file that is missing, or that the store itself finds
    /// damaged, is a fault instead. After an error the check continues with the next file, and at the end
    /// [`progress`](Self::progress) shows that not all files were checked.
    pub async fn next(&mut self) -> Result<Option<CheckEvent>, TreeError> {
        loop {
            if let Some(event) = self.found.pop_front() {
                return Ok(Some(event));
            }
            self.read_on();
            let Some(report) = self.in_flight.next().await else {
                return Ok(None);
            };
            self.receive(report?);
        }
    }

    /// Starts on more files, up to the concurrency limit.
    fn read_on(&mut self) {
        if let Some(tree) = self.tree.take() {
            self.begin(tree.into(), move |file| file::check_metarange(tree, file));
        }
        while self.in_flight.len() < FILES_AT_ONCE
            && let Some(child) = self.listed.pop()
        {
            let visit = Arc::clone(&self.visit);
            self.begin(child.file(), move |file| match child {
                Child::Range(range) => file::check_range(&range, file, &*visit),
                Child::Page(page) => file::check_described_page(&page, file),
            });
        }
    }

    fn begin(&mut self, id: FileId, check: impl FnOnce(Bytes) -> Report + Send + 'static) {
        let (store, pool) = (Arc::clone(&self.store), self.pool.clone());
        let checked = async move {
            match store.file(id).await {
                Ok(file) => Ok(pool.run(move || check(file)).await),
                Err(TreeError::Missing { .. }) => Ok(Report::unread(id, None, "it is missing")),
                Err(TreeError::Corrupt { what, offset, .. }) => Ok(Report::unread(id, offset, what)),
                Err(error) => Err(error),
            }
        };
        self.in_flight.push_back(checked.boxed());
    }

    fn receive(&mut self, mut report: Report) {
        report.listed.retain(|child| match child {
            Child::Range(range) => (self.wanted)(range),
            Child::Page(page) => (self.wanted_pages)(page),
        });
        self.progress.files += 1;
        self.progress.files_total += report.listed.len() as u64;
        self.progress.bytes += report.bytes;
        self.progress.entries += report.records;
        self.progress.faults += report.faults.len() as u64;
        self.found.extend(report.faults.into_iter().map(CheckEvent::Fault));
        self.found.push_back(CheckEvent::Progress(self.progress));
        self.listed.extend(report.listed.into_iter().rev());
    }
}
