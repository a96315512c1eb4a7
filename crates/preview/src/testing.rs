//! A parent with files in memory, and what must hold for any bytes.

use std::io;
use std::sync::{Arc, Mutex};

use bytes::Bytes;

use crate::blobs::MAX_READ_BYTES;
use crate::rows::deletion_vector;
use crate::{
    Blob, CsvOptions, DataFile, DiffJob, Format, FromDecoder, Kind, PageJob, Parent, RowDiff, RowSet, Table,
};

#[derive(Default)]
pub(crate) struct Files {
    blobs: Mutex<Vec<Bytes>>,
    /// All messages, also those that read.
    pub(crate) messages: Mutex<Vec<FromDecoder>>,
}

impl Parent for Files {
    fn read(&self, blob: usize, start: u64, length: u64) -> io::Result<Bytes> {
        assert!((1..=MAX_READ_BYTES).contains(&length));
        self.tell(FromDecoder::Read { blob, start, length });
        Ok(self.blobs.lock().expect("no read panicked")[blob]
            .slice(start as usize..(start + length) as usize))
    }

    fn tell(&self, message: FromDecoder) {
        self.messages.lock().expect("pushing does not panic").push(message);
    }
}

impl Files {
    pub(crate) fn new() -> Arc<Self> {
        Arc::default()
    }

    /// Adds a file whose name tells its format.
    pub(crate) fn add(&self, name: &str, bytes: impl AsRef<[u8]>) -> DataFile {
        let (bytes, mut blobs) = (bytes.as_ref(), self.blobs.lock().expect("no read panicked"));
        let blob = Blob { id: blobs.len(), name: name.to_owned(), size: bytes.len() as u64 };
        blobs.push(Bytes::copy_from_slice(bytes));
        let format = match Kind::of(name, "") {
            Kind::Csv => Format::Csv(CsvOptions::default()),
            Kind::JsonLines => Format::JsonLines(CsvOptions::default()),
            _ => Format::Parquet,
        };
        DataFile { blob, format, ..DataFile::default() }
    }

    pub(crate) fn page(self: &Arc<Self>, rows: RowSet, offset: u64, limit: usize) -> Result<Table, String> {
        crate::page::page(&PageJob { rows, offset, limit }, &(Arc::clone(self) as _))
    }

    pub(crate) fn diff(self: &Arc<Self>, job: &DiffJob) -> Result<RowDiff, String> {
        crate::compare::compare(job, &(Arc::clone(self) as _))
    }
}

pub(crate) fn set(files: impl IntoIterator<Item = DataFile>) -> RowSet {
    RowSet { files: files.into_iter().collect(), ..RowSet::default() }
}

pub(crate) fn job([before, after]: [RowSet; 2], key: &[&str]) -> DiffJob {
    let key = key.iter().map(|name| (*name).to_owned()).collect();
    DiffJob {
        before,
        after,
        key,
        is_another_table: false,
        skipped_files: 0,
        examples: 10,
        memory_bytes: 64 << 20,
        max_passes: 256,
        seed: 1,
    }
}

/// Reads bytes as a deletion vector, as CSV and as JSON Lines. A diff with their first half must account for each row.
pub fn any_rows(bytes: &[u8]) {
    let _ = deletion_vector::decode(bytes, 100, &mut |row| assert!(row < 100));
    for name in ["a.csv", "a.jsonl"] {
        let files = Files::new();
        let job = job([&bytes[..bytes.len() / 2], bytes].map(|bytes| set([files.add(name, bytes)])), &[]);
        match files.diff(&job) {
            Ok(diff) => {
                assert_eq!(
                    [diff.removed, diff.added].map(|rows| rows + diff.unchanged),
                    [diff.rows_before, diff.rows_after]
                );
                assert!(!diff.is_same() || !diff.other_differences.is_empty());
                let page = files.page(job.after, 0, 10).expect("the diff read it");
                assert_eq!(page.rows.len() as u64, diff.rows_after.min(10));
            }
            Err(cause) => assert!(!cause.ends_with("it is damaged"), "a reader panicked"),
        }
    }
}
