//! Any bytes as the footer of a Parquet file.
#![no_main]

use braid_preview::testing::{any_schema, tolerate_panics_of_libraries};

libfuzzer_sys::fuzz_target!(init: tolerate_panics_of_libraries(), |bytes: &[u8]| any_schema(bytes));
