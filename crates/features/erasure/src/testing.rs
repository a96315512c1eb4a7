//! Fixtures that the tests of this crate share with those of the features above it.
#![allow(missing_docs, async_fn_in_trait, clippy::unwrap_used, reason = "this is code of tests")]

pub mod erasure;
pub mod jobs;
