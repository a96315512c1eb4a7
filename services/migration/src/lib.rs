//! Taking over a whole lakeFS installation.
//!
//! Repositories are read through lakeFS's REST API, which serves every database. Users and keys come from the file that
//! `lakefs kv dump` writes. A [`Plan`] names all that changes or stays behind, and can try the copies in a scratch installation.
//! A *first pass* makes and verifies read-only copies while lakeFS serves. A *rehearsal* opens them to the old keys until the next
//! pass. The *last pass* replaces the copies that are out of date, makes sure that lakeFS has not changed meanwhile, and only then
//! moves the users and opens the repositories. Every step can be repeated.

mod access;
mod accounts;
mod copy;
mod database;
mod dump;
mod hooks;
mod lakefs;
mod links;
mod migration;
mod passes;
mod patterns;
mod plan;
mod planning;
mod policies;
mod rehearsal;
mod repository;
mod secret_box;
mod served_accounts;
mod settings;
mod verify;

pub use accounts::{Accounts, PARTITIONS};
pub use lakefs::LakeFs;
pub use migration::{Destination, Migration, Options, Step};
pub use passes::{Progress, Summary};
pub use plan::Plan;
pub use planning::Trial;
pub use settings::LakeFsSettings;

use braid_catalog::{Page, PageRequest};
use braid_types::{Code, Error, Result};
use futures::future::BoxFuture;

/// The number of repositories that are worked on at once. Each has its uncommitted changes in memory.
const AT_ONCE: usize = 4;

/// The same for steps that only wait.
const CHEAP_AT_ONCE: usize = 64;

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
