//! Integration tests that span crates.
#![allow(clippy::unwrap_used, reason = "Clippy does not take functions beside tests for tests")]

mod cluster;
mod decoders;
mod histories;
mod http;
mod lake;
mod large_uploads;
mod nodes;
mod power_loss;
mod process;
mod rest;
mod s3_endpoint;
mod s3_gateway;
mod tcp_proxy;
mod traffic;
mod working_copy;
