//! The gateway: the protocols that existing clients speak, over the same services as gRPC.
//!
//! The gateway is stateless. It calls the in-process services through a [`Client`](braid_client::Client), on
//! behalf of the authenticated user, and streams data between callers and the object store.

mod data;
mod fresh;
mod gateway;
mod recorded;
mod rest;
mod s3;
mod stored;

pub use gateway::{Gateway, Parts, Settings};
pub use s3::S3Gateway;
