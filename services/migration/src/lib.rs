//! Taking over a whole lakeFS installation.
//!
//! Repositories are read through lakeFS's REST API, which serves every database. Users and keys come from the file that
//! `lakefs kv dump` writes. A [`Plan`] names all that changes or stays behind. A *first pass* makes read-only copies while lakeFS
//! serves. The *last pass* replaces those that are out of date, verifies all, reads lakeFS once more, and only then moves the users and
//! opens the repositories. Every step can be repeated.

mod access;
mod accounts;
mod hooks;
mod lakefs;
mod migration;
mod patterns;
mod plan;
mod policies;
mod repository;
mod secret_box;
mod verify;

pub use accounts::{Accounts, PARTITIONS};
pub use lakefs::LakeFs;
pub use migration::{Destination, Migration, Options, Progress, Summary};
pub use plan::Plan;

use braid_catalog::{Page, PageRequest};
use braid_types::{Code, Error, Result};
use futures::future::BoxFuture;

/// Returns the items of all pages of a list of the catalog.
async fn all_pages<'a, T>(read: impl Fn(PageRequest) -> BoxFuture<'a, Result<Page<T>>>) -> Result<Vec<T>> {
    let mut page = read(PageRequest::default()).await?;
    let mut items = page.items;
    while !page.next_token.is_empty() {
        page = read(PageRequest { token: page.next_token, ..PageRequest::default() }).await?;
        items.append(&mut page.items);
    }
    Ok(items)
}

/// Returns the error for something that the operator must resolve.
fn refusal(message: impl Into<String>) -> Error {
    Error::new(Code::PreconditionFailed, "migration", message.into())
}
