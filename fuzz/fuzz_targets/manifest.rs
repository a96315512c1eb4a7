//! Any bytes as a manifest or a manifest list of Iceberg.
#![no_main]

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| braid_tables::testing::any_manifest(bytes));
