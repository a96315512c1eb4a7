//! The limits on the time and memory that reading one file takes.

use braid_types::Result;

use super::malformed;

/// Maximum number of rows.
pub(crate) const ROWS: usize = 20_000_000;

/// Maximum size of the pages and dictionaries that are in memory at once.
const HELD_BYTES: usize = 192 << 20;

/// Maximum size of one decoded action.
pub(crate) const ACTION_BYTES: usize = 16 << 20;

/// What a decoded value counts for, apart from its text.
pub(crate) const VALUE_BYTES: usize = 64;

/// All pages and actions of a file may take this many times its size, within the two bounds below.
const EXPANSION: u64 = 2_000;
const MIN_TOTAL_BYTES: u64 = 64 << 20;
const MAX_TOTAL_BYTES: u64 = 16 << 30;

pub(crate) struct Budget {
    limit: u64,
    total: u64,
    held: usize,
    most_held: usize,
    action: usize,
}

impl Budget {
    pub(crate) fn for_file(size: usize) -> Self {
        let limit = (size as u64).saturating_mul(EXPANSION).clamp(MIN_TOTAL_BYTES, MAX_TOTAL_BYTES);
        Self { limit, total: 0, held: 0, most_held: HELD_BYTES, action: 0 }
    }

    pub(crate) fn holding_at_most(self, bytes: usize) -> Self {
        Self { most_held: bytes, ..self }
    }

    /// Counts bytes that are processed.
    pub(crate) fn spend(&mut self, bytes: usize) -> Result<()> {
        self.total = self.total.saturating_add(bytes as u64);
        if self.total > self.limit {
            return Err(malformed(format_args!("expands to more than {} bytes", self.limit)));
        }
        Ok(())
    }

    /// Counts memory that is about to be allocated.
    pub(crate) fn hold(&mut self, bytes: usize) -> Result<()> {
        self.held = self.held.saturating_add(bytes);
        if self.held > self.most_held {
            return Err(malformed(format_args!("needs more than {} bytes of pages at once", self.most_held)));
        }
        self.spend(bytes)
    }

    pub(crate) fn held(&self) -> usize {
        self.held
    }

    pub(crate) fn release(&mut self, bytes: usize) {
        self.held -= bytes;
    }

    pub(crate) fn begin_action(&mut self) {
        self.action = 0;
    }

    /// Counts a part of the current action.
    pub(crate) fn grow_action(&mut self, bytes: usize) -> Result<()> {
        self.action += bytes;
        if self.action > ACTION_BYTES {
            return Err(malformed(format_args!("has an action of more than {ACTION_BYTES} bytes")));
        }
        self.spend(bytes)
    }
}
