//! Looking at repositories, folders and objects.

pub(crate) mod archive;
pub(crate) mod as_of;
pub(crate) mod blame;
pub(crate) mod catalog;
pub(crate) mod embedded;
pub(crate) mod folder;
pub(crate) mod object;
pub(crate) mod picker;
pub(crate) mod preview;
pub(crate) mod repositories;
pub(crate) mod rows;
pub(crate) mod search;
mod snippets;
