//! The memory that reading a table takes from the budget of the process.

use braid_resources::memory_budget::{Budget, Reservation};
use braid_types::Result;

use crate::error::out_of_memory;

/// Reservations grow in steps of this size.
const STEP_BYTES: u64 = 64 << 10;

/// The memory of what is kept about a table's files. It counts as a listing does.
#[derive(Debug, Default)]
pub(crate) struct FileListMemory {
    reservation: Option<Reservation>,
    reserved: u64,
    bytes: u64,
}

impl FileListMemory {
    /// Counts more bytes.
    ///
    /// # Errors
    /// `limit_exceeded` if the budget can never provide them, and `busy` if other work has them now.
    pub(crate) fn add(&mut self, budget: &Budget, bytes: usize) -> Result<()> {
        self.raise_to(budget, bytes.saturating_add(self.bytes as usize))
    }

    /// Counts at least this many bytes in all.
    pub(crate) fn raise_to(&mut self, budget: &Budget, bytes: usize) -> Result<()> {
        self.bytes = self.bytes.max(bytes as u64);
        if self.bytes <= self.reserved {
            return Ok(());
        }
        let pool = &budget.streams;
        let wanted = self.bytes.next_multiple_of(STEP_BYTES);
        let is_granted = match &mut self.reservation {
            _ if wanted > pool.usage().limit => false,
            Some(reservation) => pool.grow(reservation, wanted).is_ok(),
            None => {
                self.reservation = pool.try_reserve(wanted);
                self.reservation.is_some()
            }
        };
        if is_granted {
            self.reserved = wanted;
            return Ok(());
        }
        // One request has a few of these, so it may fill the pool by itself. A retry would then fail in the same way.
        let limit = pool.usage().limit;
        if wanted <= limit / 8 {
            return Err(pool.refuse().into());
        }
        Err(out_of_memory(format_args!(
            "the server's {} MiB of memory for listings are too little for the files of the table: raise its --memory-budget",
            limit >> 20
        )))
    }
}

/// Reserves the memory of files while they are decoded. Very large ones take turns, and leave a part of the pool to downloads.
pub(crate) async fn reserve_buffer(budget: &Budget, bytes: u64) -> Result<Reservation> {
    let pool = &budget.downloads;
    Ok(pool.reserve(bytes.min(pool.usage().limit / 3 * 2)).await?)
}

#[cfg(test)]
mod tests {
    use braid_types::Code;

    use super::*;

    #[test]
    fn only_a_table_that_would_fit_later_is_worth_a_retry() {
        let budget = Budget::new(256 << 20, None);
        let limit = budget.streams.usage().limit as usize;
        let mut large = FileListMemory::default();
        large.add(&budget, limit - (128 << 10)).unwrap();
        assert_eq!(FileListMemory::default().add(&budget, 256 << 10).unwrap_err().code(), Code::Busy);
        let error = large.add(&budget, 256 << 10).unwrap_err();
        assert!(
            crate::is_out_of_memory(&error)
                && !crate::is_in_files(&error)
                && error.message().contains("--memory-budget")
        );
        drop(large);
        assert_eq!(budget.streams.usage().used, 0);
    }
}
