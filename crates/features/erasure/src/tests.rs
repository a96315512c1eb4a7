//! The tests of erasures.

mod erasure;
mod jobs;
mod model;
