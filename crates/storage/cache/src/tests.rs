//! Tests of cached access to trees in an object store.

mod blocks;
mod copies;
mod fetching;
mod files;
mod kept_files;
mod support;
