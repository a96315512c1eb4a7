//! Any bytes as a checkpoint of a Delta table.
#![no_main]

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| braid_tables::testing::any_checkpoint(bytes));
