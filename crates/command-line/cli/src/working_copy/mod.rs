//! Working copies: folders that follow a directory of a branch, a tag or a commit.
//!
//! A *link* file in the folder records its source and the commit that it was last updated to. An *index* in
//! the user's cache has a *row* for each file: the version that the file came from, and its stamp at the last
//! comparison. *Changes* are the folder's differences from the rows. To update (*bring*) a folder to another
//! commit, the rows, the folder and that commit are compared, and the resulting *plan* is applied. Clone, pull
//! and checkout all work this way.
//!
//! An update moves the rows on file by file. Wherever it stops, they tell local changes from downloads, so the
//! next update may go to any commit, and needs no other.
//!
//! An update downloads only what neither the folder nor the *file cache* has. That cache keeps the files that earlier updates gave up.

mod attributes;
mod batches;
mod bring;
mod cache;
mod carry_out;
mod changes;
mod checksum_lookup;
mod committed;
mod compare;
mod copies;
mod copy;
mod decide;
mod decisions;
mod disk;
mod doubts;
mod durable;
mod erased;
mod index;
mod link;
mod merge_rows;
mod merged_versions;
mod names;
mod paths;
mod plan;
mod publish;
mod put_back;
mod recover;
mod remote;
mod replace;
mod reuse;
mod scan;
mod sealed;
mod selected_listing;
mod selection;
mod stamp;
mod stock;
mod survey;
mod uploaded;
mod version;

pub(crate) use bring::{Goal, Preview};
pub(crate) use cache::FileCache;
pub(crate) use changes::{Change, Changes};
pub(crate) use copies::Copies;
pub(crate) use copy::{Access, CLONE, WorkingCopy};
pub(crate) use decide::Prefer;
pub(crate) use decisions::Decisions;
pub(crate) use index::Rows;
pub(crate) use link::{Link, Source};
pub(crate) use paths::{Paths, folder_around, relative};
pub(crate) use plan::Plan;
pub(crate) use publish::Text;
pub(crate) use remote::is_gone;
pub(crate) use scan::Scan;
pub(crate) use selection::{FileSelection, SelectionRule};
