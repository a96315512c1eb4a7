//! The full check of a tree's stored files.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use braid_sstable::{Corruption, RecordHasher, Table, verify_all};
use braid_types::MetarangeId;
use bytes::Bytes;
use futures::StreamExt;
use futures::future::{BoxFuture, FutureExt};
use futures::stream::FuturesOrdered;

use crate::descriptor::Child;
use crate::pages::check_page;
use crate::range_file::{self, hashed_properties};
use crate::value::{data, entry_size};
use crate::{
    EntryView, FileId, Metarange, MetarangeKind, PageDescriptor, Pool, RangeDescriptor, RangeStore,
    TreeError, TreeId, ValueError,
};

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
            self.begin(tree.into(), move |file| check_metarange(tree, file));
        }
        while self.in_flight.len() < FILES_AT_ONCE
            && let Some(child) = self.listed.pop()
        {
            let visit = Arc::clone(&self.visit);
            self.begin(child.file(), move |file| match child {
                Child::Range(range) => check_range(&range, file, &*visit),
                Child::Page(page) => check_described_page(&page, file),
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

// The check of one file in memory.

/// The result of checking a file.
struct Report {
    file: FileId,
    /// In file order. Faults that concern the whole file come last.
    faults: Vec<Fault>,
    bytes: u64,
    /// Records of a range.
    records: u64,
    /// The ranges or pages that a metarange lists.
    listed: Vec<Child>,
}

impl Report {
    fn new(file: FileId, bytes: usize) -> Self {
        Self { file, faults: Vec::new(), bytes: bytes as u64, records: 0, listed: Vec::new() }
    }

    /// Returns the report of an unreadable file, with the `offset` of the cause if known.
    fn unread(file: FileId, offset: Option<u64>, what: impl Into<String>) -> Self {
        let mut report = Self::new(file, 0);
        report.fault(offset, what);
        report
    }

    fn fault(&mut self, offset: Option<u64>, what: impl Into<String>) {
        self.faults.push(Fault { file: self.file, offset, what: what.into() });
    }

    fn corruption(&mut self, corruption: &Corruption) {
        self.fault(Some(corruption.offset), corruption.what.to_string());
    }

    /// Compares a stated value with the actual one.
    fn compare<T: PartialEq>(&mut self, name: &str, said: &T, is: &T, show: impl Fn(&T) -> String) {
        if said != is {
            self.fault(None, format!("its {name} is recorded as {}, but is {}", show(said), show(is)));
        }
    }

    fn in_order(mut self) -> Self {
        self.faults.sort_by_key(|fault| fault.offset.unwrap_or(u64::MAX));
        self
    }
}

/// Checks a range against its descriptor in the metarange.
fn check_range(range: &RangeDescriptor, file: Bytes, visit: &dyn Fn(&[u8])) -> Report {
    let mut report = Report::new(range.id.into(), file.len());
    let Some(table) = open(file, &mut report) else {
        return report;
    };
    let mut undecoded = Vec::new();
    let Some(content) = read(&table, range_file::KIND, &mut report, |at, key, value| {
        visit(key);
        if let Err(what) = check_entry(value) {
            undecoded.push((at, format!("entry of '{}': {what}", key.escape_ascii())));
        }
    }) else {
        return report.in_order();
    };
    undecoded.into_iter().for_each(|(at, what)| report.fault(Some(at), what));
    if content.is_whole {
        content.check_properties(&table, range.data_bytes.is_some(), &mut report);
        content.check_descriptor(range, &mut report);
    }
    report.in_order()
}

/// Checks a metarange, and reports the ranges in its intact blocks.
fn check_metarange(id: MetarangeId, file: Bytes) -> Report {
    let mut report = Report::new(id.into(), file.len());
    let Some(table) = open(file, &mut report) else {
        return report;
    };
    let (kind, mut wrong, mut ranges) = (MetarangeKind::of(&id), Vec::new(), Vec::<Child>::new());
    let content = read(&table, &kind.file_type(), &mut report, |at, key, value| {
        match Child::decode(kind.level(), key, value) {
            Ok(range) => {
                if ranges.last().is_some_and(|previous| previous.max_key() >= range.min_key()) {
                    wrong.push((
                        at,
                        format!("range up to '{}' overlaps the one before it", key.escape_ascii()),
                    ));
                }
                ranges.push(range);
            }
            Err(what) => wrong.push((at, format!("range up to '{}': {what}", key.escape_ascii()))),
        }
    });
    wrong.into_iter().for_each(|(at, what)| report.fault(Some(at), what));
    report.records = 0;
    if let Some(content) = content.filter(|content| content.is_whole) {
        let is_own = ranges.iter().any(|range| range.totals().data_bytes.is_some());
        content.check_properties(&table, is_own, &mut report);
    }
    report.listed = ranges;
    report.in_order()
}

/// Checks a page, also against its descriptor in the page above it.
fn check_described_page(page: &PageDescriptor, file: Bytes) -> Report {
    let mut report = check_metarange(page.id, file);
    let content = Metarange::new(report.listed.clone()).unwrap_or_default();
    if report.faults.is_empty()
        && let Err(TreeError::Corrupt { what, .. }) = check_page(page, content.into())
    {
        report.fault(None, what);
    }
    report
}

fn open(file: Bytes, report: &mut Report) -> Option<Table> {
    Table::open(file).map_err(|corruption| report.corruption(&corruption)).ok()
}

/// Reads all blocks and passes on their records. If all of them are readable, compares their hash with the
/// file's name. Returns `None` if the file is not of this kind.
fn read(
    table: &Table,
    kind: &str,
    report: &mut Report,
    mut record: impl FnMut(u64, &[u8], &[u8]),
) -> Option<Content> {
    let properties = match hashed_properties(table.properties(), kind) {
        Ok(properties) => properties,
        Err(what) => {
            report.fault(None, what);
            return None;
        }
    };
    let mut content = Content::default();
    let mut corruptions = Vec::new();
    let visit = |at, key: &[u8], value: &[u8]| {
        content.add(key, value);
        record(at, key, value);
    };
    verify_all(table, visit, |corruption| corruptions.push(corruption));
    corruptions.iter().for_each(|corruption| report.corruption(corruption));
    content.is_whole = corruptions.is_empty();
    report.records = content.count;
    if content.is_whole {
        content.check_id(&properties, report);
    }
    Some(content)
}

fn check_entry(value: &[u8]) -> Result<(), ValueError> {
    EntryView::parse(data(value)?).map(|_| ())
}

/// Totals over the records of a file.
#[derive(Default)]
struct Content {
    hasher: RecordHasher,
    min_key: Vec<u8>,
    max_key: Vec<u8>,
    count: u64,
    size: u64,
    /// The sum of the entries' sizes, if each record has one.
    data_bytes: Option<u64>,
    /// Whether all records could be read.
    is_whole: bool,
}

impl Content {
    fn add(&mut self, key: &[u8], value: &[u8]) {
        self.hasher.add(key, value);
        if self.count == 0 {
            self.min_key = key.to_vec();
            self.data_bytes = Some(0);
        }
        self.max_key.clear();
        self.max_key.extend_from_slice(key);
        self.count += 1;
        self.size += (key.len() + value.len()) as u64;
        self.data_bytes = self.data_bytes.and_then(|sum| sum.checked_add(entry_size(value)?));
    }

    fn check_id(&self, properties: &BTreeMap<String, String>, report: &mut Report) {
        let kind = report.file.kind().unwrap_or(MetarangeKind::Flat);
        let found = kind.id(self.hasher.clone().finish(properties)).to_hex();
        if found != report.file.to_hex() {
            report.fault(None, format!("its records hash to '{found}'"));
        }
    }

    /// Checks the file's properties. In files written by lakeFS, the size is an estimate.
    fn check_properties(&self, table: &Table, is_own: bool, report: &mut Report) {
        let count = self.count.to_string();
        let size = self.size.to_string();
        let mut said =
            vec![("min_key", &self.min_key[..]), ("max_key", &self.max_key[..]), ("count", count.as_bytes())];
        if is_own {
            said.push(("estimated_size_bytes", size.as_bytes()));
        }
        for (name, is) in said {
            let said = table.properties().get(name).map_or(&b""[..], |value| value);
            report.compare(&format!("property '{name}'"), &said, &is, quoted);
        }
    }

    /// Checks the range's descriptor. Descriptors written by lakeFS have no data size, and their size is an
    /// estimate.
    fn check_descriptor(&self, range: &RangeDescriptor, report: &mut Report) {
        report.compare("first key in the metarange", &&range.min_key[..], &&self.min_key[..], quoted);
        report.compare("last key in the metarange", &&range.max_key[..], &&self.max_key[..], quoted);
        report.compare("count in the metarange", &range.count, &self.count, u64::to_string);
        if let Some(data_bytes) = range.data_bytes {
            report.compare("size in the metarange", &range.size, &self.size, u64::to_string);
            let said = Some(data_bytes);
            report.compare("data bytes in the metarange", &said, &self.data_bytes, |bytes| {
                format!("{bytes:?}")
            });
        }
    }
}

fn quoted(key: &&[u8]) -> String {
    format!("'{}'", key.escape_ascii())
}
