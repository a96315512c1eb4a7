//! Fetching ranges ahead of the computation.
//!
//! Metaranges name all ranges that a fold, a merge or a diff reads. So these ask the store for a range as soon as they know of it,
//! and not when a thread is free for it. The store's memory bounds how far ahead they get, and the number of threads does not.

use std::any::Any;
use std::collections::VecDeque;
use std::sync::Arc;

use crate::{RangeDescriptor, RangeStore};

/// Maximum memory of the work that waits in a backlog, in bytes. The store counts the ranges.
const BACKLOG_BYTES: u64 = 8 << 20;
/// Approximate memory of a piece of work without its changes, in bytes.
const WORK_BYTES: u64 = 1 << 10;

/// How often a range is going to be read whole.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Passes {
    /// Once.
    One,
    /// Several times, so that decoded blocks are worth keeping.
    Several,
}

/// The answer of [`RangeStore::fetch_ahead`].
#[derive(Debug)]
pub enum Fetch {
    /// The range is in memory.
    Needless,
    /// The range is on its way, and stays in memory until this is dropped.
    Begun(Arc<dyn Any + Send + Sync>),
    /// The store has no memory for it now. It is read when it is needed.
    Refused,
}

/// Ranges that were fetched ahead. They stay in memory until this is dropped.
#[derive(Debug, Default)]
pub struct Fetches {
    begun: Vec<Arc<dyn Any + Send + Sync>>,
    is_refused: bool,
}

impl Fetches {
    /// Fetches a range, unless the store has refused an earlier one. Add ranges in the order in which they are needed.
    pub fn add(&mut self, store: &dyn RangeStore, range: &RangeDescriptor, passes: Passes) {
        if self.is_refused {
            return;
        }
        match store.fetch_ahead(range, passes) {
            Fetch::Needless => {}
            Fetch::Begun(held) => self.begun.push(held),
            Fetch::Refused => self.is_refused = true,
        }
    }
}

/// Work that has not begun, but whose ranges are being fetched.
pub(crate) struct Backlog<T> {
    /// Each with its memory in bytes.
    waiting: VecDeque<(T, u64)>,
    bytes: u64,
    /// Whether a range had to be fetched, and none has been refused since. Work on ranges in memory gains nothing from a backlog.
    is_fetching: bool,
}

impl<T> Backlog<T> {
    pub(crate) fn new() -> Self {
        Self { waiting: VecDeque::new(), bytes: 0, is_fetching: false }
    }

    /// Fetches the ranges of the next piece of work, which holds the result until it has opened them.
    pub(crate) fn fetch<'r>(
        &mut self,
        store: &dyn RangeStore,
        ranges: impl IntoIterator<Item = &'r RangeDescriptor>,
    ) -> Fetches {
        let mut fetches = Fetches::default();
        for range in ranges {
            fetches.add(store, range, Passes::One);
        }
        self.is_fetching = !fetches.is_refused && (self.is_fetching || !fetches.begun.is_empty());
        fetches
    }

    /// Adds work that holds `change_bytes` bytes of changes.
    pub(crate) fn push(&mut self, work: T, change_bytes: u64) {
        let bytes = WORK_BYTES + change_bytes;
        self.bytes += bytes;
        self.waiting.push_back((work, bytes));
    }

    /// Takes the oldest work.
    pub(crate) fn pop(&mut self) -> Option<T> {
        let (work, bytes) = self.waiting.pop_front()?;
        self.bytes -= bytes;
        Some(work)
    }

    pub(crate) fn len(&self) -> usize {
        self.waiting.len()
    }

    /// Returns whether to add more work, although no thread is free for it.
    pub(crate) fn runs_ahead(&self) -> bool {
        self.is_fetching && self.bytes < BACKLOG_BYTES
    }

    /// Returns whether to add more work before any is taken.
    pub(crate) fn wants_more(&self) -> bool {
        self.waiting.is_empty() || self.runs_ahead()
    }
}
