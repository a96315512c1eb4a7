//! Any bytes as CSV, as JSON Lines and as a deletion vector.
#![no_main]

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| braid_preview::testing::any_rows(bytes));
