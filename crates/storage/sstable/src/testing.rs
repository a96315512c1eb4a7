//! Invariants that hold for any input, for fuzzing and for the tests that replay its corpus.
//!
//! Each function takes arbitrary bytes and panics if reading them violates an invariant: nothing panics,
//! reading by block matches reading the whole file, records ascend, and corruption is either an error or
//! harmless.

mod any_block;
mod any_file;
mod any_table;
mod repair;

pub use any_block::any_stored_block;
pub use any_file::{any_file, any_footer, any_tail};
pub use any_table::any_flipped_bit;
