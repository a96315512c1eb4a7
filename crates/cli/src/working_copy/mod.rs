//! Working copies: folders that follow a directory of a branch, a tag or a commit.
//!
//! A *link* file in the folder records its source and the commit that it was last updated to. An *index* in
//! the user's cache records that commit's objects and the stamps of the files at the last comparison.
//! *Changes* are the folder's differences from the commit. To update (*bring*) a folder to another commit,
//! the recorded commit, the folder and the other commit are compared, and the resulting *plan* is applied.
//! Clone, pull and checkout all work this way.

mod bring;
mod carry_out;
mod changes;
mod copy;
mod decide;
mod index;
mod link;
mod names;
mod plan;
mod publish;
mod remote;
mod scan;
mod stamp;
mod version;

pub(crate) use bring::{Goal, UpdateContext, UpdateResult};
pub(crate) use changes::{Change, Changes};
pub(crate) use copy::{CLONE, WorkingCopy};
pub(crate) use decide::Prefer;
pub(crate) use index::Row;
pub(crate) use link::{Link, Source};
pub(crate) use plan::Plan;
pub(crate) use publish::Text;
pub(crate) use scan::Scan;
