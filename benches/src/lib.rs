//! The project's benchmarks. Each figure is reported with a floor, a baseline measured in the same run.

mod child;
mod counts;
mod data;
mod figures;
mod floor;
mod machine;
mod range;
mod service;
mod store;
mod suite;
mod tikv;
mod timing;
mod tree;

pub use suite::{UnknownSuite, run};
