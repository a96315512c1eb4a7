//! Sorted runs: rows in key order, in blocks below a tree of index blocks. A run never changes.

mod cursor;
mod reader;
mod writer;

use std::fmt::Debug;

use braid_files::Part;
use prost::Message;

pub(crate) use self::cursor::{Cursor, Lookup, Merged};
pub(crate) use self::writer::{LedgerFiles, Output, RunWriter};

/// A row of a run. Rows with the same key add up, in any order.
pub(crate) trait Row: Message + Debug + Default + Clone + 'static {
    /// It sorts as its bytes do.
    type Key: AsRef<[u8]> + Ord + Copy + Send + Sync;

    fn key(&self) -> Self::Key;

    fn references(&self) -> i64;

    fn add(&mut self, other: Self);
}

/// The location of a run, which has at least one row, and each key at most once.
#[derive(Clone, PartialEq, Message)]
pub(crate) struct Run {
    /// The top block, which is written last.
    #[prost(message, required, tag = "1")]
    pub(crate) root: Part,
    #[prost(uint64, tag = "2")]
    pub(crate) rows: u64,
    /// Files are named `STEM-NUMBER.zst`. The run begins so many numbers before its root's file.
    #[prost(uint32, tag = "3")]
    pub(crate) earlier_files: u32,
    /// The offset of its first block in its first file.
    #[prost(uint64, tag = "4")]
    pub(crate) start: u64,
}

impl Run {
    /// Returns the names of the files that have its blocks.
    pub(crate) fn files(&self) -> Vec<String> {
        let mut names = vec![self.root.name.clone()];
        if let Some((stem, last)) = self.root.name.trim_end_matches(".zst").rsplit_once('-')
            && let Ok(last) = last.parse::<u32>()
        {
            let earlier = last.saturating_sub(self.earlier_files)..last;
            names.extend(earlier.map(|number| format!("{stem}-{number}.zst")));
        }
        names
    }
}

/// It has either rows or children.
#[derive(Message)]
struct Block<R: Row> {
    #[prost(message, repeated, tag = "1")]
    rows: Vec<R>,
    #[prost(message, repeated, tag = "2")]
    children: Vec<Child>,
}

#[derive(Clone, PartialEq, Message)]
struct Child {
    #[prost(message, required, tag = "1")]
    part: Part,
    /// The greatest key below it; empty for a root.
    #[prost(bytes = "vec", tag = "2")]
    last_key: Vec<u8>,
}
