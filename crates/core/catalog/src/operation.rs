//! The operations on refs, staged changes, commits and trees.

pub(crate) mod durability;
pub(crate) mod durable_copies;
pub(crate) mod forwarding;
pub(crate) mod heads;
mod held_files;
pub(crate) mod history;
pub(crate) mod layers;
pub(crate) mod merge;
pub(crate) mod parts;
pub(crate) mod read;
pub(crate) mod refs;
pub(crate) mod staging;
pub(crate) mod structure;
