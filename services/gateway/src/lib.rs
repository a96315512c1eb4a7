//! The gateway: the protocols that existing clients speak, over the same service as gRPC.
//!
//! The gateway is stateless. It authenticates a request, parses it, calls the
//! [`Service`](braid_metadata::Service) and renders the response. It holds no object store: data, too, is
//! reached through the service.

mod bound_service;
mod directories;
mod gateway;
mod http;
mod iceberg;
mod origin;
mod rest;
mod s3;
mod samples;
mod scripts;
pub mod session;
mod shared;
mod webhdfs;

#[cfg(test)]
#[path = "../tests/gateway/installation.rs"]
#[expect(dead_code, reason = "the integration tests use the rest")]
mod installation;
#[cfg(test)]
mod tests;

pub use bound_service::BoundService;
pub use gateway::{Gateway, operations, serves_path, unavailable};
pub use origin::{Entrance, FORWARDED_HOST, Origin};
pub use s3::{OPERATIONS as S3_OPERATIONS, S3Gateway, presigned_by, signer};
pub use samples::add_samples;
pub use shared::{Parts, Settings};
