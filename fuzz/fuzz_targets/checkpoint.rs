//! Any bytes as a checkpoint of a Delta table.
#![no_main]

use braid_preview::testing::{any_checkpoint, tolerate_panics_of_libraries};

libfuzzer_sys::fuzz_target!(init: tolerate_panics_of_libraries(), |bytes: &[u8]| any_checkpoint(bytes));
