//! Braid's gRPC contract: its messages, their checked types, and the only conversions between them.
//!
//! Most checked types are generated from `proto/`, with its comments. The tables in `build/` say which fields are checked.

mod apply;
pub mod client_api;
mod cloud_event;
mod commit;
mod commit_set;
mod conflicts;
mod diff;
mod diff_batch;
mod enums;
mod field;
mod fsck;
mod gather_pages;
mod headers;
mod link_each;
mod list_batch;
mod list_item;
mod list_page;
mod lookup;
mod messages;
mod methods;
mod moves;
mod mutation;
mod object;
mod object_summary;
mod object_view;
mod page;
pub mod proto;
mod protobuf;
mod publish;
mod refs_dump;
pub mod remote_exception;
mod request_ids;
mod requests;
mod reset;
mod response;
mod rows;
pub mod rpc;
mod secret;
mod status;
mod subject;
mod sweeping;

#[cfg(test)]
mod tests;

pub use apply::*;
pub use braid_retry::Retries;
pub use braid_types::{
    DiffMode, FsckProgress, PrefixChanges, RefKind, RefsProgress, ResetScope, RetryPolicy, RowConflict,
    RowConflictKind, RowConflicts,
};
pub use cloud_event::*;
pub use commit::*;
pub use commit_set::*;
pub use conflicts::*;
pub use diff::*;
pub use diff_batch::*;
pub use enums::*;
pub use fsck::*;
pub use gather_pages::*;
pub use headers::*;
pub use link_each::*;
pub use list_batch::*;
pub use list_item::*;
pub use list_page::*;
pub use lookup::*;
pub use messages::*;
pub use methods::*;
pub use moves::{Moved, find_moves};
pub use mutation::*;
pub use object::*;
pub use object_summary::*;
pub use object_view::*;
pub use page::*;
pub use publish::*;
pub use refs_dump::*;
pub use request_ids::*;
pub use reset::*;
pub use rows::*;
pub use secret::*;
pub use status::*;
pub use subject::*;
