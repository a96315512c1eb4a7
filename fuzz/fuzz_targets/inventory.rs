//! Any bytes as a Parquet file of an S3 Inventory.
#![no_main]

use braid_preview::testing::{any_inventory, tolerate_panics_of_libraries};

libfuzzer_sys::fuzz_target!(init: tolerate_panics_of_libraries(), |bytes: &[u8]| any_inventory(bytes));
