//! The limits on the time and memory that reading one checkpoint takes.

use braid_types::Result;

use super::malformed;

/// Maximum number of rows.
pub(super) const ROWS: usize = 20_000_000;

/// Maximum size of the pages and dictionaries that are in memory at once.
const HELD_BYTES: usize = 192 << 20;

/// Maximum size of one decoded action.
pub(super) const ACTION_BYTES: usize = 16 << 20;

/// What a decoded value counts for, apart from its text.
pub(super) const VALUE_BYTES: usize = 64;

/// All pages and actions of a file may take this many times its size, within the two bounds below.
const EXPANSION: u64 = 2_000;
const MIN_TOTAL_BYTES: u64 = 64 << 20;
const MAX_TOTAL_BYTES: u64 = 16 << 30;

pub(super) struct Budget {
    limit: u64,
    total: u64,
    held: usize,
    action: usize,
}

impl Budget {
    pub(super) fn for_file(size: usize) -> Self {
        let limit = (size as u64).saturating_mul(EXPANSION).clamp(MIN_TOTAL_BYTES, MAX_TOTAL_BYTES);
        Self { limit, total: 0, held: 0, action: 0 }
    }

    /// Counts bytes that are processed.
    pub(super) fn spend(&mut self, bytes: usize) -> Result<()> {
        self.total = self.total.saturating_add(bytes as u64);
        if self.total > self.limit {
            return Err(malformed(format_args!("expands to more than {} bytes", self.limit)));
        }
        Ok(())
    }

    /// Counts memory that is about to be allocated.
    pub(super) fn hold(&mut self, bytes: usize) -> Result<()> {
        self.held = self.held.saturating_add(bytes);
        if self.held > HELD_BYTES {
            return Err(malformed(format_args!("needs more than {HELD_BYTES} bytes of pages at once")));
        }
        self.spend(bytes)
    }

    pub(super) fn held(&self) -> usize {
        self.held
    }

    pub(super) fn release(&mut self, bytes: usize) {
        self.held -= bytes;
    }

    pub(super) fn begin_action(&mut self) {
        self.action = 0;
    }

    /// Counts a part of the current action.
    pub(super) fn grow_action(&mut self, bytes: usize) -> Result<()> {
        self.action += bytes;
        if self.action > ACTION_BYTES {
            return Err(malformed(format_args!("has an action of more than {ACTION_BYTES} bytes")));
        }
        self.spend(bytes)
    }
}
