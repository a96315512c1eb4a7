//! Request metrics of servers: count, status and latency per operation.
//!
//! Operations are registered before the first request, and unknown ones are counted together, so callers
//! cannot create new labels. Counting takes no lock.

mod code;
mod grpc;
mod operations;
mod request;
mod results;
#[cfg(test)]
mod tests;

pub use grpc::{CountedBody, CountedCalls, GrpcCalls};
pub use operations::Operations;
pub use request::{Answering, Waiting};
