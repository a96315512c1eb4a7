//! Tests that hold the manual, the architecture and the README to the code.
//!
//! They read the whole checkout, so they have a program of their own: a change of a page runs only these again.
#![allow(clippy::unwrap_used, reason = "Clippy does not take functions beside tests for tests")]

mod architecture;
mod documentation;
mod manual;
mod metrics;
mod wrappers;

#[path = "../process/binary.rs"]
#[expect(dead_code, reason = "the other integration tests use the rest")]
mod binary;
#[path = "../http.rs"]
mod http;
#[path = "../lake.rs"]
#[expect(dead_code, reason = "the other integration tests use the rest")]
mod lake;
#[path = "../process/server.rs"]
#[expect(dead_code, reason = "the other integration tests use the rest")]
mod server;
