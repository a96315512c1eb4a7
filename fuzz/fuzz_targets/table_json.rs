//! Any bytes as the metadata of a table, a commit, or a version of a Delta log.
#![no_main]

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| braid_tables::testing::any_json(bytes));
