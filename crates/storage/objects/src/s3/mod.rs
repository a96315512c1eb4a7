//! S3 and S3-compatible stores. Reads, listings, batches of deletions and writes from memory go through [`sender`], and all else through the SDK.

mod attempts;
mod authorities;
mod body;
mod bucket;
mod client;
mod config;
mod copy;
mod delete;
mod directory_listing;
mod encoding;
mod endpoints;
mod environment;
mod erase;
mod error;
mod gather;
mod held_page;
mod holdings;
mod listing;
mod probe;
mod protection;
mod proxy;
mod put;
mod read;
mod regions;
mod renewal;
mod requester_pays;
mod response;
mod retention;
mod sender;
mod sessions;
mod signing;
#[cfg(test)]
mod tests;
mod traffic;
mod transfers;
mod upload;
mod xml;
mod zones;

pub use authorities::{InvalidCaBundle, check_ca_bundle};
pub use bucket::S3Buckets;
pub use client::send_presigned;
pub use config::{S3Config, S3Credentials, S3Encryption, S3Timeouts};
pub use endpoints::ConfiguredEndpoints;
pub use environment::NoCredentials;

#[cfg(test)]
pub(crate) use bucket::S3Bucket;
pub(crate) use client::{client, in_region};
pub use encoding::{decode_name, encode_name};
pub(crate) use error::{no_credentials, request_error};
pub(crate) use listing::check_advance;
pub(crate) use requester_pays::PAYER;
pub(crate) use sessions::SESSION_TOKEN;
pub(crate) use signing::SigningCredentials;
