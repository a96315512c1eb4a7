//! Braid's Rust client: typed calls over gRPC, and direct data transfer to and from the object store.
//!
//! # Upload a file and commit it
//!
//! ```no_run
//! use braid_client::types::{BranchName, ObjectPath, RepositoryName};
//! use braid_client::{Body, Client, ClientConfig, CommitBranch, UploadOptions};
//!
//! # async fn example() -> Result<(), Box<dyn std::error::Error>> {
//! // Reads BRAID_ENDPOINT, BRAID_ACCESS_KEY_ID and BRAID_SECRET_ACCESS_KEY.
//! let client = Client::new(&ClientConfig::from_env()?)?;
//! let (repository, branch) = (RepositoryName::new("photos")?, BranchName::new("main")?);
//! let (path, body) = (ObjectPath::new("2026/beach.png")?, Body::open("beach.png").await?);
//! client.upload(&repository, &branch, &path, &body, &UploadOptions::default()).await?;
//! let commit = client.commit(CommitBranch::new(repository, branch, "Add the beach")).await?;
//! println!("committed {}", commit.id);
//! # Ok(())
//! # }
//! ```
//!
//! # Handle an error
//!
//! Calls are retried for you. An error has a [code](types::Code), and says whether a write may have happened.
//!
//! ```no_run
//! use braid_client::types::{Code, Error};
//! use braid_client::{Client, CommitBranch};
//!
//! async fn commit_if_changed(client: &Client, request: CommitBranch) -> Result<(), Error> {
//!     match client.commit(request).await {
//!         Ok(commit) => println!("committed {}", commit.id),
//!         Err(error) if error.code() == Code::NothingToCommit => println!("nothing changed"),
//!         Err(error) if error.may_have_happened() => println!("look at the log before you try again"),
//!         Err(error) => return Err(error),
//!     }
//!     Ok(())
//! }
//! ```

mod attributes;
mod audit;
mod auth;
mod backups;
mod call;
mod channel;
mod checks;
mod client;
mod cluster;
mod commits;
mod config;
mod connecting;
mod continuation;
mod credentials;
mod data_cache;
mod encoded;
mod erasures;
mod feed;
mod gather;
mod id_prefixes;
mod imports;
mod jobs;
mod liveness;
mod login;
mod multipart;
mod new_names;
mod nodes;
mod objects;
mod pages;
mod pulls;
mod reconnecting;
mod references;
mod renewal;
mod repositories;
mod requests;
mod restart;
mod rotation;
mod rows;
mod search;
mod server;
mod settings;
mod stat_objects;
mod transfer;
mod transport;
mod warnings;

#[cfg(test)]
mod tests;

pub use braid_types as types;
pub use braid_types::{ErasureId, PackProgress};
pub use braid_wire::client_api::*;
pub use call::Entries;
pub use client::Client;
pub use config::{ClientConfig, DEFAULT_ENDPOINT, Timeouts, TlsOptions};
pub use credentials::{Credentials, CredentialsFileError, RenewableCredentials};
pub use transfer::{
    Body, FileBody, IN_PARTS_ABOVE, Progress, ResumableFile, SentParts, TransferError, TransferLimit,
    TransferPermit, UploadOptions,
};
pub use warnings::Warnings;
